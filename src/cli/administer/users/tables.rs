//! Users and devices as text for people.

use crate::cli::administer::print::{flags, minute, or_dash};
use jiff::Timestamp;
use rustchat_admin_api::revocation::Credential;
use rustchat_admin_api::users::{ConversationEntry, DeviceEntry, UserEntry};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::rows::UserStatus;
use rustchat_cli_core::console::output::warn;
use rustchat_report::columns::{Column, lay_out};
use std::io::{self, IsTerminal};
use std::time::Duration;

const DAY_S: u64 = 86_400;
/// After this time, a user may have forgotten the password or lost the device.
pub(super) const LONG_ABSENCE: Duration = Duration::from_secs(30 * DAY_S);

/// A note about a person who may log in, and has never done so, or not for `time`.
pub(super) fn absence(user: &UserEntry, now: Timestamp, time: Duration) -> Option<String> {
    if !is_active_person(user) || user.online {
        return None;
    }
    let Some(seen_at) = &user.seen_at else { return Some("never logged in".to_owned()) };
    let absent = Duration::try_from(now.duration_since(seen_at.parse().ok()?)).ok()?;
    (absent >= time).then(|| format!("no login for {} days", absent.as_secs() / DAY_S))
}

fn is_active_person(user: &UserEntry) -> bool {
    !user.bot && user.status == UserStatus::Active.word()
}

/// Whether push is used, and this person has no subscription, has one whose pushes are rejected, or
/// was missing in their last drill.
pub(super) fn is_unreached(user: &UserEntry) -> bool {
    let was_missing = user.last_drill.as_ref().is_some_and(|drill| drill.outcome.missing);
    is_active_person(user)
        && (user.subscriptions == Some(0) || user.rejected_subscriptions > Some(0) || was_missing)
}

fn last_drill(user: &UserEntry) -> Option<String> {
    let drill = user.last_drill.as_ref()?;
    Some(format!("{} {}", minute(Some(&drill.at)), drill.outcome.words()))
}

pub(super) fn push_table(users: &[&UserEntry]) -> Vec<String> {
    let row = |user: &&UserEntry| {
        let count = user.subscriptions.unwrap_or(0);
        let subscriptions = match user.rejected_subscriptions {
            Some(rejected @ 1..) => format!("{count} ({rejected} rejected)"),
            _ => count.to_string(),
        };
        [user.name.clone(), subscriptions, or_dash(&last_drill(user).unwrap_or_default())]
    };
    lay_out(["USER", "SUBSCRIPTIONS", "LAST DRILL (UTC)"].map(Column::fit), users.iter().map(row))
}

pub(super) fn needs_link(user: &UserEntry) -> bool {
    user.awaits_password && user.status == UserStatus::Active.word()
}

fn link_note(user: &UserEntry) -> Option<String> {
    needs_link(user).then(|| match &user.link_expires_at {
        Some(time) => format!("no password yet; link valid until {}", minute(Some(time))),
        None => "no password yet; needs a new link".to_owned(),
    })
}

pub(super) fn must_enrol(user: &UserEntry) -> bool {
    is_active_person(user) && user.second_factor_required && user.second_factor.is_none()
}

fn factor_note(user: &UserEntry) -> Option<String> {
    match &user.second_factor {
        Some(_) => Some("has a second factor".to_owned()),
        None => must_enrol(user).then(|| "needs a second factor".to_owned()),
    }
}

fn factor_details(user: &UserEntry) -> Option<String> {
    let Some(factor) = &user.second_factor else {
        return must_enrol(user).then(|| "none, but required".to_owned());
    };
    Some(format!(
        "since {} UTC; recovery codes left: {}; wrong codes in a row: {}",
        minute(Some(&factor.enrolled_at)),
        factor.recovery_codes,
        factor.wrong_codes
    ))
}

fn short_id(id: Option<&str>) -> String {
    id.and_then(DeviceId::parse).map_or_else(|| "-".to_owned(), DeviceId::short)
}

pub(super) fn user_table(users: &[UserEntry]) -> Vec<String> {
    let now = Timestamp::now();
    let row = |user: &UserEntry| {
        let registered = minute(user.registered_at.as_deref());
        let seen = minute(user.seen_at.as_deref());
        let devices = user.devices.to_string();
        let notes =
            [link_note(user).or_else(|| absence(user, now, LONG_ABSENCE)), factor_note(user)];
        let note = notes.into_iter().flatten().collect::<Vec<_>>().join("; ");
        [user.name.clone(), user.status.clone(), role(user), devices, registered, seen, note]
    };
    let titles = ["USER", "STATUS", "ROLE", "DEVICES", "REGISTERED", "LAST LOGIN (UTC)", "NOTE"];
    lay_out(titles.map(Column::fit), users.iter().map(row))
}

