//! Stands in for the encryption of backups in a program that was built without the feature `age`.

use rustchat_cli_core::outcome::Failure;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::PathBuf;

fn missing() -> Failure {
    Failure::config("this program has no encrypted backups: build it with the default features")
}

#[derive(Clone, Default)]
pub(super) struct Identities(());

impl Identities {
    pub(super) fn read(files: &[PathBuf]) -> Result<Self, Failure> {
        if files.is_empty() { Ok(Self(())) } else { Err(missing()) }
    }

    pub(super) fn decrypt(&self, _: impl BufRead) -> Result<Box<dyn Read + Send>, Failure> {
        Err(missing())
    }
}

pub(super) enum Encrypter {}

impl Encrypter {
    pub(super) fn new(_: &[String], _: File) -> Result<Self, Failure> {
        Err(missing())
    }

    pub(super) fn write_all(&mut self, _: &[u8]) -> io::Result<()> {
        match *self {}
    }

    pub(super) fn finish(self) -> io::Result<Identities> {
        match self {}
    }
}
