//! Directories for this user's files, by the conventions of the system (XDG on Linux).

use super::error::ConfigError;
use directories::ProjectDirs;
use rustchat_chat::ids::NodeId;
use std::path::{Path, PathBuf};

fn project(option: &'static str) -> Result<ProjectDirs, ConfigError> {
    ProjectDirs::from("", "", "rustchat").ok_or(ConfigError::NoHome(option))
}

/// The directory for devices, outboxes and client logs: `$XDG_STATE_HOME/rustchat` on Linux.
pub fn state() -> Result<PathBuf, ConfigError> {
    let dirs = project("XDG_STATE_HOME")?;
    Ok(dirs.state_dir().unwrap_or_else(|| dirs.data_local_dir()).to_path_buf())
}

/// The user's settings for the chat: `$XDG_CONFIG_HOME/rustchat/chat.toml`. That variable is
/// honoured on every system.
pub(crate) fn chat_file() -> Result<PathBuf, ConfigError> {
    let named = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from);
    let dir = match named.filter(|dir| dir.is_absolute()) {
        Some(dir) => dir.join("rustchat"),
        None => project("XDG_CONFIG_HOME")?.config_dir().to_path_buf(),
    };
    Ok(dir.join("chat.toml"))
}

/// The default data directory of a server: `$XDG_DATA_HOME/rustchat/CLUSTER/ID` on Linux, and
/// `$STATE_DIRECTORY/CLUSTER/ID` in a systemd service. It is a subdirectory of the one that systemd
/// creates, so that it can be moved aside.
pub fn data(cluster: &str, node_id: NodeId) -> Result<PathBuf, ConfigError> {
    // systemd separates several directories with colons. Use the first one.
    let service = std::env::var("STATE_DIRECTORY").unwrap_or_default();
    let base = match service.split(':').next().unwrap_or("") {
        "" => project("--data")?.data_dir().to_path_buf(),
        dir => PathBuf::from(dir),
    };
    Ok(base.join(cluster).join(node_id.to_string()))
}

/// The key directory of a cluster without `nodes.conf`: beside the data directory.
pub fn keys_of_data(data: &Path) -> PathBuf {
    let mut name = data.file_name().unwrap_or_default().to_owned();
    name.push(".keys");
    data.with_file_name(name)
}

/// The key directory of a cluster with `nodes.conf`: beside that file.
pub(crate) fn keys_beside(nodes: &Path) -> PathBuf {
    nodes.parent().unwrap_or(Path::new("")).join("keys")
}
