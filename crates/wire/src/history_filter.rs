//! Searches encoded history. Only values with a message that matches are decoded.

use super::{WireError, convert, pb, stored};
use bytes::{Buf, Bytes};
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use rustchat_chat::ids::UserId;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::search::Pattern;
use std::collections::BTreeSet;

/// Field numbers from `proto/types.proto`.
mod field {
    /// `Runs.runs`.
    pub(super) const RUNS: u32 = 1;
    /// `Run.sender`.
    pub(super) const SENDER: u32 = 4;
    /// `Run.bodies`.
    pub(super) const BODIES: u32 = 9;
    /// `Body.kind`.
    pub(super) const KIND: u32 = 1;
    /// `Body.data`.
    pub(super) const DATA: u32 = 2;
    /// `Body.refers_to`.
    pub(super) const REFERS_TO: u32 = 3;
    /// `Body.metadata`.
    pub(super) const METADATA: u32 = 5;
}

/// The conditions of a search in the history. Only texts match, also those of edits.
#[derive(Clone, Debug, Default)]
pub struct HistoryFilter {
    pattern: Pattern,
    /// If set, only this sender's messages match. Also holds the ID as it is encoded in a run.
    sender: Option<(UserId, Bytes)>,
    /// No message of these senders matches.
    excluded_senders: BTreeSet<UserId>,
    /// Only edits match.
    is_for_edits: bool,
}

impl HistoryFilter {
    /// Looks for texts that contain all words, of this sender or of everybody.
    pub fn new(pattern: Pattern, sender: Option<UserId>) -> Self {
        let sender = sender.map(|user| (user, convert::encode::<pb::UserId>(&user)));
        Self { pattern, sender, ..Self::default() }
    }

    /// Leaves out the messages of these senders.
    #[must_use]
    pub fn excluding(self, excluded_senders: BTreeSet<UserId>) -> Self {
        Self { excluded_senders, ..self }
    }

    /// With `true`, leaves out all messages other than edits.
    #[must_use]
    pub fn for_edits(self, is_for_edits: bool) -> Self {
        Self { is_for_edits, ..self }
    }

    pub const fn excluded_senders(&self) -> &BTreeSet<UserId> {
        &self.excluded_senders
    }

    pub const fn is_for_edits(&self) -> bool {
        self.is_for_edits
    }

    pub const fn pattern(&self) -> &Pattern {
        &self.pattern
    }

    pub fn sender(&self) -> Option<UserId> {
        self.sender.as_ref().map(|(user, _)| *user)
    }

    /// The messages of an encoded `Runs` that match, each as a run of its own, in order. Reuse
    /// `scratch` for the next value.
    pub fn find(&self, value: &[u8], scratch: &mut String) -> Result<Vec<Run>, WireError> {
        // An unreadable value is decoded anyway, so that the decoder reports the error.
        if self.may_match(value, scratch) == Some(false) {
            return Ok(Vec::new());
        }
        let (runs, _) = stored::decode_runs(Bytes::copy_from_slice(value))?;
        Ok(runs.into_iter().flat_map(|run| self.matches(run, scratch)).collect())
    }

    /// The messages of a run that match, each as a run of its own.
    pub fn matches(&self, mut run: Run, scratch: &mut String) -> Vec<Run> {
        if self.sender().is_some_and(|sender| sender != run.sender)
            || self.excluded_senders.contains(&run.sender)
        {
            return Vec::new();
        }
        let bodies = std::mem::take(&mut run.bodies);
        let found = (0..)
            .zip(&bodies)
            .filter(|(_, body)| self.takes(body.kind, body.refers_to.is_some()))
            .filter(|(_, body)| self.pattern.matches(body.data(), scratch));
        let alone = found.map(|(offset, body)| Run {
            first_seq: run.first_seq + offset,
            first_number: run.first_number + offset,
            // A slice would keep the whole value in memory.
            bodies: vec![body.with_data(Bytes::copy_from_slice(body.data()))],
            ..run.clone()
        });
        alone.collect()
    }

    /// Whether a message in an encoded `Runs` matches, apart from the excluded senders; `None` if
    /// that is unreadable.
    fn may_match(&self, mut runs: &[u8], scratch: &mut String) -> Option<bool> {
        while runs.has_remaining() {
            if let (field::RUNS, Value::Bytes(run)) = next(&mut runs)?
                && self.run_may_match(run, scratch)?
            {
                return Some(true);
            }
        }
        Some(false)
    }

    fn run_may_match(&self, mut run: &[u8], scratch: &mut String) -> Option<bool> {
        while run.has_remaining() {
            match next(&mut run)? {
                // The sender comes before the bodies.
                (field::SENDER, Value::Bytes(user))
                    if self.sender.as_ref().is_some_and(|(_, sender)| sender != user) =>
                {
                    return Some(false);
                }
                (field::BODIES, Value::Bytes(body)) if self.body_matches(body, scratch)? => {
                    return Some(true);
                }
                _ => {}
            }
        }
        Some(false)
    }

    fn body_matches(&self, mut body: &[u8], scratch: &mut String) -> Option<bool> {
        let mut kind = 0;
        let mut refers = false;
        let mut data: &[u8] = &[];
        while body.has_remaining() {
            match next(&mut body)? {
                (field::KIND, Value::Number(number)) => kind = number,
                (field::DATA, Value::Bytes(bytes)) => data = bytes,
                (field::REFERS_TO, _) => refers = true,
                _ => {}
            }
        }
        Some(self.takes(kind_of(kind), refers) && self.pattern.matches(data, scratch))
    }

    fn takes(&self, kind: BodyKind, refers: bool) -> bool {
        is_searchable(kind, refers) && (!self.is_for_edits || kind == BodyKind::Edit)
    }
}

