//! History reads that one server requests from another.

use crate::convert::with::{known, narrow, required};
use crate::convert::{self, Convert, conversion, need, range};
use crate::history_filter::HistoryFilter;
use crate::{WireError, pb};
use bytes::Bytes;
use pb::history_request::Read as PbRead;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::SentIndex;
use rustchat_chat::search::Pattern;
use rustchat_chat::shards::Slots;

/// The messages `from..=to` of a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub conversation: ConversationId,
    pub from: Seq,
    pub to: Seq,
    /// The answer ends once it has this size.
    pub max_bytes: usize,
}

#[derive(Clone, Debug)]
pub enum Read {
    Page(Span),
    Find(Span, HistoryFilter),
    /// The location of a device's message with this send number.
    Sent {
        device: DeviceId,
        group: Group,
        number: u64,
    },
    /// The stored reactions to these messages within the span.
    Reactions(Span, Vec<MessageId>),
    /// The first stored replies under these messages within the span, without their texts.
    Replies(Span, Vec<MessageId>),
}

#[derive(Clone, Debug)]
pub struct HistoryRequest {
    /// The log index that the receiver must apply before it reads.
    pub applied: LogIndex,
    pub read: Read,
}

/// The history that a server has stored. Outside `held_slots`, any part may be missing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryAnswer {
    /// The slots that the server held throughout the read.
    pub held_slots: Slots,
    /// Its log index after the read.
    pub applied: LogIndex,
    /// The last seq that retention had cut off by then.
    pub removed_upto: Seq,
    /// For [`Read::Page`]: encoded `Runs`, each with its first seq.
    pub values: Vec<(Seq, Bytes)>,
    /// For [`Read::Reactions`] and [`Read::Replies`]; for [`Read::Find`], with the first seq that was searched, and its
    /// time.
    pub matches: Vec<Run>,
    pub searched_from: Seq,
    pub searched_at_ms: u64,
    /// For [`Read::Sent`].
    pub sent: Option<SentIndex>,
}

conversion!(bytes HistoryRequest = pb::HistoryRequest);

impl HistoryAnswer {
    pub fn encode(self) -> Bytes {
        let value = |(Seq(first_seq), runs)| pb::HistoryValue { first_seq, runs };
        convert::write(&pb::HistoryAnswer {
            held: self.held_slots.to_pb(),
            applied: self.applied.0,
            removed_upto: self.removed_upto.0,
            values: self.values.into_iter().map(value).collect(),
            matches: self.matches.to_pb(),
            searched_from: self.searched_from.0,
            searched_at_ms: self.searched_at_ms,
            sent: self.sent.to_pb(),
        })
    }

    /// Values and bodies share `bytes`.
    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let answer: pb::HistoryAnswer = convert::read(bytes)?;
        Ok(Self {
            held_slots: Slots::from_pb(answer.held)?,
            applied: LogIndex(answer.applied),
            removed_upto: Seq(answer.removed_upto),
            values: answer
                .values
                .into_iter()
                .map(|value| (Seq(value.first_seq), value.runs))
                .collect(),
            matches: Vec::from_pb(answer.matches)?,
            searched_from: Seq(answer.searched_from),
            searched_at_ms: answer.searched_at_ms,
            sent: Option::from_pb(answer.sent)?,
        })
    }
}

conversion!(struct HistoryRequest = pb::HistoryRequest {
    applied: _,
    read: known("read of history"),
});
conversion!(enum Read = PbRead {
    Page(span: _) = Page,
    Sent { device: _, group: narrow("group"), number } = Sent(pb::SentNumber),
    Reactions(span: required("span"), messages: _) = Reactions(pb::HistoryReactions),
    Replies(span: required("span"), messages: _) = Replies(pb::HistoryReplies),
} to_pb {
    Self::Find(span, filter) => PbRead::Find(pb::HistoryFind {
        span: Some(span.to_pb()),
        words: filter.pattern().words().map(str::to_owned).collect(),
        sender: filter.sender().to_pb(),
        whole_words: filter.pattern().whole_words().map(str::to_owned).collect(),
        excluded_senders: filter.excluded_senders().iter().map(|user| user.to_pb()).collect(),
        edits_only: filter.is_for_edits(),
    }),
} from_pb {
    PbRead::Find(find) => {
        let mut parts = find.words;
        parts.retain(|word| !find.whole_words.contains(word));
        let pattern = need(Pattern::with_whole_words(&parts, &find.whole_words), "word")?;
        let excluded: Vec<UserId> = Vec::from_pb(find.excluded_senders)?;
        let filter = HistoryFilter::new(pattern, Option::from_pb(find.sender)?)
            .excluding(excluded.into_iter().collect())
            .for_edits(find.edits_only);
        Self::Find(required::from_pb(find.span, "span")?, filter)
    }
});

