//! Users, devices and invitations as text for people.

use serde_json::Value;

/// Digits of a device's ID in a table, as in `rustchat devices`.
const DEVICE_DIGITS: usize = 12;

pub(super) fn user_table(users: &[Value]) -> String {
    if users.is_empty() {
        return "there are no users yet; `rustchat registration` shows who may register".to_owned();
    }
    let row = |user: &Value| {
        let registered = minute(&user["registered_at"]);
        let seen = minute(&user["seen_at"]);
        [
            cell(&user["name"]),
            cell(&user["status"]),
            role(user),
            cell(&user["devices"]),
            registered,
            seen,
        ]
    };
    let head = ["USER", "STATUS", "ROLE", "DEVICES", "REGISTERED", "LAST LOGIN (UTC)"];
    table(head, users.iter().map(row))
}

pub(super) fn device_table(devices: &[Value]) -> String {
    if devices.is_empty() {
        return "this user has no devices".to_owned();
    }
    let row = |device: &Value| {
        let id = cell(&device["id"]).chars().take(DEVICE_DIGITS).collect();
        let kind = format!("{} {}", cell(&device["kind"]), device["room"].as_str().unwrap_or(""));
        let status = if device["revoked"] == true { "revoked" } else { "valid" };
        let added = minute(&device["added_at"]);
        let seen = minute(&device["seen_at"]);
        [id, kind, status.to_owned(), added, seen, cell(&device["label"])]
    };
    let mut sorted: Vec<&Value> = devices.iter().collect();
    sorted.sort_by_key(|device| (device["revoked"] == false, cell(&device["seen_at"])));
    let head = ["DEVICE", "KIND", "STATUS", "ADDED", "LAST LOGIN (UTC)", "LABEL"];
    table(head, sorted.into_iter().rev().map(row))
}

pub(super) fn invitation_table(invitations: &[Value]) -> String {
    if invitations.is_empty() {
        return "there are no open invitations; `rustchat invite` makes one".to_owned();
    }
    let row = |one: &Value| [cell(&one["id"]), minute(&one["expires_at"])];
    table(["INVITATION", "EXPIRES (UTC)"], invitations.iter().map(row))
}

pub(super) fn account(user: &Value, rooms: &[Value]) -> String {
    let room = |room: &Value| format!("{} ({})", cell(&room["name"]), cell(&room["role"]));
    let rooms = rooms.iter().map(room).collect::<Vec<_>>().join(", ");
    let quota = user["quota"].as_u64().map_or_else(String::new, |quota| format!(" of {quota}"));
    let lines = [
        ("id", cell(&user["id"])),
        ("status", cell(&user["status"])),
        ("role", role(user)),
        ("registered (UTC)", minute(&user["registered_at"])),
        ("last login (UTC)", minute(&user["seen_at"])),
        ("devices", cell(&user["devices"])),
        ("messages", format!("{}{quota} bytes", user["bytes"])),
        ("rooms", cell(&rooms.into())),
    ];
    table(["user", &cell(&user["name"])], lines.into_iter().map(|(key, text)| [key.into(), text]))
}

fn role(user: &Value) -> String {
    let roles: Vec<_> = ["operator", "bot"].into_iter().filter(|key| user[*key] == true).collect();
    cell(&roles.join(",").into())
}

fn cell(value: &Value) -> String {
    match value {
        Value::String(text) if !text.is_empty() => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => "-".to_owned(),
    }
}

/// Date and minutes of a time.
fn minute(time: &Value) -> String {
    cell(time).replace('T', " ").chars().take("2026-01-01 12:00".len()).collect()
}

/// Columns as wide as their longest cell.
fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<_> = std::iter::once(head.map(str::to_owned)).chain(rows).collect();
    let widest = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let widths: [usize; N] = std::array::from_fn(widest);
    let line = |row: &[String; N]| {
        let cells = row
            .iter()
            .zip(widths)
            .map(|(cell, width)| format!("{cell}{}", " ".repeat(width - cell.len())));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}
