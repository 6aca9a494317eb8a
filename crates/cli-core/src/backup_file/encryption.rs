//! Encrypts backups to `age` recipients, and decrypts them. The files are ordinary `age` files.

#![expect(deprecated, reason = "X25519 keys are the ones that Debian's `age-keygen` makes")]

use super::label::{Labelled, Omissions};
use crate::outcome::{Failure, Kind};
use age::stream::StreamWriter;
use age::{DecryptError, Decryptor, Encryptor, Identity, IdentityFile, Recipient, pq, x25519};
use std::fs::File;
use std::io::{self, BufRead, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The private keys that decrypt a backup. `age` calls them identities.
#[derive(Clone, Default)]
pub struct Identities {
    keys: Vec<Key>,
}

#[derive(Clone)]
struct Key {
    private: Arc<dyn Identity + Send + Sync>,
    public: String,
}

impl From<x25519::Identity> for Key {
    fn from(key: x25519::Identity) -> Self {
        Self { public: key.to_public().to_string(), private: Arc::new(key) }
    }
}

impl From<pq::Identity> for Key {
    fn from(key: pq::Identity) -> Self {
        Self { public: key.to_public().to_string(), private: Arc::new(key) }
    }
}

impl Identities {
    pub fn read(files: &[PathBuf]) -> Result<Self, Failure> {
        let mut all = Vec::new();
        for file in files {
            all.extend(read_identities(file)?);
        }
        Ok(Self { keys: all })
    }

    /// The public keys of those identities that decrypt a file; none if it is not encrypted.
    pub fn opening(&self, file: &Path) -> Vec<String> {
        let opens = |key: &&Key| {
            let own = Self { keys: vec![(*key).clone()] };
            File::open(file).is_ok_and(|file| own.decrypt(io::BufReader::new(file)).is_ok())
        };
        self.keys.iter().filter(opens).map(|key| key.public.clone()).collect()
    }

    pub(super) fn decrypt(
        &self,
        file: impl BufRead + Send + 'static,
    ) -> Result<Box<dyn Read + Send>, Failure> {
        let decryptor = Decryptor::new_buffered(file).map_err(failure)?;
        if decryptor.is_scrypt() {
            return Err(Failure::usage(
                "it is encrypted with a passphrase: use `age --decrypt` first",
            ));
        }
        if self.keys.is_empty() {
            return Err(Failure::usage(
                "it is encrypted: name the private key with --identity FILE",
            ));
        }
        let identities = self.keys.iter().map(|key| &*key.private as &dyn Identity);
        Ok(Box::new(decryptor.decrypt(identities).map_err(failure)?))
    }
}

fn read_identities(file: &Path) -> Result<Vec<Key>, Failure> {
    let wrong = |why: &dyn std::fmt::Display| {
        Failure::usage(format!("--identity {}: {why}", file.display()))
    };
    if file.to_string_lossy().starts_with("AGE-SECRET-KEY-") {
        return Err(Failure::usage("--identity takes the file with the key, not the key itself"));
    }
    let bytes = std::fs::read(file).map_err(|why| wrong(&why))?;
    // `age-keygen > FILE` writes UTF-16 in PowerShell.
    let (text, _, _) = encoding_rs::UTF_8.decode(&bytes);
    let text: String = text.lines().flat_map(|line| [line.trim(), "\n"]).collect();
    let advice = "it must be a file from `age-keygen`, with a line AGE-SECRET-KEY-…";
    // This finds the wrong lines, but does not give the public keys.
    IdentityFile::from_buffer(text.as_bytes()).map_err(|why| wrong(&format!("{why}; {advice}")))?;
    let key = |line: &str| {
        let classic = line.parse::<x25519::Identity>().ok().map(Key::from);
        classic.or_else(|| line.parse::<pq::Identity>().ok().map(Key::from))
    };
    let identities: Vec<Key> = text.lines().filter_map(key).collect();
    if identities.is_empty() { Err(wrong(&advice)) } else { Ok(identities) }
}

fn failure(error: DecryptError) -> Failure {
    use io::ErrorKind::{InvalidData, UnexpectedEof};
    match error {
        DecryptError::NoMatchingKeys => {
            Failure::text(Kind::Auth, "it is encrypted to other keys than those of --identity")
        }
        DecryptError::Io(why) if ![InvalidData, UnexpectedEof].contains(&why.kind()) => why.into(),
        other => Failure::text(Kind::Data, format!("the backup is damaged: {other}")),
    }
}

/// Encrypts what is written to a file.
pub struct Encrypter {
    writer: StreamWriter<File>,
    /// A further recipient's key, which exists only in this process: with it, the file is verified
    /// although the private keys of the others are not on this machine.
    own: Key,
}

impl Encrypter {
    pub fn new(recipients: &[String], omissions: Omissions, file: File) -> Result<Self, Failure> {
        let (encryptor, own) = encryptor(recipients, omissions)?;
        Ok(Self { writer: encryptor.wrap_output(file)?, own })
    }

    pub fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.writer.write_all(bytes)
    }

    /// Returns a key that decrypts the file.
    pub fn finish(self) -> io::Result<Identities> {
        self.writer.finish()?;
        Ok(Identities { keys: vec![self.own] })
    }
}

/// Fails unless a backup can be encrypted to these public keys.
pub fn check_recipients(recipients: &[String]) -> Result<(), Failure> {
    encryptor(recipients, Omissions::default()).map(drop)
}

/// Also returns the key of a further recipient, which exists only in this process.
fn encryptor(recipients: &[String], omissions: Omissions) -> Result<(Encryptor, Key), Failure> {
    let mut all = recipients.iter().map(|text| recipient(text)).collect::<Result<Vec<_>, _>>()?;
    // A classic key would undo the protection of post-quantum ones, so `age` refuses a mix.
    let is_post_quantum = recipients.iter().any(|text| text.parse::<pq::Recipient>().is_ok());
    let (recipient, own): (Box<dyn Recipient>, _) = if is_post_quantum {
        let own = pq::Identity::generate();
        (Box::new(own.to_public()), Key::from(own))
    } else {
        let own = x25519::Identity::generate();
        (Box::new(own.to_public()), Key::from(own))
    };
    all.push(Box::new(Labelled { recipient, omissions }));
    let encryptor = Encryptor::with_recipients(all.iter().map(|recipient| &**recipient));
    Ok((encryptor.map_err(|why| Failure::usage(format!("--recipient: {why}")))?, own))
}

fn recipient(text: &str) -> Result<Box<dyn Recipient>, Failure> {
    if let Ok(classic) = text.parse::<x25519::Recipient>() {
        return Ok(Box::new(classic));
    }
    if let Ok(post_quantum) = text.parse::<pq::Recipient>() {
        return Ok(Box::new(post_quantum));
    }
    // Any other text may be a private key.
    let shown = if text.starts_with("age1") { text } else { "one of them" };
    Err(Failure::usage(format!(
        "recipients: {shown} is not a public key; write the age1… that `age-keygen -y FILE` prints"
    )))
}
