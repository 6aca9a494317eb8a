//! Receives and sends backups on the agent's host, and runs the commands that repair its data.

use super::disk::{self, read_record, remove, write_record};
use super::service::output_of;
use crate::protocol::{Chunk, Repair};
use rustchat_backup::recovery::plan::MergedPlans;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, Machine};
use rustchat_cli_core::machine::reserve::Reserve;
use rustchat_cli_core::outcome::{Failure, Kind};
use serde_json::Value;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

const RECORD: &str = "setup-repair.json";

pub(super) fn unfinished() -> Result<Option<Repair>, Failure> {
    read_record(RECORD)
}

pub(super) fn record(repair: Option<&Repair>) -> Result<(), Failure> {
    match repair {
        Some(repair) => write_record(RECORD, repair),
        None => remove(&Path::new(CONFIG_DIR).join(RECORD)),
    }
}

/// Backups in transit. They are not encrypted, so their files have no name: they disappear with
/// the agent, however it ends.
#[derive(Default)]
pub(super) struct Backups {
    received: Vec<File>,
    outgoing: Option<File>,
}

impl Backups {
    pub(super) fn begin_receiving(&mut self) -> Result<(), Failure> {
        self.received.push(tempfile::tempfile_in(data_disk()?)?);
        Ok(())
    }

    pub(super) fn receive(&mut self, Chunk(bytes): &Chunk) -> Result<(), Failure> {
        Reserve::on(&data_disk()?).check(bytes.len() as u64)?;
        Ok(self.received.last_mut().ok_or_else(no_transfer)?.write_all(bytes)?)
    }

    /// Backs up the stopped server.
    pub(super) async fn begin_sending(&mut self) -> Result<(), Failure> {
        let dir = tempfile::tempdir_in(data_disk()?)?;
        let file = dir.path().join("backup");
        rustchat(["backup", "create", "--stopped", "--out", &file.to_string_lossy()]).await?;
        self.outgoing = Some(File::open(file)?);
        Ok(())
    }

    pub(super) fn send(&mut self) -> Result<Chunk, Failure> {
        Ok(Chunk::read(self.outgoing.as_mut().ok_or_else(no_transfer)?)?)
    }

    /// Runs `rustchat backup` on the received backups, and returns its document.
    pub(super) async fn consume(&mut self, args: &[String]) -> Result<Value, Failure> {
        let files = std::mem::take(&mut self.received);
        let paths: Vec<_> = files.iter().map(path_of).collect();
        let args = args.iter().chain(&paths).map(String::as_str);
        rustchat(["backup"].into_iter().chain(args)).await
    }
}

/// Makes the stopped server the only voter.
pub(super) async fn recover(plans: &MergedPlans, cluster: &str) -> Result<Value, Failure> {
    let mut file = tempfile::tempfile_in(data_disk()?)?;
    serde_json::to_writer(&mut file, plans).map_err(io::Error::from)?;
    rustchat(["recover", "quorum", "--plan", &path_of(&file), "--accept-loss", cluster]).await
}

pub(super) async fn plan() -> Result<Value, Failure> {
    rustchat(["recover", "plan"]).await
}

async fn rustchat<'a>(args: impl IntoIterator<Item = &'a str>) -> Result<Value, Failure> {
    let args: Vec<_> = args.into_iter().chain(["--json"]).collect();
    let json = output_of(std::env::current_exe()?, args).await?;
    Ok(serde_json::from_str(&json).map_err(io::Error::from)?)
}

fn path_of(file: &File) -> String {
    format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd())
}

/// A directory on the disk with the server's data, which has the most room for a backup.
fn data_disk() -> Result<PathBuf, Failure> {
    let machine = Machine::find(None)?;
    let nodes = machine.nodes()?;
    let data = machine.data(&nodes, machine.own(&nodes, None)?.node_id)?;
    disk::prepare(&data)?;
    Ok(data.ancestors().find(|dir| dir.is_dir()).unwrap_or(&data).to_owned())
}

fn no_transfer() -> Failure {
    Failure::text(Kind::Bug, "no transfer of a backup has begun")
}
