//! Users, devices and invitations as text for people.

use super::print::{flags, minute, or_dash};
use rustchat_report::columns::{Column, lay_out};
use rustchat_server::admin::api::users::{
    ConversationEntry, DeviceEntry, InvitationEntry, UserEntry,
};

/// Digits of a device's ID in a table, as in `rustchat devices`.
const DEVICE_DIGITS: usize = 12;

pub(super) fn user_table(users: &[UserEntry]) -> Vec<String> {
    let row = |user: &UserEntry| {
        let registered = minute(user.registered_at.as_deref());
        let seen = minute(user.seen_at.as_deref());
        let devices = user.devices.to_string();
        [user.name.clone(), user.status.clone(), role(user), devices, registered, seen]
    };
    let titles = ["USER", "STATUS", "ROLE", "DEVICES", "REGISTERED", "LAST LOGIN (UTC)"];
    lay_out(titles.map(Column::fit), users.iter().map(row))
}

pub(super) fn device_table(devices: &[DeviceEntry]) -> Vec<String> {
    let row = |device: &DeviceEntry| {
        let id = device.id.chars().take(DEVICE_DIGITS).collect();
        let kind = format!("{} {}", device.kind, device.room.as_deref().unwrap_or(""));
        let status = if device.revoked { "revoked" } else { "valid" };
        let added = minute(device.added_at.as_deref());
        let seen = minute(device.seen_at.as_deref());
        [id, kind, status.to_owned(), added, seen, or_dash(&device.label)]
    };
    let mut sorted: Vec<_> = devices.iter().collect();
    sorted.sort_by_key(|device| (!device.revoked, &device.seen_at));
    let titles = ["DEVICE", "KIND", "STATUS", "ADDED", "LAST LOGIN (UTC)", "LABEL"];
    lay_out(titles.map(Column::fit), sorted.into_iter().rev().map(row))
}

pub(super) fn invitation_table(invitations: &[InvitationEntry]) -> Vec<String> {
    let rows = invitations.iter().map(|one| [one.id.clone(), minute(Some(&one.expires_at))]);
    lay_out(["INVITATION", "EXPIRES (UTC)"].map(Column::fit), rows)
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
    ];
    lay_out(["user", &user.name].map(Column::fit), lines.map(|(key, text)| [key.into(), text]))
}

fn role(user: &UserEntry) -> String {
    flags(&[(user.operator, "operator"), (user.bot, "bot")])
}
