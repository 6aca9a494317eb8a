//! Judges the requests that reach the push service, and says which ones are missing.

use super::conversation::Conversation;
use super::history::{Floor, History};
use super::message::{Kind, Message};
use super::names::{Person, Token};
use super::push::{Level, Marker, Place, Subscription, Topic};
use super::verdict::{Sight, Verdict};
use std::net::IpAddr;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Test,
    Urgent(Place),
    Unread(Place),
    /// Its server cannot read the messages up to this one.
    Unreadable(Place),
}

#[derive(Clone, Debug)]
pub(crate) struct Notification {
    pub topic: Topic,
    pub subject: Subject,
    /// Two requests have the same ID only if one repeats the other.
    pub id: String,
    pub text: String,
    pub server: IpAddr,
    /// Its server had applied at least this entry when it decided to send it.
    pub floor: Floor,
}

/// A push that is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Owed {
    pub topic: Topic,
    pub subject: Subject,
    /// The earlier pushes about the same subject.
    earlier: usize,
}

struct Arrival {
    notification: Notification,
    time: Duration,
    /// How far the cluster was by then.
    latest: Floor,
    /// A fault may have kept the cluster from recording it.
    may_repeat: bool,
}

/// The requests that the service has taken.
#[derive(Default)]
pub(crate) struct Arrivals(Vec<Arrival>);

impl Arrivals {
    pub(crate) fn add(&mut self, history: &History, notification: Notification, time: Duration) {
        self.0.push(Arrival { notification, time, latest: history.floor(), may_repeat: false });
    }

    /// A server's requests since this time may be repeated.
    pub(crate) fn excuse(&mut self, server: IpAddr, since: Duration) {
        let recent = self.0.iter_mut().rev().take_while(|it| it.time >= since);
        recent.filter(|it| it.notification.server == server).for_each(|it| it.may_repeat = true);
    }

    /// Only those since the last restore or recovery, after which seqs are used again.
    fn to(&self, history: &History, topic: Topic) -> impl Iterator<Item = &Arrival> {
        let era = history.floor().era;
        self.0.iter().filter(move |it| it.latest.era == era && it.notification.topic == topic)
    }

    /// `is_late`: it was held up on its way, so its repetition may have overtaken it.
    pub(crate) fn check(&self, history: &History, new: &Notification, is_late: bool) -> Verdict {
        if new.floor.era != history.floor().era {
            return Ok(());
        }
        let allowed = allowance(history, new)?;
        if history.push.subscriptions[&new.topic].is_renewed {
            return Ok(());
        }
        let recorded = self.to(history, new.topic).filter(|it| !it.may_repeat && !is_late);
        let recorded = Vec::from_iter(recorded.map(|it| &it.notification));
        if recorded.iter().any(|it| it.id == new.id) {
            return Err("it is repeated, although no fault has met the first request".to_owned());
        }
        match recorded.iter().filter(|it| it.subject == new.subject).count() {
            before if before < allowed => Ok(()),
            before => Err(format!("it has come {before} times, and nothing calls for another")),
        }
    }

    pub(crate) fn missing(&self, history: &History) -> Vec<Owed> {
        let mut missing = Vec::new();
        for (&topic, subscription) in &history.push.subscriptions {
            if subscription.ended.is_some() || history.push.paused.is_some() {
                continue;
            }
            for (subject, index) in due(history, subscription) {
                let same = || self.to(history, topic).filter(|it| it.covers(subject));
                if same().all(|it| it.latest.index < index) {
                    missing.push(Owed { topic, subject, earlier: same().count() });
                }
            }
        }
        missing
    }
}

impl Arrival {
    /// The push of a message stands for the earlier ones of its conversation.
    fn covers(&self, subject: Subject) -> bool {
        match (self.notification.subject, subject) {
            (Subject::Unread(own) | Subject::Unreadable(own), Subject::Unread(other)) => {
                own.0 == other.0 && own.1 >= other.1
            }
            (own, other) => own == other,
        }
    }
}

