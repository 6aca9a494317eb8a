//! Reads `nodes.conf`, a server's own settings and those of the chat, and finds the directories on
//! this machine.

pub mod chat_settings;
pub mod dirs;
pub mod founded;
pub(crate) mod own_node;
pub mod secrets;
pub mod settings;

mod error;
mod nodes;
mod store_url;
mod toml_mistakes;
mod toml_table;
mod values;

pub use error::ConfigError;
pub use nodes::{
    DISCOVERY_PORT, SINGLE_ADMIN_PORT, SINGLE_CLIENT_PORT, SINGLE_PEER_PORT, line_of, nodes_origin,
    parse, read_with_all_errors,
};
pub use nodes::{Node, Nodes, read, single};
pub use store_url::StoreUrl;
