//! Resolves the recipients of the mentions in a new message, and warns its sender of failed ones.

use crate::changes::Changes;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, MentionOutcome, MentionSpan, Run, Unnotified};
use crate::name::{ALL, FullName, UserName};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::state::State;
use crate::text::mentions;
use std::collections::BTreeSet;

/// The sender of a message, and its conversation.
#[derive(Clone, Copy)]
pub(crate) struct Post {
    pub conversation: ConversationId,
    pub sender: UserId,
    pub device: DeviceId,
}

impl Post {
    const fn of(run: &Run) -> Self {
        Self { conversation: run.conversation, sender: run.sender, device: run.device }
    }

    fn report(self, changes: &mut Changes, unnotified: BTreeSet<Unnotified>) {
        if !unnotified.is_empty() {
            let Self { device, conversation, .. } = self;
            let names = unnotified.into_iter().take(limits::MENTION_SPANS).collect();
            changes.events.push(Event::Unnotified { device, conversation, names });
        }
    }
}

/// The user or group that a name refers to.
enum Addressee {
    Everybody,
    Team,
    User(UserId),
    /// A user of another cluster who is not known here.
    Stranger {
        is_linked: bool,
    },
    Nobody,
}

fn unverified_spans(text: &str) -> Vec<MentionSpan> {
    let found = mentions::find(text).into_iter().take(limits::MENTION_SPANS);
    let outcome = MentionOutcome::Unverified;
    found.map(|mention| MentionSpan { range: mention.range, name: None, outcome }).collect()
}

impl State {
    /// Gives the mentions of these bodies their outcomes, and warns the sender of the failures.
    pub(crate) fn settle_mentions(&self, changes: &mut Changes, post: Post, bodies: &mut [Body]) {
        let mut unnotified = BTreeSet::new();
        for body in bodies.iter_mut().filter(|body| !body.metadata().mentions.is_empty()) {
            let data = body.data().clone();
            let text = str::from_utf8(&data).unwrap_or_default();
            let is_edit = body.kind == BodyKind::Edit;
            let is_urgent =
                body.metadata().urgency.is_some() || self.is_edit_of_page(post.conversation, body);
            // An urgent message pages everyone whom it names, also through an edit.
            let limit = if is_urgent { usize::MAX } else { limits::ROOM_MENTIONS };
            body.edit_metadata(|metadata| {
                for span in &mut metadata.mentions {
                    if is_urgent && span.outcome == MentionOutcome::AddedInEdit {
                        span.outcome = MentionOutcome::Notified;
                    }
                }
                self.settle_spans(post, text, &mut metadata.mentions, limit);
            });
            let is_for_all = |span: &MentionSpan| {
                span.outcome == MentionOutcome::Notified
                    && ALL.iter().any(|all| span.login(text).eq_ignore_ascii_case(all))
            };
            if !is_edit && body.metadata().mentions.iter().any(is_for_all) {
                unnotified.extend(self.old_invitees(post.conversation));
            }
            let found_by_paging = if is_urgent { mentions::find(text) } else { Vec::new() };
            for span in &body.metadata().mentions {
                let Some(failure) = self.failure(post, text, span) else { continue };
                let is_reported = match failure.outcome {
                    // The offer to invite came with the original message, and applies only to that.
                    MentionOutcome::Absent if is_edit => false,
                    _ if !is_urgent => true,
                    MentionOutcome::Shadowed => true,
                    // Paging warns of an unresolved name only if it has the form `@login`.
                    MentionOutcome::Unknown
                    | MentionOutcome::Ambiguous
                    | MentionOutcome::Ignored => {
                        let start = span.range.start;
                        !found_by_paging.iter().any(|it| it.has_sign && it.range.start == start)
                    }
                    // An urgent message has its own warnings for the other failures.
                    _ => failure.can_invite,
                };
                unnotified.extend(is_reported.then_some(failure));
            }
        }
        post.report(changes, unnotified);
    }

    /// Those whom `@all` misses, because their invitation is from before format 8.
    fn old_invitees(&self, id: ConversationId) -> Vec<Unnotified> {
        let Some(room) = self.room(id) else { return Vec::new() };
        let invited = room.members().iter().filter(|it| it.role == RoomRole::Invited);
        let old = invited.filter(|it| self.has_old_invitation(room, it.user));
        // A new invitation would not reveal this message, so none is offered.
        let absent = |user| Unnotified {
            outcome: MentionOutcome::Absent,
            name: self.name_of(user),
            can_invite: false,
        };
        old.take(limits::MENTION_SPANS).map(|it| absent(it.user)).collect()
    }

    /// Decides the outcomes that the sender's server has left to apply. Up to `limit` names count.
    fn settle_spans(&self, post: Post, text: &str, spans: &mut [MentionSpan], limit: usize) {
        let mut names = BTreeSet::new();
        for span in spans.iter_mut().filter(|span| span.outcome == MentionOutcome::Notified) {
            let login = span.login(text).to_ascii_lowercase();
            let addressee = self.addressee(&login);
            let is_name = !matches!(addressee, Addressee::Everybody);
            if is_name {
                names.insert(login);
            }
            span.outcome = match is_name && names.len() > limit {
                true => MentionOutcome::Ignored,
                false => self.outcome_of(post, &addressee),
            };
        }
    }

