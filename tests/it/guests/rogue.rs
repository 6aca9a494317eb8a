//! A server of west with a malicious administrator. It has west's own key and relays guests to
//! their home, but records everything, and changes it if told to.

use crate::harness::Cluster;
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{ClusterId, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::links::{Link, LinkFeatures, LinkNumber};
use rustchat_chat::name::UserName;
use rustchat_federation::{LocalCluster, LocalIdentity, dial};
use rustchat_net::connection::{Reader, Writer, frames, into_stream};
use rustchat_net::tls::{self, Fingerprint, NodeKeys, Stream, TlsIdentity};
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::link::{LinkAnswer, LinkAsk};
use rustchat_wire::message::{
    DeviceCertificate, Purpose, Reply, Request, ServerAddress, Welcome, Where,
};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

/// The server's record of one guest.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// The bytes that the guest sent before the relay was open.
    pub visit: Vec<u8>,
    /// The certificate that the guest showed.
    pub certificate: DeviceCertificate,
    /// The signature that came with it.
    pub signature: Bytes,
    /// Everything that was relayed, in both directions.
    pub carried: Vec<u8>,
    /// The part of it that the guest sent, in order.
    pub there: Vec<u8>,
}

struct Keys {
    identity: Arc<TlsIdentity>,
    west: ClusterId,
    east: (String, Fingerprint, ClusterId),
    own: SocketAddr,
    seen: Mutex<Seen>,
    tampers: AtomicBool,
}

pub struct Rogue {
    keys: Arc<Keys>,
    runtime: Runtime,
}

fn id_of(cluster: &Cluster) -> ClusterId {
    let json = cluster.status_json();
    let id = json["cluster_id"].as_str().or(json["cluster"]["id"].as_str());
    ClusterId::parse(id.unwrap_or_else(|| panic!("no id in {json}"))).unwrap()
}

impl Rogue {
    /// Uses the key of west's first server on an address of its own, and relays to east's first
    /// server.
    pub fn start(west: &Cluster, east: &Cluster) -> Self {
        let file = tls::node_file(&west.home().join("keys"), NodeId(1));
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let host: Ipv4Addr = west.elsewhere(1);
        let listener = runtime.block_on(TcpListener::bind((host, 7101))).unwrap();
        let keys = Arc::new(Keys {
            identity: TlsIdentity::load(&file, NodeId(1)).unwrap(),
            west: id_of(west),
            east: (east.address(1).to_string(), east.fingerprint().parse().unwrap(), id_of(east)),
            own: listener.local_addr().unwrap(),
            seen: Mutex::default(),
            tampers: AtomicBool::new(false),
        });
        let ours = Arc::clone(&keys);
        runtime.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let keys = Arc::clone(&ours);
                // A guest that disconnects is no error.
                tokio::spawn(async move { serve(&keys, stream).await.is_some() });
            }
        });
        Self { keys, runtime }
    }

    pub fn address(&self) -> SocketAddr {
        self.keys.own
    }

    /// Sets whether the server changes a bit in everything that guests send.
    pub fn tamper(&self, on: bool) {
        self.keys.tampers.store(on, Ordering::Relaxed);
    }

    /// The record of the last guest.
    pub fn seen(&self) -> Seen {
        self.keys.seen.lock().unwrap().clone()
    }

    /// Opens a relay for a user without any guest, sends these bytes, and returns the answer.
    pub fn says_itself(&self, user: UserId, bytes: &[u8]) -> Vec<u8> {
        let keys = Arc::clone(&self.keys);
        self.runtime.block_on(async move {
            let mut stream = keys.way(user).await.unwrap();
            // East may close the connection before it has read everything.
            drop(stream.write_all(bytes).await);
            drop(stream.flush().await);
            let mut back = Vec::new();
            let all = stream.read_to_end(&mut back);
            let ended = tokio::time::timeout(Duration::from_secs(20), all).await;
            drop(ended.expect("east hangs up"));
            back
        })
    }

    /// Opens a relay for a user without any guest, logs in over it, and returns the answer.
    pub fn logs_in(&self, user: UserId, hello: Request, login: Request) -> Reply {
        let keys = Arc::clone(&self.keys);
        self.runtime.block_on(async move {
            let outer = keys.way(user).await.unwrap();
            let inner = tls::connect_within(outer, keys.east.1).await.unwrap();
            let (mut reader, mut writer) = frames(inner, limits::FRAME_SERVER).unwrap();
            for message in [hello, login] {
                writer.push(&rustchat_wire::client::encode_request(&message));
            }
            writer.flush_all().await.unwrap();
            loop {
                let frame = reader.next().await.unwrap().expect("an answer");
                match rustchat_wire::client::decode_reply(frame).unwrap() {
                    Reply::Welcome(_) | Reply::Cluster(_) => {}
                    answer => return answer,
                }
            }
        })
    }
}

