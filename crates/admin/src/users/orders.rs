//! Changes users on administrators' commands.

use super::changes::{Subscribed, change, named, new_name, set_password, version};
use super::leavers::left_behind;
use super::messages;
use super::remarks::{enrolment_remark, reset_remarks};
use super::revocation::lineage::{Revoke, revoke};
use crate::caller::Operator;
use crate::open_pages::OpenPages;
use crate::propose::{current_node, noting_no_change};
use crate::reply::AdminError;
use crate::unapplied::naming_unapplied;
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::Answer;
use rustchat_admin_api::users::{Order, UserRequest};
use rustchat_chat::command::{ChangeUser, UserAction};
use rustchat_chat::rows::User;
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
    let subscribed = Subscribed::of(&admin.server, [id].into_iter());
    let done = |text: String| Answer {
        warning: admin.server.state.read(|r| subscribed.warning(&r.state)),
        ..Answer::done(text)
    };
    let pages = OpenPages::of(&admin.server);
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
            let mut answer = pages.warn_in(&admin.server, done(text));
            for remark in admin.server.state.read(|r| reset_remarks(&r.state, id)) {
                answer.warn(remark);
            }
            return Ok(naming_unapplied(&admin, answer).await.into_response());
        }
        Order::Revoke { device, with_descendants } => {
            let order = Revoke { user: id, device: Some(&device), with_descendants };
            return Ok(pages.warn_in(&admin.server, revoke(&admin, order).await?).into_response());
        }
        Order::RevokeAll { with_descendants } => {
            let order = Revoke { user: id, device: None, with_descendants };
            return Ok(pages.warn_in(&admin.server, revoke(&admin, order).await?).into_response());
        }
        Order::ResetFactor {} => {
            let text = "has no second factor; their password and devices are unchanged";
            (UserAction::ResetFactor, text.to_owned())
        }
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
            return Ok(pages.warn_in(&admin.server, page.await?).into_response());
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
    change(&admin.server, id, order.action.clone()).await?;
    let text = noting_no_change(format!("{name} {text}"), is_unchanged);
    let mut answer = pages.warn_in(&admin.server, done(text).with(left));
    if let Some(remark) = admin.server.state.read(|r| enrolment_remark(&r.state, id, &order.action))
    {
        answer.warn(remark);
    }
    if takes_access(&order.action) {
        answer = naming_unapplied(&admin, answer).await;
    }
    Ok(answer.into_response())
}

const fn takes_access(action: &UserAction) -> bool {
    matches!(
        action,
        UserAction::Disable
            | UserAction::Delete
            | UserAction::ResetFactor
            | UserAction::SetOperator(false)
    )
}
