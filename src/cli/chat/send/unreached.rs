//! Names the people whom an urgent message does not page. A server warns of them too, but a failover
//! can lose that warning, and a push is rejected only after the message is committed.

use crate::cli::chat::args::ChatArgs;
use crate::cli::chat::session::ScriptClient;
use rustchat_chat::ids::MessageId;
use rustchat_chat::push::Reach;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_client_core::{Client, ClientEvent};
use rustchat_wire::message::{UrgentInfo, UrgentRecipient};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// How long to wait for the push services. Servers report on many recipients only every 5 s.
const PUSH_TIMEOUT: Duration = Duration::from_secs(6);

#[derive(Debug, Default, PartialEq, Eq)]
struct Problems {
    /// Each name with its reason.
    unreached: Vec<String>,
    /// The recipients whose push is neither accepted nor known to fail.
    pending: Vec<String>,
}

impl Problems {
    fn of(info: &UrgentInfo) -> Self {
        let named: BTreeSet<_> = info.unreached.iter().map(|it| &it.name).collect();
        let others = |reach| {
            let is_meant = |it: &&UrgentRecipient| {
                it.is_awaited && it.reach == reach && !named.contains(&it.name)
            };
            info.recipients.iter().filter(is_meant).map(|it| it.name.clone()).collect::<Vec<_>>()
        };
        let mut unreached: Vec<_> =
            info.unreached.iter().map(|it| format!("{} ({})", it.name, it.reason)).collect();
        // Servers of version 0.4.0 report only the reach.
        unreached.extend(others(Reach::NoSubscription).iter().map(|it| format!("{it} (no push)")));
        if info.unlisted.unreached > 0 {
            unreached.push(format!("{} more", info.unlisted.unreached));
        }
        Self { unreached, pending: others(Reach::NotAccepted) }
    }
}

/// Warns of everybody whom the committed `message` does not page, and returns the command's result.
/// `stop` only shortens the wait: the command must not fail then, or a script would send again.
pub(super) async fn report(
    args: &ChatArgs,
    session: &mut ScriptClient,
    message: Option<MessageId>,
    sent: Outcome,
    stop: impl Future<Output = ()>,
) -> Outcome {
    if !args.urgent || matches!(sent, Ok(End::Degraded)) {
        return sent;
    }
    let mut is_paged = false;
    if let Some(message) = message {
        tokio::select! {
            _ = timeout(PUSH_TIMEOUT, wait_for_pushes(session, message)) => {}
            () = stop => {}
        }
        is_paged = warn_of_problems(session, message);
    }
    let end = sent?;
    if !args.require_paged {
        return Ok(end);
    }
    if message.is_none() {
        warn("the input is empty, so nobody is paged");
    } else if !session.client.has_paging() {
        warn("--require-paged cannot check the names until all servers are upgraded");
    } else if is_paged {
        return Ok(end);
    }
    Ok(End::Degraded)
}

fn problems(client: &Client, message: MessageId) -> Option<Problems> {
    let mut all = client.details()?.into_values().flat_map(|details| details.urgent);
    all.find(|info| info.message == message).as_ref().map(Problems::of)
}

async fn wait_for_pushes(session: &mut ScriptClient, message: MessageId) {
    while problems(&session.client, message).is_none_or(|it| !it.pending.is_empty()) {
        loop {
            match session.next().await {
                Ok(ClientEvent::Details(_)) => break,
                Ok(_) => {}
                Err(_) => return,
            }
        }
    }
}

/// Returns true if there are none.
fn warn_of_problems(session: &ScriptClient, message: MessageId) -> bool {
    let Some(mut problems) = problems(&session.client, message) else {
        warn("warning: the message is sent, but no server has said whom it pages");
        return false;
    };
    let is_paged = problems == Problems::default();
    problems.unreached.retain(|person| !session.has_warned_of(&format!(" {person}")));
    if !problems.unreached.is_empty() {
        let people = problems.unreached.join(", ");
        warn(&format!("warning: cannot page {people}: reach them another way"));
    }
    if !problems.pending.is_empty() {
        let people = problems.pending.join(", ");
        warn(&format!("warning: no push service has accepted the page for {people} yet"));
    }
    is_paged
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::message::UnreachedInfo;

    #[test]
    fn the_details_alone_name_each_person_once() {
        let recipient = |(name, reach): (&str, _)| UrgentRecipient {
            name: name.to_owned(),
            reach,
            is_awaited: true,
            ..UrgentRecipient::default()
        };
        let unreached = |(name, reason): (&str, &str)| UnreachedInfo {
            name: name.to_owned(),
            reason: reason.to_owned(),
            ..UnreachedInfo::default()
        };
        let reaches = [
            ("ann", Reach::Accepted),
            ("bob", Reach::NotAccepted),
            ("cho", Reach::NotAccepted),
            ("dan", Reach::NoSubscription),
        ];
        let problems = Problems::of(&UrgentInfo {
            recipients: reaches.map(recipient).into(),
            unreached: [("dba", "away"), ("bob", "push rejected")].map(unreached).into(),
            ..UrgentInfo::default()
        });
        assert_eq!(problems.unreached, ["dba (away)", "bob (push rejected)", "dan (no push)"]);
        assert_eq!(problems.pending, ["cho"]);
    }
}
