//! Sends and fetches files as scripts do.

use super::person::{Person, PrintedMessage, texts};
use rand::rngs::StdRng;
use rand::{RngCore, SeedableRng};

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
