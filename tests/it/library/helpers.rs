//! The small functions that programs of the releases use with the library's types.

use rustchat::chat::mentions::{self, Mentions};
use rustchat::chat::name::{FullName, RoomName, fold_guest};
use rustchat::chat::note::{Note, role_of_word, role_word};
use rustchat::chat::state::FORMAT;
use rustchat::chat::{markup, password, text, time, units};
use rustchat::client::{
    Body, Client, KIND_NOTE, MessageId, NameError, RoomRole, Run, Security, UserName, dial, status,
};
use rustchat::wire::message::{DeviceCertificate, Purpose};
use rustchat::wire::{history_filter, placement, proof};
use std::borrow::Cow;
use std::time::Duration;

#[expect(unused_imports, reason = "the paths are the test")]
use rustchat::chat::{
    deleted as _, irc as _, room_limits as _, send_numbers as _, visibility as _,
};

const _: &str = role_word(RoomRole::Owner);
const _: fn(&str) -> Vec<mentions::Mention<'_>> = mentions::find;
const _: fn(&str) -> Option<&str> = markup::action;
const _: fn(&str) -> Vec<markup::Code> = markup::code;
const _: fn(&str) -> String = password::prepared;
const _: fn(&str) -> Cow<'_, str> = text::printable_json;
const _: fn(u64) -> String = time::rfc3339;
const _: fn(&str) -> Result<Duration, String> = units::duration;
const _: fn(u64) -> String = units::show_size;
const _: fn(&Body) -> Option<MessageId> = Body::changed;
const _: fn(&Body) -> Option<MessageId> = Body::subject;
const _: fn(&Run, &Body) -> bool = Run::is_note;
const _: fn(&Run) -> bool = Run::has_subjects;
const _: fn(&DeviceCertificate) -> Vec<u8> = proof::certificate;
const _: fn(&[&status::Status]) -> bool = placement::is_settled;
const _: fn(&history_filter::HistoryFilter, Run, &mut String) -> Vec<Run> =
    history_filter::HistoryFilter::matches;

// Programs spawn these futures.
const _: fn(Client, Duration, Security) = |client, limit, security| {
    fn is_send(_: impl Send) {}
    is_send(client.write("bob", Body::text("hello")));
    is_send(dial::ask("", Purpose::Where, limit, None, security));
    is_send(dial::identify(dial::dial("", limit, security), limit));
    is_send(status::ask_all(Vec::new(), limit, None, security));
    is_send(client.log_out());
};

#[test]
fn notes_are_read_and_written_in_their_released_forms() {
    let bob = || "bob".to_owned();
    for (text, note) in [
        ("created", Note::Created),
        ("joined", Note::Joined),
        ("left", Note::Left),
        ("invited bob", Note::Invited(bob())),
        ("removed bob", Note::Removed(bob())),
        ("banned bob", Note::Banned(bob())),
        ("unbanned bob", Note::Unbanned(bob())),
        ("role bob owner", Note::Role(bob(), RoomRole::Owner)),
        ("voice bob off", Note::Voice(bob(), false)),
        ("topic the disk", Note::Topic("the disk".into())),
        ("renamed ops", Note::Renamed("ops".into())),
        ("set private on", Note::Set("private".into(), true)),
        ("set deleted on", Note::Set("deleted".into(), true)),
        ("set newer off", Note::Set("newer".into(), false)),
        ("pinned 3", Note::Pinned(3)),
        ("unpinned", Note::Unpinned),
    ] {
        let body = Body { kind: KIND_NOTE, ..Body::text(text) };
        assert_eq!(note.to_string(), text);
        assert_eq!(note.body(), body);
        assert_eq!(Note::of(&body), Some(note));
        assert_eq!(Note::of(&Body::text(text)), None);
    }
}

#[test]
fn only_a_note_has_a_reason() {
    let body = Note::Left.body_with("lunch");
    assert_eq!(Note::of(&body), Some(Note::Left));
    assert_eq!(Note::reason(&body), Some("lunch"));
    assert!(Note::has_free_text(&body));
    assert_eq!(Note::reason(&Body::text("left\nlunch")), None);
}

#[test]
fn each_role_has_its_word() {
    for word in ["banned", "none", "invited", "member", "moderator", "owner"] {
        let role = role_of_word(word).unwrap();
        assert_eq!(role_word(role), word);
        assert_eq!(role.is_present(), role >= RoomRole::Member);
    }
}

#[test]
fn names_and_mentions_have_the_types_of_the_library() -> Result<(), NameError> {
    let bob = UserName::exact("bob")?;
    let full = FullName { name: bob.clone(), cluster: Some(UserName::exact("east")?) };
    assert_eq!(full.to_string(), "bob@east");
    assert_eq!(FullName::fold("Bob@East")?, full);
    assert_eq!(RoomName::fold("#Ops")?.to_string(), "#ops");
    assert_eq!(RoomName::exact("-"), Err(NameError::RoomStart));
    assert_eq!(fold_guest("*@East")?, "*@east");
    let found = Mentions::in_body(&Body::text("@all ask @Bob"), FORMAT);
    assert!(found.all);
    assert_eq!(found.names, [bob]);
    Ok(())
}
