//! The entries that one cluster has applied.

use super::conversation::Conversation;
use super::losses::Losses;
use super::message::{Id, Kind, Message};
use super::names::{Person, Site, Token, room_number};
use super::password_links::{LinkFacts, PasswordLinks};
use super::push::{Facts, Push, Roster, Teams};
use super::room::Room;
use super::second_factor::SecondFactor;
use super::second_factor::facts::Fact;
use super::verdict::{Sight, Verdict};
use std::collections::{BTreeMap, BTreeSet};

/// The retention limit "forever", or "none".
const UNLIMITED: u64 = u64::MAX;

/// The effects of a log entry, as far as the model is told.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Entry {
    pub commands: usize,
    pub messages: Vec<Message>,
    /// The conversations of these messages, with their present names.
    pub opened: BTreeMap<u64, Opened>,
    /// All accounts, if one may have changed.
    pub accounts: Option<BTreeMap<Person, Account>>,
    pub cuts: Vec<Cut>,
    /// It sets a limit, so its cuts may follow an earlier one.
    pub sets_limit: bool,
    /// Servers may lack history, and then accept a change without looking at its message.
    pub is_sharded: bool,
    /// The users of the devices whose messages its messages refer to.
    pub owners: BTreeMap<[u8; 16], Person>,
    /// For the conversation and seq of each invitation of a local user: where they start to read.
    pub invited_from: BTreeMap<(u64, u64), u64>,
    /// The local users whose rows say that they cannot read a room. A user declines an invitation
    /// without a note.
    pub outsiders: Vec<(u64, Person)>,
    /// After it, the leader has yet to look up the messages of some deletions.
    pub has_unresolved_deletions: bool,
    /// The files up to this time are older than their limit; 0 without one.
    pub files_expired_ms: u64,
    /// The messages that it tries to delete in the name of their authors.
    pub withdrawn: Vec<Id>,
    /// `None` in a run without push.
    pub push: Option<Facts>,
    pub password_links: LinkFacts,
    pub second_factor: Vec<Fact>,
}

impl Entry {
    /// All teams, if the entry changes one.
    fn teams(&self) -> Option<&Teams> {
        self.push.as_ref()?.teams.as_ref()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Opened {
    Direct([Option<Person>; 2]),
    /// `is_private` is what this entry asked for, if it creates the room.
    Room {
        name: String,
        is_private: bool,
    },
    /// Of a room of another cluster.
    Copy {
        name: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Account {
    pub name: String,
    pub is_active: bool,
    pub is_deleted: bool,
    pub has_password: bool,
    /// The full name, and why the person is away.
    pub profile: [String; 2],
    /// By conversation, the first message that is marked as unread.
    pub unread_marks: BTreeMap<u64, u64>,
    pub favourites: Vec<u64>,
}

type FormerNames = BTreeMap<Person, String>;

/// Retention has removed the messages up to a seq.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cut {
    pub conversation: u64,
    pub upto: u64,
    pub at_ms: u64,
    pub of_cluster: Limits,
    pub of_room: Limits,
}

/// As an administrator set them; 0 if not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Limits {
    pub age_s: u64,
    pub bytes: u64,
}

/// A position that a reader's server has surely applied. It may be anywhere after it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Floor {
    /// Counts restores and recoveries, after which log indexes are used again.
    pub era: u32,
    pub index: u64,
    /// Counts the read-only logins so far. A later one may lead to a server that is further behind.
    read_only_logins: usize,
}

#[derive(Clone, Default)]
pub(crate) struct History {
    pub conversations: BTreeMap<u64, Conversation>,
    pub accounts: BTreeMap<Person, Account>,
    pub losses: Losses,
    pub push: Push,
    pub password_links: PasswordLinks,
    pub second_factor: SecondFactor,
    /// The texts that are here twice, with the ID of the first one.
    pub doubled: BTreeMap<Token, Id>,
    /// The texts that a restore or a recovery has undone.
    pub(super) undone: BTreeSet<Token>,
    era: u32,
    entries: BTreeMap<u64, Entry>,
    /// Who has logged in without a majority, and what that server had applied.
    read_only_logins: Vec<(Person, u64)>,
    /// The conversation and seq of each text.
    tokens: BTreeMap<Token, (u64, u64)>,
}

impl History {
    pub(crate) fn floor(&self) -> Floor {
        let index = self.entries.keys().next_back().copied().unwrap_or(0);
        Floor { era: self.era, index, read_only_logins: self.read_only_logins.len() }
    }

