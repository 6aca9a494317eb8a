//! The demo's users: their names, passwords and login links.

use super::files::write_private;
use super::servers::Servers;
use rustchat_chat::ids::{ConversationId, DeviceId};
use rustchat_client_core::{Account, Client, ClientConfig, Finding};
use rustchat_net::security::Security;
use rustchat_server::device_link::NewLink;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The names of all accounts. They differ from each other, whatever `--user` is.
#[derive(Clone, Copy)]
pub(super) struct Names<'a> {
    pub user: &'a str,
    /// The account for the web UI and for a second terminal.
    pub second_user: &'a str,
    pub colleague: &'a str,
    pub bot: &'a str,
    pub webhook: &'a str,
}

impl<'a> Names<'a> {
    pub(super) fn new(user: &'a str) -> Self {
        let choose = |preferred, other| if user == preferred { other } else { preferred };
        Self {
            user,
            second_user: choose("bob", "carol"),
            colleague: choose("dave", "erin"),
            bot: choose("guide", "host"),
            webhook: choose("alertmanager", "alerts"),
        }
    }
}

pub(super) fn client_config(servers: &Servers, user: &str) -> anyhow::Result<ClientConfig> {
    Ok(ClientConfig {
        finding: Finding {
            servers: servers.addresses.clone(),
            cluster: None,
            home: None,
            discovery_port: servers.discovery,
            ask: vec![SocketAddr::from(([127, 255, 255, 255], servers.discovery))],
            security: Security::of(servers.key),
            from: None,
        },
        account: Account {
            name: user.into(),
            password: Some(password(servers, user)?),
            register: true,
            invite: None,
        },
        state_dir: Some(servers.dir().join("state")),
        device: None,
    })
}

pub(super) fn password(servers: &Servers, user: &str) -> anyhow::Result<String> {
    Ok(std::fs::read_to_string(password_file(servers, user)?)?)
}

/// The file with the user's password, created if missing. Only this user can read it.
pub(super) fn password_file(servers: &Servers, user: &str) -> anyhow::Result<PathBuf> {
    let file = servers.dir().join(format!("{user}.password"));
    if !file.exists() {
        write_private(&file, &format!("{:032x}", rand::random::<u128>()))?;
    }
    Ok(file)
}

/// Creates one-time links that log a browser in as the client's user, and open a room.
pub(super) struct LoginLinks {
    pub client: Client,
    pub web_url: String,
    pub room: ConversationId,
}

impl LoginLinks {
    pub(super) async fn create(&self) -> anyhow::Result<String> {
        let link = NewLink { device: DeviceId(rand::random()), secret: rand::random() };
        self.client.add_token(link.token()).await?;
        Ok(format!("{}&open=room-{}", link.url(&self.web_url), self.room.0))
    }
}
