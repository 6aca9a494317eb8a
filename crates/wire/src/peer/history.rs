//! History reads that one server requests from another.

use crate::history_filter::HistoryFilter;
use crate::{WireError, convert, pb};
use bytes::Bytes;
use pb::history_request::Read as PbRead;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq};
use rustchat_chat::message::Run;
use rustchat_chat::search::Pattern;
use rustchat_chat::shards::Slots;
use rustchat_chat::write::SentIndex;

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
}

#[derive(Clone, Debug)]
pub struct HistoryRequest {
    /// The log index that the receiver must apply before it reads.
    pub applied: LogIndex,
    pub read: Read,
}

/// What a server has stored. Outside `held_slots`, any part may be missing.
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
    /// For [`Read::Reactions`]; for [`Read::Find`], with the first seq that was searched, and its time.
    pub matches: Vec<Run>,
    pub searched_from: Seq,
    pub searched_at_ms: u64,
    /// For [`Read::Sent`].
    pub sent: Option<SentIndex>,
}

impl HistoryRequest {
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let read = match &self.read {
            Read::Page(span) => PbRead::Page(span_to(*span)),
            Read::Find(span, filter) => PbRead::Find(pb::HistoryFind {
                span: Some(span_to(*span)),
                words: filter.pattern().words().map(str::to_owned).collect(),
                sender: filter.sender().as_ref().map(Into::into),
            }),
            Read::Sent { device, group, number } => {
                PbRead::Sent(number_to(*device, *group, *number))
            }
            Read::Reactions(span, messages) => PbRead::Reactions(pb::HistoryReactions {
                span: Some(span_to(*span)),
                messages: convert::each(messages),
            }),
        };
        convert::write(&pb::HistoryRequest { applied: self.applied.0, read: Some(read) })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let request: pb::HistoryRequest = convert::read(bytes)?;
        let read = match request.read.ok_or(WireError::Unknown("read of history"))? {
            PbRead::Page(span) => Read::Page(span_from(span)?),
            PbRead::Find(find) => {
                let pattern = convert::need(Pattern::new(&find.words), "word")?;
                let filter =
                    HistoryFilter::new(pattern, find.sender.map(TryInto::try_into).transpose()?);
                Read::Find(span_from(convert::need(find.span, "span")?)?, filter)
            }
            PbRead::Reactions(reactions) => {
                let span = span_from(convert::need(reactions.span, "span")?)?;
                Read::Reactions(span, convert::all(reactions.messages)?)
            }
            PbRead::Sent(sent) => Read::Sent {
                device: convert::device(&sent.device)?,
                group: convert::group(sent.group)?,
                number: sent.number,
            },
        };
        Ok(Self { applied: LogIndex(request.applied), read })
    }
}

impl HistoryAnswer {
    #[must_use]
    pub fn encode(self) -> Bytes {
        let value = |(Seq(first_seq), runs)| pb::HistoryValue { first_seq, runs };
        convert::write(&pb::HistoryAnswer {
            held: convert::bytes_or_empty(&self.held_slots.0),
            applied: self.applied.0,
            removed_upto: self.removed_upto.0,
            values: self.values.into_iter().map(value).collect(),
            matches: convert::each(&self.matches),
            searched_from: self.searched_from.0,
            searched_at_ms: self.searched_at_ms,
            sent: self.sent.map(|sent| pb::HistoryPlace {
                first: Some(number_to(sent.device, sent.group, sent.first_number)),
                last_number: sent.last_number,
                conversation: sent.conversation.0,
                first_seq: sent.first_seq.0,
                at_ms: sent.at_ms,
            }),
        })
    }

    /// Values and bodies share `bytes`.
    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let answer: pb::HistoryAnswer = convert::read(bytes)?;
        Ok(Self {
            held_slots: convert::slots(&answer.held)?,
            applied: LogIndex(answer.applied),
            removed_upto: Seq(answer.removed_upto),
            values: answer
                .values
                .into_iter()
                .map(|value| (Seq(value.first_seq), value.runs))
                .collect(),
            matches: convert::all(answer.matches)?,
            searched_from: Seq(answer.searched_from),
            searched_at_ms: answer.searched_at_ms,
            sent: answer.sent.map(sent_index_from).transpose()?,
        })
    }
}

const fn span_to(span: Span) -> pb::HistorySpan {
    let Span { conversation, from, to, max_bytes } = span;
    pb::HistorySpan {
        conversation: conversation.0,
        from: from.0,
        to: to.0,
        max_bytes: max_bytes as u64,
    }
}

fn span_from(span: pb::HistorySpan) -> Result<Span, WireError> {
    let pb::HistorySpan { conversation, from, to, max_bytes } = span;
    if from > to {
        return Err(WireError::Field("span"));
    }
    let max_bytes = usize::try_from(max_bytes).unwrap_or(usize::MAX);
    Ok(Span { conversation: ConversationId(conversation), from: Seq(from), to: Seq(to), max_bytes })
}

fn number_to(device: DeviceId, group: Group, number: u64) -> pb::SentNumber {
    pb::SentNumber { device: convert::bytes(&device.0), group: group.into(), number }
}

fn sent_index_from(location: pb::HistoryPlace) -> Result<SentIndex, WireError> {
    let first = convert::need(location.first, "send number")?;
    let count = convert::need(location.last_number.checked_sub(first.number), "send number")?;
    convert::range(location.first_seq, count, "seq")?;
    Ok(SentIndex {
        device: convert::device(&first.device)?,
        group: convert::group(first.group)?,
        first_number: first.number,
        last_number: location.last_number,
        conversation: ConversationId(location.conversation),
        first_seq: Seq(location.first_seq),
        at_ms: location.at_ms,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{random, stored};
    use rand::Rng;
    use rustchat_chat::scripts::seeds;

    #[test]
    fn reads_and_answers_are_read_as_written_and_damage_never_panics() {
        seeds(500, |rng| {
            let conversation = random::conversation(rng);
            let runs = random::runs(rng, conversation, Seq(7));
            let span = Span { conversation, from: Seq(7), to: Seq(9), max_bytes: 100 };
            let pattern = Pattern::new(&["Résumé".to_owned(), "a b".to_owned()]).unwrap();
            let find = Read::Find(span, HistoryFilter::new(pattern, Some(runs[0].sender)));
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
