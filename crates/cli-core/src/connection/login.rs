//! Logs an operator in at a client port. The password goes only to a cluster whose key is known.

use super::error::Error;
use super::session::Session;
use super::signers::Signer;
use crate::config;
use crate::console::prompt::{ask, can_ask, confirm, has_terminal, password_from};
use crate::outcome::{Failure, Kind};
use crate::shared_args::AdminArgs;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_chat::users::password::prepared;
use rustchat_client_core::security::Pins;
use rustchat_net::admin::{Connection, Greeted, LoginError};
use rustchat_net::dns as names;
use rustchat_net::security::Security;
use rustchat_net::tls::{Fingerprint, KeyChanged};
use rustchat_wire::message::{Credentials, Request, Welcome};
use std::path::PathBuf;
use std::sync::OnceLock;
use tokio::sync::Mutex;

/// A process acts as one operator, and asks for the password once.
static LOGIN: OnceLock<OperatorLogin> = OnceLock::new();

pub struct OperatorLogin {
    name: String,
    cache: Mutex<LoginCache>,
}

struct LoginCache {
    key: Option<Fingerprint>,
    password: Option<String>,
    /// The devices that may sign the login, in the order in which to try them.
    signers: Vec<Signer>,
    idle: Option<Session>,
}

/// The operator's login, and the client ports to try, starting with the one that answered most
/// recently.
pub(crate) async fn prepare(
    name: &str,
    args: &AdminArgs,
) -> Result<(&'static OperatorLogin, Vec<String>), Failure> {
    let mut target = args.target()?;
    target.trust.insecure_plain = false;
    if let Some(wrong) = target.servers.iter().find(|server| names::split(server).is_none()) {
        let text = format!("--server {wrong:?}: write it as HOST:PORT, for example 10.0.0.1:7101");
        return Err(Failure::usage(text));
    }
    let login = match LOGIN.get() {
        Some(login) => login,
        None => {
            let password = args.operator_password_file.as_deref().map(password_from).transpose()?;
            // Other users of a server's machine may not read its keys.
            let key = target.security().ok().and_then(|security| security.expected);
            let signers = state_dir().map(|state| Signer::all(&state, name)).unwrap_or_default();
            let cache = Mutex::new(LoginCache { key, password, signers, idle: None });
            LOGIN.get_or_init(|| OperatorLogin { name: name.to_owned(), cache })
        }
    };
    let mut addresses = target.addresses()?;
    if let Some(last) = &login.cache.lock().await.idle {
        addresses.sort_by_key(|address| *address != last.address);
    }
    Ok((login, addresses))
}

impl OperatorLogin {
    pub async fn session(&self, address: &str) -> Result<Session, Error> {
        let mut cache = self.cache.lock().await;
        if let Some(session) = Session::reuse(&mut cache.idle, address).await {
            return Ok(session);
        }
        let failed = |error| error_of(address, error);
        if cache.key.is_none() {
            // Use a separate connection: the server would time out while the user compares the key.
            let greeted = Greeted::connect(address, Security::of(None)).await.map_err(failed)?;
            let key = greeted.key().ok_or_else(|| Error::Connect("it has no key".to_owned()))?;
            check_key(address, &greeted.welcome, key).await.map_err(Error::Login)?;
            cache.key = Some(key);
        }
        let password = match cache.password.clone() {
            Some(password) => password,
            None => self.ask_password().await.map_err(Error::Login)?,
        };
        cache.password = Some(password.clone());
        let mut connection = self.log_in(address, &mut cache, prepared(&password)).await;
        // Version 0.1.0 hashed passwords without normalizing them.
        if matches!(connection, Err(LoginError::Refused(Refusal::BadCredentials, _)))
            && prepared(&password) != password
        {
            connection = self.log_in(address, &mut cache, password).await;
        }
        if let Err(LoginError::Refused(Refusal::DeviceUnconfirmed, _)) = connection {
            return Err(Error::Login(self.no_confirmed_device()));
        }
        Ok(Session::new(connection.map_err(failed)?, address))
    }

