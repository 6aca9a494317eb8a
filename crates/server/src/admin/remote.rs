//! The admin API on the client port. After the login of an operator, or of another server of the
//! cluster, the connection carries HTTP. The login writes nothing to the log, so it needs no leader.

use super::access::catch_up;
use super::caller::{Account, Caller};
use super::http::serve_connection;
use super::routes;
use super::state::AdminState;
use crate::audit::Entry;
use crate::context::ServerContext;
use crate::login_limits::LoginPermit;
use crate::session::Failure;
use crate::session::queries::{check_password, check_throttle, record_attempt};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{ConnError, Reader, Writer, whole};
use rustchat_net::tls::Hint;
use rustchat_wire::client::{decode_client, encode_server};
use rustchat_wire::message::{Challenge, ClientMsg, Credentials, ServerMsg};
use rustchat_wire::proof;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::SystemTime;
use tokio::net::lookup_host;

/// Serves a connection whose hello had the purpose `Admin`, until the server stops.
pub(crate) async fn serve_remote(
    ctx: Arc<ServerContext>,
    (mut reader, mut writer): (Reader, Writer),
    challenge: Challenge,
    peer: SocketAddr,
    mut permit: LoginPermit,
) -> Result<(), ConnError> {
    let served = async {
        let Ok(frame) = permit.run(reader.next()).await else { return Ok(()) };
        let Some(frame) = frame? else { return Ok(()) };
        permit.set_busy(true);
        let login = match decode_client(frame)? {
            ClientMsg::Login(credentials) => operator(&ctx, peer.ip(), credentials).await.map(Some),
            ClientMsg::Token { name, signature, .. } => {
                server(&ctx, peer.ip(), &challenge, &name, &signature).await.map(|()| None)
            }
            _ => Err(Rejection::of(Refusal::Protocol)),
        };
        permit.set_busy(false);
        let account = match login {
            Ok(account) => account,
            Err(rejection) => {
                writer.push(&encode_server(&rejection.answer(&ctx, peer.ip())));
                drop(permit.run(writer.finish()).await);
                return Ok(());
            }
        };
        writer.push(&encode_server(&ServerMsg::Done { request: 0 }));
        let Ok(stream) = permit.run(whole(reader, writer)).await else { return Ok(()) };
        drop(permit);
        let stream = stream?;
        let caller = Caller::new(peer, stream.socket().local_addr()?).logged_in(account);
        let state = AdminState::of_node(&ctx);
        let routes = match caller.account() {
            Some(_) => routes::routes(state, caller.clone()),
            None => routes::for_servers(state, caller.clone()),
        };
        serve_connection(stream, routes, &caller).await;
        Ok(())
    };
    ctx.stop.run_until_cancelled(Box::pin(served)).await.unwrap_or(Ok(()))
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
    fn answer(self, ctx: &ServerContext, from: IpAddr) -> ServerMsg {
        let Self { user, why } = self;
        let text = match why {
            RejectionCause::Refused(Refusal::NotAllowed) => {
                format!("{user} is not an operator: `rustchat user operator {user} on` grants that")
            }
            RejectionCause::Refused(refusal) => refusal.to_string(),
            RejectionCause::Deferred(_) => "too many attempts".to_owned(),
        };
        ctx.audit.record(Entry::refused(user, from, "operator", &text));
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
    ctx: &ServerContext,
    from: IpAddr,
    credentials: Credentials,
) -> Result<Account, Rejection> {
    let name =
        UserName::fold(&credentials.name).map_err(|_| Rejection::of(Refusal::NameInvalid))?;
    let find = || ctx.setup.state.read(|r| r.state.user_named(&name).cloned());
    let reject =
        |why| Rejection { user: find().map(|_| name.to_string()).unwrap_or_default(), why };
    check_throttle(ctx, from, &name).map_err(|busy| reject(RejectionCause::Deferred(busy)))?;
    catch_up(ctx).await;
    let user = find();
    let hash = user.as_ref().map(|user| user.password_hash.clone());
    let right = check_password(ctx, from, credentials.password, hash).await;
    let right = right.map_err(|busy| reject(RejectionCause::Deferred(busy)))?;
    record_attempt(ctx, from, &name, right);
    match user.filter(|_| right) {
        None => Err(reject(RejectionCause::Refused(Refusal::BadCredentials))),
        Some(user) if !user.is_active() => Err(reject(RejectionCause::Refused(Refusal::Disabled))),
        Some(user) if !user.account.operator => {
            Err(reject(RejectionCause::Refused(Refusal::NotAllowed)))
        }
        Some(user) => {
            ctx.audit.record(Entry::login(name.as_str(), from, "operator"));
            Ok(Account { user: user.id, name: name.to_string(), passwords: user.passwords })
        }
    }
}

/// Checks that the caller is the member with this node ID. Without TLS only its address can be
/// checked.
async fn server(
    ctx: &ServerContext,
    from: IpAddr,
    challenge: &Challenge,
    node_id: &str,
    signature: &[u8],
) -> Result<(), Rejection> {
    let wrong = || Rejection::of(Refusal::BadCredentials);
    let member = node_id.parse().ok().and_then(|id| ctx.address(id)).ok_or_else(wrong)?;
    let (cluster, _) = ctx.setup.state.identity().ok_or_else(wrong)?;
    let is_member = match &ctx.keys {
        Some(identity) => {
            let text = proof::server_login(cluster, ctx.setup.node_id, challenge);
            let signer = Hint::verify(&text, member.seat, signature, SystemTime::now());
            signer == Some(identity.keys().fingerprint)
        }
        None => {
            let from = from.to_canonical();
            let is_it = |ip: IpAddr| ip == from || (ip.is_loopback() && from.is_loopback());
            lookup_host(member.for_clients())
                .await
                .is_ok_and(|mut all| all.any(|at| is_it(at.ip())))
        }
    };
    is_member.then_some(()).ok_or_else(wrong)
}
