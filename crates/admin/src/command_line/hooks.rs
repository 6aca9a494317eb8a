//! The audit lines of the commands for webhooks and bots.

use super::{Line, on_or_off};
use rustchat_admin_api::hooks::{Fields, HookRequest, TestRequest};

pub(crate) fn list((): ()) -> Line {
    Line::new("hook list")
}

pub(crate) fn change(request: HookRequest) -> Line {
    match request {
        HookRequest::Add(new) => {
            // The part of a URL before an `@` is a password.
            let base = new.base.filter(|base| !base.contains('@'));
            let line = Line::new("hook add")
                .word(new.room)
                .text("--name", &new.name)
                .option("--base", base)
                .text("--mention", &new.mention.join(","))
                .flag("--urgent", new.urgent);
            with_alert_fields(line, new.fields)
        }
        HookRequest::Set(change) => {
            let line = Line::new("hook set")
                .id(&change.hook)
                .flag("--no-mention", change.mention.as_ref().is_some_and(Vec::is_empty))
                .text("--mention", &change.mention.unwrap_or_default().join(","))
                .option("--urgent", change.urgent.map(on_or_off));
            with_alert_fields(line, change.fields)
        }
        HookRequest::Revoke { hook } => Line::new("hook revoke").id(&hook),
        HookRequest::Layout { hook, layout } => {
            let line = Line::new("hook layout").id(&hook);
            match layout {
                Some(layout) => line.word(layout.as_str()),
                None => line,
            }
        }
        HookRequest::AddBot { name, token: _ } => Line::new("bot add").word(name),
        HookRequest::BotToken { name, token: _ } => Line::new("bot token").word(name),
    }
}

pub(crate) fn test(request: TestRequest) -> Line {
    Line::new("hook test").id(&request.hook)
}

fn with_alert_fields(line: Line, fields: Fields) -> Line {
    line.option("--id-field", fields.id)
        .option("--state-field", fields.state)
        .option("--title-field", fields.title)
        .option("--resolved-value", fields.resolved.map(|values| values.join(",")))
}
