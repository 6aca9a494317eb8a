//! Random files, with their frames, commands and rows.

use super::parts::target;
use super::{blob, conversation, device, list, seq, small, some, text, user};
use crate::files::{FilePart, FileRange, GuestFileRange, UploadPart};
use crate::message::{Reply, Request};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::SessionRef;
use rustchat_chat::files::{
    FileCommand, FileInfo, FileLimits, FileRefusal, Shelf, StoredFile, Upload, UploadId,
};
use rustchat_chat::refusal::Refusal;

fn info(rng: &mut StdRng) -> FileInfo {
    let mut info = FileInfo::new(&text(rng), rng.random(), rng.random());
    info.width = rng.random();
    info.height = rng.random();
    info
}

pub(super) fn limits(rng: &mut StdRng) -> FileLimits {
    FileLimits { file_bytes: rng.random(), total_bytes: rng.random(), max_age_s: rng.random() }
}

pub(super) fn range(rng: &mut StdRng) -> FileRange {
    let message = super::parts::pin(rng).message;
    FileRange { message, offset: rng.random(), length: rng.random() }
}

pub(super) fn guest_range(rng: &mut StdRng) -> GuestFileRange {
    GuestFileRange {
        room: conversation(rng),
        seq: seq(rng),
        sha256: rng.random(),
        offset: rng.random(),
        length: rng.random(),
    }
}

pub(super) fn part(rng: &mut StdRng) -> FilePart {
    FilePart { info: some(rng, info), data: blob(rng, 200) }
}

pub(super) fn command(rng: &mut StdRng) -> FileCommand {
    let by = SessionRef { device: device(rng), epoch: rng.random() };
    let upload = UploadId(rng.random());
    match rng.random_range(0..4) {
        0 => FileCommand::Begin(Upload { by, id: upload, to: target(rng), info: info(rng) }),
        1 => FileCommand::Chunk { by, upload, offset: rng.random(), data: blob(rng, 200) },
        2 => FileCommand::Cancel { by, upload },
        _ => FileCommand::Expire(list(rng, 0, conversation)),
    }
}

pub(super) fn shelf(rng: &mut StdRng) -> Shelf {
    let file = some(rng, |rng| StoredFile {
        user: user(rng),
        device: device(rng),
        upload: UploadId(rng.random()),
        info: info(rng),
        at_ms: rng.random(),
        message: some(rng, |rng| range(rng).message),
        conversation: conversation(rng),
        seq: seq(rng),
    });
    let id = conversation(rng);
    Shelf { id, last_seq: seq(rng), removed_upto: seq(rng), file: file.map(Box::new) }
}

pub(super) fn request(rng: &mut StdRng) -> Request {
    let request = small(rng);
    let id = UploadId(rng.random());
    match rng.random_range(0..3) {
        0 => Request::CancelUpload(id),
        1 => Request::File { request, range: range(rng) },
        _ => Request::Upload(UploadPart {
            request,
            id,
            to: target(rng),
            info: info(rng),
            offset: rng.random(),
            data: blob(rng, 200),
            pipelined: rng.random(),
        }),
    }
}

pub(super) fn reply(rng: &mut StdRng) -> Reply {
    let request = small(rng);
    let limit = rng.random();
    let refusal = match rng.random_range(0..11) {
        0 => FileRefusal::Invalid,
        1 => FileRefusal::TooLarge { limit },
        2 => FileRefusal::ClusterFull { limit },
        3 => FileRefusal::TooMany,
        4 => FileRefusal::OverQuota { limit },
        5 => FileRefusal::NoDiskSpace,
        6 => FileRefusal::Other(Refusal::Archived),
        7 | 8 => return Reply::Uploaded { request, stored: limit },
        _ => return Reply::File { request, part: part(rng) },
    };
    Reply::UploadRefused { request, refusal }
}
