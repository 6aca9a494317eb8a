//! The directory of the keys, and the owner of its files.

use clap::Args;
use rustchat_cli_core::config;
use rustchat_cli_core::config::dirs::keys_of_data;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::Failure;
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Args)]
pub struct KeyDirArgs {
    /// Key directory [default: `keys` next to nodes.conf]
    #[arg(long, value_name = "DIR")]
    pub keys: Option<PathBuf>,
    /// File that lists the cluster's servers [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// otherwise the installed server's nodes.conf]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
}

impl KeyDirArgs {
    pub(super) fn dir(&self) -> Result<PathBuf, Failure> {
        if let Some(dir) = &self.keys {
            return Ok(dir.clone());
        }
        let machine = Machine::find(self.nodes.as_deref())?;
        Ok(machine.keys().or_else(|| of_one(&machine)).unwrap_or_else(|| PathBuf::from("keys")))
    }
}

/// The keys of a single-server cluster without `nodes.conf`, if it has run.
fn of_one(machine: &Machine) -> Option<PathBuf> {
    let one = config::single();
    let data = machine.data(&one, one.nodes.first()?.node_id).ok()?;
    Some(keys_of_data(&data)).filter(|dir| dir.is_dir())
}

/// The server must be able to read a key that root has made.
pub(super) fn give_to_owner_of(model: &Metadata, key: &Path) -> io::Result<()> {
    if rustix::process::geteuid().is_root() {
        lchown(key, Some(model.uid()), Some(model.gid()))?;
    }
    Ok(())
}
