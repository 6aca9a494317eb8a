//! `rustchat ntfy`: push for people without the page. A user has one topic, which any number of
//! phones can follow. Each run may log in as another device of this machine, so the commands find
//! the subscription by its kind.

use super::args::{NtfyArgs, NtfyCommand, SubscribeArgs};
use super::log_in;
use crate::cli::chat::connect::client_config;
use rustchat_chat::command::Attribute;
use rustchat_chat::limits;
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::codes::new_code;
use rustchat_cli_core::console::json::{json_text, print, print_done};
use rustchat_cli_core::console::output::{deliver_lines, warn};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::{Client, ClientError};
use rustchat_net::push::is_usable;
use rustchat_tui::chat::push::{self, TestResult};
use rustchat_wire::message::{PushInfo, PushState, SubscriptionInfo};
use serde_json::json;
use std::path::Path;
use std::time::Duration;

const NO_TOPIC: &str = "You have no topic: `rustchat ntfy subscribe` makes one";

#[derive(Debug)]
struct Topic {
    server: String,
    name: String,
}

impl Topic {
    /// A server alone gets a random topic. Errors do not quote the URL, which is a secret.
    fn parse(url: &str) -> Result<Self, Failure> {
        let rest = url.strip_prefix("https://").unwrap_or_default().trim_end_matches('/');
        let (host, name) = rest.split_once('/').unwrap_or((rest, ""));
        if rest.contains(['@', '?']) {
            return Err(Failure::usage("leave the login out of the URL, and use --token-file"));
        }
        if host.is_empty() {
            return Err(Failure::usage("write the URL as https://HOST or https://HOST/TOPIC"));
        }
        let name = if name.is_empty() { new_code() } else { name.to_owned() };
        let topic = Self { server: format!("https://{host}"), name };
        if topic.name.contains('/') || !is_usable(&topic.endpoint()) {
            return Err(Failure::usage("a topic has at most 64 letters, digits, - and _"));
        }
        Ok(topic)
    }

    fn endpoint(&self) -> Endpoint {
        let url = Secret(format!("{}/{}", self.server, self.name));
        Endpoint { kind: PushKind::Ntfy, url, ..Endpoint::default() }
    }
}

pub(crate) async fn run(args: &NtfyArgs) -> Outcome {
    let client = log_in(client_config(&args.connect)?, &args.connect).await?;
    let result = execute(&client, args).await;
    client.close().await;
    result
}

async fn execute(client: &Client, args: &NtfyArgs) -> Outcome {
    let mut info = client.push_info().await?;
    info.subscriptions.retain(|subscription| subscription.kind == PushKind::Ntfy);
    match &args.command {
        Some(NtfyCommand::Subscribe(new)) => subscribe(client, &info, new, args.json).await,
        Some(NtfyCommand::Test { within }) => test(client, &info, *within, args.json).await,
        None | Some(NtfyCommand::Show) => show(&info, args.json),
        Some(NtfyCommand::Off) => {
            unsubscribe(client, info.subscriptions.iter()).await?;
            if info.subscriptions.is_empty() {
                // This ends the warnings about a lost subscription.
                client.set_attribute(Attribute::Unsubscribe { device: client.device() }).await?;
            }
            print_done(args.json, "Nothing is sent to ntfy for you")
        }
    }
}

async fn subscribe(client: &Client, info: &PushInfo, args: &SubscribeArgs, json: bool) -> Outcome {
    let topic = Topic::parse(&args.url)?;
    let token = args.token_file.as_deref().map(token_from).transpose()?;
    let endpoint = Endpoint {
        auth: Secret(token.unwrap_or_default().into_bytes()),
        page: client.web_urls().await?.into_iter().next().unwrap_or_default(),
        with_text: args.with_text,
        ..topic.endpoint()
    };
    match client.set_attribute(Attribute::Subscribe(endpoint)).await {
        Err(why @ ClientError::Refused(Refusal::PushHost)) => {
            let text = format!("{why}. It lists {}", info.hosts.join(", "));
            return Err(Failure::text(Failure::from(why).kind, text));
        }
        result => result?,
    }
    let Topic { server, name } = &topic;
    let contents = if args.with_text {
        "The ntfy server, and whoever knows the topic, can read what is pushed."
    } else {
        "Pushes name no sender, room or text; --with-text adds them."
    };
    let text = format!(
        "1. Install the app ntfy on your phone, and allow its notifications.\n\
         2. In the app, tap + and subscribe to:\n\n     Topic   {name}\n     Server  {server}\n\n\
         3. Lock the phone, and run: rustchat ntfy test\n\n\
         Keep the topic secret. It is shown only now.\n{contents}\n\
         `rustchat logout` on this machine ends the subscription."
    );
    let document = json!({ "server": server, "topic": name, "url": topic.endpoint().url.0 });
    deliver_lines(&if json { json_text(document)? } else { text })?;
    unsubscribe(client, info.subscriptions.iter().filter(|it| it.device != client.device()))
        .await?;
    if !info.subscriptions.is_empty() {
        warn("this replaces your earlier subscription");
    }
    if info.state != PushState::On {
        warn(push::describe_state(info.state));
    }
    Ok(End::Done)
}

