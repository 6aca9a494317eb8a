//! A fake cluster inside the test process. It has its own keys and proves them, speaks the protocol
//! between clusters, and answers each pull as the scenario says.

use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::{ClusterId, DeviceId, NodeId, UserId};
use rustchat_chat::links::{ChainHash, Export, LinkFeatures, Messages, chain_hash};
use rustchat_chat::messages::Body;
use rustchat_net::connection::{FrameReader, Reader};
use rustchat_net::tls::{
    Fingerprint, Server, TlsIdentity, WriteHalf, make_keys, make_node, node_file,
};
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::link::{
    Exports, LinkAnswer, LinkAsk, LinkReason, LinkRefused, Pull, decode_ask, encode_answer,
};
use rustchat_wire::message::{ClusterState, Reply, Request, ServerFeatures, Welcome};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tempfile::TempDir;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::time::interval;

/// How often the cluster checks for new exports.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How the cluster answers a pull.
#[derive(Clone, Debug)]
pub enum Act {
    /// Sends its exports from the requested position on, like an honest cluster.
    Honest,
    /// Sends this answer.
    Answer(LinkAnswer),
    /// Sends a frame of these bytes.
    Bytes(Vec<u8>),
    /// Sends nothing, and keeps the connection open.
    Silence,
    /// Sends the length of a frame, but not the frame.
    Length(u32),
    /// Sends a frame that never ends, byte by byte.
    Drip,
}

/// The exports so far, and how pulls are answered now.
struct PeerState {
    act: Act,
    generation: u64,
    items: Vec<Export>,
    /// The hash chain up to each position, from 0.
    hashes: Vec<ChainHash>,
    pulls: usize,
    wait_ms: u32,
    refused: usize,
}

pub struct Peer {
    pub id: ClusterId,
    pub key: Fingerprint,
    pub address: SocketAddr,
    /// The cluster's keys are here, in `keys`.
    pub home: TempDir,
    told: Arc<Mutex<PeerState>>,
    runtime: Option<Runtime>,
}

fn lock(told: &Mutex<PeerState>) -> MutexGuard<'_, PeerState> {
    told.lock()
}

