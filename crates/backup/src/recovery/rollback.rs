//! Says which access a restore or a recovery gives back: both return accounts, passwords, roles and
//! teams to an earlier state.

use super::entries::commands;
use rustchat_chat::ids::UserId;
use rustchat_chat::links::{LinkFeatures, Trust};
use rustchat_chat::push::Team;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::{Device, Registration, Room, RoomMember, RoomRole, User, Write};
use rustchat_chat::state::State;
use rustchat_chat::users::factor::Factor;
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};
use rustchat_store::check::Survey;
use std::collections::BTreeSet;

/// Names in one line. `rustchat user list` has all of them.
const NAMES: usize = 50;

/// The state after all of a stopped server's log, as far as that can be read.
pub fn latest_state(survey: Survey) -> State {
    let Survey { mut state, entries, checkpoint, .. } = survey;
    let applied = checkpoint.applied.map(|id| id.index);
    let pending = entries.iter().filter(|entry| Some(entry.id.index) > applied);
    for (at_ms, commands) in pending.map_while(|entry| commands(entry).ok()) {
        if !commands.is_empty() {
            state.apply(at_ms, &commands);
        }
    }
    state
}

/// Who has access in a state that is as of the time `at`, and what to check.
pub fn access(state: &State, at: &str) -> Vec<String> {
    let active = || state.local_users().filter(|user| user.is_active());
    let registration = match state.meta().registration {
        Registration::Open => "open to everybody",
        Registration::Invite => "by invitation",
        Registration::Closed => "closed",
    };
    let mut lines = vec![
        format!(
            "warning: accounts, passwords and roles are as of {at}. Users who were disabled or \
             deleted later can log in, and earlier passwords, revoked devices, tokens and hooks, \
             operator and room roles, and trust in other clusters are valid again. Later second \
             factors and changes of the login policy are gone. Rooms that were made private later \
             are public again, and rooms, messages and files that were deleted later are back. \
             Registration is {registration}, as it was then"
        ),
        format!("accounts that can log in: {}", names(active())),
        format!("operators: {}", names(active().filter(|user| user.account.operator))),
        "before you let users in, repeat the later commands: `rustchat events --kind admin --since \
         30d` lists them, from the servers that still have their disks"
            .to_owned(),
    ];
    let enrolled = || active().filter(|user| user.account.factor.is_some());
    if enrolled().next().is_some() {
        lines.push(format!(
            "with a second factor: {}. Factors that they replaced and recovery codes that they \
             used after {at} work again",
            names(enrolled())
        ));
    }
    if active().any(User::awaits_password) {
        lines.push(format!(
            "without a password: {}. Their links have ended: `rustchat user links` makes new ones",
            names(active().filter(|user| user.awaits_password()))
        ));
    }
    let subscribed = || active().filter(|user| state.subscriptions_of(user.id).next().is_some());
    if subscribed().next().is_some() {
        lines.push(format!(
            "warning: push subscriptions and off-duty periods are as of {at}, so pages may go to a \
             phone or an ntfy topic that its user has given up. Run `rustchat drill ROOM` to see \
             who is reached. Subscribed: {}",
            names(subscribed())
        ));
    }
    let paged = state.open_urgent().filter(|urgent| !urgent.is_drill);
    let senders: BTreeSet<_> =
        paged.filter_map(|urgent| state.owner(urgent.message.device)).collect();
    if !senders.is_empty() {
        lines.push(format!(
            "warning: urgent messages from {} were paging at {at}, and will not page again. Check \
             whether they still need a response",
            names(senders.into_iter().filter_map(|sender| state.user(sender)))
        ));
    }
    // A newer cluster reports such users as soon as the link is up.
    for link in state.links().filter(|link| !link.knows(LinkFeatures::ABSENT)) {
        if state.shared_with(link.number).next().is_some() {
            lines.push(format!(
                "warning: if {} runs version 0.4.0 or older, its users who were removed from a room \
                 after {at} are listed there again, but get no messages. Remove or invite them again",
                link.alias
            ));
        }
    }
    for team in &state.teams().teams {
        lines.push(format!(
            "team {} is as of {at}: {}. If the shift has changed, run `rustchat team set`",
            team.name,
            members(state, team)
        ));
    }
    lines
}

fn members(state: &State, team: &Team) -> String {
    names(team.members.iter().filter_map(|user| state.user(*user)))
}

