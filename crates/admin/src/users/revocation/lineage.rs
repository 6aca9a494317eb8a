//! Revokes devices of one user, and follows what they have added.

use super::{Selection, link_origin, revoke_selected};
use crate::propose::noting_no_change;
use crate::reply::{AdminError, Reply};
use crate::unapplied::Unapplied;
use crate::users::changes::{Subscribed, is_prefix};
use rustchat_admin_api::Answer;
use rustchat_admin_api::revocation::Revocation;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::rows::Device;
use rustchat_chat::state::State as Chat;
use rustchat_server::administration::AdminServices;
use std::collections::BTreeSet;

/// The arguments of `user revoke NAME`.
pub(crate) struct Revoke<'a> {
    pub user: UserId,
    /// A label or the start of an ID; `None` for all of the user's devices.
    pub device: Option<&'a str>,
    pub with_descendants: bool,
}

/// The valid grants that a revocation concerns.
#[derive(Default)]
struct Family {
    /// The devices that the command names.
    named: Selection,
    /// The unused tokens and links that they have made.
    unused: Selection,
    descendants: Selection,
}

impl Family {
    /// `roots` may be revoked already.
    fn of(chat: &Chat, roots: &BTreeSet<DeviceId>) -> Self {
        let mut family = Self::default();
        let is_root = |id: Option<DeviceId>| id.is_some_and(|id| roots.contains(&id));
        let lineage = chat.lineage(roots);
        for row in lineage.iter().filter_map(|id| chat.device(*id)).map(|device| &device.row) {
            if row.revoked {
                continue;
            }
            let is_unused = row.is_unused_token();
            let part = match roots.contains(&row.id) {
                true => &mut family.named,
                false if is_unused && is_root(row.access.added_by) => &mut family.unused,
                false => &mut family.descendants,
            };
            part.add_device(chat, row);
        }
        for user in chat.local_users() {
            let Some(origin) = link_origin(chat, user) else { continue };
            if is_root(origin.by) {
                family.unused.add_password_link(user, origin);
            } else if origin.by.is_some_and(|by| lineage.contains(&by)) {
                family.descendants.add_password_link(user, origin);
            }
        }
        family
    }

    fn into_selection(self, with_descendants: bool) -> Selection {
        let Self { mut named, unused, descendants } = self;
        named.0.extend(unused.0);
        if with_descendants {
            named.0.extend(descendants.0);
        }
        named
    }
}

pub(crate) async fn revoke(admin: &AdminServices, order: Revoke<'_>) -> Reply<Revocation> {
    let server = &admin.server;
    let device = server.state.read(|r| named_device(&r.state, &order))?;
    let family = |chat: &Chat| {
        let roots = match device {
            Some(one) => ids_of_device(chat, one),
            None => device_ids(chat, order.user),
        };
        Family::of(chat, &roots)
    };
    let before = server.state.read(|r| family(&r.state));
    let owners: BTreeSet<_> = before.descendants.owners().chain([order.user]).collect();
    let subscribed = Subscribed::of(server, owners.into_iter());
    let select = |chat: &Chat, _: &Selection| family(chat).into_selection(order.with_descendants);
    let mut revoked = revoke_selected(server, select).await?;

    let text = match (device, before.named.0.len()) {
        (Some(one), _) => format!("is logged out on the device {one}"),
        (None, 0) => "has no valid device".to_owned(),
        (None, 1) => format!("is logged out on the device {}", only_id(&before.named)),
        (None, count) => format!("is logged out on {count} devices"),
    };
    let name = server.state.read(|r| r.state.name_of(order.user));
    let text = noting_no_change(format!("{name} {text}"), revoked.0.is_empty());
    revoked.0.retain(|key, _| !before.named.0.contains_key(key));
    let (cancelled, descendants) = if order.with_descendants {
        revoked.0.retain(|key, _| !before.unused.0.contains_key(key));
        (before.unused, revoked)
    } else {
        // A link may have been used just before it could be cancelled.
        let descendants = server.state.read(|r| family(&r.state).descendants);
        revoked.0.retain(|key, _| !descendants.0.contains_key(key));
        (revoked, descendants)
    };
    let descendants_revoked = order.with_descendants && !descendants.0.is_empty();
    let unapplied = Unapplied::find(admin).await;
    let answer = server.state.read(|r| {
        let valid = r.state.devices_of(order.user).filter(|device| !device.row.revoked);
        let revocation = Revocation {
            device: device.map(|id| id.to_string()),
            cancelled: cancelled.into_credentials(),
            descendants: descendants.into_credentials(),
            descendants_revoked,
            unknown_origin: valid.filter(|device| !device.row.access.has_origin()).count(),
            unapplied_servers: unapplied.node_ids(),
        };
        Answer { warning: subscribed.warning(&r.state), ..Answer::done(text) }.with(revocation)
    });
    Ok(unapplied.warn_in(answer))
}

/// A restore may have given the device a new ID, and the administrator may know either one.
fn ids_of_device(chat: &Chat, id: DeviceId) -> BTreeSet<DeviceId> {
    let rows = chat.device(id).into_iter().flat_map(|device| chat.ids_with_key_of(&device.row));
    rows.map(|row| row.id).collect()
}

fn device_ids(chat: &Chat, user: UserId) -> BTreeSet<DeviceId> {
    chat.devices_of(user).map(|device| device.row.id).collect()
}

fn only_id(devices: &Selection) -> &str {
    devices.0.values().find_map(|device| device.id.as_deref()).unwrap_or_default()
}

/// The device with the order's label or ID prefix; `None` if the order is for all devices.
fn named_device(chat: &Chat, order: &Revoke<'_>) -> Result<Option<DeviceId>, AdminError> {
    let Some(typed) = order.device else { return Ok(None) };
    let rows = || chat.devices_of(order.user).map(|device| &device.row);
    let has_id = |row: &&Device| is_prefix(typed, &row.id.to_string());
    let is_meant = |row: &&Device| has_id(row) || !typed.is_empty() && row.label() == typed;
    let mut meant: Vec<_> = rows().filter(|row| !row.revoked).filter(is_meant).collect();
    if meant.is_empty() {
        // Logging out must not hide what a device has added.
        let has_left_access = |row: &&Device| {
            let family = Family::of(chat, &ids_of_device(chat, row.id));
            order.with_descendants || !family.into_selection(true).0.is_empty()
        };
        meant.extend(rows().filter(has_id).filter(has_left_access));
    }
    let name = chat.name_of(order.user);
    let hint = format!("`rustchat user devices {name}` shows the IDs");
    match meant.as_slice() {
        [one] => Ok(Some(one.id)),
        [] => Err(AdminError::missing(format!(
            "{name} has no valid device with this label or ID; {hint}"
        ))),
        all => {
            Err(AdminError::malformed(format!("'{typed}' matches {} devices; {hint}", all.len())))
        }
    }
}