    /// Keeps a session for the next request.
    pub async fn keep(&self, session: Session) {
        session.keep_in(&mut self.cache.lock().await.idle);
    }

    /// Tries each of this machine's devices, since only the servers know which has given a code.
    async fn log_in(
        &self,
        address: &str,
        cache: &mut LoginCache,
        password: String,
    ) -> Result<Connection, LoginError> {
        loop {
            let greeted = Greeted::connect(address, Security::of(cache.key)).await?;
            cache.signers.retain(|signer| signer.belongs_to(&greeted.welcome));
            let signature = cache.signers.first().map(|signer| signer.sign(&greeted.welcome));
            let credentials = Credentials {
                name: self.name.clone(),
                password: password.clone(),
                factor: signature.unwrap_or_default(),
                ..Credentials::default()
            };
            match greeted.log_in(&Request::Login(credentials)).await {
                Err(LoginError::Refused(Refusal::DeviceUnconfirmed, _))
                    if cache.signers.len() > 1 =>
                {
                    cache.signers.remove(0);
                }
                Ok(connection) => {
                    cache.signers.iter().take(1).for_each(Signer::prefer);
                    return Ok(connection);
                }
                Err(other) => return Err(other),
            }
        }
    }

    fn no_confirmed_device(&self) -> Failure {
        let name = printable(&self.name);
        let text = format!(
            "{name} has a second factor, and no device of {name} on this machine has given a code: \
             run `rustchat factor confirm --user {name}` here once. If you use another state \
             directory, name it in RUSTCHAT_STATE"
        );
        Failure::text(Kind::Auth, text)
    }

    async fn ask_password(&self) -> Result<String, Failure> {
        if !has_terminal() {
            let text = "a password is needed: use --operator-password-file, or a terminal";
            return Err(Failure::text(Kind::Auth, text));
        }
        ask(format!("Password for operator {}: ", self.name)).await
    }
}

fn error_of(address: &str, error: LoginError) -> Error {
    let kind = match &error {
        LoginError::Unreachable(why) if KeyChanged::of(why).is_none() => {
            return Error::Connect(why.to_string());
        }
        LoginError::Busy(_) => Kind::Again,
        LoginError::Unreachable(_) | LoginError::Refused(..) => Kind::Auth,
    };
    Error::Login(Failure::text(kind, printable(&format!("{address}: {error}"))))
}

/// The directory in which this user's chat keeps its devices and the keys of known clusters.
fn state_dir() -> Option<PathBuf> {
    let named = std::env::var_os("RUSTCHAT_STATE").filter(|dir| !dir.is_empty());
    named.map(PathBuf::from).or_else(|| config::dirs::state().ok())
}

/// Accepts the key that this user's chat has pinned for the cluster. Asks the user to confirm a new
/// key, and pins it.
async fn check_key(address: &str, welcome: &Welcome, key: Fingerprint) -> Result<(), Failure> {
    let mut pins = Pins::load(state_dir().as_deref())?;
    if pins.of(welcome.cluster) == Some(key) {
        return Ok(());
    }
    let refused = |text: String| Err(Failure::text(Kind::Auth, text));
    if let Some(pinned) = pins.instead_of(welcome.cluster, &welcome.cluster_name, Some(key)) {
        return refused(format!(
            "{address} has the key {key}, but this cluster is known by {pinned}: the password was \
             not sent. If `rustchat keys show` on a server prints the new key, name it with \
             --fingerprint"
        ));
    }
    let new = format!("cluster at {address} is new here, and has the key {key}");
    if !can_ask() {
        return refused(format!(
            "the {new}: compare it with `rustchat keys show` on a server, then name it with \
             --fingerprint"
        ));
    }
    let question = "Does `rustchat keys show` on a server print the same (yes/no)? ";
    if !confirm(format!("The {new}\n{question}")).await? {
        return refused("not trusted: nothing was sent to it".to_owned());
    }
    Ok(pins.add(welcome.cluster, &welcome.cluster_name, key)?)
}
