//! Notification state on this machine: conversations that are muted, temporarily or permanently,
//! and messages that are marked as unread.

use super::keys;
use super::model::{Chat, Model};
use super::update::Effect;
use rustchat_chat::ids::UserId;
use rustchat_chat::units;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How long `/mute` lasts if no time is given.
const MUTED: Duration = Duration::from_secs(3600);
/// The expiry time of a permanent mute.
const NEVER_EXPIRES: u64 = u64::MAX;

/// Messages that count as unread again. Read markers on the servers never move back, so this state
/// is local to this machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadAgain {
    /// Sequence number of the first one.
    pub first: u64,
    pub count: u64,
}

pub(super) fn mute(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let now_ms = model.now_ms;
    let time = match rest {
        "off" => return set_muted(model, 0, ""),
        "" => MUTED,
        text => mute_time(text).ok_or("/mute [TIME]: a time such as 30m, 1h or 2d, or off")?,
    };
    let until_ms = now_ms.saturating_add(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
    set_muted(model, until_ms, &format!("is muted for {}", units::in_words(time)))
}

/// Runs `/notify` in a direct conversation. The servers store that setting only for rooms, so this
/// mutes locally.
pub(super) fn notify_direct(model: &mut Model, rest: &str) -> Result<(), String> {
    match rest {
        "all" => set_muted(model, 0, ""),
        "none" => set_muted(model, NEVER_EXPIRES, "is muted from now on"),
        _ => Err("In a direct conversation, use /notify all or /notify none".to_owned()),
    }
}

fn set_muted(model: &mut Model, until_ms: u64, what: &str) -> Result<(), String> {
    let chat = model.current_mut().ok_or("No conversation is open")?;
    chat.muted_until_ms = until_ms;
    let what = if until_ms == 0 { "is no longer muted" } else { what };
    let text = format!("{} {what}, on this machine", chat.title);
    model.change();
    model.show_info(text);
    Ok(())
}

/// Ends expired mutes, and clears a conversation's unread mark once the user has seen it.
pub(super) fn expire(model: &mut Model) {
    let now_ms = model.now_ms;
    let is_over = |chat: &&mut Chat| (1..=now_ms).contains(&chat.muted_until_ms);
    model.chats.iter_mut().filter(is_over).for_each(|chat| chat.muted_until_ms = 0);
    if let Some(open) = model.open
        && model.has_seen(open)
        && let Some(chat) = model.chat_mut(open)
        && chat.unread_again.count > 0
    {
        chat.unread_again = UnreadAgain::default();
        model.change();
    }
}

/// Reads a time such as `30m`, `1h` or `2d`.
fn mute_time(text: &str) -> Option<Duration> {
    units::duration_with_unit(text).filter(|time| !time.is_zero())
}

/// Marks the last messages as unread, and closes the conversation.
pub(super) fn mark_unread(
    model: &mut Model,
    rest: &str,
    _: &mut Vec<Effect>,
) -> Result<(), String> {
    let wanted = match rest {
        "" => 1,
        text => {
            let count = text.parse().ok().filter(|count: &usize| *count > 0);
            count.ok_or("/markunread [COUNT]: COUNT must be a number, at least 1")?
        }
    };
    let me = model.me;
    let chat = model.current_mut().ok_or("No conversation is open")?;
    let again = chat.last_read(me, wanted).ok_or("There are no read messages from others here")?;
    chat.unread_again = again;
    chat.marker = Some((again.first, again.count));
    let title = chat.title.clone();
    keys::close(model);
    model.change();
    model.show_info(format!("{title}: {} unread again, on this machine only", again.count));
    Ok(())
}

impl Chat {
    /// The newest messages from others that the user has read, at most `wanted`.
    fn last_read(&self, me: Option<UserId>, wanted: usize) -> Option<UnreadAgain> {
        let read = self.messages.range(..=self.read).rev().filter(|(_, m)| m.can_be_unread(me));
        let seqs: Vec<u64> = read.take(wanted).map(|(seq, _)| *seq).collect();
        let count = u64::try_from(seqs.len()).unwrap_or(u64::MAX);
        seqs.last().map(|first| UnreadAgain { first: *first, count })
    }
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
