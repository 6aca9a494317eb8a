//! Counts the values in an encoded message before it is decoded, because an empty value costs two
//! bytes to send and fifty times as much memory.

use super::WireError;
use bytes::Buf;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

/// In a path, this matches every field, so that one pass counts several lists together.
pub(super) const ANY: u32 = 0;

/// The maximum number of values in a list.
pub(super) struct Bound {
    /// Field numbers from the outermost message inwards.
    path: &'static [u32],
    max: usize,
    /// Names the list in errors.
    name: &'static str,
}

impl Bound {
    pub(super) const fn new(path: &'static [u32], max: usize, name: &'static str) -> Self {
        Self { path, max, name }
    }
}

/// Checks that a message has no more values than each bound allows.
pub(super) fn check(message: &[u8], bounds: &[Bound]) -> Result<(), WireError> {
    match bounds.iter().find(|bound| count(message, bound.path) > bound.max) {
        Some(bound) => Err(WireError::Field(bound.name)),
        None => Ok(()),
    }
}

/// Counts the values at the end of a path, up to the first one that is unreadable, where decoding
/// stops, too.
fn count(mut bytes: &[u8], path: &[u32]) -> usize {
    let Some((field, inner)) = path.split_first() else { return 1 };
    let mut found = 0;
    while bytes.has_remaining() {
        let Ok((number, kind)) = decode_key(&mut bytes) else { break };
        if kind != WireType::LengthDelimited {
            if skip_field(kind, number, &mut bytes, DecodeContext::default()).is_err() {
                break;
            }
            continue;
        }
        let length = decode_varint(&mut bytes).ok().and_then(|n| usize::try_from(n).ok());
        let Some((value, rest)) = length.and_then(|n| bytes.split_at_checked(n)) else { break };
        bytes = rest;
        if number == *field || *field == ANY {
            found += count(value, inner);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fuzz::decoders::{LONGEST_MESSAGE, TIMES_OWN};
    use crate::message::Request;
    use crate::{client, link, log, random};
    use bytes::Bytes;
    use prost::Message;
    use prost::encoding::{encode_key, encode_varint};
    use rustchat_chat::scripts::seeds;

    /// All files in `proto/`, as an encoded `FileDescriptorSet`.
    const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/rustchat.fds"));

    /// The parts of `descriptor.proto` that say where lists are.
    #[derive(Message)]
    struct Files {
        #[prost(message, repeated, tag = "1")]
        files: Vec<File>,
    }

    #[derive(Message)]
    struct File {
        #[prost(message, repeated, tag = "4")]
        types: Vec<Type>,
    }

    #[derive(Message)]
    struct Type {
        #[prost(string, tag = "1")]
        name: String,
        #[prost(message, repeated, tag = "2")]
        fields: Vec<Field>,
    }

    #[derive(Message)]
    struct Field {
        #[prost(uint32, tag = "3")]
        number: u32,
        #[prost(uint32, tag = "4")]
        label: u32,
        #[prost(uint32, tag = "5")]
        kind: u32,
        #[prost(string, tag = "6")]
        type_name: String,
    }

    fn all_types() -> Vec<Type> {
        let files = Files::decode(DESCRIPTORS).unwrap().files;
        files.into_iter().flat_map(|file| file.types).collect()
    }

    /// The paths to all lists of strings, bytes and messages in a type of message.
    fn lists(types: &[Type], name: &str) -> Vec<Vec<u32>> {
        const REPEATED: u32 = 3;
        const LENGTH_DELIMITED: [u32; 3] = [9, 11, 12];
        let mut paths = Vec::new();
        for field in types.iter().filter(|it| it.name == name).flat_map(|it| &it.fields) {
            if field.label == REPEATED && LENGTH_DELIMITED.contains(&field.kind) {
                paths.push(vec![field.number]);
            }
            let inner = lists(types, field.type_name.rsplit('.').next().unwrap());
            paths.extend(inner.into_iter().map(|path| [vec![field.number], path].concat()));
        }
        paths
    }

    /// A message with `count` empty values at the end of a path.
    fn filled(path: &[u32], count: usize) -> Vec<u8> {
        let inner = if path.len() > 1 { filled(&path[1..], count) } else { Vec::new() };
        let mut field = Vec::new();
        encode_key(path[0], WireType::LengthDelimited, &mut field);
        encode_varint(inner.len() as u64, &mut field);
        field.extend(inner);
        field.repeat(if path.len() > 1 { 1 } else { count })
    }

    #[test]
    fn every_list_in_a_frame_from_outside_the_cluster_has_a_bound() {
        type Decode = fn(Bytes) -> Option<WireError>;
        let types = all_types();
        let frames: [(&str, Decode); 4] = [
            ("ClientFrame", |bytes| client::decode_request(bytes).err()),
            ("ServerFrame", |bytes| client::decode_reply(bytes).err()),
            ("LinkAsk", |bytes| link::decode_ask(bytes).err()),
            ("LinkAnswer", |bytes| link::decode_answer(bytes).err()),
        ];
        assert!(lists(&types, "ClientFrame").contains(&vec![6, 1, 5]));
        let mut without_bound = Vec::new();
        for (name, decode) in frames {
            for path in lists(&types, name) {
                let frame = Bytes::from(filled(&path, 40_000));
                let size = frame.len() as u64;
                if allocation_counter::measure(|| drop(decode(frame))).bytes_max > size {
                    without_bound.push((name, path));
                }
            }
        }
        assert!(without_bound.is_empty(), "{without_bound:?}");
    }

    /// The fuzz test needs a long time to fill each list.
    #[test]
    #[ignore = "slow: tests/all"]
    fn no_list_in_a_command_exceeds_the_memory_limit() {
        let too_large = lists(&all_types(), "Command").into_iter().filter_map(|path| {
            let command = Bytes::from(filled(&path, LONGEST_MESSAGE / 2));
            let peak = allocation_counter::measure(|| drop(log::decode_command(command))).bytes_max;
            (peak > (TIMES_OWN * LONGEST_MESSAGE) as u64).then_some((path, peak))
        });
        assert_eq!(Vec::from_iter(too_large), []);
    }

    #[test]
    fn counts_match_the_contents() {
        seeds(500, |rng| {
            let message = random::request(rng);
            let bytes = client::encode_request(&message);
            let (runs, bodies) = match &message {
                Request::Send { runs, .. } => {
                    (runs.len(), runs.iter().map(|run| run.bodies.len()).sum())
                }
                _ => (0, 0),
            };
            assert_eq!((count(&bytes, &[6, 1]), count(&bytes, &[6, 1, 5])), (runs, bodies));
        });
    }

    #[test]
    fn malformed_bytes_end_the_count() {
        let two = [0x0a, 0, 0x0a, 0];
        assert_eq!(count(&two, &[1]), 2);
        assert_eq!(count(&[&two[..], &[0x0a, 9, 1]].concat(), &[1]), 2);
        assert_eq!(check(&two, &[Bound::new(&[1], 1, "values")]), Err(WireError::Field("values")));
        assert_eq!(
            check(&two, &[Bound::new(&[1], 2, "values"), Bound::new(&[2], 0, "others")]),
            Ok(())
        );
    }
}
