//! Entries with files.

use super::{Sample, SampleEntry, device, user};
use bytes::Bytes;
use rustchat_chat::command::{Command, SessionRef, Target};
use rustchat_chat::files::{FileCommand, FileInfo, Shelf, Upload, UploadId};
use rustchat_chat::ids::{Format, Seq};
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_chat::messages::Body;
use rustchat_wire::stored;

/// Bytes that cannot be compressed.
pub fn noise(seed: u8, length: usize) -> Bytes {
    let mut bytes = vec![0; length];
    blake3::Hasher::new().update(&[seed]).finalize_xof().fill(&mut bytes);
    bytes.into()
}

/// The bodies in a page of a shelf's history.
pub fn chunks(page: Vec<(Seq, Bytes)>) -> Vec<Bytes> {
    let runs = page.into_iter().flat_map(|(_, value)| stored::decode_runs(value).expect("runs").0);
    runs.flat_map(|run| run.bodies).map(|body| body.data().clone()).collect()
}

impl Sample {
    /// The upload that alice's next message sends.
    fn next_upload(&self) -> (SessionRef, UploadId) {
        let id = UploadId(u128::from(self.number).to_be_bytes());
        (SessionRef { device: device(1), epoch: 1 }, id)
    }

    /// The commands with which alice uploads a file.
    pub fn upload_commands(&self, data: &Bytes) -> Vec<Command> {
        let (by, upload) = self.next_upload();
        let info = FileInfo::new("trace.bin", data.len() as u64, [7; 32]);
        let begin = FileCommand::Begin(Upload { by, id: upload, to: Target::User(user(2)), info });
        let chunks = data.chunks(FILE_CHUNK as usize).zip(0..).map(|(chunk, n)| {
            FileCommand::Chunk { by, upload, offset: n * FILE_CHUNK, data: data.slice_ref(chunk) }
        });
        let files = std::iter::once(begin).chain(chunks).map(Command::Files);
        std::iter::once(Command::SetFormat(Format::CURRENT)).chain(files).collect()
    }

    /// An entry in which alice sends her upload to bob.
    fn send_upload(&mut self) -> SampleEntry {
        self.send_bodies(vec![Body::of_upload(self.next_upload().1, "", None)])
    }

    /// Entries in which alice sends a file to bob, with so many commands in each.
    pub fn send_file(&mut self, data: &Bytes, per_entry: usize) -> Vec<SampleEntry> {
        let commands = self.upload_commands(data);
        let mut entries: Vec<_> = commands.chunks(per_entry).map(|some| self.step(some)).collect();
        entries.push(self.send_upload());
        entries
    }

    /// Entries in which alice cancels one file and sends another, whose chunks share a row.
    pub fn replace_file(&mut self, cancelled: &Bytes, data: &Bytes) -> Vec<SampleEntry> {
        let (by, upload) = self.next_upload();
        let mut commands = self.upload_commands(cancelled);
        commands.push(Command::Files(FileCommand::Cancel { by, upload }));
        commands.extend(self.upload_commands(data));
        vec![self.step(&commands), self.send_upload()]
    }

    /// An entry that deletes alice's message to bob with this number.
    pub fn delete(&mut self, number: u64) -> SampleEntry {
        self.send_bodies(vec![Body::deletion(self.message(number))])
    }

    /// The shelf with the file of alice's message with this number.
    pub fn shelf(&self, number: u64) -> Shelf {
        self.state.file_of(self.message(number)).expect("a file").clone()
    }
}