/// False if an encoded `Runs` has neither an edit nor a reaction.
pub fn may_have_subjects(runs: &[u8]) -> bool {
    may_have_field(runs, &|number, value| match (number, value) {
        (field::KIND, Value::Number(kind)) => {
            matches!(kind_of(kind), BodyKind::Edit | BodyKind::Reaction)
        }
        _ => false,
    })
}

/// False if no message in an encoded `Runs` refers to another one or belongs to a thread.
pub fn may_have_references(runs: &[u8]) -> bool {
    may_have_field(runs, &|number, _| matches!(number, field::REFERS_TO | field::METADATA))
}

fn may_have_field(runs: &[u8], is_wanted: &impl Fn(u32, Value<'_>) -> bool) -> bool {
    has_field(runs, &[field::RUNS, field::BODIES], is_wanted) != Some(false)
}

/// Whether a body at the end of this path of fields has such a field; `None` if it is unreadable.
fn has_field(
    mut message: &[u8],
    path: &[u32],
    is_wanted: &impl Fn(u32, Value<'_>) -> bool,
) -> Option<bool> {
    while message.has_remaining() {
        let is_found = match (next(&mut message)?, path.split_first()) {
            ((number, Value::Bytes(inner)), Some((field, rest))) if number == *field => {
                has_field(inner, rest, is_wanted)?
            }
            ((number, value), None) => is_wanted(number, value),
            _ => false,
        };
        if is_found {
            return Some(true);
        }
    }
    Some(false)
}

/// Whether the body is a text, or the new text of the message that it refers to.
pub fn is_searchable(kind: BodyKind, refers: bool) -> bool {
    kind == BodyKind::Text || (kind == BodyKind::Edit && refers)
}

fn kind_of(varint: u64) -> BodyKind {
    BodyKind::from_code(u32::try_from(varint).unwrap_or(u32::MAX))
}

/// The value of an encoded field.
enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
    /// Of a type that no searched field has.
    Other,
}

/// Takes the next field from an encoded message: its number and value.
fn next<'a>(message: &mut &'a [u8]) -> Option<(u32, Value<'a>)> {
    let (number, kind) = decode_key(message).ok()?;
    let value = match kind {
        WireType::Varint => Value::Number(decode_varint(message).ok()?),
        WireType::LengthDelimited => {
            let length = usize::try_from(decode_varint(message).ok()?).ok()?;
            let (value, rest) = message.split_at_checked(length)?;
            *message = rest;
            Value::Bytes(value)
        }
        _ => {
            skip_field(kind, number, message, DecodeContext::default()).ok()?;
            Value::Other
        }
    };
    Some((number, value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random;
    use crate::stored::encode_runs;
    use rand::RngExt;
    use rustchat_chat::ids::{LogIndex, Seq};
    use rustchat_chat::messages::Body;
    use rustchat_chat::scripts::seeds;

    const WORDS: [&str; 6] = ["disk", "Disk full", "the RÉSUMÉ", "resume", "日本", ""];

    #[test]
    fn filtering_finds_the_same_as_full_decoding() {
        let mut scratch = String::new();
        let mut found = 0;
        seeds(2_000, |rng| {
            let conversation = random::conversation(rng);
            let first_seq = random::seq(rng);
            let mut runs = random::runs(rng, conversation, first_seq);
            for body in runs.iter_mut().flat_map(|run| &mut run.bodies) {
                body.kind = BodyKind::from_code(rng.random_range(0..4));
                *body = body.with_data(WORDS[rng.random_range(0..WORDS.len())]);
            }
            let value = encode_runs(&runs, LogIndex(7));
            let has_edit =
                runs.iter().flat_map(|run| &run.bodies).any(|b| b.kind == BodyKind::Edit);
            assert_eq!(may_have_subjects(&value), has_edit);
            let sender = rng.random_bool(0.5).then(|| runs[rng.random_range(0..runs.len())].sender);
            let words = [WORDS[rng.random_range(0..WORDS.len() - 1)].to_owned()];
            let words = if rng.random_bool(0.8) { &words[..] } else { &[] };
            let filter = HistoryFilter::new(Pattern::new(words).unwrap(), sender);
            let expected: Vec<Run> =
                runs.into_iter().flat_map(|run| filter.matches(run, &mut scratch)).collect();
            let any = Some(!expected.is_empty());
            assert_eq!(filter.may_match(&value, &mut scratch), any, "{words:?} of {sender:?}");
            found += expected.len();
            assert_eq!(filter.find(&value, &mut scratch), Ok(expected));
        });
        assert!(found > 100 || std::env::var_os("RUSTCHAT_SEED").is_some(), "{found}");
    }

    #[test]
    fn each_match_keeps_its_seq_and_damage_is_an_error() {
        let mut scratch = String::new();
        seeds(200, |rng| {
            let conversation = random::conversation(rng);
            let mut runs = random::runs(rng, conversation, Seq(5));
            for (at, body) in runs.iter_mut().flat_map(|run| &mut run.bodies).enumerate() {
                *body = Body::text(format!("message {at}"));
            }
            let value = encode_runs(&runs, LogIndex(7));
            let all = HistoryFilter::default().find(&value, &mut scratch).unwrap();
            for (at, run) in all.iter().enumerate() {
                assert_eq!(run.bodies[0], Body::text(format!("message {at}")));
                assert_eq!(run.first_seq, Seq(5) + at as u64);
            }
            let ids = runs.iter().flat_map(|run| (0..run.count()).map(|k| run.id(k)));
            assert!(ids.eq(all.iter().map(|run| run.id(0))));
        });
        assert!(HistoryFilter::default().find(&[0x0a, 0x7f], &mut scratch).is_err());
    }
}
