//! The judge. It is told what users wrote, and in which order each cluster put it. From that it
//! works out who may see what, by the rules in the manual. It uses no code of rustchat.

mod conversation;
mod files;
mod history;
mod links;
mod losses;
mod message;
mod names;
mod notifications;
pub(crate) mod password_links;
mod push;
mod room;
pub(crate) mod second_factor;
mod verdict;

pub(crate) use conversation::Conversation;
pub(crate) use history::{Account, Cut, Entry, Floor, History, Limits, Opened};
pub(crate) use losses::Loss;
pub(crate) use message::{Acknowledgement, File, Id, Kind, Message, Metadata};
pub(crate) use names::{Person, Site, Token, room_number};
pub(crate) use notifications::{Arrivals, Notification, ROUND, Subject};
pub(crate) use push::{
    Audience, Change, Cover, Facts, GroupReport, Level, Marker, Page, Record, Source, Topic,
    WRONG_CODE,
};
pub(crate) use room::Room;
pub(crate) use verdict::{Sight, Verdict};

use second_factor::totp;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The intended recipient of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    Person(Person),
    Room(u32),
    /// By its ID.
    Conversation(u64),
}

#[derive(Clone, Copy, Debug)]
struct Written {
    /// `None` for a webhook.
    author: Option<Person>,
    site: Site,
    to: Destination,
    floor: Floor,
    /// The number of [`Model::link_breaks`] at that time.
    link_breaks: usize,
    /// The cluster that owns its room, if that is another one.
    owner: Option<Site>,
}

/// A device of a user who may enrol, on which a login has succeeded.
pub(crate) struct KnownDevice {
    pub site: Site,
    pub laptop: IpAddr,
    pub directory: String,
    /// The [`Floor::era`] of that login.
    pub era: u32,
}

#[derive(Default)]
pub(crate) struct Model {
    histories: [History; 4],
    arrivals: [Arrivals; 3],
    /// By token.
    written: Vec<Written>,
    pub files: BTreeMap<Token, File>,
    /// The files whose sender was told that their message is lost, with the ID of that message.
    lost_files: BTreeMap<Token, Id>,
    /// The numbers of the rooms that somebody has asked to make public.
    pub opened_rooms: BTreeSet<u32>,
    /// The texts that were refused, and that their authors have sent again.
    pub retried: BTreeSet<Token>,
    /// The people whose account or devices were changed, so that a client may be logged out.
    pub disturbed: BTreeSet<Person>,
    /// Those that users got with each second factor, by its key.
    pub recovery_codes: BTreeMap<totp::Key, Vec<String>>,
    /// Those on which no client runs.
    pub known_devices: Vec<KnownDevice>,
    /// The two ends of each link that a distrust, a restore or a recovery has broken, in turn.
    link_breaks: Vec<[Site; 2]>,
    last_number: u32,
}

impl Model {
    pub(crate) const fn at(&self, site: Site) -> &History {
        &self.histories[site as usize]
    }

    pub(crate) const fn at_mut(&mut self, site: Site) -> &mut History {
        &mut self.histories[site as usize]
    }

    /// A cluster, and the push requests that it has made.
    pub(crate) const fn with_arrivals(&mut self, site: Site) -> (&History, &mut Arrivals) {
        (&self.histories[site as usize], &mut self.arrivals[site as usize])
    }

    /// A number for a new name.
    pub(crate) const fn next_number(&mut self) -> u32 {
        self.last_number += 1;
        self.last_number
    }

    /// Records that a text is about to be written. `floor` is what the author's server has applied.
    pub(crate) fn write(
        &mut self,
        site: Site,
        author: Option<Person>,
        to: Destination,
        floor: Floor,
    ) -> Token {
        let is_meant = |(id, room): &(u64, &Room)| {
            [Destination::Conversation(*id), Destination::Room(room.number)].contains(&to)
        };
        let owner = self.at(site).rooms().filter(is_meant).find_map(|(_, room)| room.owner);
        let link_breaks = self.link_breaks.len();
        self.written.push(Written { author, site, to, floor, link_breaks, owner });
        Token(self.written.len() - 1)
    }

    /// A server has applied an entry. All servers must agree on it, also after a crash.
    pub(crate) fn applied(&mut self, site: Site, index: u64, entry: Entry) -> Verdict {
        if let Some(earlier) = self.at(site).entry(index) {
            return match *earlier == entry {
                true => Ok(()),
                false => Err(format!("entry {index} was {earlier:?}, and is now {entry:?}")),
            };
        }
        let Entry { messages, is_sharded, .. } = entry.clone();
        self.at_mut(site).append(index, entry)?;
        messages.iter().try_for_each(|message| self.check_origin(site, message, is_sharded))
    }

    /// A cluster has healed: its losses excuse nothing that is written from now on.
    pub(crate) fn end_losses(&mut self, site: Site) {
        let next_token = Token(self.written.len());
        let history = self.at_mut(site);
        let index = history.floor().index;
        history.losses.end(index, next_token);
    }