fn names<'a>(users: impl Iterator<Item = &'a User>) -> String {
    let names: Vec<_> = users.map(|user| user.name.as_str()).collect();
    match names.split_at_checked(NAMES) {
        _ if names.is_empty() => "none".to_owned(),
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

/// The access that `restored` gives and the later state `old` did not, one line for each.
pub fn regained(old: &State, restored: &State) -> Vec<String> {
    let mut lines = Vec::new();
    if restored.meta().registration < old.meta().registration {
        lines.push("registration is less restricted again".to_owned());
    }
    if restored.meta().push.key_number < old.meta().push.key_number {
        lines
            .push("a replaced push key is in use again: run `rustchat push rotate-key`".to_owned());
    }
    lines.extend(of_login_policy(old.meta().login_policy, restored.meta().login_policy));
    let was_distrusted = |id| old.link(id).is_some_and(|later| later.trust == Trust::Distrusted);
    for row in restored.rows() {
        match row {
            Write::User(user) if restored.is_local(user.id) => {
                lines.extend(of_user(old, &user));
                lines.extend(of_push(old, restored, &user));
            }
            Write::Device(device) => lines.extend(of_device(old, restored, &device)),
            Write::Room(room) => lines.extend(of_room(old, &room)),
            Write::RoomMember(member) => lines.extend(of_member(old, restored, &member)),
            Write::Link(link) if link.is_open() && was_distrusted(link.cluster) => {
                lines.push(format!("the cluster {} is trusted again", link.alias));
            }
            _ => {}
        }
    }
    lines.extend(restored.teams().teams.iter().flat_map(|team| of_team(old, restored, team)));
    for team in old.teams().teams.iter().filter(|team| restored.team(&team.name).is_none()) {
        lines.push(format!("team {} no longer exists; it was {}", team.name, members(old, team)));
    }
    lines
}

fn of_login_policy(later: LoginPolicy, restored: LoginPolicy) -> Vec<String> {
    let mut lines = Vec::new();
    if restored.second_factor < later.second_factor {
        let command = match later.second_factor {
            FactorPolicy::Everyone => "`rustchat login-policy --second-factor all`",
            _ => "`rustchat login-policy --second-factor operators`",
        };
        lines.push(format!("fewer users need a second factor: run {command}"));
    }
    if restored.min_password_chars < later.min_password_chars {
        lines.push(format!(
            "shorter passwords are accepted again: run `rustchat login-policy \
             --min-password-length {}`",
            later.min_password_chars
        ));
    }
    lines
}

/// How a user's second factor differs from the `later` one.
fn of_factor(later: Option<&Factor>, restored: Option<&Factor>) -> Option<String> {
    match (later, restored) {
        (None, None) => None,
        (Some(_), None) => Some("has no second factor, and must enrol again".to_owned()),
        (Some(later), Some(restored)) if later.secret == restored.secret => {
            let is_used = |hash: &&_| !later.recovery_hashes.contains(hash);
            let used = restored.recovery_hashes.iter().filter(is_used).count();
            (used > 0).then(|| format!("has used recovery codes that work again: {used}"))
        }
        (_, Some(_)) => {
            Some("has an earlier second factor and its recovery codes again".to_owned())
        }
    }
}

fn of_team(old: &State, restored: &State, team: &Team) -> Vec<String> {
    let name = &team.name;
    let Some(later) = old.team(name) else {
        return vec![format!("team {name} was deleted, and exists again")];
    };
    let set_back = (team.members != later.members).then(|| {
        format!(
            "team {name} is {} again, instead of {}",
            members(restored, team),
            members(old, later)
        )
    });
    let managers = team.managers.iter().filter(|user| !later.managers.contains(user));
    let allowed = |user: &UserId| format!("{} may set team {name} again", restored.name_of(*user));
    set_back.into_iter().chain(managers.map(allowed)).collect()
}

fn of_user(old: &State, user: &User) -> Vec<String> {
    if !user.has_name() {
        return Vec::new();
    }
    let Some(later) = old.user(user.id) else { return Vec::new() };
    let name = &user.name;
    let exists = later.has_name();
    let is_enabled = exists && user.is_active() && !later.is_active();
    let has_old_password =
        exists && !user.awaits_password() && user.password_hash != later.password_hash;
    let changes = [
        (!exists, "was deleted, and exists again"),
        (is_enabled, "was disabled, and can log in again"),
        (has_old_password, "has the earlier password again"),
        (user.account.operator && !later.account.operator, "is an operator again"),
    ];
    let changes = changes.into_iter().filter(|(applies, _)| *applies);
    let factor = of_factor(later.account.factor.as_deref(), user.account.factor.as_deref());
    let changes = changes.map(|(_, what)| what).chain(factor.as_deref());
    changes.map(|what| format!("{name} {what}")).collect()
}

/// How the places to which a user is paged differ from the later ones. Their URLs are secret.
fn of_push(old: &State, restored: &State, user: &User) -> Option<String> {
    let urls = |state: &State| -> BTreeSet<String> {
        state.subscriptions_of(user.id).map(|(_, it)| it.endpoint.url.0.clone()).collect()
    };
    let later = urls(old);
    let now = urls(restored);
    let what = if !now.is_subset(&later) {
        "is paged again at a phone or ntfy topic that was replaced or turned off"
    } else if now != later {
        "has lost a push subscription, and must subscribe again"
    } else {
        return None;
    };
    Some(format!("{} {what}", user.name))
}

fn of_device(old: &State, restored: &State, device: &Device) -> Option<String> {
    let later = &old.device(device.id)?.row;
    let kind = match (&device.token, device.hook()) {
        (_, Some(_)) => "hook",
        (Some(_), None) => "token",
        (None, None) => "device",
    };
    let is_revoked = || later.revoked && old.ids_with_key_of(later).all(|row| row.revoked);
    (!device.revoked && is_revoked()).then(|| {
        format!("{}'s revoked {kind} {} works again", restored.name_of(device.user), device.id)
    })
}

fn of_room(old: &State, room: &Room) -> Option<String> {
    let name = room.name.as_ref()?;
    let later = &old.room(room.id)?.row;
    if later.name.is_none() {
        return Some(format!("{name} was deleted or had ended, and exists again"));
    }
    (later.is(Switch::Private) && !room.is(Switch::Private))
        .then(|| format!("{name} was private, and is public again"))
}

fn of_member(old: &State, restored: &State, member: &RoomMember) -> Option<String> {
    let room = &restored.room(member.room)?.row;
    let later = old.room(member.room).filter(|later| later.row.name.is_some())?.role(member.user);
    // Anybody may join a public room.
    let is_open =
        !room.is(Switch::Private) && later == RoomRole::None && member.role <= RoomRole::Member;
    let name = room.name.as_ref()?;
    let user = restored.name_of(member.user);
    let role = role_word(member.role);
    let before = role_word(later);
    (member.role > later && !is_open)
        .then(|| format!("{user} has the role {role} in {name} again, instead of {before}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId};
    use rustchat_chat::links::{Link, LinkNumber};
    use rustchat_chat::name::{RoomName, UserName};
    use rustchat_chat::push::Teams;
    use rustchat_chat::rooms::Switches;
    use rustchat_chat::rows::{Meta, UserStatus};
    use rustchat_chat::secret::Secret;
    use rustchat_chat::users::factor::TotpSecret;

    const CLUSTER: ClusterId = ClusterId([1; 16]);

    /// A cluster before or after its administrator has taken access away.
    fn cluster(is_later: bool) -> State {
        let id = |number| UserId { cluster: CLUSTER, number };
        let registration = if is_later { Registration::Closed } else { Registration::Open };
        let mut state = State::default();
        state.load(Write::Meta(Meta { cluster: CLUSTER, registration, ..Meta::default() }));
        for (number, name) in (1..).zip(["alice", "bob", "carol", "dave", "erin"]) {
            let mut user = User::new(id(number), UserName::exact(name).unwrap(), 0);
            match name {
                "alice" => user.account.operator = !is_later,
                "bob" if is_later => user.account.status = UserStatus::Disabled,
                "carol" if is_later => user.password_hash = "new".to_owned(),
                "carol" => user.password_hash = "old".to_owned(),
                "dave" if is_later => user.account.status = UserStatus::Deleted,
                _ => {}
            }
            state.load(Write::User(user));
        }
        let device = Device::without_login(DeviceId([0; 16]), id(5), 0);
        state.load(Write::Device(Device { revoked: is_later, ..device }));
        let trust = if is_later { Trust::Distrusted } else { Trust::Trusted };
        let cluster = ClusterId([2; 16]);
        let alias = "east".to_owned();
        state.load(Write::Link(Link {
            number: LinkNumber(1),
            cluster,
            alias,
            trust,
            ..Link::default()
        }));
        let room = ConversationId(1);
        let name = RoomName::exact("ops").ok();
        state.load(Write::Room(Room {
            id: room,
            name,
            switches: Switches::default().with(Switch::Private, is_later),
            ..Room::default()
        }));
        let name = if is_later { None } else { RoomName::exact("hr").ok() };
        state.load(Write::Room(Room { id: ConversationId(2), name, ..Room::default() }));
        for (user, later) in [(id(1), RoomRole::None), (id(5), RoomRole::Banned)] {
            let role = if is_later { later } else { RoomRole::Member };
            state.load(Write::RoomMember(RoomMember { room, user, role, ..RoomMember::default() }));
        }
        let team = |name: &str, user| Team {
            name: name.to_owned(),
            members: vec![id(user)],
            managers: vec![id(user)],
        };
        let teams = match is_later {
            true => vec![team("net", 5), team("oncall", 3)],
            false => vec![team("dba", 5), team("oncall", 1)],
        };
        state.load(Write::Teams(Teams { version: 1, teams }));
        state
    }

    #[test]
    fn every_change_of_a_second_factor_is_named() {
        let factor = |secret, codes: &[u8]| Factor {
            secret: TotpSecret(Secret([secret; 20])),
            enrolled_at_ms: 0,
            last_step: codes.len() as u64,
            recovery_hashes: codes.iter().map(|code| Secret([*code; 32])).collect(),
            wrong: None,
        };
        let first = || Some(factor(1, &[1, 2, 3]));
        let is_back = Some("has an earlier second factor and its recovery codes again");
        for (later, restored, expected) in [
            (first(), first(), None),
            (first(), None, Some("has no second factor, and must enrol again")),
            (Some(factor(1, &[2])), first(), Some("has used recovery codes that work again: 2")),
            (Some(factor(2, &[4])), first(), is_back),
            (None, first(), is_back),
        ] {
            assert_eq!(of_factor(later.as_ref(), restored.as_ref()).as_deref(), expected);
        }
    }

    #[test]
    fn exposure_is_named_without_the_later_state() {
        let text = access(&cluster(false), "noon").join("\n");
        for part in ["are public again", "deleted later are back", "Registration is open"] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(access(&cluster(true), "noon").join("\n").contains("Registration is closed"));
    }

    #[test]
    fn an_older_cluster_that_shares_a_room_is_named() {
        let is_named = |state: &State| access(state, "noon").join("\n").contains("if east runs");
        let mut state = cluster(false);
        assert!(!is_named(&state));
        let link = state.links().next().unwrap().clone();
        let name = RoomName::exact("shared").ok();
        let shared = vec![link.number];
        state.load(Write::Room(Room { id: ConversationId(3), name, shared, ..Room::default() }));
        assert!(is_named(&state));
        state.load(Write::Link(Link { features: LinkFeatures::ABSENT, ..link }));
        assert!(!is_named(&state));
    }

    #[test]
    fn every_access_that_comes_back_is_named() {
        let expected = [
            "registration is less restricted again",
            "alice is an operator again",
            "bob was disabled, and can log in again",
            "carol has the earlier password again",
            "dave was deleted, and exists again",
            "erin's revoked device 00000000000000000000000000000000 works again",
            "the cluster east is trusted again",
            "#ops was private, and is public again",
            "#hr was deleted or had ended, and exists again",
            "erin has the role member in #ops again, instead of banned",
            "team dba was deleted, and exists again",
            "team oncall is alice again, instead of carol",
            "alice may set team oncall again",
            "team net no longer exists; it was erin",
        ];
        assert_eq!(regained(&cluster(true), &cluster(false)), expected);
        assert_eq!(regained(&cluster(true), &cluster(true)), [""; 0]);
        let lines = access(&cluster(true), "noon");
        assert!(lines.last().unwrap().starts_with("team oncall is as of noon: carol."));
        assert_eq!(
            lines[1..3],
            ["accounts that can log in: alice, carol, erin", "operators: none"]
        );
    }
}
