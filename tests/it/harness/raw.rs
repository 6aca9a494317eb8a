//! A client without the client library: one connection with hand-made frames. The scenario decides
//! what is sent and when, and what is read, if anything.

use super::channel::Channel;
use super::nonblocking::{NonblockingClient, connect_from};
use crate::support::wait::wait_until;
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::framing::{Decoder, encode_frame};
use rustchat_wire::message::{
    Ack, Challenge, ClientFeatures, Credentials, Cursor, Hello, PublicKey, Purpose, Ready, Reply,
    Request, SendRun,
};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// Timeout for any single answer of a healthy cluster. Passwords are hashed at a low priority,
/// so a login takes long on a busy machine.
const ANSWER: Duration = Duration::from_secs(30);

/// A connection that sends only what it is told to.
pub struct Raw {
    stream: Channel,
    decoder: Decoder,
    pub device: DeviceId,
    /// Set by the login.
    pub user: UserId,
    /// The device's token, set by `register` and `login`.
    pub token: Bytes,
    /// The device's public key, sent with a password.
    pub key: Option<PublicKey>,
    /// Sent with a token.
    pub signature: Bytes,
    /// The cluster's ID, and the challenge that the server wants signed.
    pub challenge: (ClusterId, Challenge),
    /// The generation in the welcome.
    pub generation: u64,
    /// Whether the hello was answered. Until then, news of an election is skipped.
    is_answered: bool,
    /// Whether to return replies that older clients do not know, instead of panicking.
    pub accepts_all_replies: bool,
}

impl Raw {
    /// Connects to exactly this server, without discovery or redirect. Tries again while the server
    /// does not know the leader yet.
    #[track_caller]
    pub fn connect(address: SocketAddr, device: DeviceId) -> Self {
        Self::connect_with(address, device, ClientFeatures::empty())
    }

    /// The same as a client with these feature bits.
    #[track_caller]
    pub fn connect_with(address: SocketAddr, device: DeviceId, features: ClientFeatures) -> Self {
        wait_until(ANSWER, &format!("{address} says welcome"), || {
            let mut raw = Self::try_open(address, device).ok()?;
            raw.hello_with(true, features);
            match raw.receive() {
                Reply::Welcome(welcome) => {
                    raw.challenge = (welcome.cluster, welcome.challenge);
                    raw.generation = welcome.generation;
                    Some(raw)
                }
                Reply::GoAway { .. } => None,
                other => panic!("{address} answered the hello with {other:?}"),
            }
        })
    }

    /// Opens the connection without sending anything.
    pub fn open(address: SocketAddr, device: DeviceId) -> Self {
        Self::try_open(address, device).unwrap_or_else(|e| panic!("{address}: {e}"))
    }

    fn try_open(address: SocketAddr, device: DeviceId) -> std::io::Result<Self> {
        Self::over(TcpStream::connect(address)?, device)
    }

    /// The same from a given local address.
    pub fn open_from(source: Ipv4Addr, address: SocketAddr, device: DeviceId) -> Self {
        let stream = connect_from(source, address).unwrap_or_else(|e| panic!("{address}: {e}"));
        Self::over(stream, device).unwrap()
    }

    /// Turns this into a client that reads no more answers.
    pub fn into_nonblocking(self) -> NonblockingClient {
        NonblockingClient::of(self.stream)
    }

