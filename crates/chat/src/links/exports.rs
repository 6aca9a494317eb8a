//! Exports to other clusters: messages to their users, local users' read markers, and updates of
//! shared rooms. Each export has a position and a hash over all exports up to it.

use crate::changes::Changes;
use crate::ids::{ConversationId, DeviceId, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::links::{Export, LinkNumber, MarkedMessage, Marks, Messages, UnseenRun, chain_hash};
use crate::messages::{Body, Run};
use crate::rows::MarkerPair;
use crate::state::State;

impl State {
    /// Records new messages in a conversation with a user of another cluster as unread, and exports
    /// them if the sender is local.
    pub(crate) fn export_run(&mut self, changes: &mut Changes, run: &Run) {
        let Some(remote) = self.remote_member(run.conversation) else { return };
        if run.group == SYSTEM_GROUP {
            // A notice of this cluster, which the other one never sees.
            return;
        }
        self.record_unread_run(run);
        if run.sender == remote {
            return;
        }
        let name = self.users.get(&run.sender).map_or_else(String::new, |u| u.name.to_string());
        let sender = run.sender;
        let device = run.device;
        let at_ms = run.at_ms;
        let origin = run.origin;
        let mut first_number = run.first_number;
        for bodies in portions(&run.bodies) {
            let name = name.clone();
            let bodies = bodies.to_vec();
            let count = bodies.len() as u64;
            let messages =
                Messages { sender, name, to: remote, origin, device, first_number, at_ms, bodies };
            self.export(changes, remote, Export::Messages(messages));
            first_number += count;
        }
    }

    /// Exports a local reader's markers if they have passed messages of a user of another cluster.
    /// `before` holds the reader's previous markers.
    pub(crate) fn export_marks(
        &mut self,
        changes: &mut Changes,
        conversation: ConversationId,
        reader: UserId,
        before: MarkerPair,
    ) {
        let Some(remote) = self.remote_member(conversation) else { return };
        let Some(direct) = self.conversations.get(&conversation) else { return };
        let after = direct.marks.get(&reader).copied().unwrap_or_default();
        if reader != remote {
            let last = |upto: Seq, from: Seq| {
                let theirs =
                    direct.row.trail.iter().filter(|run| self.owner(run.device) == Some(remote));
                theirs.filter_map(|run| last_in(run, upto, from)).next_back()
            };
            let delivered = last(after.delivered, before.delivered);
            let read = last(after.read, before.read);
            if delivered.is_some() || read.is_some() {
                let marks = Marks { reader, writer: remote, delivered, read };
                self.export(changes, remote, Export::Marks(marks));
            }
        }
        self.forget_read_runs(changes, conversation, reader, after.read);
    }

    fn export(&mut self, changes: &mut Changes, to: UserId, export: Export) {
        if let Some(number) = self.link_of(to).map(|link| link.number) {
            self.export_to(changes, number, export);
        }
    }

    pub(crate) fn export_to(&mut self, changes: &mut Changes, number: LinkNumber, export: Export) {
        let Some(link) = self.links.get_mut(&number) else { return };
        let before = link.exported;
        link.exported.position = before.position.saturating_add(1);
        link.exported.hash = chain_hash(&before.hash, &export);
        changes.link(number);
        let pending = changes.exports.entry(number);
        let export = export.with_portable_metadata(self.meta.format);
        pending.or_insert_with(|| (before, Vec::new())).1.push(export);
    }

    /// The member of a direct conversation who belongs to another cluster, if any.
    pub fn remote_member(&self, conversation: ConversationId) -> Option<UserId> {
        let members = &self.conversations.get(&conversation)?.row.members;
        members.iter().find(|member| !self.is_local(**member)).copied()
    }

    pub fn owner(&self, device: DeviceId) -> Option<UserId> {
        self.devices.get(&device).map(|device| device.row.user)
    }

    fn record_unread_run(&mut self, run: &Run) {
        let Some(direct) = self.conversations.get_mut(&run.conversation) else { return };
        let count = run.count();
        let trail = &mut direct.row.trail;
        if let Some(last) = trail.last_mut()
            && last.device == run.device
            && last.first_seq + last.count == run.first_seq
            && last.first_number + last.count == run.first_number
        {
            last.count += count;
            return;
        }
        let first_seq = run.first_seq;
        let device = run.device;
        let first_number = run.first_number;
        trail.push(UnseenRun { first_seq, count, device, first_number });
        self.shorten_trail(run.conversation, run.sender);
    }

    /// Removes the sender's oldest unread run if their runs exceed half of [`limits::UNSEEN_RUNS`].
    /// Each member has one half, so that a busy sender does not displace the other's last messages.
    /// Removed messages count as read once a later one does.
    fn shorten_trail(&mut self, conversation: ConversationId, sender: UserId) {
        let Some(direct) = self.conversations.get(&conversation) else { return };
        let theirs = |run: &UnseenRun| self.owner(run.device) == Some(sender);
        if direct.row.trail.iter().filter(|run| theirs(run)).count() <= limits::UNSEEN_RUNS / 2 {
            return;
        }
        let oldest = direct.row.trail.iter().position(theirs);
        if let (Some(oldest), Some(direct)) = (oldest, self.conversations.get_mut(&conversation)) {
            direct.row.trail.remove(oldest);
        }
    }

    /// Removes the runs that `reader` has read from the trail: no marker will refer to them again.
    fn forget_read_runs(
        &mut self,
        changes: &mut Changes,
        conversation: ConversationId,
        reader: UserId,
        read: Seq,
    ) {
        let Some(direct) = self.conversations.get(&conversation) else { return };
        let seen =
            |run: &UnseenRun| run.last_seq() <= read && self.owner(run.device) != Some(reader);
        if !direct.row.trail.iter().any(seen) {
            return;
        }
        let unread: Vec<UnseenRun> =
            direct.row.trail.iter().filter(|run| !seen(run)).copied().collect();
        if let Some(direct) = self.conversations.get_mut(&conversation) {
            direct.row.trail = unread;
            changes.conversations.insert(conversation);
        }
    }
}

/// The last message of a run up to seq `upto`, if its seq is greater than `from`.
fn last_in(unread: &UnseenRun, upto: Seq, from: Seq) -> Option<MarkedMessage> {
    let seq = unread.last_seq().min(upto);
    let is_in_run = seq >= unread.first_seq && seq > from;
    is_in_run.then(|| MarkedMessage {
        device: unread.device,
        number: unread.first_number + seq.since(unread.first_seq),
    })
}

/// Splits a run into runs that fit into one export each.
pub(crate) fn parts(run: &Run) -> impl Iterator<Item = Run> {
    let mut done = 0;
    portions(&run.bodies).map(move |bodies| {
        let part = run.part(done, bodies.len());
        done += bodies.len();
        part
    })
}

/// Splits bodies into slices that fit into one export each.
fn portions(bodies: &[Body]) -> impl Iterator<Item = &[Body]> {
    let mut rest = bodies;
    std::iter::from_fn(move || {
        let mut bytes = 0;
        let fits = |body: &&Body| {
            bytes += body.size();
            bytes <= limits::EXPORT_BYTES
        };
        let count = rest.iter().take(limits::EXPORT_MESSAGES).take_while(fits).count().max(1);
        let (portion, left) = rest.split_at_checked(count)?;
        rest = left;
        Some(portion)
    })
}
