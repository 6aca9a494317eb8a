//! `rustchat hook test`: shows how a webhook would read the body on standard input.

use rustchat_admin_api::hooks::{
    Effect, Found, TESTED_BYTES, TestRequest, TestResult, TestedAlert,
};
use rustchat_admin_api::{HOOK_TEST, Request};
use rustchat_chat::text::units::size_in_words;
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use std::io::{IsTerminal, Read, stdin};

pub(super) async fn run(hook: String, content_type: String, call: &CallArgs) -> Outcome {
    let request = TestRequest { hook, content_type, body: hex::encode(read_body()?) };
    let answer = ask::<TestResult>(&call.admin, &Request::post(HOOK_TEST, &request)).await?;
    print(call.json, &answer, &format!("{}\n{}", lines(&answer.fields).join("\n"), answer.text))
}

fn read_body() -> Result<Vec<u8>, Failure> {
    if stdin().is_terminal() {
        return Err(Failure::usage(
            "pass a request's body on standard input: rustchat hook test HOOK < alert.json",
        ));
    }
    let mut body = Vec::new();
    stdin().take(TESTED_BYTES as u64 + 1).read_to_end(&mut body)?;
    if body.len() > TESTED_BYTES {
        let limit = size_in_words(TESTED_BYTES as u64);
        return Err(Failure::usage(format!(
            "the body is larger than {limit}: compress it with gzip"
        )));
    }
    Ok(body)
}

fn lines(result: &TestResult) -> Vec<String> {
    let mut lines = Vec::new();
    for message in &result.messages {
        lines.push("message:".to_owned());
        lines.extend(message.lines().map(|line| format!("  {line}")));
    }
    lines.extend(result.files.iter().map(|name| format!("file: {name}")));
    lines.extend(result.alerts.iter().flat_map(alert_lines));
    if result.more_alerts > 0 {
        lines.push(format!("further alerts: {}", result.more_alerts));
    }
    if result.resolves > 0 {
        lines.push(format!("firing alerts that would end: {}", result.resolves));
    }
    lines.push(verdict(result));
    let verb = if result.urgent { "page" } else { "notify" };
    for person in &result.unreached {
        lines.push(match result.recipients.contains(&person.name) {
            true => format!("reachable only in an open client: {person}"),
            false => format!("cannot {verb}: {person}"),
        });
    }
    lines.extend(result.warnings.iter().map(|warning| format!("warning: {warning}")));
    lines
}

fn alert_lines(alert: &TestedAlert) -> Vec<String> {
    let state = if alert.firing { "firing" } else { "resolved" };
    let effect = match alert.effect {
        Effect::Pages => ", starts paging",
        Effect::Resolves => ", stops paging",
        Effect::AlreadyPaged => ", has already paged",
        Effect::Mentions | Effect::None => "",
    };
    let line = |name: &str, found: Option<&Found>| match found {
        Some(Found { value, source }) => format!("  {name:<7}{value} (from {source})"),
        None => format!("  {name:<7}not found"),
    };
    let mut lines = vec![
        format!("alert: {state}{effect}"),
        line("ID:", alert.id.as_ref()),
        line("state:", alert.state.as_ref()),
        line("title:", alert.title.as_ref()),
    ];
    lines.extend(alert.description.iter().map(|it| format!("  told apart by: {}", it.value)));
    lines
}

fn verdict(result: &TestResult) -> String {
    let owners = result.owners.iter().map(|name| format!("{name} (as a fallback)"));
    let names = result.recipients.iter().cloned().chain(owners).collect::<Vec<_>>().join(", ");
    let has = |effect| result.alerts.iter().any(|alert| alert.effect == effect);
    let why = match result.urgent {
        _ if result.pages => return format!("would page: {names}"),
        false if has(Effect::Mentions) && !names.is_empty() => {
            format!("the webhook is not urgent, and only mentions {names}")
        }
        false => "the webhook is not urgent".to_owned(),
        true if names.is_empty() => "none of the recipients is available".to_owned(),
        true => format!("the request has no new firing alert, which would page {names}"),
    };
    format!("would page nobody: {why}")
}
