//! Favourites change here at once, and reach the other devices through the servers.

use super::*;
use crate::chat::model::memory::Memory;
use rustchat_chat::command::Attribute;
use rustchat_client_core::ClientError;
use rustchat_wire::message::Details;

fn started(memory: Memory, on_servers: bool) -> Bench {
    let mut b = Bench::cold(80, 24);
    b.model.restore(memory);
    b.ready(2);
    b.talk(1, &[ALICE, BOB], 0, 0);
    report(&mut b, on_servers);
    b
}

fn report(b: &mut Bench, is_favourite: bool) {
    let details = Details { conversation: conversation(1), is_favourite, ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
}

/// Answers the request for a favourite, and returns its value.
fn answer(b: &mut Bench, result: Result<(), Refusal>) -> Option<bool> {
    let request = b.take_requested::<requests::SetAttribute>().pop()?;
    let Attribute::Favourite { on, .. } = request.0 else { return None };
    b.answer_to(&request, result.map_err(ClientError::Refused));
    Some(on)
}

fn is_shown(b: &Bench) -> bool {
    b.screen().contains("FAVOURITES")
}

#[test]
fn a_favourite_follows_the_other_devices_also_over_a_restart() {
    let mut b = started(Memory::default(), false);
    b.keys("/favourite_bob enter /favorite_bob enter");
    assert_eq!(answer(&mut b, Ok(())), Some(true));
    assert!(is_shown(&b));
    let mut later = started(b.model.memory(), false);
    assert!(!is_shown(&later));
    report(&mut later, true);
    assert!(is_shown(&later));
    assert_eq!(answer(&mut later, Ok(())), None);
}

#[test]
fn an_unsent_removal_is_sent_after_a_restart() {
    let mut b = started(Memory::default(), true);
    b.keys("/unfavourite_bob enter");
    let mut later = started(b.model.memory(), true);
    assert!(!is_shown(&later));
    assert_eq!(answer(&mut later, Ok(())), Some(false));
}

#[test]
fn a_star_of_version_0_3_0_stays_and_is_sent_until_the_servers_are_upgraded() {
    let key = format!("user {}", user(BOB));
    let file = serde_json::json!({ "conversations": { key: { "starred": true } } });
    let mut b = started(serde_json::from_value(file).unwrap(), false);
    assert_eq!(answer(&mut b, Err(Refusal::OldServers)), Some(true));
    assert!(is_shown(&b));
    super::costs::run_until_idle(&mut b);
    assert_eq!(answer(&mut b, Ok(())), Some(true));
}

#[test]
fn a_favourite_beyond_the_limit_is_taken_back() {
    let mut b = started(Memory::default(), false);
    b.keys("/star_bob enter");
    answer(&mut b, Err(Refusal::RoomFull));
    assert!(!is_shown(&b) && b.flash().contains("100 favourites"), "{}", b.screen());
    b.after(60_000);
    assert_eq!(answer(&mut b, Ok(())), None);
}