fn token_from(file: &Path) -> Result<String, Failure> {
    // The path is not quoted, because it may be the token itself.
    let wrong = |why: &str| Failure::config(format!("--token-file: {why}"));
    let text = std::fs::read_to_string(file).map_err(|why| wrong(&why.to_string()))?;
    let token = text.trim_start_matches('\u{feff}').trim();
    let fits = (1..=limits::ENDPOINT_FIELD_BYTES).contains(&token.len());
    if !fits || !token.chars().all(|c| c.is_ascii_graphic()) {
        return Err(wrong("the file must hold only an access token, such as tk_…"));
    }
    Ok(token.to_owned())
}

async fn unsubscribe(
    client: &Client,
    all: impl Iterator<Item = &SubscriptionInfo>,
) -> Result<(), ClientError> {
    for subscription in all {
        client.set_attribute(Attribute::Unsubscribe { device: subscription.device }).await?;
    }
    Ok(())
}

/// Exits with 5 if the service rejects the test, and with 75 if it does not take it in time.
async fn test(client: &Client, info: &PushInfo, within: Option<Duration>, json: bool) -> Outcome {
    let subscription = info.subscriptions.first().ok_or_else(|| Failure::usage(NO_TOPIC))?;
    let result = push::test(client, subscription, within).await?;
    let text = format!("{}: {result}", subscription.host);
    match result {
        TestResult::Accepted => print_done(json, &text),
        TestResult::Rejected(401 | 403) => {
            let advice = "subscribe again, with a --token-file that may write to the topic";
            Err(Failure::text(Kind::Refused, format!("{text}; {advice}")))
        }
        TestResult::Rejected(_) | TestResult::Gone => Err(Failure::text(Kind::Refused, text)),
        TestResult::Unsent => Err(Failure::text(Kind::Again, text)),
    }
}

fn show(info: &PushInfo, json: bool) -> Outcome {
    let subscription = info.subscriptions.first();
    let state = match info.state {
        PushState::Off => "off",
        PushState::On => "on",
        PushState::Paused => "paused",
    };
    let object = subscription.map(|it| {
        json!({
            "accepted_at": (it.accepted_ms > 0).then(|| rfc3339(it.accepted_ms)),
            "device": it.device.to_string(),
            "host": it.host,
            "rejection": (it.rejection > 0).then_some(it.rejection),
            "with_text": it.with_text,
        })
    });
    let own = subscription.map_or_else(|| NO_TOPIC.to_owned(), push::describe);
    let text = format!("{}\n{own}", push::describe_state(info.state));
    print(json, &json!({ "push": state, "subscription": object }), &text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_topic_or_gets_a_random_one_and_no_error_quotes_it() {
        let topic = Topic::parse("https://ntfy.example:8443/on_call-1/").unwrap();
        assert_eq!((&*topic.server, &*topic.name), ("https://ntfy.example:8443", "on_call-1"));
        let random = || Topic::parse("https://ntfy.example/").unwrap().name;
        assert_ne!(random(), random());
        for url in [
            "secret",
            "http://ntfy.example/secret",
            "https:///secret",
            "https://me:secret@ntfy.example/a",
            "https://ntfy.example/a?auth=secret",
            "https://ntfy.example/secret/json",
            &format!("https://ntfy.example/{}", "secret".repeat(11)),
        ] {
            assert!(!Topic::parse(url).unwrap_err().to_string().contains("secret"), "{url}");
        }
    }
}
