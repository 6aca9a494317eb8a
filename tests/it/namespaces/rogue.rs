//! A host on the network that claims to lead a cluster, and listens for clients that believe it.

use crate::support::listener::{Listener, Port};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_net::discovery::datagram::{Answer, decode_question, encode_answer};
use rustchat_net::tls::{NodeKeys, make_keys, make_node, node_file};
use rustchat_wire::message::ServerAddress;
use std::io::Read;
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};

/// How often the thread that answers checks whether to stop.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Everything that the rogue has received.
#[derive(Default)]
struct Heard {
    questions: AtomicUsize,
    connections: AtomicUsize,
    bytes: AtomicUsize,
    ended: AtomicBool,
}

pub struct Rogue {
    heard: Arc<Heard>,
    answering: Option<JoinHandle<()>>,
    _listener: Listener,
}

impl Rogue {
    /// Starts on the host `rogue`. If `signed`, it signs its answers with keys of its own.
    pub fn start(address: &str, cluster: ClusterId, signed: bool) -> Self {
        let heard = Arc::new(Heard::default());
        let dir = tempfile::tempdir().unwrap();
        let now = SystemTime::now();
        make_keys(dir.path(), "hosts", now).unwrap();
        make_node(dir.path(), NodeId(1), false, now).unwrap();
        let text = std::fs::read_to_string(node_file(dir.path(), NodeId(1))).unwrap();
        let leader = ServerAddress {
            node_id: NodeId(1),
            host: address.to_owned(),
            client: 7101,
            peer: 7201,
        };
        let answer = Answer {
            version: 1,
            nonce: [0; 16],
            cluster_name: "hosts".to_owned(),
            cluster,
            generation: u64::MAX,
            leader,
            members: Vec::new(),
            signer: None,
            far_apart: false,
        };
        let keys = signed.then(|| NodeKeys::parse(&text, NodeId(1)).unwrap());
        let one = Arc::clone(&heard);
        let two = Arc::clone(&heard);
        // The sockets are open before the first client asks.
        let socket = on_its_host(|| UdpSocket::bind("0.0.0.0:7100").unwrap());
        let listener = on_its_host(|| TcpListener::bind("0.0.0.0:7101").unwrap());
        let answering =
            std::thread::spawn(move || answer_all(&socket, &one, &answer, keys.as_ref()));
        let listener =
            Listener::start(Port::of(listener), move |stream| serve(stream, &two, &text));
        Self { heard, answering: Some(answering), _listener: listener }
    }

    /// Number of discovery requests that it has answered.
    pub fn asked(&self) -> usize {
        self.heard.questions.load(Ordering::SeqCst)
    }

    pub fn connections(&self) -> usize {
        self.heard.connections.load(Ordering::SeqCst)
    }

    /// Number of bytes that clients have sent inside TLS.
    pub fn told(&self) -> usize {
        self.heard.bytes.load(Ordering::SeqCst)
    }
}

impl Drop for Rogue {
    fn drop(&mut self) {
        self.heard.ended.store(true, Ordering::SeqCst);
        if let Some(thread) = self.answering.take() {
            drop(thread.join());
        }
    }
}

/// Opens a socket in the network namespace of the host `rogue`, where it stays.
fn on_its_host<T: Send + 'static>(open: impl FnOnce() -> T + Send + 'static) -> T {
    use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
    let thread = std::thread::spawn(move || {
        let host = std::fs::File::open("/run/netns/rogue").unwrap();
        let network = Some(LinkNameSpaceType::Network);
        move_into_link_name_space(std::os::fd::AsFd::as_fd(&host), network).unwrap();
        open()
    });
    thread.join().unwrap()
}

fn answer_all(socket: &UdpSocket, heard: &Heard, answer: &Answer, keys: Option<&NodeKeys>) {
    socket.set_read_timeout(Some(POLL_INTERVAL)).unwrap();
    let mut datagram = [0; 2048];
    while !heard.ended.load(Ordering::SeqCst) {
        let Ok((length, from)) = socket.recv_from(&mut datagram) else { continue };
        let Ok(question) = decode_question(&datagram[..length]) else { continue };
        let answer = Answer { nonce: question.nonce, ..answer.clone() };
        let told = encode_answer(&answer, length, keys.map(|keys| &keys.hint)).unwrap();
        drop(socket.send_to(&told, from));
        heard.questions.fetch_add(1, Ordering::SeqCst);
    }
}

/// A TLS server with keys of its own, which counts what clients send.
fn serve(stream: TcpStream, heard: &Heard, keys: &str) {
    heard.connections.fetch_add(1, Ordering::SeqCst);
    stream.set_read_timeout(Some(Duration::from_secs(3))).unwrap();
    let mut tls = rustls::StreamOwned::new(server(keys), stream);
    let mut told = [0; 4096];
    while let Ok(count @ 1..) = tls.read(&mut told) {
        heard.bytes.fetch_add(count, Ordering::SeqCst);
    }
}

fn server(keys: &str) -> rustls::ServerConnection {
    let parts = pem::parse_many(keys).unwrap();
    let chain = parts.iter().filter(|part| part.tag() == "CERTIFICATE");
    let chain = chain.map(|part| part.contents().to_vec().into()).collect();
    let key = rustls::pki_types::PrivatePkcs8KeyDer::from(parts[0].contents().to_vec());
    let provider = Arc::new(rustchat_net::tls::crypto_provider());
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(chain, key.into())
        .unwrap();
    rustls::ServerConnection::new(Arc::new(config)).unwrap()
}
