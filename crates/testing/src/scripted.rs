//! A server that speaks just enough of MongoDB's wire protocol to refuse requests, for errors that
//! a real server in a test does not produce. It has no database.

use super::listener::{Listener, Port};
use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Binary, Bson, Document, doc};
use std::io::{Cursor, Read, Write};
use std::net::{SocketAddr, TcpStream};

/// The largest message that the server reads, in bytes.
const LARGEST: usize = 1024 * 1024;
pub(super) const HEADER: usize = 16;
/// Operation codes of the wire protocol.
const OP_REPLY: i32 = 1;
const OP_QUERY: i32 = 2004;
pub(super) const OP_MSG: i32 = 2013;

/// How the server answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Script {
    /// Refuses every password, and every command without a login.
    RefusesLogins,
    /// Has a version that the driver no longer supports.
    OldVersion,
    /// Says that it is the primary, but refuses writes because it is not.
    NotPrimary,
    /// Refuses every write because the disk is full.
    DiskFull,
}

/// A server that follows one script until it is dropped.
pub struct ScriptedServer {
    listener: Listener,
}

impl ScriptedServer {
    pub fn start(script: Script) -> Self {
        let serve = move |mut stream| while converse(script, &mut stream).is_some() {};
        Self { listener: Listener::start(Port::anywhere(), serve) }
    }

    pub fn address(&self) -> SocketAddr {
        self.listener.address()
    }
}

/// Handles one request and its answer. Returns `None` once the connection has ended or is not
/// understood.
fn converse(script: Script, stream: &mut TcpStream) -> Option<()> {
    let asked = message(stream, LARGEST)?;
    stream.write_all(&answer(&asked, &reply(script, &question(&asked)?))?).ok()
}

/// Wraps a document as the answer to a request.
pub(super) fn answer(asked: &[u8], reply: &Document) -> Option<Vec<u8>> {
    let code = if number(asked, 12) == OP_MSG { OP_MSG } else { OP_REPLY };
    let mut answer = Vec::new();
    if code == OP_MSG {
        answer.extend([0; 5]);
    } else {
        // Flags, the cursor's ID, the starting position, and the number of documents.
        answer.extend([0; 16]);
        answer.extend(1_i32.to_le_bytes());
    }
    answer.extend(reply.to_vec().ok()?);
    let length = i32::try_from(HEADER + answer.len()).ok()?;
    let mut message = Vec::new();
    for field in [length, 1, number(asked, 4), code] {
        message.extend(field.to_le_bytes());
    }
    message.extend(answer);
    Some(message)
}

/// The document in a request; `None` for other kinds of messages.
pub(super) fn question(asked: &[u8]) -> Option<Document> {
    let body = asked.get(HEADER..)?;
    let question = match number(asked, 12) {
        // The flags and the kind of the first section come before the document.
        OP_MSG => body.get(5..)?,
        // The flags, the collection's name with a zero at its end, and two numbers come before the
        // document.
        OP_QUERY => {
            let name = body.get(4..)?.iter().position(|byte| *byte == 0)?;
            body.get(4 + name + 1 + 8..)?
        }
        _ => return None,
    };
    Document::from_reader(&mut Cursor::new(question)).ok()
}

/// A number in the header of a message.
pub(super) fn number(message: &[u8], at: usize) -> i32 {
    i32::from_le_bytes(message[at..at + 4].try_into().unwrap())
}

/// Reads a message, with its header.
pub(super) fn message(stream: &mut TcpStream, largest: usize) -> Option<Vec<u8>> {
    let mut message = vec![0; HEADER];
    stream.read_exact(&mut message).ok()?;
    let length = usize::try_from(number(&message, 0)).ok().filter(|length| *length <= largest)?;
    message.resize(length.max(HEADER), 0);
    stream.read_exact(&mut message[HEADER..]).ok()?;
    Some(message)
}

fn reply(script: Script, question: &Document) -> Document {
    let command = question.keys().next().map_or("", |name| name.as_str());
    match (script, command) {
        (_, "hello" | "isMaster" | "ismaster") => hello(script, question),
        (_, "ping" | "endSessions" | "buildInfo") if script != Script::RefusesLogins => {
            doc! { "ok": 1.0 }
        }
        (Script::RefusesLogins, "saslStart") => challenge(question),
        (Script::RefusesLogins, "saslContinue") => {
            error(18, "AuthenticationFailed", "Authentication failed.")
        }
        (Script::RefusesLogins, _) => {
            error(13, "Unauthorized", &format!("command {command} requires authentication"))
        }
        (Script::NotPrimary, _) => error(10107, "NotWritablePrimary", "not primary"),
        (Script::DiskFull, "find") => {
            let cursor = doc! { "id": 0_i64, "ns": "any.any", "firstBatch": [] };
            doc! { "cursor": cursor, "ok": 1.0 }
        }
        (Script::DiskFull, _) => disk_full(),
        (Script::OldVersion, _) => error(59, "CommandNotFound", "no such command"),
    }
}

pub(super) fn hello(script: Script, question: &Document) -> Document {
    let newest = if script == Script::OldVersion { 6 } else { 17 };
    let mut hello = doc! {
        "helloOk": true,
        "ismaster": true,
        "isWritablePrimary": true,
        "maxBsonObjectSize": 16_777_216,
        "maxMessageSizeBytes": 48_000_000,
        "maxWriteBatchSize": 100_000,
        "logicalSessionTimeoutMinutes": 30,
        "minWireVersion": 0,
        "maxWireVersion": newest,
        "readOnly": false,
        "ok": 1.0,
    };
    if question.contains_key("saslSupportedMechs") {
        hello.insert("saslSupportedMechs", vec!["SCRAM-SHA-1", "SCRAM-SHA-256"]);
    }
    hello
}

/// The second message of SCRAM, as for an existing user: the client's nonce with an addition, a
/// salt, and the number of iterations.
fn challenge(question: &Document) -> Document {
    let printed = question.get_binary_generic("payload").map(Vec::as_slice).unwrap_or_default();
    let printed = String::from_utf8_lossy(printed);
    let nonce = printed.rsplit("r=").next().unwrap_or_default();
    let payload = format!("r={nonce}more,s=c2l4dGVlbiBieXRlcyEhIQ==,i=4096");
    let payload = Binary { subtype: BinarySubtype::Generic, bytes: payload.into_bytes() };
    doc! { "conversationId": 1, "done": false, "payload": Bson::Binary(payload), "ok": 1.0 }
}

pub(super) fn disk_full() -> Document {
    error(14031, "OutOfDiskSpace", "No space left on device")
}

pub(super) fn error(code: i32, name: &str, message: &str) -> Document {
    doc! { "ok": 0.0, "errmsg": message, "code": code, "codeName": name }
}