    /// The entry that each server has applied which has served a person since `floor`.
    pub(crate) fn index_for(&self, person: Person, floor: Floor) -> u64 {
        let logins = self.read_only_logins.iter().skip(floor.read_only_logins);
        let own = logins.filter(|(who, _)| *who == person).map(|(_, index)| *index);
        own.fold(self.index_of(floor), u64::min)
    }

    /// A server without a leader has let a person in, when it had applied this entry.
    pub(crate) fn read_only_login(&mut self, person: Person, index: u64) -> Verdict {
        self.read_only_logins.push((person, index));
        let accounts = self.entries.range(..=index).rev().find_map(|(_, it)| it.accounts.as_ref());
        match accounts.and_then(|accounts| accounts.get(&person)) {
            Some(account) if account.is_active => Ok(()),
            account => Err(format!("{person} may read at entry {index}, as {account:?}")),
        }
    }

    pub(crate) const fn index_of(&self, floor: Floor) -> u64 {
        if floor.era == self.era { floor.index } else { 0 }
    }

    pub(crate) fn was_sharded(&self) -> bool {
        self.entries.values().any(|entry| entry.is_sharded)
    }

    pub(crate) fn has_unresolved_deletions(&self) -> bool {
        self.entries.values().next_back().is_some_and(|entry| entry.has_unresolved_deletions)
    }

    pub(super) fn entry(&self, index: u64) -> Option<&Entry> {
        self.entries.get(&index)
    }

    pub(crate) fn message(&self, conversation: u64, seq: u64) -> Option<&Message> {
        self.conversations.get(&conversation)?.at(seq)
    }

    pub(crate) fn find(&self, token: Token) -> Option<&Message> {
        self.tokens.get(&token).and_then(|(conversation, seq)| self.message(*conversation, *seq))
    }

    /// Whether a server that has applied at least `floor` has the file of a local user's message.
    pub(crate) fn keeps_file(&self, message: &Message, floor: u64) -> Sight {
        let conversation = &self.conversations[&message.conversation];
        let deletion = conversation.deletion_of(message.seq);
        let is_gone = |index| {
            conversation.is_cut(message.seq, index) || deletion.is_some_and(|it| it.index <= index)
        };
        // In a copy, a file is older than its message, whose time is from another cluster's clock.
        let is_copy = conversation.is_copy();
        let (since, at_ms) = if is_copy { (0, 1) } else { (message.index, message.at_ms) };
        let is_old = |(_, entry): (&u64, &Entry)| entry.files_expired_ms >= at_ms;
        // Across a link, a file goes before its message, and also if the deletion is refused.
        let has_remote =
            conversation.pair.iter().flatten().any(|it| !self.accounts.contains_key(it));
        let is_withdrawn = (is_copy || has_remote)
            && self.entries.values().any(|entry| entry.withdrawn.contains(&message.id));
        if is_gone(floor) || message.kind == Kind::Tombstone {
            Sight::Hidden("its message was deleted or cut off")
        } else if !is_copy && self.entries.range(floor.max(since)..).all(is_old) {
            Sight::Hidden("it has expired")
        } else if is_withdrawn
            || is_gone(u64::MAX)
            || self.losses.affect_file_of(message)
            || self.entries.range(since..).any(is_old)
        {
            Sight::Either
        } else {
            Sight::Shown
        }
    }

    /// The history of a cluster that continues from this index.
    pub(crate) fn continued_from(&self, index: u64) -> Self {
        let era = self.era + 1;
        let mut history = Self { era, losses: self.losses.clone(), ..Self::default() };
        for (index, entry) in self.entries.range(..=index) {
            history.append(*index, entry.clone()).unwrap();
        }
        for (id, conversation) in &mut history.conversations {
            conversation.restored_from(&self.conversations[id]);
        }
        let is_kept =
            |(id, seq): &(u64, u64)| self.message(*id, *seq).is_some_and(|it| it.index <= index);
        history.losses.rewind(index, is_kept);
        let undone = self.tokens.keys().filter(|token| !history.tokens.contains_key(token));
        history.undone = undone.chain(&self.undone).copied().collect();
        history
    }

