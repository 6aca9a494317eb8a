//! Warns an administrator of the access that a change to an account leaves, or does not give.

use rustchat_chat::command::UserAction;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::state::State as Chat;
use rustchat_os::clock::now_ms;

/// Tells an administrator who has reset a password what that has not changed.
pub(super) fn reset_remarks(chat: &Chat, user: UserId) -> impl Iterator<Item = String> + use<> {
    let name = chat.name_of(user);
    let factor = chat.factor_of(user).is_some().then(|| {
        format!(
            "{name} keeps their second factor, and needs a code to log in. If they have lost it, \
             run `rustchat user reset-factor {name}`"
        )
    });
    let access = chat.has_added_to_others(user, |_| true, now_ms()).then(|| {
        format!(
            "the devices of {name} have added webhooks, links or devices of other users, which \
             still work. If the account was compromised, run `rustchat user revoke {name} --all`"
        )
    });
    factor.into_iter().chain(access)
}

/// Says what it means that the user has no second factor after this action.
pub(super) fn enrolment_remark(chat: &Chat, id: UserId, action: &UserAction) -> Option<String> {
    let user = chat.user(id).filter(|user| user.account.factor.is_none() && !user.account.bot)?;
    let name = &user.name;
    match (action, chat.must_enrol(user)) {
        (UserAction::SetOperator(true), true) => Some(format!(
            "{name} cannot run admin commands until they run `rustchat factor setup`, because \
             operators need a second factor"
        )),
        (UserAction::SetOperator(true), false) if chat.supports(Feature::SecondFactor) => {
            Some(format!(
                "{name} has no second factor, so their password alone gives access to all messages: \
             ask them to run `rustchat factor setup`"
            ))
        }
        (UserAction::ResetFactor, true) => Some(format!(
            "anyone with the password of {name} can enrol first: ask {name} to enrol right away"
        )),
        _ => None,
    }
}