    /// The same over an existing connection.
    pub fn over(stream: TcpStream, device: DeviceId) -> std::io::Result<Self> {
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(ANSWER))?;
        let stream = Channel::over(stream)?;
        let decoder = Decoder::new(limits::FRAME_SERVER);
        Ok(Self {
            stream,
            decoder,
            is_answered: false,
            accepts_all_replies: false,
            device,
            user: UserId::default(),
            token: Bytes::new(),
            key: None,
            signature: Bytes::new(),
            challenge: Default::default(),
            generation: 0,
        })
    }

    /// Sends the hello. `placed` is set as after a redirect.
    pub fn hello(&mut self, placed: bool) {
        self.hello_with(placed, ClientFeatures::empty());
    }

    fn hello_with(&mut self, placed: bool, features: ClientFeatures) {
        self.send(&Request::Hello(Hello {
            min: 1,
            max: 1,
            features,
            purpose: Purpose::Chat,
            device: Some(self.device),
            placed,
            cluster: None,
            events_after: None,
        }));
    }

    pub fn register(&mut self, name: &str, password: &str) {
        let name = name.to_owned();
        let password = password.to_owned();
        self.send(&Request::Register(Credentials {
            name,
            password,
            key: self.key,
            invite: String::new(),
            factor: Default::default(),
        }));
        self.authenticated();
    }

    /// Logs in with the password, as another device.
    pub fn login(&mut self, name: &str, password: &str) {
        let name = name.to_owned();
        let password = password.to_owned();
        self.send(&Request::Login(Credentials {
            name,
            password,
            key: self.key,
            invite: String::new(),
            factor: Default::default(),
        }));
        self.authenticated();
    }

    /// Logs in with the token from an earlier connection of the same device.
    pub fn token_login(&mut self, name: &str, token: Bytes) {
        let name = name.to_owned();
        let signature = self.signature.clone();
        self.send(&Request::Token { name, token, signature });
        self.authenticated();
    }

    fn authenticated(&mut self) {
        let (user, token) = self.until("the login", |message| match message {
            Reply::Authenticated { user, token, .. } => Some((user, token)),
            Reply::SessionRefused { refusal, .. } => panic!("the login was refused: {refusal}"),
            _ => None,
        });
        self.user = user;
        if !token.is_empty() {
            self.token = token;
        }
    }

    /// Starts delivery. Returns the messages before `Ready`, and `Ready` itself.
    pub fn resume(&mut self, have: Vec<(ConversationId, Seq)>) -> (Vec<Reply>, Ready) {
        self.send(&Request::Resume { cursor: Cursor::default(), have });
        let mut before = Vec::new();
        loop {
            match self.receive() {
                Reply::Ready(ready) => return (before, ready),
                other => before.push(other),
            }
        }
    }

    /// Sends texts, numbered from `first_number` on.
    pub fn say(&mut self, to: Target, first_number: u64, texts: &[&str]) {
        let bodies = texts.iter().map(|t| Body::text(*t)).collect();
        let runs = vec![SendRun { group: 0, first_number, to, bodies }];
        self.send(&Request::Send { runs, confirmed: 0 });
    }

    /// The next acknowledgement that covers `number`. Other messages are skipped.
    pub fn ack(&mut self, number: u64) -> Ack {
        self.until("an acknowledgement", |message| match message {
            Reply::Ack(ack) if ack.upto >= number => Some(ack),
            _ => None,
        })
    }

    /// The ID of the user with this name.
    pub fn lookup(&mut self, name: &str) -> UserId {
        self.send(&Request::Lookup { request: 77, name: name.to_owned() });
        self.until("the answer to a lookup", |message| match message {
            Reply::Found { user, request: 77, .. } => Some(user),
            _ => None,
        })
    }

    /// Reads until `pick` accepts a message.
    pub fn until<T>(&mut self, what: &str, mut pick: impl FnMut(Reply) -> Option<T>) -> T {
        let end = Instant::now() + ANSWER;
        while Instant::now() < end {
            if let Some(found) = pick(self.receive()) {
                return found;
            }
        }
        panic!("{what} did not come within {ANSWER:?}")
    }

    /// Like [`Self::until`], but returns `None` if the server tells the client to use another one.
    pub fn until_sent_away<T>(
        &mut self,
        what: &str,
        mut pick: impl FnMut(Reply) -> Option<T>,
    ) -> Option<T> {
        self.until(what, |message| match message {
            Reply::GoAway { .. } => Some(None),
            other => pick(other).map(Some),
        })
    }

    pub fn send(&mut self, message: &Request) {
        self.try_send(message).unwrap();
    }

    /// Sends messages in one write, so that the server reads them together.
    pub fn send_together(&mut self, messages: impl Iterator<Item = Request>) {
        let frames = messages.flat_map(|message| encode_frame(&encode_request(&message)));
        self.stream.write_all(&frames.collect::<Vec<u8>>()).unwrap();
    }

    pub fn try_send(&mut self, message: &Request) -> std::io::Result<()> {
        self.stream.write_all(&encode_frame(&encode_request(message)))
    }

    /// Reads one message. Panics if none arrives in time.
    pub fn receive(&mut self) -> Reply {
        self.try_receive().unwrap_or_else(|e| panic!("nothing was received: {e}"))
    }

    pub fn try_receive(&mut self) -> std::io::Result<Reply> {
        loop {
            let frame = self.next_frame()?;
            let message = if self.accepts_all_replies {
                decode_reply(frame).expect("a valid message")
            } else {
                decode_basic_reply(frame)
            };
            self.is_answered |= !matches!(message, Reply::Cluster(_));
            if self.is_answered {
                return Ok(message);
            }
        }
    }

    /// Sends a request that clients before version 0.3.0 lack, and returns its answer.
    pub fn ask(&mut self, request: &Request) -> Result<Reply, Refusal> {
        self.send(request);
        loop {
            match decode_reply(self.next_frame().unwrap()).unwrap() {
                Reply::RequestRefused { refusal, .. } | Reply::SessionRefused { refusal, .. } => {
                    return Err(refusal);
                }
                reply if must_be_asked_for(&reply) => return Ok(reply),
                _ => {}
            }
        }
    }

    fn next_frame(&mut self) -> std::io::Result<Bytes> {
        loop {
            if let Some(frame) = self.decoder.next().expect("a valid frame") {
                return Ok(frame);
            }
            let mut buffer = [0; 16 * 1024];
            let count = self.stream.read(&mut buffer)?;
            if count == 0 {
                return Err(std::io::ErrorKind::UnexpectedEof.into());
            }
            self.decoder.feed(&buffer[..count]);
        }
    }
}

/// Clients before version 0.3.0 cannot decode these replies.
const fn must_be_asked_for(reply: &Reply) -> bool {
    matches!(
        reply,
        Reply::Details(_)
            | Reply::People { .. }
            | Reply::DeviceNames { .. }
            | Reply::IrcServers { .. }
            | Reply::Uploaded { .. }
            | Reply::UploadRefused { .. }
            | Reply::File { .. }
            | Reply::WebUrls { .. }
            | Reply::DeviceLink(_)
            | Reply::PushInfo(_)
    )
}

/// Panics at a warning, and at a reply that an older client cannot decode.
fn decode_basic_reply(frame: Bytes) -> Reply {
    let reply = decode_reply(frame).expect("a valid message");
    let is_unasked = must_be_asked_for(&reply) || matches!(reply, Reply::Warning { .. });
    assert!(!is_unasked, "the client has not asked for {reply:?}");
    reply
}
