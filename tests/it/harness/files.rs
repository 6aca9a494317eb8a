//! Sends and fetches files as scripts do, or a part at a time.

use super::person::{Person, PrintedMessage, texts};
use super::raw::Raw;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use rustchat_chat::ids::{DeviceId, MessageId};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::FileRange;
use rustchat_wire::message::{Reply, Request};
use std::net::SocketAddr;

/// Bytes that do not compress, and that differ for each size.
pub fn noise(size: usize) -> Vec<u8> {
    let mut bytes = vec![0; size];
    StdRng::seed_from_u64(size as u64).fill_bytes(&mut bytes);
    bytes
}

impl Person {
    /// Creates a file in the user's home directory, and returns its path.
    pub fn file(&self, name: &str, content: &[u8]) -> String {
        let path = self.home().join(name);
        std::fs::write(&path, content).unwrap();
        path.display().to_string()
    }

    /// Sends a file with `--send --file`. It must be committed.
    #[track_caller]
    pub fn send_file(&self, to: &str, name: &str, content: &[u8]) -> PrintedMessage {
        let output = self.run(&["--send", to, "--json", "--file", &self.file(name, content)], &[]);
        let (out, err) = texts(&output);
        assert!(output.status.success(), "{} to {to}: {}: {err}", self.name, output.status);
        PrintedMessage::read(&out)
    }

    /// The file of the message with this ID, which `download` must deliver.
    #[track_caller]
    pub fn fetch_file(&self, message: &str) -> Vec<u8> {
        let output = self.command("download", &[message, "--output", "-", "--within", "60s"]);
        let err = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{} fetches {message}: {err}", self.name);
        output.stdout
    }
}

impl Raw {
    /// The session of a new device of a [`Person`].
    pub fn of_person(server: SocketAddr, name: &str) -> Self {
        let mut raw = Self::connect(server, DeviceId(rand::random()));
        raw.login(name, &format!("the password of {name}"));
        raw.resume(vec![]);
        raw
    }

    /// Asks for bytes without asking for the description first. Empty if there is no file.
    pub fn file_part(&mut self, message: &str, offset: u64, length: u64) -> Result<Bytes, Refusal> {
        let message = MessageId::parse(message).unwrap();
        let range = FileRange { message, offset, length: length.try_into().unwrap() };
        match self.ask(&Request::File { request: 1, range })? {
            Reply::File { part, .. } => Ok(part.data),
            other => panic!("{other:?}"),
        }
    }
}
