//! Requests to the admin API about users.

use super::args::NamedArgs;
use rustchat_admin_api::users::{
    ConversationEntry, Described, DeviceEntry, Order, UserEntry, UserQuery, UserRequest,
};
use rustchat_admin_api::{Answer, List, Request, USERS};
use rustchat_cli_core::connection::api::{ask, pages};
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::AdminArgs;
use serde::de::DeserializeOwned;

pub(super) async fn present_users(admin: &AdminArgs) -> Result<List<UserEntry>, Failure> {
    pages(admin, |after| Request::get(USERS, &UserQuery { after, ..UserQuery::default() })).await
}

pub(super) async fn description(who: &NamedArgs) -> Result<UserEntry, Failure> {
    let query = UserQuery { name: Some(who.name.to_string()), ..UserQuery::default() };
    Ok(ask::<Described>(&who.call.admin, &Request::get(USERS, &query)).await?.fields.user)
}

pub(super) async fn devices(who: &NamedArgs) -> Result<List<DeviceEntry>, Failure> {
    let query =
        |after| UserQuery { devices: Some(who.name.to_string()), after, ..UserQuery::default() };
    pages(&who.call.admin, |after| Request::get(USERS, &query(after))).await
}

pub(super) async fn conversations(who: &NamedArgs) -> Result<List<ConversationEntry>, Failure> {
    let name = || Some(who.name.to_string());
    let query = |after| UserQuery { conversations: name(), after, ..UserQuery::default() };
    pages(&who.call.admin, |after| Request::get(USERS, &query(after))).await
}

pub(super) async fn send<T: DeserializeOwned>(
    who: &NamedArgs,
    order: Order,
) -> Result<Answer<T>, Failure> {
    let request = UserRequest { user: who.name.to_string(), order };
    ask(&who.call.admin, &Request::post(USERS, &request)).await
}
