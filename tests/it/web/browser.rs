//! As much of HTTP and of WebSockets as the scenarios need.

use crate::harness::{LEADER, wait_until};
use bytes::Bytes;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_net::tls::crypto_provider;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::framing::{Decoder, encode_frame};
use rustchat_wire::message::{ClientFeatures, Hello, Purpose, Reply, Request};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

/// Timeout for any answer. Passwords are hashed at a low priority.
const ANSWER: Duration = Duration::from_secs(30);
/// The first byte of a WebSocket frame that is a whole binary message.
const BINARY: u8 = 0x82;

pub struct Response {
    pub status: u16,
    head: String,
    pub body: Vec<u8>,
}

impl Response {
    /// Empty if there is none.
    pub fn header(&self, name: &str) -> &str {
        let value = self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        value.unwrap_or_default()
    }
}

/// Waits until the server listens.
fn connect(address: SocketAddr) -> TcpStream {
    let stream = wait_until(LEADER, "the page's port is open", || TcpStream::connect(address).ok());
    stream.set_read_timeout(Some(ANSWER)).unwrap();
    stream
}

/// Each line of `headers` ends with a line break.
fn request<S: Read + Write>(
    stream: &mut BufReader<S>,
    host: &str,
    path: &str,
    headers: &str,
) -> io::Result<Response> {
    let request = format!("GET {path} HTTP/1.1\nhost: {host}\n{headers}\n");
    stream.get_mut().write_all(request.replace('\n', "\r\n").as_bytes())?;
    let mut head = String::new();
    while stream.read_line(&mut head)? > "\r\n".len() {}
    let status = head.split(' ').nth(1).ok_or(ErrorKind::UnexpectedEof)?.parse().unwrap();
    let mut response = Response { status, head, body: Vec::new() };
    response.body.resize(response.header("content-length").parse().unwrap_or(0), 0);
    stream.read_exact(&mut response.body)?;
    Ok(response)
}

pub fn get(address: SocketAddr, path: &str, headers: &str) -> Response {
    get_and_stay(address, path, headers).0
}

/// Also returns the connection, which a browser keeps open.
pub fn get_and_stay(address: SocketAddr, path: &str, headers: &str) -> (Response, TcpStream) {
    let mut stream = BufReader::new(connect(address));
    let response = request(&mut stream, &address.to_string(), path, headers).unwrap();
    (response, stream.into_inner())
}

/// Asks for the page of `host`, and trusts only this certificate in PEM.
pub fn get_over_tls(address: SocketAddr, host: &str, trusted: &[u8]) -> io::Result<Response> {
    request(&mut tls(address, host, trusted), host, "/", "")
}

/// The status of a request for a WebSocket, likewise.
pub fn upgrade_over_tls(address: SocketAddr, host: &str, trusted: &[u8], origin: &str) -> u16 {
    let headers = format!("origin: {origin}\n");
    upgrade(&mut tls(address, host, trusted), host, &headers)
}

fn tls(address: SocketAddr, host: &str, trusted: &[u8]) -> BufReader<impl Read + Write + use<>> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(trusted).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let client = ClientConnection::new(Arc::new(config), host.to_owned().try_into().unwrap());
    BufReader::new(StreamOwned::new(client.unwrap(), connect(address)))
}

fn upgrade<S: Read + Write>(stream: &mut BufReader<S>, host: &str, headers: &str) -> u16 {
    let headers = format!(
        "connection: upgrade\nupgrade: websocket\nsec-websocket-version: 13\n\
         sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\n{headers}"
    );
    request(stream, host, "/socket", &headers).unwrap().status
}

pub struct Socket {
    stream: BufReader<TcpStream>,
    decoder: Decoder,
}

impl Socket {
    /// Fails with the status of the refusal.
    pub fn open(address: SocketAddr, headers: &str) -> Result<Self, u16> {
        let mut stream = BufReader::new(connect(address));
        match upgrade(&mut stream, &address.to_string(), headers) {
            101 => Ok(Self { stream, decoder: Decoder::new(limits::FRAME_SERVER) }),
            status => Err(status),
        }
    }

    /// The socket of the server's own page.
    pub fn of_page(address: SocketAddr, headers: &str) -> Self {
        Self::open(address, &format!("origin: http://{address}\n{headers}")).unwrap()
    }

    /// The same after the welcome.
    pub fn welcomed(address: SocketAddr, headers: &str, device: DeviceId) -> Self {
        let mut socket = Self::of_page(address, headers);
        let answer = socket.hello(Purpose::Chat, device);
        assert!(matches!(answer, Some(Reply::Welcome(_))), "{answer:?}");
        socket
    }

    pub fn hello(&mut self, purpose: Purpose, device: DeviceId) -> Option<Reply> {
        self.ask(&Request::Hello(Hello {
            min: 1,
            max: 1,
            features: ClientFeatures::empty(),
            purpose,
            device: Some(device),
            placed: true,
            cluster: None,
            events_after: None,
        }))
    }

    pub fn ask(&mut self, message: &Request) -> Option<Reply> {
        self.send(&encode_frame(&encode_request(message)));
        self.receive()
    }

    /// Sends one WebSocket message, with a mask of zeros.
    pub fn send(&mut self, bytes: &[u8]) {
        let length = u16::try_from(bytes.len()).unwrap().to_be_bytes();
        let length = match length {
            [0, short @ ..126] => vec![0x80 | short],
            [high, low] => vec![0x80 | 126, high, low],
        };
        self.stream
            .get_mut()
            .write_all(&[&[BINARY], &length[..], &[0; 4], bytes].concat())
            .unwrap();
    }

    /// The next message but for news of the cluster; `None` if the server has closed the socket.
    pub fn receive(&mut self) -> Option<Reply> {
        loop {
            match self.decoder.next().unwrap().map(|frame| decode_reply(frame).unwrap()) {
                Some(Reply::Cluster(_)) => {}
                Some(message) => return Some(message),
                None => {
                    let bytes = self.next_binary()?;
                    self.decoder.feed(&bytes);
                }
            }
        }
    }

    fn next_binary(&mut self) -> Option<Bytes> {
        let mut two = [0; 2];
        self.stream.read_exact(&mut two).unwrap();
        let [kind, mut length] = two.map(u16::from);
        if length == 126 {
            self.stream.read_exact(&mut two).unwrap();
            length = u16::from_be_bytes(two);
        }
        let mut bytes = vec![0; length.into()];
        self.stream.read_exact(&mut bytes).unwrap();
        (kind == u16::from(BINARY)).then(|| bytes.into())
    }
}