conversion!(struct Span = pb::HistorySpan {
    conversation: _,
    from: _,
    to: _,
    max_bytes: saturating,
} before(check_span));

fn check_span(span: &pb::HistorySpan) -> Result<(), WireError> {
    if span.from > span.to { Err(WireError::Field("span")) } else { Ok(()) }
}

/// A size; the largest one if it does not fit this machine.
mod saturating {
    use crate::WireError;

    pub(super) const fn to_pb(size: &usize) -> u64 {
        *size as u64
    }

    pub(super) fn from_pb(size: u64) -> Result<usize, WireError> {
        Ok(usize::try_from(size).unwrap_or(usize::MAX))
    }
}

impl Convert<pb::HistoryPlace> for SentIndex {
    fn to_pb(&self) -> pb::HistoryPlace {
        let first = pb::SentNumber {
            device: self.device.to_pb(),
            group: self.group.into(),
            number: self.first_number,
        };
        pb::HistoryPlace {
            first: Some(first),
            last_number: self.last_number,
            conversation: self.conversation.0,
            first_seq: self.first_seq.0,
            at_ms: self.at_ms,
        }
    }

    fn from_pb(location: pb::HistoryPlace) -> Result<Self, WireError> {
        let first = need(location.first, "send number")?;
        let count = need(location.last_number.checked_sub(first.number), "send number")?;
        range(location.first_seq, count, "seq")?;
        Ok(Self {
            device: DeviceId::from_pb(first.device)?,
            group: narrow::from_pb(first.group, "group")?,
            first_number: first.number,
            last_number: location.last_number,
            conversation: ConversationId(location.conversation),
            first_seq: Seq(location.first_seq),
            at_ms: location.at_ms,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{random, stored};
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    #[test]
    fn reads_and_answers_are_read_as_written_and_damage_never_panics() {
        seeds(500, |rng| {
            let conversation = random::conversation(rng);
            let runs = random::runs(rng, conversation, Seq(7));
            let span = Span { conversation, from: Seq(7), to: Seq(9), max_bytes: 100 };
            let pattern = Pattern::with_whole_words(&["Résumé".to_owned()], &["a b".to_owned()]);
            let filter = HistoryFilter::new(pattern.unwrap(), Some(runs[0].sender))
                .excluding([runs[0].sender].into())
                .for_edits(rng.random());
            let find = Read::Find(span, filter);
            let answer = HistoryAnswer {
                held_slots: Slots(rng.random()),
                applied: LogIndex(1),
                removed_upto: Seq(2),
                values: vec![(Seq(7), stored::encode_runs(&runs, LogIndex(3)))],
                matches: runs.clone(),
                searched_from: Seq(4),
                searched_at_ms: 5,
                sent: Some(SentIndex::of(&runs[0])),
            };
            let mut encoded = vec![answer.clone().encode()];
            assert_eq!(HistoryAnswer::decode(encoded[0].clone()), Ok(answer));
            let reactions = Read::Reactions(span, vec![runs[0].id(0)]);
            for read in [
                Read::Page(span),
                find,
                reactions,
                Read::Sent { device: runs[0].device, group: 1, number: 2 },
            ] {
                let request = HistoryRequest { applied: LogIndex(rng.random()), read };
                let decoded = HistoryRequest::decode(request.encode()).unwrap();
                assert_eq!(format!("{decoded:?}"), format!("{request:?}"));
                encoded.push(request.encode());
            }
            for mut bytes in encoded.into_iter().map(Vec::from) {
                let at = rng.random_range(0..bytes.len());
                bytes[at] = rng.random();
                drop(HistoryRequest::decode(bytes.clone().into()));
                drop(HistoryAnswer::decode(bytes.into()));
            }
        });
    }
}