impl Peer {
    /// Starts a cluster that announces this name.
    pub fn start(name: &str) -> Self {
        let home = TempDir::with_prefix("rustchat-it-").unwrap();
        let dir = home.path().join("keys");
        let now = SystemTime::now();
        let key = make_keys(&dir, name, now).unwrap();
        make_node(&dir, NodeId(1), false, now).unwrap();
        let identity = TlsIdentity::load(&node_file(&dir, NodeId(1)), NodeId(1)).unwrap();
        let server = Server::new(&identity).unwrap();
        let told = Arc::new(Mutex::new(PeerState {
            act: Act::Honest,
            generation: 1,
            items: Vec::new(),
            hashes: vec![[0; 32]],
            pulls: 0,
            wait_ms: 0,
            refused: 0,
        }));
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let id = ClusterId(rand::random());
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = listener.local_addr().unwrap();
        let shared = Arc::clone(&told);
        let name = name.to_owned();
        runtime.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let server = server.clone();
                let told = Arc::clone(&shared);
                let name = name.clone();
                tokio::spawn(async move { talk(&server, stream, id, &name, &told).await });
            }
        });
        Self { id, key, address, home, told, runtime: Some(runtime) }
    }

    /// A user of this cluster.
    pub fn user(&self, number: u64) -> UserId {
        UserId { cluster: self.id, number }
    }

    /// Messages from its user 1, `mallory`.
    pub fn says(&self, to: UserId, first_number: u64, texts: &[&str]) -> Messages {
        Messages {
            sender: self.user(1),
            name: "mallory".to_owned(),
            to,
            origin: self.id,
            device: DeviceId([66; 16]),
            first_number,
            at_ms: 1,
            bodies: texts.iter().map(|text| Body::text(*text)).collect(),
        }
    }

    /// Adds an export, correctly numbered and chained.
    pub fn tell(&self, export: Export) {
        let mut told = lock(&self.told);
        let before = *told.hashes.last().unwrap();
        told.hashes.push(chain_hash(&before, &export));
        told.items.push(export);
    }

    /// Replaces the exports from `position` on by this one.
    pub fn rewrite(&self, position: usize, export: Export) {
        let mut told = lock(&self.told);
        told.items.truncate(position - 1);
        told.hashes.truncate(position);
        drop(told);
        self.tell(export);
    }

    /// Sets how pulls are answered from now on.
    pub fn act(&self, act: Act) {
        lock(&self.told).act = act;
    }

    pub fn generation(&self, generation: u64) {
        lock(&self.told).generation = generation;
    }

    /// How long the sender of the last pull was ready to wait, in milliseconds.
    pub fn wait_ms(&self) -> u32 {
        lock(&self.told).wait_ms
    }

    /// The number of pulls, and how many of them were not answered honestly.
    pub fn asked(&self) -> (usize, usize) {
        let told = lock(&self.told);
        (told.pulls, told.refused)
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// Serves one connection. Errors are for the other side to report.
async fn talk(
    server: &Server,
    stream: TcpStream,
    id: ClusterId,
    name: &str,
    told: &Mutex<PeerState>,
) -> Option<()> {
    let stream = server.accept(stream).await.ok()?;
    let (read, mut writer) = stream.split();
    let mut reader = FrameReader::new(read, 1 << 20);
    let Request::Hello(_) = decode_request(reader.next().await.ok()??).ok()? else { return None };
    let welcome = Reply::Welcome(Welcome {
        version: 1,
        features: ServerFeatures::empty(),
        cluster: id,
        cluster_name: name.to_owned(),
        generation: lock(told).generation,
        node_id: NodeId(1),
        servers: Vec::new(),
        state: ClusterState::default(),
        began_ms: 0,
        former: Vec::new(),
        challenge: rand::random(),
    });
    send(&mut writer, &encode_reply(&welcome)).await?;
    while let Some(payload) = reader.next().await.ok()? {
        match decode_ask(payload).ok()? {
            LinkAsk::Hello(_) => {
                let hello = LinkAnswer::Hello { version: 1, features: LinkFeatures::empty() };
                send(&mut writer, &encode_answer(&hello)).await?;
            }
            LinkAsk::Pull(pull) => answer(&pull, told, &mut reader, &mut writer).await?,
            _ => send(&mut writer, &encode_answer(&refused(LinkReason::NoSuchUser))).await?,
        }
    }
    Some(())
}

/// Writes a frame.
async fn send(writer: &mut WriteHalf, payload: &[u8]) -> Option<()> {
    let length = u32::try_from(payload.len()).unwrap();
    writer.write_all(&[&length.to_be_bytes(), payload].concat()).await.ok()?;
    writer.flush().await.ok()
}

pub fn refused(reason: LinkReason) -> LinkAnswer {
    let text = "as the scenario says".to_owned();
    LinkAnswer::Refused(LinkRefused { reason, text, retry_ms: 0, generation: 0 })
}

async fn answer(
    pull: &Pull,
    told: &Mutex<PeerState>,
    reader: &mut Reader,
    writer: &mut WriteHalf,
) -> Option<()> {
    let act = {
        let mut told = lock(told);
        told.pulls += 1;
        told.wait_ms = pull.wait_ms;
        told.refused += usize::from(!matches!(told.act, Act::Honest));
        told.act.clone()
    };
    match act {
        Act::Honest => send(writer, &encode_answer(&honest(pull, told).await)).await,
        Act::Answer(answer) => send(writer, &encode_answer(&answer)).await,
        Act::Bytes(bytes) => send(writer, &bytes).await,
        Act::Length(length) => {
            writer.write_all(&length.to_be_bytes()).await.ok()?;
            writer.flush().await.ok()?;
            reader.next().await.ok()?;
            None
        }
        Act::Silence => {
            reader.next().await.ok()?;
            None
        }
        Act::Drip => {
            writer.write_all(&900_000u32.to_be_bytes()).await.ok()?;
            let mut pace = interval(POLL_INTERVAL);
            loop {
                writer.write_all(&[0x12]).await.ok()?;
                writer.flush().await.ok()?;
                pace.tick().await;
            }
        }
    }
}

async fn honest(pull: &Pull, told: &Mutex<PeerState>) -> LinkAnswer {
    let mut pace = interval(POLL_INTERVAL);
    for _ in 0..50 {
        {
            let told = lock(told);
            if pull.generation != told.generation {
                let retry_ms = 0;
                let generation = told.generation;
                let reason = LinkReason::Generation;
                let text = String::new();
                return LinkAnswer::Refused(LinkRefused { reason, text, retry_ms, generation });
            }
            let at = usize::try_from(pull.position).unwrap();
            if at < told.items.len() {
                return LinkAnswer::Exports(Exports {
                    generation: told.generation,
                    first: pull.position + 1,
                    before: told.hashes[at],
                    items: told.items[at..].to_vec(),
                    last: told.items.len() as u64,
                });
            }
        }
        if !matches!(lock(told).act, Act::Honest) {
            break;
        }
        pace.tick().await;
    }
    LinkAnswer::Exports(Exports {
        generation: pull.generation,
        first: pull.position + 1,
        before: pull.hash,
        items: Vec::new(),
        last: pull.position,
    })
}
