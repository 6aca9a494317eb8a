//! The messages that may, and that must, get from one cluster to the other.

use super::{Conversation, Kind, Message, Model, Person, Sight, Site, Token, Verdict};

impl Model {
    /// The message with the same text in the other cluster, and its conversation.
    fn counterpart(&self, site: Site, message: &Message) -> Option<(&Conversation, &Message)> {
        let there = self.at(site.other());
        let counterpart = there.find(Token::of(&message.text)?)?;
        Some((&there.conversations[&counterpart.conversation], counterpart))
    }

    /// A cluster gets only what was written to its users, or after their first invitation.
    pub(super) fn check_crossing(&self, site: Site, token: Token, message: &Message) -> Verdict {
        let Some((conversation, original)) = self.counterpart(site, message) else { return Ok(()) };
        let Some(room) = conversation.own_room() else { return Ok(()) };
        let subject = conversation.subject_of(original);
        match room.shared_since.is_some_and(|since| since <= subject.seq) {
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
        let is_placed_again = self.at(site).conversations[&message.conversation].is_copy()
            && origin.undone.contains(&token);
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
        if site == Site::Copy || self.link_breaks > 0 {
            return Sight::Either;
        }
        let counterpart = self.counterpart(site, message);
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

    /// A message or deletion of this cluster that the other one should have by now, and has not.
    pub(crate) fn undelivered(&self, site: Site) -> Option<String> {
        let conversations = self.at(site).conversations.values();
        conversations.into_iter().find_map(|conversation| self.undelivered_in(site, conversation))
    }

    fn undelivered_in(&self, site: Site, conversation: &Conversation) -> Option<String> {
        let there = self.at(site.other());
        let mut last_arrived = 0;
        for message in conversation.messages.iter().filter(|message| message.kind == Kind::Text) {
            let Some(token) = Token::of(&message.text) else { continue };
            if self.written[token.0].link_breaks != self.link_breaks
                || !is_owed(site, conversation, message)
            {
                continue;
            }
            let deletion = conversation.deletion_of(message.seq);
            let Some((copy, arrived)) = self.counterpart(site, message) else {
                let is_reported = conversation.messages.iter().any(|later| {
                    later.seq > message.seq && later.text.starts_with("[rustchat] Not delivered")
                });
                // Such a message arrives without its text.
                let is_gone = deletion.is_some() || conversation.is_cut(message.seq, u64::MAX);
                if is_reported || is_gone {
                    continue;
                }
                return Some(format!("{} lacks {message:?} of {site}", site.other()));
            };
            if arrived.seq < last_arrived {
                return Some(format!("{message:?} of {site} is out of order as {arrived:?}"));
            }
            last_arrived = arrived.seq;
            let has_readers =
                |person: &Person| there.accounts.get(person).is_some_and(|it| !it.is_deleted);
            if let Some(deletion) = deletion
                && is_owed(site, conversation, deletion)
                && copy.deletion_of(arrived.seq).is_none()
                && (copy.room.is_some() || copy.pair.iter().flatten().any(has_readers))
            {
                return Some(format!("{message:?} is deleted in {site} only"));
            }
        }
        None
    }
}

/// Whether a message is for somebody in the other cluster.
fn is_owed(site: Site, conversation: &Conversation, message: &Message) -> bool {
    match conversation.own_room() {
        Some(room) => room.members().any(|stay| {
            stay.person.site() != site && stay.joined < message.seq && !stay.is_revived
        }),
        None => {
            message.sender.is_some_and(|sender| sender.site() == site)
                && conversation.pair.iter().flatten().any(|person| person.site() != site)
        }
    }
}
