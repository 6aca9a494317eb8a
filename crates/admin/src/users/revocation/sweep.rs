//! Revokes the devices, tokens and links that anybody was granted since a time, and names what else
//! is as recent.

use super::{Selection, link_origin, revoke_selected};
use crate::caller::Operator;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use crate::unapplied::Unapplied;
use crate::users::invitations;
use crate::users::lists::title;
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::revocation::{Spared, Sweep, SweepRequest};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::rows::{Device, User};
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_os::clock::now_ms;
use rustchat_server::administration::AdminState;
use rustchat_wire::invitation;
use std::ops::Bound;

/// The most users in one request. Apply waits while their devices are read.
const PAGE_USERS: usize = 250;
/// A page ends with the user who brings it to this many devices, which bounds the answer.
const PAGE_DEVICES: usize = 5000;

pub(crate) async fn handle(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<SweepRequest>,
) -> Reply<Sweep> {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let until_ms = server.state.read(|r| r.state.meta().last_at_ms).max(server.node.now_ms());
    if request.added_since_ms > until_ms {
        return Err(AdminError::malformed(format!(
            "--added-since is in the future: the server's time is {}",
            rfc3339(until_ms)
        )));
    }
    let malformed = || AdminError::malformed("`after` is not the `next` of an earlier answer");
    let after =
        request.after.as_deref().map(|id| UserId::parse(id).ok_or_else(malformed)).transpose()?;
    let (users, next) = server.state.read(|r| page_after(&r.state, after));
    let next = next.map(|id| id.to_string());
    let own_device = caller.device();
    let page = Page { users, since_ms: request.added_since_ms, until_ms, own_device };
    let (planned, lose_push, mut spared) = server.state.read(|r| {
        let planned = page.select(&r.state, &Selection::default());
        let lose_push = page.losing_push(&r.state, &planned);
        (planned, lose_push, page.spared(&r.state))
    });
    let revoked = match request.dry_run {
        true => planned,
        false => revoke_selected(server, |chat, revoked| page.select(chat, revoked)).await?,
    };
    let is_last = next.is_none();
    if is_last {
        spared.extend(server.state.read(|r| open_invitations(&r.state)));
        spared.extend(server.state.read(|r| unrecorded_changes(&r.state, page.since_ms)));
    }
    let revoked = revoked.into_credentials();
    let mut sweep = Sweep { revoked, spared, lose_push, unapplied_servers: Vec::new(), next };
    if request.dry_run || !is_last {
        return Ok(Answer::of(sweep));
    }
    // This server has applied the earlier pages too, so one check covers them all.
    let unapplied = Unapplied::find(&admin).await;
    sweep.unapplied_servers = unapplied.node_ids();
    Ok(unapplied.warn_in(Answer::of(sweep)))
}

/// The next users in the order of their IDs, which a rename cannot change, and where to continue.
fn page_after(chat: &Chat, after: Option<UserId>) -> (Vec<UserId>, Option<UserId>) {
    let following = chat.users_after(after.map_or(Bound::Unbounded, Bound::Excluded));
    let mut users: Vec<UserId> = Vec::new();
    let mut devices = 0;
    // Users from before a restore have the ID of the former cluster in theirs.
    for user in following.filter(|user| chat.is_local(user.id)) {
        if users.len() >= PAGE_USERS || devices >= PAGE_DEVICES {
            let next = users.last().copied();
            return (users, next);
        }
        users.push(user.id);
        devices += chat.devices_of(user.id).count();
    }
    (users, None)
}

/// One request's part of the sweep.
struct Page {
    users: Vec<UserId>,
    since_ms: u64,
    /// When the request began. People who log in again right away are not logged out twice.
    until_ms: u64,
    /// The device with which the operator runs the command, and needs for the next page.
    own_device: Option<DeviceId>,
}

impl Page {
    fn users<'a>(&'a self, chat: &'a Chat) -> impl Iterator<Item = &'a User> {
        self.users.iter().filter_map(|id| chat.user(*id)).filter(|user| user.has_name())
    }

