//! Decides whom the mentions in a new message reach, and tells its sender about the others.

use crate::changes::Changes;
use crate::event::Event;
use crate::ids::{ConversationId, DeviceId, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, MentionOutcome, Run, Unnotified};
use crate::name::{ALL, FullName, UserName};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::state::State;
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

/// What a name stands for.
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

impl State {
    /// Gives the mentions of these bodies their outcomes.
    pub(crate) fn settle_mentions(&self, changes: &mut Changes, post: Post, bodies: &mut [Body]) {
        let mut unnotified = BTreeSet::new();
        for body in bodies.iter_mut().filter(|body| !body.metadata().mentions.is_empty()) {
            let data = body.data().clone();
            let text = str::from_utf8(&data).unwrap_or_default();
            // An edit notifies nobody. An urgent message has its own warnings, but they offer no
            // invitation.
            let is_urgent = body.metadata().urgency.is_some();
            let warns = body.kind == BodyKind::Text && !is_urgent;
            let mut names = BTreeSet::new();
            body.edit_metadata(|metadata| {
                for span in &mut metadata.mentions {
                    let login = span.login(text).to_ascii_lowercase();
                    let addressee = self.addressee(&login);
                    // An ignored `@all` has a warning of its own, and takes no name's place.
                    let is_for_all = matches!(addressee, Addressee::Everybody);
                    if span.outcome == MentionOutcome::Notified {
                        names.extend((!is_for_all).then(|| login.clone()));
                        span.outcome = match names.len() > limits::ROOM_MENTIONS && warns {
                            true => MentionOutcome::Ignored,
                            false => self.outcome_of(post, &addressee),
                        };
                    }
                    let is_absent = span.outcome == MentionOutcome::Absent;
                    let can_invite = is_absent && self.can_invite(post, &addressee);
                    // The sender hears of an unverified mention when the room's owner has answered.
                    let is_open = span.outcome == MentionOutcome::Unverified;
                    let is_told =
                        span.outcome != MentionOutcome::Notified && !is_for_all && !is_open;
                    if (is_told && warns) || (can_invite && is_urgent) {
                        let name = if is_absent { login } else { span.written(text).to_owned() };
                        unnotified.insert(Unnotified { outcome: span.outcome, name, can_invite });
                    }
                }
            });
        }
        post.report(changes, unnotified);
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
        let mut unnotified = BTreeSet::new();
        for body in run.bodies.iter().filter(|body| body.kind == BodyKind::Text) {
            let text = str::from_utf8(body.data()).unwrap_or_default();
            for span in &body.metadata().mentions {
                let is_remote = match self.addressee(&span.login(text).to_ascii_lowercase()) {
                    Addressee::User(user) => !self.is_local(user),
                    addressee => matches!(addressee, Addressee::Stranger { .. }),
                };
                if is_remote && span.outcome != MentionOutcome::Notified {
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
