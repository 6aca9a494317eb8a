//! Slash commands for what asks for attention: muting conversations, and marking them as read or
//! unread.

use super::named;
use crate::chat::effect::Effect;
use crate::chat::input::{Outcome, attributes, navigation};
use crate::chat::model::conversation::seen::SeenMentions;
use crate::chat::model::{Chat, Model, UnreadAgain, UnreadLine};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::text::units;
use std::time::Duration;

/// How long `/mute` lasts if no time is given.
const MUTED: Duration = Duration::from_secs(3600);

pub(super) fn mute(
    model: &mut Model,
    room: &str,
    time: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let time = match time {
        "off" => return set_muted(model, room, 0, "is no longer muted", effects),
        "" => MUTED,
        text => mute_time(text).ok_or("/mute [TIME]: a time such as 30m, 1h or 2d, or off")?,
    };
    let until_ms = model.now_ms.saturating_add(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
    set_muted(model, room, until_ms, &format!("is muted for {}", units::in_words(time)), effects)
}

/// Runs `/notify` in a direct conversation. The servers store that setting only for rooms, so this
/// mutes it.
pub(super) fn notify_direct(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    match rest {
        "all" => set_muted(model, "", 0, "is no longer muted", effects),
        "none" => set_muted(model, "", limits::FOREVER_MS, "is muted from now on", effects),
        _ => Err("In a direct conversation, use /notify all or /notify none".to_owned()),
    }
}

/// Stores a mute on the servers. If they cannot take it, it applies to this machine alone, and stays
/// so: the user is told that their phone still notifies them.
fn set_muted(
    model: &mut Model,
    name: &str,
    until_ms: u64,
    what: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let can_sync = model.has_paging && model.check_ready().is_ok();
    model.mark_unsaved();
    let chat = named::chat_mut(model, name)?;
    let done = format!("{} {what}", chat.title);
    let must_sync = chat.attention.synced_mute_ms.is_some();
    if let Some(conversation) = chat.id.filter(|_| must_sync || can_sync && chat.is_joined()) {
        chat.attention.muted_until_ms = chat.attention.muted_until_ms.min(until_ms);
        let pages = if until_ms == 0 { "" } else { ", except for urgent messages" };
        let done = format!("{done}, on all your devices{pages}");
        return attributes::set(model, Attribute::Mute { conversation, until_ms }, done, effects);
    }
    chat.attention.muted_until_ms = until_ms;
    let push = if until_ms == 0 { "" } else { ". Push is not muted" };
    model.show_info(format!("{done}, on this machine{push}"));
    Ok(())
}

/// Reads a time such as `30m`, `1h` or `2d`.
fn mute_time(text: &str) -> Option<Duration> {
    units::duration_with_unit(text).filter(|time| !time.is_zero())
}

/// Marks the last messages as unread, and closes the conversation.
pub(super) fn mark_unread(model: &mut Model, count: &str) -> Outcome {
    let count = match count {
        "" => 1,
        text => {
            let count = text.parse().ok().filter(|count: &usize| *count > 0);
            count.ok_or("/markunread [COUNT]: COUNT must be a number, at least 1")?
        }
    };
    let chat = model.chats.current_mut().ok_or("No conversation is open")?;
    if chat.is_preview() {
        return Err(format!("You have not joined {}, so nothing is unread there", chat.title));
    }
    let again =
        chat.last_read(model.me, count).ok_or("There are no read messages from others here")?;
    chat.read.mark.set(again);
    chat.attention.seen = SeenMentions::default();
    let only_here = if chat.attention.has_details { "" } else { ", on this machine only" };
    chat.read.line = Some(UnreadLine { first: again.first, count: again.count });
    let title = chat.title.clone();
    navigation::close(model);
    model.mark_unsaved();
    model.show_info(format!("{title}: {} unread again{only_here}", again.count));
    Ok(())
}

/// Runs `/read [all] [NAME]`.
pub(super) fn read(model: &mut Model, all: &str, name: &str, effects: &mut Vec<Effect>) -> Outcome {
    let only = match (all, name) {
        ("", name) => Some(named::chat(model, name)?.key),
        (_, "") => None,
        _ => return Err("Write either /read all or /read NAME".to_owned()),
    };
    let chats = model.chats.iter_mut().filter(|chat| only.is_none_or(|key| key == chat.key));
    let count: u64 = chats.map(|chat| mark_read(chat, model.me, effects)).sum();
    model.show_info(match count {
        0 => "No unread messages".to_owned(),
        1 => "Marked 1 message as read".to_owned(),
        _ => format!("Marked {count} messages as read"),
    });
    Ok(())
}

/// Returns how many messages were unread.
pub(super) fn mark_read(chat: &mut Chat, me: Option<UserId>, effects: &mut Vec<Effect>) -> u64 {
    let unread = chat.unread();
    if unread == 0 || !chat.is_readable() {
        return 0;
    }
    let Some(conversation) = chat.id else { return 0 };
    chat.read.mark.set(UnreadAgain::default());
    chat.set_read(me, chat.last_seq);
    chat.read.line = None;
    effects.push(Effect::Mark { conversation, read: chat.last_seq });
    unread
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_a_unit() {
        assert_eq!(mute_time("30m"), Some(MUTED / 2));
        assert_eq!(mute_time("1w"), Some(7 * 24 * MUTED));
        for bad in ["", "h", "0h", "1", "-1h", "1hé", "99999999999999999999d"] {
            assert_eq!(mute_time(bad), None, "{bad}");
        }
    }
}
