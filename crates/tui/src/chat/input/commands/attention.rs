//! Slash commands for what asks for attention: muting conversations, and marking them as read or
//! unread.

use super::named;
use crate::chat::effect::Effect;
use crate::chat::input::{Outcome, navigation};
use crate::chat::model::{Chat, Model, UnreadAgain, UnreadLine};
use rustchat_chat::ids::UserId;
use rustchat_chat::text::units;
use std::time::Duration;

/// How long `/mute` lasts if no time is given.
const MUTED: Duration = Duration::from_secs(3600);
/// The expiry time of a permanent mute.
const NEVER_EXPIRES: u64 = u64::MAX;

pub(super) fn mute(model: &mut Model, room: &str, time: &str) -> Outcome {
    let time = match time {
        "off" => return set_muted(model, room, 0, ""),
        "" => MUTED,
        text => mute_time(text).ok_or("/mute [TIME]: a time such as 30m, 1h or 2d, or off")?,
    };
    let until_ms = model.now_ms.saturating_add(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
    set_muted(model, room, until_ms, &format!("is muted for {}", units::in_words(time)))
}

/// Runs `/notify` in a direct conversation. The servers store that setting only for rooms, so this
/// mutes locally.
pub(super) fn notify_direct(model: &mut Model, rest: &str) -> Outcome {
    match rest {
        "all" => set_muted(model, "", 0, ""),
        "none" => set_muted(model, "", NEVER_EXPIRES, "is muted from now on"),
        _ => Err("In a direct conversation, use /notify all or /notify none".to_owned()),
    }
}

fn set_muted(model: &mut Model, name: &str, until_ms: u64, what: &str) -> Outcome {
    let chat = named::chat_mut(model, name)?;
    chat.attention.muted_until_ms = until_ms;
    let title = &chat.title;
    let text = if until_ms == 0 {
        format!("{title} is no longer muted, on this machine")
    } else {
        format!("{title} {what}, on this machine. Push is not muted")
    };
    model.mark_unsaved();
    model.show_info(text);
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
    let again =
        chat.last_read(model.me, count).ok_or("There are no read messages from others here")?;
    chat.read.mark.set(again);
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
    if unread == 0 || !chat.is_joined() {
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
