//! A client's configuration and options.

use crate::convert::{Convert, convert};
use crate::security::Security;
use crate::shared::DeviceId;
use crate::users::PresenceSettings;
use rustchat_client_core as inner;
use std::net::IpAddr;
use std::path::PathBuf;

/// How a client finds its cluster.
#[derive(Clone, Debug, Default)]
pub struct Finding {
    /// Server addresses (`host:port`, `--server`). If empty, the client asks the network by UDP.
    pub servers: Vec<String>,
    /// The cluster to use (`--cluster`), by name or ID.
    pub cluster: Option<String>,
    /// Name of the user's home cluster, where they are registered. If set, the client may connect
    /// as a guest of another cluster.
    pub home: Option<String>,
    /// UDP port for discovery: `discovery` in `nodes.conf`, usually 7100.
    pub discovery_port: u16,
    /// Addresses to send discovery requests to. Empty means the broadcast addresses of all
    /// interfaces.
    pub ask: Vec<std::net::SocketAddr>,
    /// TLS settings, and which clusters to trust.
    pub security: Security,
    /// Local address to connect from; `None` lets the system choose.
    pub from: Option<IpAddr>,
}

convert!(struct Finding = inner::Finding {
    servers, cluster, home, discovery_port, ask, security, from,
} and { ..Default::default() });

/// The user and their credentials.
#[derive(Clone)]
pub struct Account {
    /// User name in its folded form: see [`UserName::fold`](crate::UserName::fold).
    pub name: String,
    /// Needed if the device has no token.
    pub password: Option<String>,
    /// Register the user if it is new.
    pub register: bool,
    /// Invitation code, for servers that require one from new users.
    pub invite: Option<String>,
}

convert!(struct Account = inner::Account { name, password, register, invite });

/// Configuration of a [`crate::Client`].
#[derive(Clone)]
pub struct ClientConfig {
    /// How to find the cluster.
    pub finding: Finding,
    pub account: Account,
    /// The program's state directory, which holds the devices of each user. With `None` the device
    /// is in memory, and its waiting messages and positions end with the process.
    pub state_dir: Option<PathBuf>,
    /// ID of the in-memory device if `state_dir` is `None`; random if not given. A given ID may
    /// have sent messages before, so the first message waits until a server has reported the last
    /// send number.
    pub device: Option<DeviceId>,
}

convert!(struct ClientConfig = inner::ClientConfig { finding, account, state_dir, device });

/// Options of [`Client::start_with`](crate::Client::start_with). The default behaves like
/// [`Client::start`](crate::Client::start).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartOptions {
    reader: Option<String>,
    recent: Option<bool>,
    presence: PresenceSettings,
    device_name: Option<String>,
    reads_in_outage: bool,
    factor: inner::LoginFactor,
}

impl StartOptions {
    /// Same as [`Client::start`](crate::Client::start): messages begin with those that the user has
    /// not read on any device.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Messages continue where this device stopped, regardless of what the user has read on other
    /// devices. Each message appears once over all runs of the same `reader`. The position is the
    /// one saved by [`crate::Client::save_positions`], or marked as read by
    /// [`crate::Client::mark`]. A new device begins with the unread messages.
    ///
    /// `reader` identifies the purpose of this process and must be the same in every run: the next
    /// run then gets the same device, even if several processes of the user share a state
    /// directory. Processes that run at the same time need different names, for example their
    /// arguments and the file that they write to.
    #[must_use]
    pub fn own_position(mut self, reader: impl Into<String>) -> Self {
        self.reader = Some(reader.into());
        self
    }

    /// With `true`, the client first reports what this machine last knew, before there is a
    /// connection: each conversation as
    /// [`ClientEvent::Conversation`](crate::ClientEvent::Conversation) and its latest messages as
    /// [`ClientEvent::Messages`](crate::ClientEvent::Messages). Later events continue from there.
    /// If the cluster was restored in the meantime,
    /// [`ClientEvent::Restored`](crate::ClientEvent::Restored) invalidates them.
    ///
    /// This cache is stored beside the device, readable only by this user. `false` deletes it;
    /// without this option it stays unchanged. The option has no effect together with
    /// [`StartOptions::own_position`].
    #[must_use]
    pub const fn recent(mut self, shown: bool) -> Self {
        self.recent = Some(shown);
        self
    }

    /// Gives the device this name at the login, unless it has one; see
    /// [`Client::device_names`](crate::Client::device_names).
    #[must_use]
    pub fn device_name(mut self, name: impl Into<String>) -> Self {
        self.device_name = Some(name.into());
        self
    }

    /// A code from the user's authenticator app, or a recovery code. A user with a second factor
    /// needs one to log in with the password, so once for each device. The client uses it for one
    /// login only. See also [`Client::factor_error`](crate::Client::factor_error).
    #[must_use]
    pub fn code(mut self, code: impl Into<String>) -> Self {
        self.factor = inner::LoginFactor::code(code);
        self
    }

    /// The presence settings, until [`Client::set_presence`](crate::Client::set_presence) changes
    /// them. By default the client neither shares nor receives presence.
    #[must_use]
    pub const fn presence(mut self, settings: PresenceSettings) -> Self {
        self.presence = settings;
        self
    }

    /// With `true`, a device that has logged in before also connects while it finds no leader, to
    /// read what one server has. [`Connection::Ready`](crate::Connection::Ready) then does not mean
    /// that messages can be sent: see [`Client::is_read_only`](crate::Client::is_read_only).
    #[must_use]
    pub const fn read_in_outage(mut self, reads: bool) -> Self {
        self.reads_in_outage = reads;
        self
    }
}

impl Convert<inner::StartOptions> for StartOptions {
    fn convert(self) -> inner::StartOptions {
        let mut options = inner::StartOptions::new()
            .presence(self.presence.convert())
            .factor(self.factor)
            .read_in_outage(self.reads_in_outage);
        if let Some(reader) = self.reader {
            options = options.own_position(reader);
        }
        if let Some(shown) = self.recent {
            options = options.recent(shown);
        }
        if let Some(name) = self.device_name {
            options = options.device_name(name);
        }
        options
    }
}
