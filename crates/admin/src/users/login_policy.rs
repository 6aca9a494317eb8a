//! Shows and sets who needs a second factor, and the minimum length of new passwords.

use super::lists::recent_node;
use crate::caller::Operator;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::login_policy::{
    FactorGaps, FactorPolicyName, LoginPolicyReport, LoginPolicyRequest,
};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::limits::MIN_PASSWORD_CHARS;
use rustchat_chat::rows::User;
use rustchat_chat::state::State as Chat;
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};
use rustchat_server::administration::{AdminState, OperatorAccount};

pub(crate) async fn show(State(state): State<AdminState>, _: Operator) -> Reply<LoginPolicyReport> {
    let report = recent_node(&state).await?.server.state.read(|r| report(&r.state));
    Ok(Answer::done(meaning(&report)).with(report))
}

pub(crate) async fn set(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<LoginPolicyRequest>,
) -> Reply<LoginPolicyReport> {
    if request.min_password_chars > Some(MIN_PASSWORD_CHARS) {
        return Err(AdminError::malformed(format!(
            "the minimum length can be at most {MIN_PASSWORD_CHARS}, which is the length of \
             the passwords that rustchat generates"
        )));
    }
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let change = server.state.read(|r| change(&r.state, &request, caller.account()))?;
    if let Some(new) = change {
        commit(server, &[Command::SetLoginPolicy(new)], |chat| outcome(chat, new)).await?;
    }
    let report = server.state.read(|r| report(&r.state));
    Ok(Answer::done(noting_no_change(meaning(&report), change.is_none())).with(report))
}

/// Asks no other server, because `status` must answer promptly in an outage.
pub(crate) async fn gaps(State(state): State<AdminState>) -> Reply<FactorGaps> {
    Ok(Answer::of(state.ready()?.server.state.read(|r| FactorGaps {
        cluster: r.state.meta().cluster.to_string(),
        operators_without_factor: operators_without_factor(&r.state),
    })))
}

/// The policy to commit; `None` if the request changes nothing.
fn change(
    chat: &Chat,
    request: &LoginPolicyRequest,
    operator: Option<&OperatorAccount>,
) -> Result<Option<LoginPolicy>, AdminError> {
    let old = chat.meta().login_policy;
    let new = LoginPolicy {
        second_factor: request.second_factor.map_or(old.second_factor, policy_named),
        min_password_chars: request.min_password_chars.unwrap_or(old.min_password_chars),
        ..old
    };
    if new == old {
        return Ok(None);
    }
    if !chat.supports(Feature::SecondFactor) {
        return Err(AdminError::unavailable(
            "the login policy can be set once all servers are up and have this version: see \
             `rustchat status`",
        ));
    }
    let operator = operator.and_then(|account| chat.user(account.user));
    let lacks_factor =
        operator.is_some_and(|user| !user.account.bot && user.account.factor.is_none());
    if lacks_factor && new.second_factor != FactorPolicy::Off {
        return Err(AdminError::refused(
            "this would lock you out, because you have no second factor: run `rustchat factor \
             setup` first",
        ));
    }
    Ok(Some(LoginPolicy { version: old.version + 1, ..new }))
}

fn outcome(chat: &Chat, new: LoginPolicy) -> Option<Result<(), AdminError>> {
    let current = chat.meta().login_policy;
    if current.version < new.version {
        return None;
    }
    let is_overtaken = LoginPolicy { version: new.version, ..current } != new;
    let text = "another administrator has just changed the policy: check it, and try again";
    Some(if is_overtaken { Err(AdminError::unavailable(text)) } else { Ok(()) })
}

const fn policy_named(name: FactorPolicyName) -> FactorPolicy {
    match name {
        FactorPolicyName::Off => FactorPolicy::Off,
        FactorPolicyName::Operators => FactorPolicy::Operators,
        FactorPolicyName::All => FactorPolicy::Everyone,
    }
}

fn report(chat: &Chat) -> LoginPolicyReport {
    let policy = chat.meta().login_policy;
    LoginPolicyReport {
        second_factor: match policy.second_factor {
            FactorPolicy::Off => FactorPolicyName::Off,
            FactorPolicy::Operators => FactorPolicyName::Operators,
            FactorPolicy::Everyone => FactorPolicyName::All,
        },
        min_password_chars: policy.min_password_chars,
        not_enrolled: not_enrolled(chat).map(|user| user.name.to_string()).collect(),
        operators_without_factor: operators_without_factor(chat),
    }
}

fn meaning(report: &LoginPolicyReport) -> String {
    let factor = match report.second_factor {
        FactorPolicyName::Off => "a second factor is optional",
        FactorPolicyName::Operators => "operators need a second factor",
        FactorPolicyName::All => "all users need a second factor",
    };
    match report.min_password_chars {
        0 => format!("{factor}; new passwords may have any length"),
        chars => format!("{factor}; new passwords need at least {chars} characters"),
    }
}

fn not_enrolled(chat: &Chat) -> impl Iterator<Item = &User> {
    chat.local_users().filter(|user| user.is_active() && chat.must_enrol(user))
}

fn operators_without_factor(chat: &Chat) -> Vec<String> {
    let operators = not_enrolled(chat).filter(|user| user.account.operator);
    operators.map(|user| user.name.to_string()).collect()
}
