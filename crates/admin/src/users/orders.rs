//! Changes users on administrators' commands.

use super::changes::{Subscribed, change, is_prefix, named, new_name, set_password, version};
use super::leavers::left_behind;
use super::messages;
use crate::caller::Operator;
use crate::propose::{current_node, noting_no_change};
use crate::reply::AdminError;
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::Answer;
use rustchat_admin_api::users::{Order, UserRequest};
use rustchat_chat::command::{ChangeUser, UserAction};
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::rows::{Device, User};
use rustchat_chat::state::State as Chat;
use rustchat_server::administration::AdminState;

pub(crate) async fn handle(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<UserRequest>,
) -> Result<Response, AdminError> {
    let admin = current_node(&state).await?;
    let user = admin.server.state.read(|r| named(&r.state, &request.user).cloned())?;
    let but_disabled = if user.is_active() { "" } else { ", but the account is disabled" };
    let needs_link = match user.awaits_password() {
        true => "; their link has ended: `rustchat user reset-password NAME --link` makes another",
        false => "",
    };
    let was_active = user.is_active();
    let User { id, name, .. } = user;
    let revoke = |device: Option<&str>| {
        let devices = admin.server.state.read(|r| selected_devices(&r.state, id, device))?;
        let text = match devices.as_slice() {
            [] => "has no valid device".to_owned(),
            [one] => format!("is logged out on the device {one}"),
            all => format!("is logged out on {} devices", all.len()),
        };
        Ok::<_, AdminError>((UserAction::Revoke(devices), text))
    };
    let subscribed = Subscribed::of(&admin.server, [id].into_iter());
    let done = |text: String| Answer {
        warning: admin.server.state.read(|r| subscribed.warning(&r.state)),
        ..Answer::done(text)
    };
    let mut left = None;
    let find_left = || admin.check_paging(|check| left_behind(check, &[id]));
    let (action, text) = match request.order {
        Order::Disable {} => {
            let warning = left.insert(find_left()).ownerless_warning();
            let warning = warning.map_or_else(String::new, |text| format!("; {text}"));
            (UserAction::Disable, format!("is disabled, and logged out everywhere{warning}"))
        }
        Order::Enable {} => {
            let remark = if was_active { "" } else { needs_link };
            (UserAction::Enable, format!("is enabled, and may log in{remark}"))
        }
        Order::Delete {} => {
            // Apply appoints new owners.
            left.insert(find_left()).ownerless.clear();
            (UserAction::Delete, "is deleted, and the name is free".into())
        }
        Order::Rename { name: new } => {
            let new = admin.server.state.read(|r| new_name(&r.state, &new))?;
            let text = match new == name {
                true => "has this name".to_owned(),
                false => format!("is now called {new}, and must log in with that name{needs_link}"),
            };
            (UserAction::Rename(new.to_string()), text)
        }
        Order::ResetPassword { password, keep_devices } => {
            set_password(&admin, id, password, keep_devices).await?;
            let devices = if keep_devices { "stay logged in" } else { "are logged out" };
            let text = format!("{name} has a new password{but_disabled}; all devices {devices}");
            return Ok(done(text).into_response());
        }
        Order::Revoke { device } => revoke(Some(&device))?,
        Order::RevokeAll {} => revoke(None)?,
        Order::Operator { on } => {
            let text = match on {
                true => format!("is an operator{but_disabled}"),
                false => "is not an operator".to_owned(),
            };
            (UserAction::SetOperator(on), text)
        }
        Order::Emergency { on } => {
            let text = match on {
                true => format!("is an emergency account, which no import disables{but_disabled}"),
                false => "is not an emergency account".to_owned(),
            };
            (UserAction::SetEmergency(on), text)
        }
        Order::Erase { after } => {
            let page = messages::erase(&admin, id, after.as_deref(), &caller);
            return Ok(page.await?.into_response());
        }
        Order::ExportFile { message, offset } => {
            let part = messages::export_file(&admin, id, &message, offset);
            return Ok(part.await?.into_response());
        }
        Order::Export { after } => {
            let page = messages::export(&admin, id, after.as_deref());
            return Ok(page.await?.into_response());
        }
    };
    let order = ChangeUser { user: id, version: version(&admin.server, id), action };
    let is_unchanged = admin.server.state.read(|r| r.state.user_change_outcome(&order)).is_some();
    change(&admin.server, id, order.action).await?;
    let text = noting_no_change(format!("{name} {text}"), is_unchanged);
    Ok(done(text).with(left).into_response())
}

/// The user's valid device with this label or ID prefix; all valid devices if `typed` is `None`.
fn selected_devices(
    chat: &Chat,
    user: UserId,
    typed: Option<&str>,
) -> Result<Vec<DeviceId>, AdminError> {
    let valid = chat.devices_of(user).map(|device| &device.row).filter(|row| !row.revoked);
    let Some(typed) = typed else { return Ok(valid.map(|row| row.id).collect()) };
    let is_meant = |row: &&Device| {
        !typed.is_empty() && (row.label() == typed || is_prefix(typed, &row.id.to_string()))
    };
    let meant: Vec<_> = valid.filter(is_meant).map(|row| row.id).collect();
    let name = chat.name_of(user);
    let hint = format!("`rustchat user devices {name}` shows the IDs");
    match meant.len() {
        1 => Ok(meant),
        0 => Err(AdminError::missing(format!(
            "{name} has no valid device with this label or ID; {hint}"
        ))),
        n => Err(AdminError::malformed(format!("'{typed}' matches {n} devices; {hint}"))),
    }
}
