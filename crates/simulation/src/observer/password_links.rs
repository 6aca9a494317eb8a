//! Collects the password link requests that an entry has granted. The model is not told which links
//! the servers consider valid.

use crate::model::Person;
use crate::model::password_links::LinkFacts;
use rustchat_chat::command::{AccountCommand, Command, UserAction};
use rustchat_chat::ids::UserId;
use rustchat_chat::rows::{PasswordLink, User};
use rustchat_server::probe::AppliedEntry;

pub(super) fn facts(
    applied: &AppliedEntry<'_>,
    person: &dyn Fn(UserId) -> Option<Person>,
) -> LinkFacts {
    let state = applied.state;
    let meta = state.meta();
    let lineage = (meta.cluster.0, meta.generation);
    let mut facts = LinkFacts { lineage, at_ms: meta.last_at_ms, ..LinkFacts::default() };
    let issued = |user: &User, link: PasswordLink| {
        let is_granted = link != PasswordLink::default() && user.account.password_link == link;
        is_granted.then_some((person(user.id)?, link.code_hash, link.expires_at_ms))
    };
    for command in applied.commands {
        let Command::Account(command) = command else { continue };
        match command {
            AccountCommand::AddUsers(request) => {
                for new in &request.users {
                    facts
                        .issued
                        .extend(state.local_users().find_map(|it| issued(it, new.password_link)));
                }
            }
            AccountCommand::ChangeUser(change) => match (&change.action, state.user(change.user)) {
                (UserAction::ResetWithLink { link, .. }, Some(user)) => {
                    facts.issued.extend(issued(user, *link))
                }
                (UserAction::ResetPassword { password_hash, .. }, Some(user))
                    if user.password_hash == *password_hash =>
                {
                    facts.reset.extend(person(user.id));
                }
                _ => {}
            },
            // Each attempt comes from a new device, which exists only if the link was accepted.
            AccountCommand::ChoosePassword(choice)
                if state.device(choice.login.device).is_some() =>
            {
                let used = |owner| (owner, choice.code_hash, choice.login.device.0);
                facts.used.extend(person(choice.login.user).map(used));
            }
            _ => {}
        }
    }
    facts
}
