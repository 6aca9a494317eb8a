//! Disables many users at once, and finds what people who leave may still use.

use super::changes::{change_all, named, refused};
use super::invitations::open;
use super::lists::title;
use crate::caller::Operator;
use crate::open_pages::OpenPages;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use crate::unapplied::naming_unapplied;
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::leavers::{Access, DisableRequest, LeftBehind};
use rustchat_chat::command::{ChangeUser, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Registration, RoomRole, User};
use rustchat_chat::state::State as Chat;
use rustchat_os::clock::now_ms;
use rustchat_server::administration::{AdminState, PagingCheck};
use rustchat_wire::invitation;
use std::collections::BTreeSet;

pub(crate) async fn disable(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<DisableRequest>,
) -> Reply<LeftBehind> {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let orders = server.state.read(|r| orders(&r.state, &request.users))?;
    let pages = OpenPages::of(server);
    if !request.dry_run {
        change_all(server, &orders).await?;
    }
    let users: Vec<_> = orders.iter().map(|order| order.user).collect();
    let answer = Answer::of(admin.check_paging(|check| left_behind(check, &users)));
    if request.dry_run {
        return Ok(answer);
    }
    Ok(naming_unapplied(&admin, pages.warn_in(server, answer)).await)
}

fn orders(chat: &Chat, names: &[String]) -> Result<Vec<ChangeUser>, AdminError> {
    chat.require(Feature::Leavers).map_err(|refusal| refused(chat, refusal))?;
    let mut orders = Vec::new();
    for name in names {
        let User { id, account, .. } = named(chat, name)?;
        // The caller's list of users may be out of date.
        if account.bot || account.emergency {
            let text = format!("{name} is a bot or an emergency account: repeat the import");
            return Err(AdminError::refused(text));
        }
        orders.push(ChangeUser {
            user: *id,
            version: account.version,
            action: UserAction::Disable,
        });
    }
    Ok(orders)
}

/// The result is the same before and after the users are disabled.
pub(crate) fn left_behind(check: PagingCheck<'_>, users: &[UserId]) -> LeftBehind {
    let chat = check.state;
    let mut accounts = users.iter().filter_map(|id| chat.user(*id)).map(|user| &user.account);
    let leavers = Leavers {
        chat,
        users,
        conversations: users.iter().flat_map(|id| chat.conversations_ever_used_by(*id)).collect(),
        has_operator: accounts.any(|account| account.operator || account.was_operator),
    };
    let mut may_know = BTreeSet::new();
    if leavers.has_operator || users.iter().any(|id| !chat.is_bot(*id)) {
        may_know.extend(ways_to_register(chat));
        may_know.extend(leavers.hooks());
        may_know.extend(chat.local_users().filter_map(|other| leavers.login_as(other)));
    }
    let ownerless = leavers.conversations.iter().filter_map(|id| leavers.ownerless(*id)).collect();
    LeftBehind { may_know, ownerless, pages_nobody: check.hooks_left_by(users) }
}

/// Anybody may have been given an invitation to pass on.
fn ways_to_register(chat: &Chat) -> impl Iterator<Item = Access> {
    let is_open = chat.meta().registration == Registration::Open;
    let registration = is_open.then(|| Access {
        kind: "registration".to_owned(),
        likely: true,
        text: "anybody may register".to_owned(),
        revoke: "rustchat registration invite".to_owned(),
    });
    let invitations = open(chat).map(|one| Access {
        kind: "invitation".to_owned(),
        likely: true,
        text: match one.label.as_str() {
            "" => "an open invitation".to_owned(),
            label => format!("the open invitation {label:?}"),
        },
        revoke: format!("rustchat invite revoke {}", invitation::id(one.code_hash)),
    });
    invitations.chain(registration)
}

struct Leavers<'a> {
    chat: &'a Chat,
    users: &'a [UserId],
    /// Includes the rooms that they have left.
    conversations: BTreeSet<ConversationId>,
    /// The state does not record who has made a secret, so an operator may know all of them.
    has_operator: bool,
}

impl Leavers<'_> {
    fn stays(&self, user: UserId) -> bool {
        !self.users.contains(&user) && self.chat.user(user).is_some_and(User::is_active)
    }

    fn hooks(&self) -> impl Iterator<Item = Access> {
        let chat = self.chat;
        chat.hooks().filter(|(hook, _)| self.stays(hook.user)).map(move |(hook, room)| {
            let name = chat.name_of(hook.user);
            Access {
                kind: "hook".to_owned(),
                likely: self.has_operator || self.conversations.contains(&room),
                text: format!("the hook {name} in {}", title(chat, hook.user, room)),
                revoke: format!("rustchat hook revoke {}", hook.id),
            }
        })
    }

    /// A bot's token, or a person's unused link.
    fn login_as(&self, other: &User) -> Option<Access> {
        if !self.stays(other.id) {
            return None;
        }
        let name = &other.name;
        if other.account.bot && !other.password_hash.is_empty() {
            let conversations = self.chat.conversations_ever_used_by(other.id);
            return Some(Access {
                kind: "bot".to_owned(),
                likely: self.has_operator || !conversations.is_disjoint(&self.conversations),
                text: format!("the token of the bot {name}"),
                revoke: format!("rustchat bot token {name}"),
            });
        }
        self.chat.password_link(other, now_ms())?;
        Some(Access {
            kind: "password_link".to_owned(),
            likely: self.has_operator,
            text: format!("the unused password link of {name}"),
            // One command replaces all of them.
            revoke: "rustchat user links".to_owned(),
        })
    }

    /// The room's name, if it loses its last active owner.
    fn ownerless(&self, id: ConversationId) -> Option<String> {
        let room = self.chat.room(id).filter(|room| !room.row.is(Switch::Archived))?;
        let owns = |member: &&UserId| room.role(**member) == RoomRole::Owner;
        let leaver = self.users.iter().find(owns)?;
        let keeps_owner = room.present().iter().filter(owns).any(|owner| self.stays(*owner));
        (!keeps_owner).then(|| title(self.chat, *leaver, id))
    }
}
