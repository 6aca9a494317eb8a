//! Joins the pipelined parts of a session's upload, which have any length, into whole chunks.

use rustchat_chat::files::UploadId;
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::UploadPart;

/// The beginning of a chunk.
#[derive(Debug, Default)]
pub(super) struct Pieces {
    upload: UploadId,
    /// The offset in the file behind `data`.
    end: u64,
    data: Vec<u8>,
}

impl Pieces {
    /// Leaves in `part` the chunks that it completes, if any, and keeps the rest.
    pub(super) fn collect(&mut self, part: &mut UploadPart) -> Result<(), Refusal> {
        let end = part.offset.checked_add(part.data.len() as u64);
        let end = end.filter(|end| *end <= part.info.size).ok_or(Refusal::Protocol)?;
        let mut before = std::mem::take(self);
        if !part.offset.is_multiple_of(FILE_CHUNK) {
            if before.upload != part.id || before.end != part.offset {
                // An earlier part was refused, or went to another server.
                return Err(Refusal::Overloaded);
            }
            part.offset -= before.data.len() as u64;
            before.data.extend_from_slice(&part.data);
            part.data = before.data.into();
        }
        if end < part.info.size {
            let rest = part.data.split_off(part.data.len() - (end % FILE_CHUNK) as usize);
            *self = Self { upload: part.id, end, data: rest.to_vec() };
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::command::Target;
    use rustchat_chat::files::FileInfo;
    use rustchat_chat::scripts::{seeds, user};
    use std::ops::Range;

    const SIZE: u64 = 200_000;

    fn part(range: Range<u64>) -> UploadPart {
        UploadPart {
            request: 1,
            id: UploadId([1; 16]),
            to: Target::User(user(1)),
            info: FileInfo::new("a", SIZE, [0; 32]),
            offset: range.start,
            data: range.map(|offset| (offset % 251) as u8).collect(),
            pipelined: true,
        }
    }

    #[test]
    fn parts_of_any_length_become_the_chunks_of_their_file() {
        seeds(10, |rng| {
            let mut pieces = Pieces::default();
            let mut file = Vec::new();
            let mut sent = 0;
            while sent < SIZE {
                let mut part = part(sent..SIZE.min(sent + rng.random_range(1..80_000)));
                sent += part.data.len() as u64;
                pieces.collect(&mut part).unwrap();
                assert_eq!([part.offset, part.offset % FILE_CHUNK], [file.len() as u64, 0]);
                file.extend_from_slice(&part.data);
            }
            assert!(file == part(0..SIZE).data);
        });
    }

    #[test]
    fn a_part_that_does_not_follow_is_refused() {
        for (mut wrong, refusal) in [
            (part(11..20), Refusal::Overloaded),
            (part(9..20), Refusal::Overloaded),
            (UploadPart { id: UploadId([2; 16]), ..part(10..20) }, Refusal::Overloaded),
            (part(10..SIZE + 1), Refusal::Protocol),
            (UploadPart { offset: u64::MAX, ..part(10..20) }, Refusal::Protocol),
        ] {
            let mut pieces = Pieces::default();
            pieces.collect(&mut part(0..10)).unwrap();
            assert_eq!(pieces.collect(&mut wrong), Err(refusal));
        }
    }
}
