//! Opens and creates group conversations. Until a new one arrives, a placeholder is open, so that
//! what the user types next cannot go to the previous conversation.

use super::{Outcome, navigation, sending};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::CreateGroup;
use crate::chat::model::{Chat, ChatKey, Model, NewGroup};
use rustchat_chat::messages::Body;
use std::collections::BTreeSet;

/// How long a created group may take to arrive, in milliseconds.
const ARRIVAL_MS: u64 = 10_000;

/// The title of a group with these other people, such as `ann,ben`. It is one word, so that commands
/// take it as a name, and it never equals the title of a direct conversation.
pub(super) fn title<'a>(others: impl Iterator<Item = &'a str>) -> Option<String> {
    let others: BTreeSet<&str> = others.collect();
    match Vec::from_iter(others).as_slice() {
        [] => None,
        [only] => Some(format!("{only},(you)")),
        all => Some(all.join(",")),
    }
}

/// Opens the group with these users, creates it if necessary, and sends a text there.
pub(super) fn open(
    model: &mut Model,
    mut names: Vec<String>,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    names.retain(|name| *name != model.name);
    names.sort_unstable();
    names.dedup();
    if names.len() < 2 {
        return Err("A group needs two or more other people, as in /msg ann,ben hello".to_owned());
    }
    let title = title(names.iter().map(String::as_str)).unwrap_or_default();
    let texts = sending::parts(model, text)?;
    let titled = || model.chats.iter().filter(|chat| chat.title == title);
    if let Some(key) = titled().find(|chat| chat.is_group() && chat.is_readable()).map(|it| it.key)
    {
        navigation::open(model, key);
        send(model, key, texts, effects);
        return Ok(());
    }
    model.check_ready()?;
    let placeholder = titled().find(|chat| chat.listing.new_group.is_some());
    if placeholder.is_some_and(|chat| chat.listing.new_group != Some(NewGroup::Failed)) {
        return Err("The group is being created. Enter tries again".to_owned());
    }
    let command = format!("/msg {title} {text}");
    let key = placeholder.map(|chat| chat.key).unwrap_or_else(|| model.chats.add(title).key);
    set_progress(model, key, NewGroup::Requested { command: command.clone() });
    navigation::open(model, key);
    effects.push(Effect::request(CreateGroup(names), move |model, result, _| match result {
        Ok(users) => {
            let until_ms = model.now_ms + ARRIVAL_MS;
            set_progress(model, key, NewGroup::Created { users, texts, command, until_ms });
        }
        Err(why) => fail(model, key, &why),
    }));
    Ok(())
}

/// Replaces a placeholder by its group once that has arrived.
pub(super) fn settle(model: &mut Model, effects: &mut Vec<Effect>) {
    let placeholders =
        model.chats.iter().filter_map(|it| Some((it.key, it.listing.new_group.clone()?)));
    for (placeholder, progress) in placeholders.collect::<Vec<_>>() {
        let NewGroup::Created { users, texts, until_ms, .. } = progress else { continue };
        let has_users = |chat: &&Chat| {
            let others = chat.roster.readers().map(|it| it.user).filter(|it| Some(*it) != model.me);
            let wanted = users.iter().copied().filter(|it| Some(*it) != model.me);
            chat.is_group()
                && chat.is_readable()
                && others.collect::<BTreeSet<_>>() == wanted.collect()
        };
        if let Some(key) = model.chats.iter().find(has_users).map(|chat| chat.key) {
            model.chats.merge(placeholder, key);
            model.mark_unsaved();
            send(model, key, texts, effects);
        } else if until_ms <= model.now_ms {
            fail(model, placeholder, "the server has not sent it");
        }
    }
}

fn send(model: &mut Model, key: ChatKey, texts: Vec<String>, effects: &mut Vec<Effect>) {
    sending::write(model, key, texts.into_iter().map(Body::text).collect(), effects);
}

fn set_progress(model: &mut Model, key: ChatKey, progress: NewGroup) {
    if let Some(chat) = model.chats.by_key_mut(key) {
        chat.listing.new_group = Some(progress);
    }
}

/// Returns the command to the input, where its names can be corrected.
fn fail(model: &mut Model, key: ChatKey, why: &str) {
    if let Some(chat) = model.chats.by_key_mut(key)
        && let Some(text) = chat.new_group_draft()
    {
        chat.draft.editor.set(&text);
    }
    set_progress(model, key, NewGroup::Failed);
    model.show_error(format!("No group was opened: {why}"));
}