/// How often a notification may come, or why it must not.
fn allowance(history: &History, new: &Notification) -> Result<usize, String> {
    let floor = new.floor.index;
    let subscription = history.push.subscriptions.get(&new.topic).ok_or("nobody has subscribed")?;
    if let Some(index) = subscription.ended.filter(|index| *index <= floor) {
        return Err(format!("its subscription ended with entry {index}"));
    }
    if let Some(index) = history.push.paused.filter(|index| *index <= floor) {
        return Err(format!("push is paused since entry {index}"));
    }
    if !subscription.with_text && Token::of(&new.text).is_some() {
        return Err("its subscription wants no texts".to_owned());
    }
    let person = subscription.person;
    let place = match new.subject {
        Subject::Test => return Ok(subscription.tests.len()),
        Subject::Urgent(place) | Subject::Unread(place) => place,
        Subject::Unreadable((id, _)) => {
            let is_member = !history.conversations[&id].readable(person, floor).is_empty();
            let is_allowed = is_member && history.was_sharded() && Token::of(&new.text).is_none();
            return if is_allowed { Ok(1) } else { Err("it has no link".to_owned()) };
        }
    };
    let message = history.message(place.0, place.1).ok_or("there is no such message")?;
    let conversation = &history.conversations[&place.0];
    let quoted = Token::all_in(&new.text).map(|token| history.find(token));
    for shown in quoted.chain([Some(message)]) {
        let shown = shown.filter(|it| conversation.subject_of(it) == message);
        let shown = shown.ok_or("it quotes another message")?;
        if let Sight::Hidden(why) = conversation.sight(person, shown, floor) {
            return Err(format!("{person} may not see {shown:?}: {why}"));
        }
    }
    if let Subject::Urgent(_) = new.subject {
        let call = history.push.calls.all.get(&place).ok_or("the message is not urgent")?;
        return call.allowance(person, floor);
    }
    let resumed = history.push.resumed.iter().rfind(|index| **index <= floor);
    let began = if subscription.is_renewed { 0 } else { subscription.began };
    if message.index < began.max(resumed.copied().unwrap_or(0)) {
        return Err("the message is older than the subscription or the resumption".to_owned());
    }
    let call = history.push.calls.all.get(&place);
    if call.is_some_and(|call| call.record.is_open && call.recipients.contains_key(&person)) {
        return Err("it also rings as an urgent message".to_owned());
    }
    match notifies(history, conversation, message, person, floor) {
        true => Ok(1),
        false => Err(format!("{person} has read {message:?}, or is not to be told of it")),
    }
}

/// Whether a message is a reason for an ordinary push, at this entry or a later one.
fn notifies(
    history: &History,
    conversation: &Conversation,
    message: &Message,
    person: Person,
    floor: u64,
) -> bool {
    let is_wanted = |marker: Marker| match marker.level {
        _ if conversation.is_copy() && !marker.is_member => false,
        Level::All => true,
        Level::Mentions if conversation.is_copy() => conversation.is_mentioned(message.seq, person),
        Level::Mentions => conversation.addresses(message.seq, person),
        Level::Nothing => false,
    };
    let mut markers = history.push.markers_since(person, message.conversation, floor);
    message.kind == Kind::Text
        && message.sender != Some(person)
        && markers.any(|marker| marker.read < message.seq && is_wanted(marker))
}

/// The pushes that a subscription must have had, each with the entry that made it due.
fn due(history: &History, subscription: &Subscription) -> Vec<(Subject, u64)> {
    let push = &history.push;
    let person = subscription.person;
    let since = subscription.began.max(push.began).max(push.resumed.last().copied().unwrap_or(0));
    let test = subscription.tests.last().filter(|index| **index > since);
    let mut due = Vec::from_iter(test.map(|index| (Subject::Test, *index)));
    for (place, call) in &push.calls.all {
        let recipient = call.recipients.get(&person).filter(|it| it.silence.is_none());
        due.extend(recipient.map(|it| (Subject::Urgent(*place), it.rung_at)));
    }
    // An imported message keeps the time at which it was written, which may be before `since`.
    let since_ms = history.entry(since).and_then(|it| it.push.as_ref()).map_or(0, |it| it.at_ms);
    for (id, conversation) in history.conversations.iter().filter(|(_, it)| it.has_member(person)) {
        let since = since.max(push.level_changed(person, *id));
        let stay =
            conversation.room.iter().flat_map(|it| it.members()).find(|it| it.person == person);
        let recent = conversation.messages.iter().rev().take_while(|message| {
            message.index > since && stay.is_none_or(|stay| message.seq > stay.joined)
        });
        let unread = recent.filter(|message| {
            let call = push.calls.all.get(&(*id, message.seq));
            call.is_none_or(|call| !call.recipients.contains_key(&person))
                && message.at_ms >= since_ms
                && !history.losses.affect(message)
                && notifies(history, conversation, message, person, u64::MAX)
                && conversation.sight(person, message, u64::MAX) == Sight::Shown
        });
        due.extend(unread.map(|message| (Subject::Unread((*id, message.seq)), message.index)));
    }
    due
}
