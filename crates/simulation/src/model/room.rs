//! A room's members, and the seqs that each may read. Both follow from the room's notes.

use super::message::Message;
use super::names::{Person, Site, room_number};
use super::verdict::Verdict;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// So many former names of a private room are kept from public ones.
const FORMER_NAMES: usize = 8;

/// One membership, or the time for which a local user is invited.
#[derive(Clone, Debug)]
pub(crate) struct Stay {
    pub person: Person,
    /// The seq of the note that began it.
    pub joined: u64,
    /// The seq after which messages can address the person. An invitation puts it before the join.
    pub addressed_after: u64,
    pub visible_from: u64,
    /// The seq and log index of the note that ended it.
    pub ended: Option<(u64, u64)>,
    /// A restore has undone its end, which another cluster may have seen.
    pub is_revived: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Room {
    pub name: String,
    pub number: u32,
    pub is_private: bool,
    pub is_archived: bool,
    /// Another cluster owns it.
    pub is_copy: bool,
    /// That cluster. Unknown only if the copy has ended in the entry that made it.
    pub owner: Option<Site>,
    pub stays: Vec<Stay>,
    /// An invitation that is accepted leaves this list, and its stay covers it.
    pub invitations: Vec<Stay>,
    /// The seq from which each other cluster may have the messages.
    pub shared_since: BTreeMap<Site, u64>,
    /// The seq from which new members read.
    history_from: Option<u64>,
    former_names: Vec<String>,
    /// From each of these seqs on, who was in the room or could have entered it to read what was
    /// written then; `None`: anybody.
    audiences: Vec<(u64, Option<BTreeSet<Person>>)>,
    invited: BTreeSet<Person>,
    /// The clusters whose users are all invited.
    invited_sites: BTreeSet<Site>,
    pub banned: BTreeSet<Person>,
    moderators: BTreeSet<Person>,
}

impl Room {
    pub(super) fn new(name: &str, is_private: bool, first_seq: u64) -> Self {
        Self {
            name: name.to_owned(),
            number: room_number(name).unwrap_or(0),
            is_private,
            history_from: (!is_private).then_some(first_seq),
            ..Self::default()
        }
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = &Stay> {
        self.stays.iter().filter(|stay| stay.ended.is_none())
    }

    pub(crate) fn has(&self, person: Person) -> bool {
        self.members().any(|stay| stay.person == person)
    }

    /// All of the person's memberships and invitations.
    pub(super) fn stays_of(&self, person: Person) -> impl Iterator<Item = &Stay> {
        self.stays.iter().chain(&self.invitations).filter(move |stay| stay.person == person)
    }

    /// The person's membership, or else their open invitation.
    pub(crate) fn reader(&self, person: Person) -> Option<&Stay> {
        self.stays_of(person).find(|stay| stay.ended.is_none())
    }

    pub(crate) fn was_left_by(&self, person: Person) -> bool {
        self.stays_of(person).any(|stay| stay.ended.is_some())
    }

    /// Whether new members could read this seq.
    pub(super) fn shares(&self, seq: u64) -> bool {
        self.history_from.is_some_and(|from| from <= seq)
    }

    /// Lets a local invitee read from the seq `from` on.
    pub(super) fn open_to(&mut self, person: Person, note: &Message, from: u64) {
        self.end_invitation(person, (note.seq, note.index));
        self.invitations.push(Stay {
            person,
            joined: note.seq,
            addressed_after: from - 1,
            visible_from: self.history_from.unwrap_or(from).min(from),
            ended: None,
            is_revived: false,
        });
    }

    pub(crate) fn is_invited(&self, person: Person) -> bool {
        self.invited.contains(&person) || self.invited_sites.contains(&person.site())
    }

    /// Whether the person was ever a moderator or an owner.
    pub(crate) fn may_moderate(&self, person: Person) -> bool {
        self.moderators.contains(&person)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.former_names.iter().chain([&self.name])
    }

    pub(super) fn reserves(&self, name: &str) -> bool {
        let mut kept = self.former_names.iter().rev().take(FORMER_NAMES);
        self.is_private && self.members().next().is_some() && kept.any(|former| former == name)
    }

    /// Records that this is an earlier state of `later`, restored from a backup.
    pub(super) fn restored_from(&mut self, later: &Self) {
        for (stay, later) in self.stays.iter_mut().zip(&later.stays) {
            stay.is_revived = later.is_revived || later.ended != stay.ended;
        }
    }

    pub(super) fn release_name(&mut self, name: &str) {
        self.former_names.retain(|former| former != name);
    }

    pub(super) fn readable(&self, person: Person, floor: u64) -> Vec<RangeInclusive<u64>> {
        let stays =
            self.stays_of(person).filter(|stay| stay.ended.is_none_or(|(_, index)| index > floor));
        stays.map(|stay| stay.visible_from..=stay.ended.map_or(u64::MAX, |(seq, _)| seq)).collect()
    }

    /// A copy lets its users join before the owner knows, so they may read from the invitation on.
    pub(super) fn was_open_to(&self, person: Person, seq: u64) -> bool {
        let audience = self.audiences.iter().rfind(|(from, _)| *from <= seq);
        audience.is_some_and(|(_, people)| people.as_ref().is_none_or(|it| it.contains(&person)))
    }

    pub(super) fn note(&mut self, note: &Message) -> Verdict {
        let words: Vec<&str> = note.text.lines().next().unwrap_or("").split(' ').collect();
        let named = words.get(1).and_then(|name| Person::named(name));
        let is_named = |site: &Site| words.get(1).is_some_and(|name| *name == format!("*@{site}"));
        let everybody_at = Site::LINKED.into_iter().find(is_named);
        match (&words[..], note.sender, named) {
            (["created"], Some(person), _) => self.admit(person, note),
            (["joined"], Some(person), _) => {
                let is_allowed = !self.is_private || self.is_invited(person);
                let is_banned = self.banned.contains(&person);
                self.admit(person, note);
                if is_banned || !is_allowed {
                    return Err(format!("{person} is banned from #{}, or not invited", self.name));
                }
            }
            (["role", _, role], sender, Some(person)) => {
                if sender.is_some() && !self.has(person) {
                    return Err("only an administrator adds a member".to_owned());
                }
                self.admit(person, note);
                self.moderators.extend((*role != "member").then_some(person));
            }
            (["invited", name], _, person) => {
                self.invited.extend(person);
                self.invited_sites.extend(everybody_at);
                self.banned.retain(|banned| Some(*banned) != person);
                if let Some(site) = Site::in_name(name) {
                    self.shared_since.entry(site).or_insert(note.seq);
                }
            }
            (["left"], Some(person), _) | (["removed", _], _, Some(person)) => {
                self.dismiss(person, note)
            }
            (["removed", _], ..) if everybody_at.is_some() => {
                self.invited_sites.retain(|site| Some(*site) != everybody_at);
                let people = self.members().map(|stay| stay.person).chain(self.invited.clone());
                let guests = people.filter(|person| Some(person.site()) == everybody_at);
                Vec::from_iter(guests).into_iter().for_each(|guest| self.dismiss(guest, note));
            }
            (["set", "deleted", "on"], ..) => {
                self.invited_sites.clear();
                let people = self.members().map(|stay| stay.person).chain(self.invited.clone());
                Vec::from_iter(people).into_iter().for_each(|person| self.dismiss(person, note));
            }
            (["banned", _], _, Some(person)) => {
                self.dismiss(person, note);
                self.banned.insert(person);
            }
            (["unbanned", _], _, Some(person)) => drop(self.banned.remove(&person)),
            (["renamed", name], ..) if !self.is_copy => {
                let former = std::mem::replace(&mut self.name, (*name).to_owned());
                self.former_names.push(former);
            }
            (["set", "private", on], ..) => {
                self.is_private = *on == "on";
                if self.is_private {
                    self.invited_sites.clear();
                }
                self.history_from = (!self.is_private).then_some(note.seq);
            }
            (["set", "archived", on], ..) => self.is_archived = *on == "on",
            (["set", "shared-history", on], ..) => {
                self.history_from = (*on == "on").then_some(note.seq);
            }
            _ => {}
        }
        self.restrict_invitees(note);
        let people = self.members().map(|stay| stay.person).chain(self.invited.clone()).collect();
        let is_closed = self.history_from.is_none() && self.invited_sites.is_empty();
        self.audiences.push((note.seq, is_closed.then_some(people)));
        Ok(())
    }

    /// Invitees lose the history that the room no longer shares. A server that is behind still
    /// shows it, as if an earlier invitation had ended.
    fn restrict_invitees(&mut self, note: &Message) {
        let mut restricted = Vec::new();
        for stay in self.invitations.iter_mut().filter(|stay| stay.ended.is_none()) {
            let from = stay.addressed_after + 1;
            let visible_from = self.history_from.unwrap_or(from).min(from);
            if visible_from > stay.visible_from {
                restricted.push(Stay { visible_from, ..stay.clone() });
                stay.ended = Some((note.seq, note.index));
            }
        }
        self.invitations.append(&mut restricted);
    }

    fn admit(&mut self, person: Person, note: &Message) {
        if self.has(person) {
            return;
        }
        // Whoever is first in a room owns it.
        if self.members().all(|stay| stay.person.site() != person.site()) {
            self.moderators.insert(person);
        }
        self.invited.remove(&person);
        self.banned.remove(&person);
        let is_open = |stay: &Stay| stay.person == person && stay.ended.is_none();
        let invitation = self.invitations.iter().position(is_open);
        let (addressed_after, visible_from) = match invitation.map(|at| self.invitations.remove(at))
        {
            Some(invitation) => (invitation.addressed_after, invitation.visible_from),
            None => (note.seq, self.history_from.unwrap_or(note.seq)),
        };
        self.stays.push(Stay {
            person,
            joined: note.seq,
            addressed_after,
            visible_from,
            ended: None,
            is_revived: false,
        });
    }

    pub(super) fn end_invitation(&mut self, person: Person, seq_and_index: (u64, u64)) {
        for stay in self.invitations.iter_mut().filter(|stay| stay.person == person) {
            stay.ended.get_or_insert(seq_and_index);
        }
    }

    fn dismiss(&mut self, person: Person, note: &Message) {
        self.invited.remove(&person);
        self.end_invitation(person, (note.seq, note.index));
        for stay in self.stays.iter_mut().filter(|stay| stay.person == person) {
            stay.ended.get_or_insert((note.seq, note.index));
        }
    }
}