    fn recent_devices<'a>(&self, chat: &'a Chat, user: UserId) -> impl Iterator<Item = &'a Device> {
        let rows = chat.devices_of(user).map(|device| &device.row);
        rows.filter(|row| !row.revoked && row.granted_at_ms() >= self.since_ms)
    }

    fn select(&self, chat: &Chat, revoked: &Selection) -> Selection {
        let mut selection = Selection::default();
        for user in self.users(chat).filter(|user| !user.account.bot) {
            for row in self.recent_devices(chat, user.id) {
                let has_escaped =
                    row.access.added_by.is_some_and(|by| revoked.has_device(user.id, by));
                let is_due = row.granted_at_ms() <= self.until_ms || has_escaped;
                if is_due && Some(row.id) != self.own_device {
                    selection.add_device(chat, row);
                }
            }
            if let Some(origin) = link_origin(chat, user).filter(|it| it.at_ms >= self.since_ms) {
                selection.add_password_link(user, origin);
            }
        }
        selection
    }

    fn losing_push(&self, chat: &Chat, selection: &Selection) -> Vec<String> {
        let loses_push = |user: &&User| {
            chat.subscriptions_of(user.id).any(|(row, _)| selection.has_device(user.id, row.id))
        };
        self.users(chat).filter(loses_push).map(|user| user.name.to_string()).collect()
    }

    fn spared(&self, chat: &Chat) -> Vec<Spared> {
        let of_user = |user: &User| {
            let mut all = match user.account.bot {
                true => self.spared_of_bot(chat, user),
                false => self.spared_of_person(chat, user),
            };
            if user.account.promoted_at_ms >= Some(self.since_ms) {
                let text = format!("{} has become an operator", user.name);
                let revoke = format!("rustchat user operator {} off", user.name);
                all.push(spared("operator", text, revoke));
            }
            all
        };
        self.users(chat).filter(|user| user.is_active()).flat_map(of_user).collect()
    }

    fn spared_of_bot(&self, chat: &Chat, bot: &User) -> Vec<Spared> {
        let name = &bot.name;
        let mut all = Vec::new();
        let token_at_ms = bot.account.password_changed_at_ms.unwrap_or(bot.registered_at_ms);
        let mut is_new = token_at_ms >= self.since_ms && !bot.password_hash.is_empty();
        for row in self.recent_devices(chat, bot.id) {
            match row.hook() {
                Some(room) => all.push(spared(
                    "hook",
                    format!("the new hook {name} in {}", title(chat, bot.id, room)),
                    format!("rustchat hook revoke {}", row.id),
                )),
                None => is_new = true,
            }
        }
        if is_new {
            let text = format!("the bot {name} is new, or has a new token or device");
            all.push(spared("bot", text, format!("rustchat bot token {name}")));
        }
        all
    }

    fn spared_of_person(&self, chat: &Chat, user: &User) -> Vec<Spared> {
        let name = &user.name;
        let mut all = Vec::new();
        if user.registered_at_ms >= self.since_ms {
            let text = format!("the account {name} is new");
            all.push(spared("user", text, format!("rustchat user disable {name}")));
        }
        if user.account.password_changed_at_ms >= Some(self.since_ms) && !user.awaits_password() {
            let text = format!("the password of {name} is new");
            let revoke = format!("rustchat user reset-password {name} --link");
            all.push(spared("password", text, revoke));
        }
        if user.account.factor.as_ref().is_some_and(|it| it.enrolled_at_ms >= self.since_ms) {
            let text = format!("the second factor of {name} is new");
            all.push(spared("factor", text, format!("rustchat user reset-factor {name}")));
        }
        if chat.password_link(user, now_ms()).is_some_and(|link| link.origin.is_none()) {
            let text = format!("the login link of {name} is of unknown age");
            let revoke = format!("rustchat user reset-password {name} --link");
            all.push(spared("password_link", text, revoke));
        }
        if let Some(own) =
            self.recent_devices(chat, user.id).find(|it| Some(it.id) == self.own_device)
        {
            let text = "the device with which you run this command is new".to_owned();
            all.push(spared("own_device", text, format!("rustchat user revoke {name} {}", own.id)));
        }
        all
    }
}

/// The state does not record when an invitation was made.
fn open_invitations(chat: &Chat) -> Vec<Spared> {
    let describe = |open: &rustchat_chat::rows::Invitation| {
        let text = match open.label.as_str() {
            "" => "an open invitation is of unknown age".to_owned(),
            label => format!("the open invitation {label:?} is of unknown age"),
        };
        let id = invitation::id(open.code_hash);
        spared("invitation", text, format!("rustchat invite revoke {id}"))
    };
    invitations::open(chat).map(describe).collect()
}

/// Before the upgrade, the state recorded only when a user or a device was first added.
fn unrecorded_changes(chat: &Chat, since_ms: u64) -> Option<Spared> {
    let upgraded_ms = chat.supports(Feature::SecondFactor).then(|| chat.meta().format_since_ms);
    let is_older = |at_ms| upgraded_ms.is_none_or(|upgraded_ms| at_ms < upgraded_ms);
    let has_old_users = chat.local_users().any(|user| is_older(user.registered_at_ms));
    let text = "passwords, bot tokens, operators and repeated logins from before all servers had \
                version 0.5.0 are of unknown age";
    let review = "rustchat events --kind audit".to_owned();
    (is_older(since_ms) && has_old_users).then(|| spared("unrecorded", text.to_owned(), review))
}

fn spared(kind: &str, text: String, revoke: String) -> Spared {
    Spared { kind: kind.to_owned(), text, revoke }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::command::{AccountCommand, Command};
    use rustchat_chat::ids::Format;

    #[test]
    fn a_sweep_that_reaches_back_before_the_upgrade_says_what_it_cannot_know() {
        let bot = Command::Account(AccountCommand::AddBot { name: "ci".to_owned(), after: 0 });
        let mut chat = Chat::default();
        chat.apply(1000, &[Command::SetFormat(Format(7)), bot.clone()]);
        assert!(unrecorded_changes(&chat, 9000).is_some());
        chat.apply(5000, &[Command::SetFormat(Format::CURRENT)]);
        assert!(unrecorded_changes(&chat, 4999).is_some());
        assert!(unrecorded_changes(&chat, 5000).is_none());

        let mut new = Chat::default();
        new.apply(1000, &[Command::SetFormat(Format::CURRENT), bot]);
        assert!(unrecorded_changes(&new, 0).is_none());
    }

    #[test]
    fn pages_have_each_user_once() {
        let count = 2 * PAGE_USERS as u64 + 1;
        let add =
            |after| Command::Account(AccountCommand::AddBot { name: format!("bot{after}"), after });
        let mut chat = Chat::default();
        chat.apply(1, &[Command::SetFormat(Format::CURRENT)]);
        chat.apply(2, &(0..count).map(add).collect::<Vec<_>>());
        let (mut seen, mut next) = page_after(&chat, None);
        while next.is_some() {
            let page = page_after(&chat, next);
            assert!(page.0.len() <= PAGE_USERS);
            seen.extend(page.0);
            next = page.1;
        }
        assert!(seen.iter().map(|user| user.number).eq(1..=count));
    }
}
