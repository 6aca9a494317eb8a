//! Ends the chat without losing anything: what does not reach the outbox is saved as a draft, and
//! what cannot be saved is printed.

use super::effects::runner::EffectRunner;
use super::input::update::update;
use super::model::conversation::tray::label;
use super::model::memory::SavedChat;
use super::model::runs::body_text;
use super::model::{Model, NewGroup};
use super::msg::{FileMsg, Msg};
use rustchat_chat::text::printable;
use std::io::{self, Write};
use tokio::sync::mpsc;

/// The terminal must be restored already.
pub(super) async fn finish(model: &mut Model, runner: EffectRunner, answers: mpsc::Receiver<Msg>) {
    model.flash = None;
    for msg in runner.finish(answers).await {
        match &msg {
            Msg::NotSent { bodies, .. } => bodies.iter().for_each(|body| say(&body_text(body))),
            Msg::Answer(answer) if answer.is_needed_at_exit => {}
            Msg::File(FileMsg::Upload { .. }) => {}
            _ => continue,
        }
        drop(update(model, msg));
        if let Some(error) = model.flash.take().filter(|flash| flash.error) {
            say(&error.text);
        }
    }
    let memory = model.memory();
    if !runner.save(memory.clone()).await {
        return memory.conversations.values().filter(|it| it.has_draft()).for_each(say_unsaved);
    }
    for chat in model.chats.iter() {
        if chat.listing.new_group.as_ref().is_some_and(|it| *it != NewGroup::Failed) {
            let title = &chat.title;
            say(&format!("Not sent: {title} was still being created. Your text is kept"));
        }
        for upload in chat.draft.tray.uploads.iter().filter(|upload| upload.failure.is_none()) {
            let names = upload.names();
            let title = &chat.title;
            say(&format!("Not sent: {names} was still being read. /retry in {title} sends it"));
        }
    }
}

fn say_unsaved(SavedChat { title, draft, tray, .. }: &SavedChat) {
    let place = if title.is_empty() { String::new() } else { format!(" for {title}") };
    say(&format!("Your draft{place} could not be saved. Copy it from here:\n{draft}"));
    tray.attached.iter().for_each(|it| say(&format!("+ {}", label(&it.files))));
    tray.uploads.iter().for_each(|it| say(&format!("+ {} {}", it.names(), it.caption)));
}

fn say(text: &str) {
    // The terminal may be gone.
    text.lines().for_each(|line| drop(writeln!(io::stderr(), "{}", printable(line))));
}
