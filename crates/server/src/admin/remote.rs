//! The admin API on the client port. After the login of an operator, or of another server of the
//! cluster, the connection carries HTTP. The login writes nothing to the log, so it needs no leader.

use super::access::catch_up;
use super::caller::{Account, Caller};
use super::http::serve_connection;
use super::routes;
use super::services::AdminServices;
use super::state::AdminState;
use crate::audit::{Audit, Entry};
use crate::handle::ServerHandle;
use crate::listener::Connection;
use crate::login_limits::LoginPermit;
use crate::session::Failure;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{ConnError, into_stream};
use rustchat_net::tls::Hint;
use rustchat_wire::client::{decode_client, encode_server};
use rustchat_wire::message::{Challenge, ClientMsg, Credentials, ServerMsg};
use rustchat_wire::proof;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// Time limit for looking up the name of a server that logs in without keys.
const LOOKUP_TIME: Duration = Duration::from_secs(5);

/// Serves a connection whose hello had the purpose `Admin`, until the server stops.
pub(crate) async fn serve_remote(
    admin: Arc<AdminServices>,
    Connection { mut reader, mut writer }: Connection,
    challenge: Challenge,
    peer: SocketAddr,
    mut permit: LoginPermit,
) -> Result<(), ConnError> {
    let served = async {
        let Ok(frame) = permit.run(reader.next()).await else { return Ok(()) };
        let Some(frame) = frame? else { return Ok(()) };
        permit.set_busy(true);
        let login = match decode_client(frame)? {
            ClientMsg::Login(credentials) => {
                operator(&admin, peer.ip(), credentials).await.map(Some)
            }
            ClientMsg::Token { name, signature, .. } => {
                member(&admin.server, peer.ip(), &challenge, &name, &signature).await.map(|()| None)
            }
            _ => Err(Rejection::of(Refusal::Protocol)),
        };
        permit.set_busy(false);
        let account = match login {
            Ok(account) => account,
            Err(rejection) => {
                writer.push(&encode_server(&rejection.answer(&admin.audit, peer.ip())));
                drop(permit.run(writer.finish()).await);
                return Ok(());
            }
        };
        writer.push(&encode_server(&ServerMsg::Done { request: 0 }));
        let Ok(stream) = permit.run(into_stream(reader, writer)).await else { return Ok(()) };
        drop(permit);
        let stream = stream?;
        let caller = Caller::new(peer, stream.socket().local_addr()?).logged_in(account);
        let state = AdminState::of_node(&admin);
        let routes = match caller.account() {
            Some(_) => routes::routes(state, caller.clone()),
            None => routes::for_servers(state, caller.clone()),
        };
        serve_connection(stream, routes, &caller).await;
        Ok(())
    };
    admin.server.stop.run_until_cancelled(Box::pin(served)).await.unwrap_or(Ok(()))
}

struct Rejection {
    /// Empty unless the account exists.
    user: String,
    why: RejectionCause,
}

#[derive(Clone, Copy)]
enum RejectionCause {
    Refused(Refusal),
    Deferred(Failure),
}

impl Rejection {
    const fn of(refusal: Refusal) -> Self {
        Self { user: String::new(), why: RejectionCause::Refused(refusal) }
    }

    /// Records the rejection, and returns the message for the client.
    fn answer(self, audit: &Audit, from: IpAddr) -> ServerMsg {
        let Self { user, why } = self;
        let text = match why {
            RejectionCause::Refused(Refusal::NotAllowed) => {
                format!("{user} is not an operator: `rustchat user operator {user} on` grants that")
            }
            RejectionCause::Refused(refusal) => refusal.to_string(),
            RejectionCause::Deferred(_) => "too many attempts".to_owned(),
        };
        audit.record(Entry::refused(user, from, "operator", &text));
        match why {
            RejectionCause::Refused(refusal) => ServerMsg::Refused { request: 0, refusal, text },
            RejectionCause::Deferred(Failure::Busy(retry_after_ms)) => {
                ServerMsg::Busy { retry_after_ms }
            }
            RejectionCause::Deferred(_) => ServerMsg::Busy { retry_after_ms: 0 },
        }
    }
}

/// Checks the password, with the same limits as in the chat, and only then the role.
async fn operator(
    admin: &AdminServices,
    from: IpAddr,
    credentials: Credentials,
) -> Result<Account, Rejection> {
    let name =
        UserName::fold(&credentials.name).map_err(|_| Rejection::of(Refusal::NameInvalid))?;
    let find = || admin.server.state.read(|r| r.state.user_named(&name).cloned());
    let reject =
        |why| Rejection { user: find().map(|_| name.to_string()).unwrap_or_default(), why };
    admin
        .passwords
        .check_throttle(from, &name)
        .map_err(|busy| reject(RejectionCause::Deferred(busy)))?;
    catch_up(&admin.server).await;
    let user = find();
    let hash = user.as_ref().map(|user| user.password_hash.clone());
    let right = admin.passwords.verify(from, &name, vec![credentials.password], hash).await;
    let is_correct = right.map_err(|busy| reject(RejectionCause::Deferred(busy)))?.is_some();
    match user {
        None => Err(reject(RejectionCause::Refused(Refusal::BadCredentials))),
        Some(_) if !is_correct => Err(reject(RejectionCause::Refused(Refusal::BadCredentials))),
        Some(user) if !user.is_active() => Err(reject(RejectionCause::Refused(Refusal::Disabled))),
        Some(user) if !user.account.operator => {
            Err(reject(RejectionCause::Refused(Refusal::NotAllowed)))
        }
        Some(user) => {
            admin.audit.record(Entry::login(name.as_str(), from, "operator"));
            Ok(Account { user: user.id, name: name.to_string(), passwords: user.passwords })
        }
    }
}

/// Checks that the caller is the member with this node ID. Without TLS only its address can be
/// checked.
async fn member(
    server: &ServerHandle,
    from: IpAddr,
    challenge: &Challenge,
    node_id: &str,
    signature: &[u8],
) -> Result<(), Rejection> {
    let wrong = || Rejection::of(Refusal::BadCredentials);
    let member = node_id.parse().ok().and_then(|id| server.address(id)).ok_or_else(wrong)?;
    let (cluster, _) = server.state.identity().ok_or_else(wrong)?;
    let is_member = match &server.keys {
        Some(identity) => {
            let text = proof::server_login(cluster, server.node_id, challenge);
            let signer =
                Hint::verify(&text, member.node_id(), signature, rustchat_os::clock::system_time());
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
