//! Random uploads, of which most continue and end in a message.

use super::{conversation, device, links};
use crate::command::{Command, Send, SessionRef, Target};
use crate::files::{FileCommand, FileInfo, FileLimits, Shelf, StoredFile, Upload, UploadId};
use crate::limits::FILE_CHUNK;
use crate::messages::Body;
use crate::space::SpaceCommand;
use crate::state::State;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom;

pub(super) fn command(rng: &mut StdRng, state: &State) -> Command {
    let files = state.shelves.rows.values().filter_map(|shelf| Some((shelf, shelf.file.as_ref()?)));
    match (rng.random_range(0..20), files.choose(rng)) {
        (0, _) => Command::Files(FileCommand::Expire(state.shelves.rows.keys().copied().collect())),
        (1, _) => {
            let limits = FileLimits {
                file_bytes: rng.random_range(0..2) * FILE_CHUNK,
                total_bytes: rng.random_range(0..2) * 2 * FILE_CHUNK,
                max_age_s: rng.random_range(0..4),
            };
            let settings = state.meta().space.settings;
            Command::Space(SpaceCommand::SetFileLimits { settings, limits })
        }
        (2..17, Some((shelf, file))) => continuation(rng, state, shelf, file),
        _ => begin(rng, state),
    }
}

fn target(rng: &mut StdRng, state: &State) -> Target {
    if rng.random() {
        Target::Conversation(conversation(rng, state))
    } else {
        Target::User(links::anyone(rng))
    }
}

fn begin(rng: &mut StdRng, state: &State) -> Command {
    let known = state.devices.values().choose(rng).map(|known| &known.row);
    let by = known.map_or(SessionRef { device: device(0), epoch: 0 }, |row| SessionRef {
        device: row.id,
        epoch: row.epoch,
    });
    let size = if rng.random_bool(0.1) { FILE_CHUNK + 1 } else { rng.random_range(0..9) };
    let id = UploadId([rng.random_range(0..12); 16]);
    let info = FileInfo::new("trace.txt", size, [7; 32]);
    Command::Files(FileCommand::Begin(Upload { by, id, to: target(rng, state), info }))
}

/// The next step in the life of a file.
fn continuation(rng: &mut StdRng, state: &State, shelf: &Shelf, file: &StoredFile) -> Command {
    let StoredFile { device, upload, .. } = *file;
    let epoch = state.device(device).map_or(0, |known| known.row.epoch);
    let by = SessionRef { device, epoch };
    let offset = shelf.stored();
    let (to, body) = match file.message {
        Some(message) => (Target::Conversation(file.conversation), Body::deletion(message)),
        None if rng.random_bool(0.1) => return Command::Files(FileCommand::Cancel { by, upload }),
        None if offset < file.info.size && rng.random_bool(0.9) => {
            let data = vec![rng.random(); FILE_CHUNK.min(file.info.size - offset) as usize].into();
            return Command::Files(FileCommand::Chunk { by, upload, offset, data });
        }
        None => (target(rng, state), Body::of_upload(upload, "see this", None)),
    };
    let confirmed = state.sent(device, 0).map_or(0, |sent| sent.last_number);
    let first_number = confirmed + 1;
    Command::Send(Send { device, epoch, group: 0, first_number, confirmed, to, bodies: vec![body] })
}
