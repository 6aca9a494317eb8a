//! Judges the requests that reach the push service, and says which ones are missing.

use super::conversation::Conversation;
use super::history::{Floor, History};
use super::message::{Kind, Message};
use super::names::{Person, Token};
use super::push::{Level, Marker, Page, Place, Source, Subscription, Topic};
use super::verdict::{Sight, Verdict};
use std::net::IpAddr;
use std::time::Duration;

/// Within one round, a server pages a device with a burst of 4 pushes, 4 more for new messages and 2
/// repeats. The rest allows for delays on the way.
const PAGES_PER_ROUND: usize = 12;
/// Short, so that a run sees all rounds of an urgent message.
pub(crate) const ROUND: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Test,
    Urgent(Place),
    Drill(Place),
    /// Nobody has acknowledged this urgent message.
    Unanswered(Place),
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
    /// It says that further urgent messages are waiting.
    pub is_merged: bool,
    pub drill_code: Option<u32>,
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

    /// The drills that have reached a subscription, each with its code.
    pub(crate) fn drill_codes(
        &self,
        history: &History,
        topic: Topic,
    ) -> impl Iterator<Item = (Place, u32)> {
        self.to(history, topic).filter_map(|it| match it.notification.subject {
            Subject::Drill(place) => Some((place, it.notification.drill_code?)),
            _ => None,
        })
    }

    /// `is_late`: it was held up on its way, so its repetition may have overtaken it.
    pub(crate) fn check(
        &self,
        history: &History,
        new: &Notification,
        now: Duration,
        is_late: bool,
    ) -> Verdict {
        if new.floor.era != history.floor().era {
            return Ok(());
        }
        let allowed = allowance(history, new)?;
        if history.push.subscriptions[&new.topic].is_renewed {
            return Ok(());
        }
        let recorded = self.to(history, new.topic).filter(|it| !it.may_repeat && !is_late);
        let recorded = Vec::from_iter(recorded);
        let recent = recorded.iter().filter(|it| now < it.time + ROUND).map(|it| &it.notification);
        let pages = recent
            .chain([new])
            .filter(|it| it.server == new.server && matches!(it.subject, Subject::Urgent(_)));
        if pages.count() > PAGES_PER_ROUND {
            return Err(format!("a device gets more than {PAGES_PER_ROUND} pages in one round"));
        }
        let recorded = Vec::from_iter(recorded.iter().map(|it| &it.notification));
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
    /// The push of a message stands for the earlier ones of its conversation. A merged page stands
    /// for all pages.
    fn covers(&self, subject: Subject) -> bool {
        match (self.notification.subject, subject) {
            (Subject::Unread(own) | Subject::Unreadable(own), Subject::Unread(other)) => {
                own.0 == other.0 && own.1 >= other.1
            }
            (Subject::Urgent(_), Subject::Urgent(_)) if self.notification.is_merged => true,
            (Subject::Unanswered(own), Subject::Unanswered(other)) => own.0 == other.0,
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
        Subject::Urgent(place) | Subject::Drill(place) | Subject::Unread(place) => place,
        Subject::Unanswered(place) => {
            let page = history.push.pages.all.get(&place).ok_or("the message is not urgent")?;
            let moderates =
                history.conversations[&place.0].room.iter().any(|it| it.may_moderate(person));
            let is_told = page.message.sender.map_or(moderates, |sender| sender == person);
            return Ok(if is_told { page.unanswered.len() } else { 0 });
        }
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
    let page = history.push.pages.all.get(&place);
    if let Subject::Urgent(_) | Subject::Drill(_) = new.subject {
        let page = page.filter(|it| subject_of(it) == new.subject);
        return page.ok_or("the message is of another kind")?.allowance(person, floor);
    }
    let resumed = history.push.resumed.iter().rfind(|index| **index <= floor);
    let began = if subscription.is_renewed { 0 } else { subscription.began };
    if message.index < began.max(resumed.copied().unwrap_or(0)) {
        return Err("the message is older than the subscription or the resumption".to_owned());
    }
    let paging = page.filter(|it| it.record.is_open && it.record.rounds.contains_key(&person));
    if paging.is_some_and(|it| it.recipients[&person].added <= floor.max(message.index)) {
        return Err("it also pages as an urgent message".to_owned());
    }
    let is_quiet =
        |id| history.push.quiet_since(person, id, floor).all(|it| message.at_ms < it.until_ms);
    // Servers may forget the mute of a room that its user has left.
    let may_have_left = conversation.room.iter().any(|it| it.is_copy || it.was_left_by(person));
    if is_quiet(None) || (is_quiet(Some(place.0)) && !may_have_left) {
        return Err(format!("{person} was away, or had muted the conversation"));
    }
    match notifies(history, conversation, message, person, floor) {
        true => Ok(1),
        false => Err(format!("{person} has read {message:?}, or is not to be told of it")),
    }
}

const fn subject_of(page: &Page) -> Subject {
    match page.source {
        Source::Drill => Subject::Drill(page.message.place()),
        Source::Person | Source::Webhook => Subject::Urgent(page.message.place()),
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
    let is_invitation = message.invitee() == Some(person);
    (message.kind == Kind::Text || is_invitation)
        && message.sender != Some(person)
        && markers.any(|marker| marker.read < message.seq && (is_invitation || is_wanted(marker)))
}

/// The pushes that a subscription must have had, each with the entry that made it due.
fn due(history: &History, subscription: &Subscription) -> Vec<(Subject, u64)> {
    let push = &history.push;
    let person = subscription.person;
    let since = subscription.began.max(push.began).max(push.resumed.last().copied().unwrap_or(0));
    let test = subscription.tests.last().filter(|index| **index > since);
    let mut due = Vec::from_iter(test.map(|index| (Subject::Test, *index)));
    let quiet = |id| push.quiet_since(person, id, u64::MAX).last().unwrap();
    let away = quiet(None);
    for (place, page) in &push.pages.all {
        if page.awaits(person) {
            due.push((subject_of(page), page.recipients[&person].paged_at));
        }
        let conversation = &history.conversations[&place.0];
        if let Some(&index) = page.unanswered.last()
            && index > since
            && page.message.sender == Some(person)
            && away.until_ms <= page.message.at_ms
            && conversation.sight(person, &page.message, u64::MAX) == Sight::Shown
        {
            due.push((Subject::Unanswered(*place), index));
        }
    }
    // An imported message keeps the time at which it was written, which may be before `since`.
    let since_ms = history.entry(since).and_then(|it| it.push.as_ref()).map_or(0, |it| it.at_ms);
    for (id, conversation) in history.conversations.iter().filter(|(_, it)| it.has_reader(person)) {
        let mute = quiet(Some(*id));
        let since = since.max(push.level_changed(person, *id)).max(away.index).max(mute.index);
        let since_ms = since_ms.max(away.until_ms).max(mute.until_ms);
        let stay = conversation.room.as_ref().and_then(|room| room.reader(person));
        // An invitation is owed only until it is accepted. Another cluster may invite a member again.
        let is_member = conversation.has_member(person);
        let after = stay.map_or(0, |it| it.joined - u64::from(!is_member));
        let recent = conversation
            .messages
            .iter()
            .rev()
            .take_while(|message| message.index > since && message.seq > after);
        let unread = recent.filter(|message| {
            let page = push.pages.all.get(&message.place());
            page.is_none_or(|page| !page.recipients.contains_key(&person))
                && !conversation.unsure_mentions.contains(&(message.seq, person))
                && (message.kind == Kind::Text || !is_member)
                && message.at_ms >= since_ms
                && !history.losses.affect(message)
                && notifies(history, conversation, message, person, u64::MAX)
                && conversation.sight(person, message, u64::MAX) == Sight::Shown
        });
        due.extend(unread.map(|message| (Subject::Unread((*id, message.seq)), message.index)));
    }
    due
}