    /// Checks that a message is what somebody has asked for.
    fn check_origin(&self, site: Site, message: &Message, is_sharded: bool) -> Verdict {
        let conversation = &self.at(site).conversations[&message.conversation];
        if let Some(room) = conversation.own_room()
            && message.kind == Kind::Note
            && message.text == "set private off"
            && !self.opened_rooms.contains(&room.number)
        {
            return Err(format!("#{} became public, and nobody asked for that", room.name));
        }
        let Some(token) = Token::of(&message.text) else { return Ok(()) };
        let written = self.written[token.0];
        let is_addressed = match written.to {
            Destination::Person(person) => conversation.pair.contains(&Some(person)),
            Destination::Room(number) => {
                conversation.room.as_ref().is_some_and(|it| it.is_copy || it.number == number)
            }
            Destination::Conversation(id) => site != written.site || id == message.conversation,
        };
        if message.sender != written.author || !is_addressed {
            return Err(format!("{written:?} became {message:?}"));
        }
        self.check_file_line(message)?;
        self.check_once(site, token, message)?;
        self.check_order(conversation, token, message)?;
        if site != written.site {
            return self.check_crossing(site, token, message);
        }
        let floor = self.at(site).index_of(written.floor);
        match message.refers_to.and_then(|id| conversation.find(id)) {
            Some(target)
                if message.kind == Kind::Edit
                    && !is_sharded
                    && conversation.is_cut(target.seq, floor) =>
            {
                Err(format!("{token} edits a message that retention had removed"))
            }
            _ => Ok(()),
        }
    }

    /// A device's messages to one conversation keep their order, unless the user sends one again.
    /// They do not wait for a file.
    fn check_order(&self, conversation: &Conversation, token: Token, message: &Message) -> Verdict {
        // A copy may give one device to all messages of third clusters.
        if message.id.group == u16::MAX {
            return Ok(());
        }
        let is_in_turn = |token: &Token| {
            let by_id = matches!(self.written[token.0].to, Destination::Conversation(_));
            by_id && !self.retried.contains(token) && !self.files.contains_key(token)
        };
        let own = conversation.messages.iter().rev().filter(|it| it.id.device == message.id.device);
        let mut earlier =
            own.filter(|it| it.seq < message.seq).filter_map(|it| Token::of(&it.text));
        match earlier.find(is_in_turn) {
            Some(earlier) if earlier > token && is_in_turn(&token) => {
                Err(format!("{earlier} has overtaken {message:?}"))
            }
            _ => Ok(()),
        }
    }

    /// Whether a text is or was in a cluster, or may have waited for a link that broke.
    pub(crate) fn is_accounted_for(&self, token: Token) -> bool {
        let written = self.written[token.0];
        self.histories
            .iter()
            .any(|history| history.find(token).is_some() || history.undone.contains(&token))
            || written.owner.is_some_and(|owner| self.has_broken_since(token, written.site, owner))
    }

    /// A sender was told that its cluster has a text, in this conversation and at this seq.
    pub(crate) fn acknowledged(&self, token: Token, place: (u64, u64)) -> Verdict {
        let written = self.written[token.0];
        let history = self.at(written.site);
        let found = history.find(token).map(|message| (message.conversation, message.seq));
        // A message that retention has removed may get the seq of another removed one.
        let is_there = found.is_some_and(|(id, seq)| {
            let is_cut = |seq| history.conversations[&id].is_cut(seq, u64::MAX);
            place == (id, seq) || (place.0 == id && is_cut(seq) && is_cut(place.1))
        });
        match is_there || (found.is_none() && history.undone.contains(&token)) {
            true => Ok(()),
            false => Err(format!("{token} was acknowledged at {place:?}, and is at {found:?}")),
        }
    }

    /// Whether a reader gets a message's content from a server that has applied at least `floor`.
    pub(crate) fn sight(
        &self,
        site: Site,
        person: Person,
        message: &Message,
        floor: Floor,
    ) -> Sight {
        let history = self.at(site);
        let conversation = &history.conversations[&message.conversation];
        match conversation.sight(person, message, history.index_for(person, floor)) {
            hidden @ Sight::Hidden(_) => hidden,
            // The message that it changes may be lost.
            _ if message.is_change() && history.losses.affect_any_of(conversation) => Sight::Either,
            here if conversation.is_copy() => self.sight_in_copy(site, person, message, here),
            here => here,
        }
    }

    /// A reader was shown this, in any form.
    pub(crate) fn shown(&self, site: Site, person: Person, text: &str, floor: Floor) -> Verdict {
        for token in Token::all_in(text) {
            let Some(message) = self.at(site).find(token) else {
                // IRC echoes a message for another cluster's room before that has it.
                let Written { author, to, .. } = self.written[token.0];
                let is_copy =
                    |(_, room): (u64, &Room)| room.is_copy && to == Destination::Room(room.number);
                if author == Some(person) && self.at(site).rooms().any(is_copy) {
                    continue;
                }
                return Err(format!("{person} was shown {token}, which {site} does not have"));
            };
            if let Sight::Hidden(why) = self.sight(site, person, message, floor)
                && !self.at(site).doubled.contains_key(&token)
            {
                return Err(format!("{person} was shown {token}, although {why}"));
            }
        }
        Ok(())
    }
}