pub(super) fn device_table(devices: &[DeviceEntry]) -> Vec<String> {
    // Scripts take the label from the end of the row.
    let shows_parents =
        io::stdout().is_terminal() && devices.iter().any(|device| device.added_by.is_some());
    let row = |device: &DeviceEntry| {
        let id = short_id(Some(&device.id));
        let kind = format!("{} {}", device.kind, device.room.as_deref().unwrap_or(""));
        let status = if device.revoked { "revoked" } else { "valid" };
        let added = minute(device.added_at.as_deref());
        let seen = minute(device.seen_at.as_deref());
        let added_by =
            if shows_parents { short_id(device.added_by.as_deref()) } else { String::new() };
        [id, kind, status.to_owned(), added, seen, or_dash(&device.label), added_by]
    };
    let mut sorted: Vec<_> = devices.iter().collect();
    sorted.sort_by_key(|device| (!device.revoked, &device.seen_at));
    let added_by = if shows_parents { "ADDED BY" } else { "" };
    let titles = ["DEVICE", "KIND", "STATUS", "ADDED", "LAST LOGIN (UTC)", "LABEL", added_by];
    lay_out(titles.map(Column::fit), sorted.into_iter().rev().map(row))
}

pub(super) fn credential_table(credentials: &[Credential]) -> Vec<String> {
    let row = |it: &Credential| {
        let id = short_id(it.id.as_deref());
        let granted = minute(Some(&it.granted_at));
        let added_by = short_id(it.added_by.as_deref());
        [it.user.clone(), id, it.kind.clone(), granted, added_by, or_dash(&it.label)]
    };
    let titles = ["USER", "DEVICE", "KIND", "SINCE (UTC)", "ADDED BY", "LABEL"];
    lay_out(titles.map(Column::fit), credentials.iter().map(row))
}

pub(super) fn account(user: &UserEntry, rooms: &[ConversationEntry]) -> Vec<String> {
    let room = |room: &ConversationEntry| Some(format!("{} ({})", room.name, room.role.as_ref()?));
    let rooms = rooms.iter().filter_map(room).collect::<Vec<_>>().join(", ");
    let quota = user.quota.map_or_else(String::new, |quota| format!(" of {quota}"));
    let lines = [
        ("id", user.id.clone()),
        ("status", user.status.clone()),
        ("role", role(user)),
        ("registered (UTC)", minute(user.registered_at.as_deref())),
        ("last login (UTC)", minute(user.seen_at.as_deref())),
        ("devices", user.devices.to_string()),
        ("messages", format!("{}{quota} bytes", user.bytes)),
        ("rooms", or_dash(&rooms)),
        ("full name", or_dash(&user.full_name)),
        ("invitation", or_dash(&user.invitation)),
    ];
    let optional = [
        user.subscriptions.map(|count| ("subscriptions", count.to_string())),
        last_drill(user).map(|drill| ("last drill (UTC)", drill)),
        factor_details(user).map(|factor| ("second factor", factor)),
        link_note(user).map(|note| ("note", note)),
    ];
    let lines = lines.into_iter().chain(optional.into_iter().flatten());
    lay_out(["user", &user.name].map(Column::fit), lines.map(|(key, text)| [key.into(), text]))
}

fn role(user: &UserEntry) -> String {
    flags(&[(user.operator, "operator"), (user.emergency, "emergency"), (user.bot, "bot")])
}

/// Follows a table of revoked credentials.
pub(super) fn warn_of_cancelled_links<'a>(mut revoked: impl Iterator<Item = &'a Credential>) {
    if revoked.any(|credential| credential.id.is_none()) {
        warn("`rustchat user links --expired` makes new login links for users without a password");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_people_who_could_log_in_and_have_not_for_30_days_are_noted() {
        let now = "2027-03-01T12:00:00Z".parse().unwrap();
        let seen = |at: Option<&str>| UserEntry {
            status: "active".to_owned(),
            seen_at: at.map(str::to_owned),
            ..UserEntry::default()
        };
        let long_ago = || seen(Some("2027-01-30T12:00:00.000Z"));
        for (user, note) in [
            (long_ago(), Some("no login for 30 days")),
            (seen(None), Some("never logged in")),
            (seen(Some("2027-01-30T12:00:01.000Z")), None),
            (seen(Some("2028-01-01T00:00:00.000Z")), None),
            (UserEntry { online: true, ..long_ago() }, None),
            (UserEntry { bot: true, ..long_ago() }, None),
            (UserEntry { status: "disabled".to_owned(), ..long_ago() }, None),
        ] {
            assert_eq!(absence(&user, now, LONG_ABSENCE).as_deref(), note, "{user:?}");
        }
    }
}