    /// Describes a mention that has notified nobody, unless the sender is told in another way.
    fn failure(&self, post: Post, text: &str, span: &MentionSpan) -> Option<Unnotified> {
        let outcome = span.outcome;
        let login = span.login(text).to_ascii_lowercase();
        let addressee = self.addressee(&login);
        let (name, can_invite) = match (outcome, &addressee) {
            // An unverified mention is reported when the room's owner has answered.
            (MentionOutcome::Notified | MentionOutcome::Unverified, _) => return None,
            // An ignored `@all` has a warning of its own.
            (MentionOutcome::Ignored, Addressee::Everybody) => return None,
            (MentionOutcome::Absent, _) => (login, self.can_invite(post, &addressee)),
            (MentionOutcome::Shadowed, _) => (login, false),
            _ => (span.written(text).to_owned(), false),
        };
        Some(Unnotified { outcome, name, can_invite })
    }

    /// Settles the mentions that a guest's cluster could not verify, in a room that is owned here.
    pub(crate) fn verify_mentions(&self, run: &mut Run) {
        let post = Post::of(run);
        for body in run.bodies.iter_mut().filter(|body| !body.metadata().mentions.is_empty()) {
            let data = body.data().clone();
            let text = str::from_utf8(&data).unwrap_or_default();
            body.edit_metadata(|metadata| {
                let spans = metadata.mentions.iter_mut();
                for span in spans.filter(|span| span.outcome == MentionOutcome::Unverified) {
                    // A third cluster may have another name here.
                    match self.addressee(&span.login(text).to_ascii_lowercase()) {
                        Addressee::Stranger { .. } => {}
                        addressee => span.outcome = self.outcome_of(post, &addressee),
                    }
                }
            });
        }
    }

    /// Tells a local sender whom the owner of a copied room could not notify.
    pub(crate) fn report_remote_mentions(&self, changes: &mut Changes, run: &Run) {
        if !self.supports(Feature::SeenMentions) || self.is_bot(run.sender) {
            return;
        }
        let mut unnotified = BTreeSet::new();
        for body in run.bodies.iter().filter(|body| body.kind == BodyKind::Text) {
            let text = str::from_utf8(body.data()).unwrap_or_default();
            // An owner from before format 8 drops the spans, and verifies nothing.
            let spans = match body.metadata().mentions.as_slice() {
                [] => unverified_spans(text),
                spans => spans.to_vec(),
            };
            for span in spans.iter().filter(|span| span.outcome != MentionOutcome::Notified) {
                let is_remote = match self.addressee(&span.login(text).to_ascii_lowercase()) {
                    Addressee::User(user) => !self.is_local(user),
                    addressee => matches!(addressee, Addressee::Stranger { .. }),
                };
                if is_remote {
                    let name = span.written(text).to_owned();
                    unnotified.insert(Unnotified {
                        outcome: span.outcome,
                        name,
                        can_invite: false,
                    });
                }
            }
        }
        Post::of(run).report(changes, unnotified);
    }

    fn addressee(&self, login: &str) -> Addressee {
        if ALL.contains(&login) {
            return Addressee::Everybody;
        }
        let Ok(FullName { name, cluster }) = FullName::fold(login) else {
            return Addressee::Nobody;
        };
        let cluster = cluster.as_ref().map(UserName::as_str).filter(|it| *it != self.meta.name);
        match self.user_by_name(&name, cluster) {
            Some(user) => Addressee::User(user),
            None if cluster.is_some() => {
                let link = cluster.and_then(|alias| self.link_by_alias(alias));
                Addressee::Stranger { is_linked: link.is_some() }
            }
            None if self.team(name.as_str()).is_some() => Addressee::Team,
            None => Addressee::Nobody,
        }
    }

    fn outcome_of(&self, post: Post, addressee: &Addressee) -> MentionOutcome {
        let Post { conversation: id, sender, device } = post;
        let room = self.room(id);
        let notified_if =
            |holds, otherwise| if holds { MentionOutcome::Notified } else { otherwise };
        match *addressee {
            Addressee::Nobody => MentionOutcome::Unknown,
            Addressee::Everybody => {
                let is_small = room.is_none_or(|room| room.shares_markers());
                let may = is_small || self.has_right_to_all(id, sender, device);
                notified_if(may, MentionOutcome::Ignored)
            }
            Addressee::Team => notified_if(room.is_some(), MentionOutcome::Absent),
            Addressee::User(user) if self.is_local(user) => match self.active_user(user) {
                Err(Refusal::Disabled) => MentionOutcome::Disabled,
                _ => notified_if(self.visibility(user, id).is_ok(), MentionOutcome::Absent),
            },
            Addressee::User(_) | Addressee::Stranger { .. } if self.is_copy(id) => {
                MentionOutcome::Unverified
            }
            // The cluster of an invited guest lets them read.
            Addressee::User(user) => {
                let is_invited = room.is_some_and(|room| room.role(user) == RoomRole::Invited);
                notified_if(is_invited || self.visibility(user, id).is_ok(), MentionOutcome::Absent)
            }
            Addressee::Stranger { .. } => MentionOutcome::Absent,
        }
    }

    /// Whether the sender could bring this addressee into the room.
    fn can_invite(&self, post: Post, addressee: &Addressee) -> bool {
        let room = self.room(post.conversation).filter(|room| room.row.original.is_none());
        let Some(room) = room else { return false };
        let is_moderator = room.role(post.sender) >= RoomRole::Moderator;
        match *addressee {
            Addressee::User(user) => {
                let is_open = !room.row.is(Switch::Private) && self.is_local(user);
                room.role(user) != RoomRole::Banned && (is_open || is_moderator)
            }
            Addressee::Stranger { is_linked } => is_linked && is_moderator,
            _ => false,
        }
    }
}