    pub(super) fn append(&mut self, index: u64, entry: Entry) -> Verdict {
        let renamed = self.renamed_by(&entry);
        if let Some(accounts) = &entry.accounts {
            self.accounts.values_mut().for_each(|account| account.is_deleted = true);
            self.accounts.extend(accounts.clone());
        }
        self.second_factor.append(&entry.second_factor)?;
        self.password_links.append(&entry.password_links)?;
        for (person, account) in &self.accounts {
            if !account.is_active || account.is_deleted || renamed.contains_key(person) {
                self.password_links.revoke(*person);
            }
            if account.has_password && self.password_links.is_pending(*person) {
                return Err(format!("{person} has both a password and an unused password link"));
            }
        }
        for message in &entry.messages {
            self.add(message, &entry, &renamed).map_err(|why| format!("{why}: {message:?}"))?;
        }
        for (id, person) in &entry.outsiders {
            let Some(conversation) = self.conversations.get_mut(id) else { continue };
            let end = (conversation.last_seq(), index);
            conversation.room.iter_mut().for_each(|room| room.end_invitation(*person, end));
        }
        let all_bytes =
            entry.cuts.first().map(|_| self.conversations.values().map(Conversation::bytes).sum());
        for cut in &entry.cuts {
            self.cut(index, cut, all_bytes.unwrap_or(0), entry.sets_limit)?;
        }
        if let Some(facts) = &entry.push {
            let accounts = self.accounts.iter().filter(|(_, it)| !it.is_deleted);
            let roster = Roster {
                names: accounts.clone().map(|(person, it)| (*person, it.name.clone())).collect(),
                active: accounts
                    .filter(|(_, it)| it.is_active)
                    .map(|(person, _)| *person)
                    .collect(),
                ..self.push.roster.clone()
            };
            self.push.append(index, facts, &entry.messages, &self.conversations, roster)?;
        }
        self.entries.insert(index, entry);
        Ok(())
    }

    fn renamed_by(&self, entry: &Entry) -> FormerNames {
        let former = |(person, account): (&Person, &Account)| {
            let name = &self.accounts.get(person)?.name;
            (*name != account.name).then(|| (*person, name.clone()))
        };
        entry.accounts.iter().flatten().filter_map(former).collect()
    }

