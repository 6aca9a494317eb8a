//! Notifications, the terminal's title, muted conversations, and messages marked as unread.

use super::*;
use crate::chat::effect::{DisplayChange, Notification};
use crate::chat::settings::When;
use rustchat_chat::rows::Notify;

/// Time after which the end of a conversation counts as read, in milliseconds.
const READ_AFTER_MS: u64 = 1_500;

/// The changes of the terminal since the last call.
fn changes(b: &mut Bench) -> Vec<DisplayChange> {
    let changes = b.effects.drain(..).filter_map(|effect| match effect {
        Effect::Display(change) => Some(change),
        _ => None,
    });
    changes.collect()
}

/// The notifications since the last call, as title and text.
pub(super) fn notifications(b: &mut Bench) -> Vec<String> {
    let notifications = changes(b).into_iter().filter_map(|change| match change {
        DisplayChange::Notify(Notification { title, text, .. }) => {
            Some(format!("{title} | {text}"))
        }
        _ => None,
    });
    notifications.collect()
}

/// Conversations 1 with bob and 2 with carol; the first is open.
fn with_two() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.keys("alt+1");
    b.after(READ_AFTER_MS);
    b.effects.clear();
    b
}

#[test]
fn only_unseen_messages_notify() {
    let mut b = with_two();
    b.say(1, BOB, 1, &["seen"]);
    b.after(5_000);
    assert_eq!(notifications(&mut b), [""; 0], "the conversation is open and somebody is there");
    b.say(2, 3, 1, &["hi\nthere"]);
    assert_eq!(notifications(&mut b), [""; 0], "others may follow");
    b.after(500);
    assert_eq!(notifications(&mut b), ["carol | hi there"]);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0], "once");
    b.msg(Msg::Focus(false));
    b.say(1, BOB, 2, &["one"]);
    b.say(1, BOB, 3, &["\x1b]52;c;eA==\x07two"]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["bob | 2 new messages, the last: ␛]52;c;eA==␇two"]);
    b.say(1, BOB, 4, &["three"]);
    b.say(2, 3, 2, &["four"]);
    b.after(2_999);
    assert_eq!(notifications(&mut b), [""; 0], "notifications are rate-limited");
    b.after(1);
    assert_eq!(notifications(&mut b), ["rustchat | 2 new messages: bob 1, carol 1"]);
    b.say(1, BOB, 5, &["read elsewhere"]);
    b.mark(1, ALICE, 5, 5);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0], "on another device");
}

#[test]
fn the_backlog_is_one_notification_and_none_for_an_active_user() {
    for (is_there, expected) in [(true, 0), (false, 1)] {
        let mut b = Bench::cold(80, 24);
        b.msg(Msg::Focus(is_there));
        b.talk(1, &[ALICE, BOB], 3, 0);
        b.say(1, BOB, 1, &["one", "two", "three"]);
        b.ready(2);
        b.talk(2, &[ALICE, 3], 40, 0);
        b.say(2, 3, 1, &["word"; 40]);
        b.after(500);
        b.after(9_000);
        let notifications = notifications(&mut b);
        assert_eq!(notifications.len(), expected, "{notifications:?}");
        assert!(notifications.iter().all(|text| text.starts_with("rustchat | 43 new messages: ")));
    }
}

#[test]
fn the_user_chooses_what_notifies() {
    let mut b = with_two();
    b.msg(Msg::Focus(false));
    b.model.settings.notifications.preview = false;
    b.say(1, BOB, 1, &["secret"]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["bob | new message"]);
    b.model.settings.notifications.when = When::Never;
    b.say(1, BOB, 2, &["secret"]);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0]);
    b.model.settings.notifications.when = When::Unfocused;
    b.msg(Msg::Focus(true));
    b.say(2, 3, 1, &["elsewhere"]);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0], "the terminal is focused");

    let mut info = room(7, "ops", &[BOB, ALICE], 0, 0);
    info.room.as_mut().unwrap().notify = Notify::Mentions;
    b.tell(ClientEvent::Conversation(info));
    b.msg(Msg::Focus(false));
    b.model.settings.notifications.preview = true;
    b.post(7, BOB, 1, vec![Body::text("nothing for you")]);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0]);
    b.post(7, BOB, 2, vec![Body::text("@alice look"), Body::text("at this")]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["#ops | bob: @alice look"]);
}