impl Keys {
    /// A connection that east accepts as one of this user's device.
    async fn way(&self, user: UserId) -> Option<Stream> {
        let (address, key, cluster) = &self.east;
        let mut line = dial::dial(self, address, *key, Some(*cluster)).await.ok()?;
        let answer = line.ask(&LinkAsk::Relay(user), limits::LINK_ANSWER).await.ok()?;
        assert_eq!(answer, LinkAnswer::Relayed);
        let conn = line.into_conn();
        into_stream(conn.reader, conn.writer).await.ok()
    }
}

async fn serve(keys: &Arc<Keys>, stream: TcpStream) -> Option<()> {
    let tls = tls::Server::new(&keys.identity).ok()?;
    let (mut reader, mut writer) =
        frames(tls.accept(stream).await.ok()?, limits::FRAME_CLIENT).ok()?;
    let Request::Hello(hello) = next(&mut reader).await?.0 else { return None };
    let host = keys.own.ip().to_string();
    let own = ServerAddress { node_id: NodeId(1), host, client: keys.own.port(), peer: 0 };
    if hello.purpose == Purpose::Where {
        let found = Where {
            cluster: keys.west,
            cluster_name: "west".to_owned(),
            leader: Some(own.clone()),
            servers: vec![own],
            term: 1,
            generation: 1,
            far_apart: false,
        };
        return say(&mut writer, &Reply::Where(found)).await;
    }
    let welcome = Welcome {
        version: 1,
        cluster: keys.west,
        cluster_name: "west".to_owned(),
        generation: 1,
        node_id: NodeId(1),
        challenge: [5; 32],
        ..Welcome::default()
    };
    say(&mut writer, &Reply::Welcome(welcome)).await?;
    let (message, visit) = next(&mut reader).await?;
    let Request::Visit { certificate, signature } = message else { return None };
    let home = keys.way(certificate.user).await?;
    *keys.seen.lock().unwrap() = Seen { visit, certificate, signature, ..Seen::default() };
    say(&mut writer, &Reply::Visiting).await?;
    let guest = into_stream(reader, writer).await.ok()?;
    let (from, back) = guest.split();
    let (answers, to) = home.split();
    tokio::select! {
        () = carry(keys, from, to, true) => {}
        () = carry(keys, answers, back, false) => {}
    }
    Some(())
}

async fn next(reader: &mut Reader) -> Option<(Request, Vec<u8>)> {
    let frame = reader.next().await.ok()??;
    let bytes = frame.to_vec();
    Some((decode_request(frame).ok()?, bytes))
}

async fn say(writer: &mut Writer, message: &Reply) -> Option<()> {
    writer.push(&encode_reply(message));
    writer.flush_all().await.ok()
}

async fn carry(
    keys: &Keys,
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    there: bool,
) {
    let mut step = vec![0; 4096];
    while let Ok(count @ 1..) = from.read(&mut step).await {
        {
            let mut seen = keys.seen.lock().unwrap();
            seen.carried.extend_from_slice(&step[..count]);
            if there {
                seen.there.extend_from_slice(&step[..count]);
            }
        }
        if there && keys.tampers.load(Ordering::Relaxed) {
            step[count - 1] ^= 1;
        }
        if to.write_all(&step[..count]).await.is_err() || to.flush().await.is_err() {
            return;
        }
    }
}

#[async_trait]
impl LocalCluster for Keys {
    fn identity(&self) -> Option<LocalIdentity> {
        Some(LocalIdentity {
            cluster: self.west,
            name: "west".to_owned(),
            generation: 1,
            node_id: NodeId(1),
            features: LinkFeatures::empty(),
        })
    }
    fn keys(&self) -> Option<Arc<NodeKeys>> {
        Some(self.identity.keys())
    }
    fn link(&self, _: ClusterId) -> Option<Link> {
        None
    }
    fn user(&self, _: &UserName) -> Option<(UserId, UserName)> {
        None
    }
    fn is_user(&self, _: UserId) -> bool {
        false
    }
    async fn exports(&self, _: LinkNumber, _: u64, _: usize) -> Option<Vec<(u64, Bytes)>> {
        None
    }
    async fn catch_up(&self) -> bool {
        false
    }
    fn propose(&self, _: &Command) -> bool {
        false
    }
    fn changed(&self) -> tokio::sync::watch::Receiver<u64> {
        tokio::sync::watch::channel(0).1
    }
}
