//! Describes and tests the user's push subscriptions, for `/push` and for the command line.

use crate::chat::request::Request;
use futures::future::try_join_all;
use rustchat_chat::command::Attribute;
use rustchat_chat::push::PushKind;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::{PushState, SubscriptionInfo};
use std::fmt;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Long enough for another server to send a test that the leader cannot.
const TEST_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(300);

pub const NOT_URGENT: &str =
    "Until all servers are upgraded, an urgent message is an ordinary one and does not repeat";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TestResult {
    Accepted,
    /// With the service's HTTP status.
    Rejected(u32),
    Gone,
    Unsent,
}

impl fmt::Display for TestResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Accepted => f.write_str("the service has accepted the test; look at the device"),
            Self::Rejected(status) => write!(f, "the service has rejected it with HTTP {status}"),
            Self::Gone => f.write_str("the subscription has ended; subscribe again"),
            Self::Unsent => f.write_str(
                "the service has not taken it yet; an administrator sees why in `rustchat push status`",
            ),
        }
    }
}

/// Has the servers send a test, and waits for the service's answer.
///
/// # Errors
/// Push is off or paused, or no server answers.
pub async fn test(
    client: &Client,
    before: &SubscriptionInfo,
    within: Option<Duration>,
) -> Result<TestResult, ClientError> {
    client.set_attribute(Attribute::TestPush { device: before.device }).await?;
    let result = async {
        loop {
            sleep(POLL_INTERVAL).await;
            let all = client.push_info().await?.subscriptions;
            match all.iter().find(|it| it.device == before.device) {
                None => return Ok(TestResult::Gone),
                Some(it) if it.test_ms > 0 => {}
                Some(it) if it.rejection > 0 => return Ok(TestResult::Rejected(it.rejection)),
                Some(it) if it.accepted_ms != before.accepted_ms => {
                    return Ok(TestResult::Accepted);
                }
                Some(_) => {}
            }
        }
    };
    timeout(within.unwrap_or(TEST_TIMEOUT), result).await.unwrap_or(Ok(TestResult::Unsent))
}

pub const fn describe_state(state: PushState) -> &'static str {
    match state {
        PushState::On => "Push is on in this cluster",
        PushState::Off => "Push is off here, so only open chats ring: ask an administrator",
        PushState::Paused => "Push is paused, so only open chats ring: ask an administrator",
    }
}

/// Names the kind of a subscription, its service, and the result of its last push.
pub fn describe(subscription: &SubscriptionInfo) -> String {
    let text = if subscription.with_text { "with" } else { "without" };
    let last = match (subscription.rejection, subscription.accepted_ms) {
        (0, 0) => "nothing sent yet".to_owned(),
        (0, ms) => {
            let at = jiff::Timestamp::from_millisecond(ms.cast_signed()).unwrap_or_default();
            let at = at.to_zoned(jiff::tz::TimeZone::system());
            format!("last accepted {}", at.strftime("%-d %b %Y %H:%M"))
        }
        (status, _) => format!("last push rejected with HTTP {status}"),
    };
    format!("{}, {text} text: {last}", route(subscription))
}

fn route(subscription: &SubscriptionInfo) -> String {
    let kind = match subscription.kind {
        PushKind::Web => "browser",
        PushKind::Ntfy => "ntfy",
        PushKind::Irc => "IRC app",
    };
    format!("{kind} via {}", subscription.host)
}

/// The output is the lines to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Push {
    /// Describe the user's subscriptions.
    Show,
    /// Send a test to each of them.
    Test,
    /// Warn if the servers cannot do all that an urgent message asks for.
    Check,
}

impl Request for Push {
    type Output = Result<Vec<String>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        match (answer(&client, self).await, self) {
            (Err(ClientError::Refused(Refusal::OldServers)), Self::Check) => {
                Ok(vec![NOT_URGENT.to_owned()])
            }
            (Err(_), Self::Check) => Ok(Vec::new()),
            (result, _) => result,
        }
    }
}

async fn answer(client: &Client, request: Push) -> Result<Vec<String>, ClientError> {
    let info = client.push_info().await?;
    let state = describe_state(info.state).to_owned();
    if request == Push::Check {
        // With push off, the list of recipients already says that they have none.
        return Ok(Vec::from_iter((info.state == PushState::Paused).then_some(state)));
    }
    let all = &info.subscriptions;
    let names = client.device_names().await?;
    // The device of an ntfy topic is the machine that subscribed, not the phone.
    let named = |it: &SubscriptionInfo, text: String| match names.get(&it.device) {
        Some(name) if it.kind != PushKind::Ntfy => format!("{name}, {text}"),
        _ => text,
    };
    let is_on = info.state == PushState::On;
    if request == Push::Test && is_on && !all.is_empty() {
        let results = try_join_all(all.iter().map(|it| test(client, it, None))).await?;
        let results = all.iter().zip(results);
        return Ok(results.map(|(it, end)| named(it, format!("{}: {end}", route(it)))).collect());
    }
    let next = if all.is_empty() {
        "You get none yet: run `rustchat ntfy subscribe`, or /push on the page"
    } else {
        "/push test sends a test"
    };
    let mut lines = vec![state];
    lines.extend(all.iter().map(|it| named(it, describe(it))));
    lines.extend(is_on.then(|| next.to_owned()));
    Ok(lines)
}
