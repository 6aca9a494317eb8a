//! Adds users for an administrator.

use super::changes::{ADD_ATTEMPTS, new_name, overtaken, refused};
use super::password_links::{Validity, target};
use crate::caller::Operator;
use crate::propose::{commit, current_node};
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::{Query, State};
use rustchat_admin_api::Answer;
use rustchat_admin_api::users::{
    AddUsersQuery, AddUsersRequest, Added, LinkTarget, NewUserRequest,
};
use rustchat_chat::command::{AccountCommand, AddUsers, Command, NewUser};
use rustchat_chat::feature::Feature;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::PasswordLink;
use rustchat_chat::state::State as Chat;
use rustchat_chat::users::login_policy::PasswordTooShort;
use rustchat_server::administration::AdminState;
use rustchat_server::is_usual_hash;

pub(crate) async fn add(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Query(query): Query<AddUsersQuery>,
    Json(request): Json<AddUsersRequest>,
) -> Reply<Added> {
    if !(1..=limits::ADDED_USERS).contains(&request.users.len()) {
        let text = format!("a request adds 1 to {} users", limits::ADDED_USERS);
        return Err(AdminError::malformed(text));
    }
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let validity = |valid_s| Validity::new(server, valid_s, caller.device());
    let links = request.links_valid_s.map(validity).transpose()?;
    let min_password_chars = server.state.read(|r| r.state.meta().login_policy.min_password_chars);
    if links.is_none() {
        check_shortest(query.shortest_password, min_password_chars)?;
    }
    let added = Added {
        min_password_chars,
        no_default_room: Some(!server.state.read(|r| r.state.has_default_room())),
        upgraded_from_0_3: server.state.read(|r| r.state.is_from_0_3()),
        stores_identities: server.state.read(|r| r.state.require(Feature::Identities).is_ok()),
        target: if links.is_some() { target(&admin).await } else { LinkTarget::default() },
    };
    let users = server.state.read(|r| {
        let checked =
            request.users.iter().map(|user| checked(&r.state, user, links, request.dry_run));
        checked.collect::<Result<Vec<_>, _>>()
    })?;
    let who = match users.as_slice() {
        [one] => format!("{} is", one.name),
        all => format!("{} users are", all.len()),
    };
    let mut add = AddUsers { after: 0, users };
    for _ in 0..ADD_ATTEMPTS {
        add.after = server.state.read(|r| r.state.meta().last_user);
        let outcome = |chat: &Chat| match chat.add_users_outcome(&add) {
            None if request.dry_run => Some(Ok(())),
            Some(Err(Refusal::Overtaken)) => Some(Ok(())),
            outcome => outcome.map(|result| result.map_err(|refusal| refused(chat, refusal))),
        };
        let command = Command::Account(AccountCommand::AddUsers(add.clone()));
        commit(server, &[command], outcome).await?;
        if request.dry_run {
            return Ok(
                Answer::done(format!("{who} ready to be added; nothing was changed")).with(added)
            );
        }
        if server.state.read(|r| r.state.add_users_outcome(&add)) == Some(Ok(())) {
            return Ok(Answer::done(format!("{who} added")).with(added));
        }
    }
    Err(overtaken())
}

/// Checks the length that the caller reports, since the request has only hashes.
fn check_shortest(shortest: Option<usize>, min_chars: u32) -> Result<(), AdminError> {
    match shortest {
        None if min_chars > 0 => Err(AdminError::refused(format!(
            "new passwords need at least {min_chars} characters, and this request does not say how \
             long they are: use login links, or version {} of this command",
            env!("CARGO_PKG_VERSION")
        ))),
        Some(chars) if chars < min_chars as usize => {
            Err(AdminError::refused(PasswordTooShort { min_chars }.to_string()))
        }
        _ => Ok(()),
    }
}

fn checked(
    chat: &Chat,
    user: &NewUserRequest,
    links: Option<Validity>,
    is_dry_run: bool,
) -> Result<NewUser, AdminError> {
    let name = new_name(chat, &user.name)?;
    if chat.user_named(&name).is_some() {
        return Err(AdminError::refused(format!(
            "there is a user {name} already; `rustchat user reset-password {name}` gives them a \
             new password"
        )));
    }
    let (password_hash, password_link) = if is_dry_run {
        (String::new(), PasswordLink::default())
    } else if let Some(validity) = links {
        (String::new(), validity.link(&user.code_hash)?)
    } else if is_usual_hash(&user.password_hash) {
        (user.password_hash.clone(), PasswordLink::default())
    } else {
        let text = format!("{name} needs a password_hash of Argon2id, see docs/reference/json.md");
        return Err(AdminError::malformed(text));
    };
    let full_name = user.full_name.clone();
    let identity = user.identity.clone();
    Ok(NewUser { name: name.to_string(), password_hash, full_name, password_link, identity })
}
