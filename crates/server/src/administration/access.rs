//! The admin API on the client port. After the login of an operator, or of another server of the
//! cluster, the connection carries HTTP. The login writes nothing to the log, so it needs no
//! leader.

use super::services::AdminServices;
use super::state::AdminState;
use super::{AdminLogin, Administration, OperatorAccount};
use crate::audit::Entry;
use crate::handle::ServerHandle;
use crate::listener::Connection;
use crate::login_limits::LoginPermit;
use crate::login_limits::passwords::{Claim, PasswordError};
use crate::session::signature;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{ConnError, into_stream};
use rustchat_net::tls::Hint;
use rustchat_wire::client::{decode_request, encode_reply, with_older_refusals};
use rustchat_wire::message::{Challenge, ClientFeatures, Credentials, Reply, Request};
use rustchat_wire::proof;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// Time limit for looking up the name of a server that logs in without keys.
const LOOKUP_TIME: Duration = Duration::from_secs(5);

/// Serves a connection whose hello had the purpose `Admin`, until the server stops.
pub(crate) async fn serve_remote(
    administration: &dyn Administration,
    admin: Arc<AdminServices>,
    Connection { mut reader, mut writer }: Connection,
    challenge: Challenge,
    features: ClientFeatures,
    peer: SocketAddr,
    mut permit: LoginPermit,
) -> Result<(), ConnError> {
    let served = async {
        let Ok(frame) = permit.run(reader.next()).await else { return Ok(()) };
        let Some(frame) = frame? else { return Ok(()) };
        permit.set_busy(true);
        let request = decode_request(frame)?;
        let login = match &request {
            Request::Login(credentials) => {
                operator(&admin, peer.ip(), &challenge, credentials).await.map(AdminLogin::Operator)
            }
            Request::Token { name, signature, .. } => {
                member(&admin.server, peer.ip(), &challenge, name, signature)
                    .await
                    .map(|()| AdminLogin::Server)
            }
            _ => Err(Refusal::Protocol.into()),
        };
        permit.set_busy(false);
        let login = match login {
            Ok(login) => login,
            Err(error) => {
                let reply = reject(&admin, peer.ip(), &request, error);
                // Released admin commands know all earlier refusals, but announce no features.
                let reply = with_older_refusals(reply, features | ClientFeatures::ACCOUNTS);
                writer.push(&encode_reply(&reply));
                drop(permit.run(writer.finish()).await);
                return Ok(());
            }
        };
        writer.push(&encode_reply(&Reply::AdminAccepted));
        let Ok(stream) = permit.run(into_stream(reader, writer)).await else { return Ok(()) };
        drop(permit);
        administration.serve(stream?, peer, login, AdminState::of_node(&admin)).await;
        Ok(())
    };
    admin.server.stop.run_until_cancelled(Box::pin(served)).await.unwrap_or(Ok(()))
}

#[derive(Debug, thiserror::Error)]
enum LoginError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error("too many attempts")]
    Deferred(PasswordError),
}

/// Records a failed login, and returns the answer for the client.
fn reject(admin: &AdminServices, from: IpAddr, login: &Request, error: LoginError) -> Reply {
    let name = match login {
        Request::Login(credentials) => UserName::fold(&credentials.name).ok(),
        _ => None,
    };
    // An unknown name is not recorded: it may be a password.
    let name = name.filter(|name| admin.server.state.read(|r| r.state.user_named(name).is_some()));
    let user = name.map(|name| name.to_string()).unwrap_or_default();
    let text = match error {
        LoginError::Refused(Refusal::NotOperator) => {
            format!("{user} is not an operator: `rustchat user operator {user} on` grants that")
        }
        _ => error.to_string(),
    };
    admin.audit.record(Entry::refused(user, from, "operator", &text));
    match error {
        LoginError::Refused(refusal) => Reply::SessionRefused { refusal, text },
        LoginError::Deferred(why) => Reply::Busy { retry_after_ms: why.retry_after_ms() },
    }
}

/// Checks the password, with the same limits as in the chat, and only then the role and the device.
async fn operator(
    admin: &AdminServices,
    from: IpAddr,
    challenge: &Challenge,
    credentials: &Credentials,
) -> Result<OperatorAccount, LoginError> {
    let name = UserName::fold(&credentials.name).map_err(|_| Refusal::NameInvalid)?;
    admin.passwords.check_throttle(from, name.as_str()).map_err(LoginError::Deferred)?;
    catch_up(&admin.server).await;
    let user = admin.server.state.read(|r| r.state.user_named(&name).cloned());
    let claim = Claim {
        from,
        name: name.to_string(),
        passwords: vec![credentials.password.clone()],
        hash: user.as_ref().map(|user| user.password_hash.clone()),
    };
    let is_correct = admin.passwords.verify(claim).await.map_err(LoginError::Deferred)?.is_some();
    let (Some(user), true) = (user, is_correct) else { return Err(Refusal::BadCredentials.into()) };
    let device = admin.server.state.read(|r| {
        let device = signature::signer(&r.state, challenge, &credentials.factor);
        let device = device.filter(|id| r.state.owner(*id) == Some(user.id));
        r.state.check_operator(user.id, device).map(|()| device)
    })?;
    admin.audit.record(Entry::login(name.as_str(), from, "operator").with_device(device));
    Ok(OperatorAccount { user: user.id, name: name.to_string(), passwords: user.passwords, device })
}

/// Checks that the caller is the member with this node ID. Without TLS only its address can be
/// checked.
async fn member(
    server: &ServerHandle,
    from: IpAddr,
    challenge: &Challenge,
    node_id: &str,
    signature: &[u8],
) -> Result<(), LoginError> {
    let wrong = || LoginError::Refused(Refusal::BadCredentials);
    let member = node_id.parse().ok().and_then(|id| server.address(id)).ok_or_else(wrong)?;
    let (cluster, _) = server.state.identity().ok_or_else(wrong)?;
    let is_member = match &server.keys {
        Some(identity) => {
            let text = proof::server_login(cluster, server.node_id, challenge);
            let signer =
                Hint::verify(&text, member.node_id, signature, rustchat_os::clock::system_time());
            signer == Some(identity.keys().fingerprint)
        }
        None => {
            let from = from.to_canonical();
            let is_it = |ip: IpAddr| ip == from || (ip.is_loopback() && from.is_loopback());
            let found = rustchat_net::dns::addresses(&member.for_clients(), LOOKUP_TIME).await;
            found.is_ok_and(|all| all.iter().any(|at| is_it(at.ip())))
        }
    };
    is_member.then_some(()).ok_or_else(wrong)
}

/// Waits until this server has applied what is committed, if a majority answers.
pub async fn catch_up(server: &ServerHandle) {
    if server.node_status().leader.is_some() && server.node.read_barrier().await.is_err() {
        tracing::debug!("no majority answered: checking the operator against local state");
    }
}