    fn add(&mut self, message: &Message, entry: &Entry, renamed: &FormerNames) -> Verdict {
        let id = message.conversation;
        let is_imported = message.sender.is_some_and(|sender| !self.accounts.contains_key(&sender));
        if let Some(token) = Token::of(&message.text) {
            if let Some(first) = self.find(token) {
                self.doubled.insert(token, first.id);
            }
            self.tokens.insert(token, (id, message.seq));
        }
        let opened = &entry.opened[&id];
        let is_creation = message.kind == Kind::Note && message.text == "created";
        // An entry does not tell in which order it changes two rooms.
        let is_just_closed = |id| {
            let is_closing = |it: &Message| it.kind == Kind::Note && it.text == "set private on";
            entry.messages.iter().any(|it| it.conversation == id && is_closing(it))
        };
        if let Opened::Room { name, is_private: false } = opened
            && is_creation
            && self.rooms().any(|(id, room)| room.reserves(name) && !is_just_closed(id))
        {
            return Err(format!("a public room got #{name}, the former name of a private one"));
        }
        if let Opened::Room { name, .. } = opened {
            let rooms = self.conversations.values_mut().filter_map(|it| it.room.as_mut());
            rooms.for_each(|room| room.release_name(name));
        }
        let mut mentioned = self.mentioned(message, entry, renamed);
        let conversation = self.conversations.entry(id).or_default();
        match opened {
            Opened::Direct(pair) if conversation.messages.is_empty() => conversation.pair = *pair,
            Opened::Room { name, is_private } if is_creation || conversation.room.is_none() => {
                conversation.room = Some(Room::new(name, *is_private, message.seq));
            }
            Opened::Copy { name } => {
                let room = conversation.room.get_or_insert_default();
                room.is_copy = true;
                room.owner = Site::in_name(name).or(room.owner);
                room.name.clone_from(name);
                room.number = room_number(name).unwrap_or(0);
            }
            Opened::Direct(_) | Opened::Room { .. } => {}
        }
        let unsure = mentioned
            .iter()
            .filter(|person| renamed.contains_key(person) || entry.teams().is_some());
        conversation.unsure_mentions.extend(unsure.map(|person| (message.seq, *person)));
        let mut followers = conversation.followers(message);
        followers.sort_by_key(|(_, is_certain)| !is_certain);
        for (follower, is_certain) in followers {
            if !mentioned.contains(&follower) {
                mentioned.push(follower);
                conversation
                    .unsure_mentions
                    .extend((!is_certain).then_some((message.seq, follower)));
            }
        }
        // Only a deletion passes while the holders of its message are down.
        let is_unchecked = is_imported || (entry.is_sharded && message.kind == Kind::Deletion);
        conversation.append(message.clone(), mentioned, is_unchecked)?;
        let invitee = message.invitee().filter(|it| self.accounts.contains_key(it));
        match invitee {
            Some(person) if !conversation.is_copy() => {
                let from = entry.invited_from.get(&message.place()).copied();
                conversation.invite(person, message, from.unwrap_or(message.seq))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn rooms(&self) -> impl Iterator<Item = (u64, &Room)> {
        self.conversations.iter().filter_map(|(id, it)| Some((*id, it.room.as_ref()?)))
    }

    /// The room of an urgent webhook that addresses no member with a subscription.
    pub(crate) fn room_of_unheard_hook(&self) -> Option<u64> {
        let roster = &self.push.roster;
        let mut hooks = roster.hooks.values().filter(|_| self.push.paused.is_none());
        hooks.find_map(|hook| {
            let room = self.conversations.get(&hook.room)?.own_room()?;
            let is_in_use = !room.is_archived && room.members().next().is_some();
            let is_heard =
                roster.subscribed.iter().any(|it| room.has(*it) && roster.includes(hook, *it));
            (is_in_use && !is_heard).then_some(hook.room)
        })
    }

    fn mentioned(&self, message: &Message, entry: &Entry, renamed: &FormerNames) -> Vec<Person> {
        if message.kind != Kind::Text {
            return Vec::new();
        }
        let words = message.text.split_whitespace();
        let names = words.filter_map(|word| word.strip_prefix('@')?.split('@').next());
        let names = names.chain(message.text.split_once(": ").map(|(addressee, _)| addressee));
        // Only a cluster's own users and bots can mention its teams.
        let is_local = match message.sender {
            Some(sender) => self.accounts.contains_key(&sender),
            None => !matches!(entry.opened[&message.conversation], Opened::Copy { .. }),
        };
        let known = &self.push.roster.teams;
        let may_be_in_team = |name: &str, person: &Person| match entry.teams() {
            Some(teams) => teams.contains_key(name) || known.contains_key(name),
            None => known.get(name).is_some_and(|team| team.contains(person)),
        };
        let is_meant = |name: &str, person: &Person, account: &Account| {
            let is_named = name == account.name
                || renamed.get(person).is_some_and(|it| it == name)
                || (is_local && may_be_in_team(name, person));
            name == "all" || (is_named && Some(*person) != message.sender)
        };
        let meant = |name| self.accounts.iter().filter(move |(who, it)| is_meant(name, who, it));
        let answered = message.refers_to.and_then(|id| entry.owners.get(&id.device).copied());
        let answered = answered.filter(|author| Some(*author) != message.sender);
        let people = names.flat_map(meant).map(|(person, _)| *person).chain(answered);
        people.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// A cut needs a limit that the messages exceed.
    fn cut(&mut self, index: u64, cut: &Cut, all_bytes: u64, is_excused: bool) -> Verdict {
        let Some(conversation) = self.conversations.get_mut(&cut.conversation) else {
            return Ok(());
        };
        if cut.upto <= conversation.cut_upto(index) {
            return Ok(());
        }
        let is_set = |limit: u64| limit != 0 && limit != UNLIMITED;
        // A size is reached in several cuts, and somewhat undercut.
        let is_near = |bytes: u64, limit: u64| is_set(limit) && bytes > limit / 2;
        let age_s = if cut.of_room.age_s == 0 { cut.of_cluster.age_s } else { cut.of_room.age_s };
        let last = conversation.at(cut.upto).ok_or(format!("{cut:?} is beyond the end"))?;
        let is_due = (is_set(age_s) && last.at_ms + age_s * 1000 <= cut.at_ms)
            || is_near(conversation.bytes(), cut.of_room.bytes)
            || is_near(all_bytes, cut.of_cluster.bytes);
        // The time and the size of a lost message are guesses.
        let is_guess = self.losses.affect_any_of(conversation)
            || (is_set(cut.of_cluster.bytes) && !self.losses.is_empty());
        if !is_due && !is_excused && !is_guess {
            return Err(format!("no limit asks for {cut:?} of {last:?}"));
        }
        conversation.cuts.push((index, cut.upto));
        Ok(())
    }
}