#[test]
fn a_muted_conversation_is_quiet_until_its_time_is_over() {
    let mut b = with_two();
    b.keys("/mute_30m enter");
    assert_eq!(b.flash(), "bob is muted for 30 minutes, on this machine. Push is not muted");
    b.msg(Msg::Focus(false));
    b.say(1, BOB, 1, &["quiet"]);
    b.after(9_000);
    assert_eq!((notifications(&mut b).len(), b.model.chats.unread()), (0, 0));
    assert!(b.screen().contains("bob             1 │"), "{}", b.screen());
    // It is saved for the next start.
    let memory = b.model.memory();
    let mut again = Bench::cold(80, 24);
    again.model.restore(memory);
    again.talk(1, &[ALICE, BOB], 1, 0);
    assert_eq!(again.model.chats.unread(), 0);
    b.after(30 * 60_000);
    assert_eq!(
        (notifications(&mut b).len(), b.model.chats.unread()),
        (0, 1),
        "that message is old"
    );
    b.say(1, BOB, 2, &["loud"]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["bob | loud"]);
    for (typed, muted) in [("/notify_none", true), ("/notify_all", false)] {
        b.keys(typed);
        b.keys("enter");
        assert_eq!(b.model.chats.current().unwrap().is_muted(), muted, "{typed}: {}", b.flash());
    }
    b.keys("/notify_mentions enter");
    assert_eq!(b.flash(), "In a direct conversation, use /notify all or /notify none");
}

#[test]
fn the_title_counts_what_is_unread() {
    let mut b = Bench::cold(80, 24);
    let titles = |b: &mut Bench| {
        let titles = changes(b).into_iter().filter_map(|change| match change {
            DisplayChange::Title(title) => Some(title),
            _ => None,
        });
        titles.collect::<Vec<_>>()
    };
    b.ready(2);
    assert_eq!(titles(&mut b), ["rustchat"]);
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.say(1, BOB, 1, &["one", "two"]);
    assert_eq!(titles(&mut b), ["(2) rustchat"]);
    b.tell(ClientEvent::Conversation(room(7, "ops", &[BOB, ALICE], 0, 0)));
    b.post(7, BOB, 1, vec![Body::text("@alice look")]);
    assert_eq!(titles(&mut b), ["(3 @1) rustchat"]);
    b.after(5_000);
    assert_eq!(titles(&mut b), [""; 0], "nothing has changed");
}

#[test]
fn read_messages_can_be_unread_again() {
    let mut b = with_two();
    b.say(1, BOB, 1, &["one", "two", "three"]);
    b.say(1, ALICE, 4, &["yes"]);
    b.after(READ_AFTER_MS);
    b.keys("/markunread_2 enter");
    assert_eq!(b.flash(), "bob: 2 unread again, on this machine only");
    assert!(b.screen().contains("2 unread: press Tab to read them"), "{}", b.screen());
    let memory = b.model.memory();
    b.after(2 * READ_AFTER_MS);
    b.keys("tab");
    assert!(b.screen().contains("── 2 new ──"), "{}", b.screen());
    b.after(READ_AFTER_MS);
    b.after(250);
    assert_eq!(b.model.chats.unread(), 0, "seen once more");

    let mut b = Bench::cold(80, 24);
    b.model.restore(memory);
    b.talk(1, &[ALICE, BOB], 4, 4);
    assert_eq!(b.model.chats.unread(), 2, "after a restart, too");
    b.keys("/markunread enter");
    assert_eq!(b.flash(), "No conversation is open");
}
