//! The messages that may, and that must, get from one cluster to another.

use super::{Conversation, Kind, Message, Model, Person, Sight, Site, Token, Verdict};

impl Model {
    /// A distrust begins or ends. It excuses what was on its way over this link.
    pub(crate) fn break_link(&mut self, one: Site, other: Site) {
        self.link_breaks.push([one, other]);
    }

    /// A restore or a recovery begins or ends.
    pub(crate) fn break_links_of(&mut self, site: Site) {
        self.link_breaks.extend(Site::LINKED.map(|other| [site, other]));
    }

    fn last_break(&self, one: Site, other: Site) -> Option<usize> {
        self.link_breaks.iter().rposition(|ends| [[one, other], [other, one]].contains(ends))
    }

    /// Whether a link has broken since a text was written.
    pub(super) fn has_broken_since(&self, token: Token, one: Site, other: Site) -> bool {
        self.last_break(one, other) >= Some(self.written[token.0].link_breaks)
    }

    /// The cluster that owns the room of a message in a copy.
    pub(super) fn owner_of(&self, site: Site, message: &Message) -> Option<Site> {
        self.at(site).conversations[&message.conversation].room.as_ref()?.owner
    }

    /// The message with the same text in another cluster, and its conversation.
    fn counterpart(&self, other: Site, message: &Message) -> Option<(&Conversation, &Message)> {
        let there = self.at(other);
        let counterpart = there.find(Token::of(&message.text)?)?;
        Some((&there.conversations[&counterpart.conversation], counterpart))
    }

    /// A cluster gets only what was written to its users, or after their first invitation.
    pub(super) fn check_crossing(&self, site: Site, token: Token, message: &Message) -> Verdict {
        let Some(owner) = self.owner_of(site, message) else { return Ok(()) };
        let Some((conversation, original)) = self.counterpart(owner, message) else {
            return Ok(());
        };
        let Some(room) = conversation.own_room() else { return Ok(()) };
        let subject = conversation.subject_of(original);
        match room.shared_since.get(&site).is_some_and(|since| *since <= subject.seq) {
            true => Ok(()),
            false => Err(format!("{site} got {token}, which is not shared with it: {subject:?}")),
        }
    }

    /// A text arrives twice only from a cluster that was restored, and to which a client has sent it
    /// again for lack of an acknowledgement. A file also does if its first message was lost.
    pub(super) fn check_once(&self, site: Site, token: Token, message: &Message) -> Verdict {
        let Some(first) = self.at(site).doubled.get(&token) else { return Ok(()) };
        if self.lost_files.get(&token) == Some(first) {
            return Ok(());
        }
        let written = self.written[token.0];
        let origin = self.at(written.site);
        let is_of_new_device = [first.group, message.id.group] == [0; 2]
            && first.device != message.id.device
            && written.floor.era != origin.floor().era;
        // A copy follows its room, which has the text at two seqs in turn.
        let owner = self.owner_of(site, message).map(|owner| self.at(owner));
        let is_placed_again =
            owner.is_some_and(|it| it.undone.contains(&token) || it.doubled.contains_key(&token));
        match site != written.site && (is_of_new_device || is_placed_again) {
            true => Ok(()),
            false => Err(format!("{site} has {token} for the second time: {message:?}")),
        }
    }

    /// The owner of a room decides who may read it.
    pub(super) fn sight_in_copy(
        &self,
        site: Site,
        person: Person,
        message: &Message,
        here: Sight,
    ) -> Sight {
        let Some(owner) = self.owner_of(site, message) else { return Sight::Either };
        if site == Site::Copy || self.last_break(site, owner).is_some() {
            return Sight::Either;
        }
        let counterpart = self.counterpart(owner, message);
        let Some((conversation, original)) = counterpart else { return Sight::Either };
        let Some(room) = conversation.own_room() else {
            return Sight::Either;
        };
        let subject = conversation.subject_of(original);
        match conversation.sight(person, original, 0) {
            _ if !room.was_open_to(person, subject.seq)
                || !room.was_open_to(person, original.seq) =>
            {
                Sight::Hidden("they were not even invited then")
            }
            Sight::Shown
                if room.members().any(|it| it.person == person && it.joined < subject.seq) =>
            {
                here
            }
            _ => Sight::Either,
        }
    }

    /// A message or deletion of this cluster that another one should have by now, and has not.
    pub(crate) fn undelivered(&self, site: Site) -> Option<String> {
        Site::LINKED.into_iter().filter(|other| *other != site).find_map(|other| {
            self.at(site).conversations.values().find_map(|it| self.undelivered_in(site, other, it))
        })
    }

    fn undelivered_in(
        &self,
        site: Site,
        other: Site,
        conversation: &Conversation,
    ) -> Option<String> {
        let there = self.at(other);
        let mut last_arrived = 0;
        for message in conversation.messages.iter().filter(|message| message.kind == Kind::Text) {
            let Some(token) = Token::of(&message.text) else { continue };
            if self.has_broken_since(token, site, other)
                || self.at(site).doubled.contains_key(&token)
                || !is_owed(site, other, conversation, message)
            {
                continue;
            }
            let deletion = conversation.deletion_of(message.seq);
            let Some((copy, arrived)) = self.counterpart(other, message) else {
                let is_reported = conversation.messages.iter().any(|later| {
                    later.seq > message.seq && later.text.starts_with("[rustchat] Not delivered")
                });
                // Such a message arrives without its text.
                let is_gone = deletion.is_some() || conversation.is_cut(message.seq, u64::MAX);
                if is_reported || is_gone {
                    continue;
                }
                return Some(format!("{other} lacks {message:?} of {site}"));
            };
            if arrived.seq < last_arrived {
                return Some(format!("{message:?} of {site} is out of order as {arrived:?}"));
            }
            last_arrived = arrived.seq;
            let has_readers =
                |person: &Person| there.accounts.get(person).is_some_and(|it| !it.is_deleted);
            if let Some(deletion) = deletion
                && is_owed(site, other, conversation, deletion)
                && copy.deletion_of(arrived.seq).is_none()
                && (copy.room.is_some() || copy.pair.iter().flatten().any(has_readers))
            {
                return Some(format!("{message:?} is deleted in {site}, but not in {other}"));
            }
        }
        None
    }
}

/// Whether a message is for somebody in the other cluster.
fn is_owed(site: Site, other: Site, conversation: &Conversation, message: &Message) -> bool {
    match conversation.own_room() {
        Some(room) => room.members().any(|stay| {
            stay.person.site() == other && stay.joined < message.seq && !stay.is_revived
        }),
        None => {
            message.sender.is_some_and(|sender| sender.site() == site)
                && conversation.pair.iter().flatten().any(|person| person.site() == other)
        }
    }
}
