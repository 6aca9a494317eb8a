//! Declares a route, and builds routers from the declarations.
//!
//! A declaration starts with [`get`] or [`post`], which give the method, the path and the body
//! limit. Only a method of [`Endpoint`] turns that into a [`Route`], and each of them sets the
//! permission and what the audit trail records. [`Endpoint::command`] compiles only if the handler
//! takes an [`Operator`], and the audit line is made from the type that the handler reads.

use crate::access::{self, Audit, Guard, Permission};
use crate::caller::{Caller, Operator};
use crate::command_line::Line;
use crate::progress;
use crate::recording::ReadLine;
use axum::extract::{DefaultBodyLimit, Query, State};
use axum::handler::Handler;
use axum::http::{Method, StatusCode, Uri};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{self, MethodRouter};
use axum::{Extension, Json, Router};
use rustchat_chat::limits::ADMIN_BODY;
use rustchat_server::administration::AdminState;
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// A method and a path that have no handler yet.
pub(crate) struct Endpoint {
    method: Method,
    path: &'static str,
    body_limit: usize,
}

pub(crate) const fn get(path: &'static str) -> Endpoint {
    Endpoint { method: Method::GET, path, body_limit: ADMIN_BODY }
}

pub(crate) const fn post(path: &'static str, body_limit: usize) -> Endpoint {
    Endpoint { method: Method::POST, path, body_limit }
}

impl Endpoint {
    /// An admin command: only administrators may run it, and the audit trail records its `line`.
    pub(crate) fn command<A: CommandArguments>(
        self,
        handler: impl Handler<A, AdminState>,
        line: fn(A::Request) -> Line,
    ) -> Route {
        let line: ReadLine = Arc::new(move |uri, body| A::read(uri, body).map(line));
        self.route(handler, Permission::Administrators(Audit::Command(line)))
    }

    /// For administrators, and only rejections are recorded: for reading the trail, and for polling.
    pub(crate) fn unrecorded<A: 'static>(self, handler: impl Handler<A, AdminState>) -> Route {
        self.route(handler, Permission::Administrators(Audit::Rejections))
    }

    /// For administrators, and nothing is recorded. `status` needs no permission, and tries such a
    /// route for every caller.
    pub(crate) fn optional<A: 'static>(self, handler: impl Handler<A, AdminState>) -> Route {
        self.route(handler, Permission::Administrators(Audit::Nothing))
    }

    /// For anybody who reaches the admin port.
    pub(crate) fn public<A: 'static>(self, handler: impl Handler<A, AdminState>) -> Route {
        self.route(handler, Permission::Anybody)
    }

    /// For the other servers of the cluster.
    pub(crate) fn for_servers<A: 'static>(self, handler: impl Handler<A, AdminState>) -> Route {
        self.route(handler, Permission::Servers)
    }

    fn route<A: 'static>(
        self,
        handler: impl Handler<A, AdminState>,
        permission: Permission,
    ) -> Route {
        let handler = match self.method {
            Method::POST => routing::post(handler),
            _ => routing::get(handler),
        };
        let handler = handler.layer(DefaultBodyLimit::max(self.body_limit));
        Route { endpoint: self, permission, handler }
    }
}

/// The parameters of a command's handler, as axum lists them: after a marker type `M`.
pub(crate) trait CommandArguments: 'static {
    /// The input that the handler reads from the request.
    type Request: 'static;

    /// Reads the request as the handler will. `None` if it is malformed.
    fn read(uri: &Uri, body: &[u8]) -> Option<Self::Request>;
}

impl<M: 'static> CommandArguments for (M, State<AdminState>, Operator) {
    type Request = ();

    fn read(_: &Uri, _: &[u8]) -> Option<()> {
        Some(())
    }
}

impl<M: 'static, T: 'static> CommandArguments for (M, State<AdminState>, Operator, Extension<T>) {
    type Request = ();

    fn read(_: &Uri, _: &[u8]) -> Option<()> {
        Some(())
    }
}

impl<M: 'static, T: DeserializeOwned + 'static> CommandArguments
    for (M, State<AdminState>, Operator, Query<T>)
{
    type Request = T;

    fn read(uri: &Uri, _: &[u8]) -> Option<T> {
        Some(Query::try_from_uri(uri).ok()?.0)
    }
}

impl<M: 'static, T: DeserializeOwned + 'static> CommandArguments
    for (M, State<AdminState>, Operator, Json<T>)
{
    type Request = T;

    fn read(_: &Uri, body: &[u8]) -> Option<T> {
        Some(Json::from_bytes(body).ok()?.0)
    }
}

/// The query of such a request only helps to check it, and is no part of the command.
impl<M: 'static, Q: 'static, T: DeserializeOwned + 'static> CommandArguments
    for (M, State<AdminState>, Operator, Query<Q>, Json<T>)
{
    type Request = T;

    fn read(_: &Uri, body: &[u8]) -> Option<T> {
        Some(Json::from_bytes(body).ok()?.0)
    }
}

/// A complete declaration.
pub(crate) struct Route {
    endpoint: Endpoint,
    permission: Permission,
    handler: MethodRouter<AdminState>,
}

#[cfg(test)]
impl Route {
    pub(crate) const fn endpoint(&self) -> (&Method, &'static str) {
        (&self.endpoint.method, self.endpoint.path)
    }

    pub(crate) const fn permission(&self) -> &Permission {
        &self.permission
    }
}

/// The router for a connection of a person or a program.
pub(crate) fn router(routes: Vec<Route>, state: AdminState, caller: Caller) -> Router {
    let guard = |audit, body_limit| {
        from_fn_with_state(Guard { state: state.clone(), audit, body_limit }, access::guard)
    };
    let mut commands = Router::new();
    let mut others = Router::new();
    for Route { endpoint: Endpoint { path, body_limit, .. }, permission, handler } in routes {
        match permission {
            Permission::Administrators(audit @ Audit::Command(_)) => {
                commands = commands.route(path, handler.route_layer(guard(audit, body_limit)));
            }
            Permission::Administrators(audit) => {
                others = others.route(path, handler.route_layer(guard(audit, body_limit)));
            }
            Permission::Anybody => others = others.route(path, handler),
            Permission::Servers => {}
        }
    }
    // A request with the wrong method for a command's path is checked and recorded too.
    let no_command = guard(Audit::Command(Arc::new(|_, _| None)), ADMIN_BODY);
    let wrong_method = Handler::layer(StatusCode::METHOD_NOT_ALLOWED, no_command);
    finish(others.merge(commands.method_not_allowed_fallback(wrong_method)), state, caller)
}

/// The router for a connection of another server of the cluster.
pub(crate) fn router_for_servers(routes: Vec<Route>, state: AdminState, caller: Caller) -> Router {
    let router = routes
        .into_iter()
        .filter(|route| matches!(route.permission, Permission::Servers))
        .fold(Router::new(), |router, route| router.route(route.endpoint.path, route.handler));
    finish(router, state, caller)
}

fn finish(router: Router<AdminState>, state: AdminState, caller: Caller) -> Router {
    router.layer(from_fn(progress::stream)).layer(Extension(caller)).with_state(state)
}
