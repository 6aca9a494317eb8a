//! Exports a conversation as a timeline, together with the cluster's own events.

mod markdown;
pub mod message_object;
pub mod transcript;

use super::shared::OwnServer;
use super::{Client, ClientError, FileError, FoundUser, SearchError, SearchPart, SearchQuery};
use message_object::{FileObject, naming_files};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
use rustchat_net::survey::{ask_all, read_back};
use rustchat_os::clock::now_ms;
use rustchat_report::NodeReport;
use rustchat_report::event_words::EventLine;
use rustchat_report::story::Story;
use rustchat_report::timeline::Timeline;
use rustchat_wire::message::RoomInfo;
use std::fs::{self, DirBuilder, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;
use std::time::Duration;
use transcript::{ExportFormat, Transcript};

/// How long to wait for the events of a server.
const EVENTS_TIMEOUT: Duration = Duration::from_secs(2);
/// Number of extra messages read before the start time: messages from other clusters may be stored
/// after newer ones.
const LOOK_BACK_MESSAGES: u64 = 256;
const NO_MAJORITY: &str =
    "The cluster had no majority. This is what one server had, which may be behind.";
const LOST: &str = "Some messages were lost with all their copies.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportRequest {
    /// `#ops`, or the name of the other user.
    pub conversation: String,
    pub own_name: String,
    /// Start time in milliseconds of UNIX time; 0 exports from the beginning.
    pub from_ms: u64,
    /// End time, exclusive.
    pub to_ms: u64,
    pub format: ExportFormat,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exported {
    pub messages: u64,
    pub events: u64,
    /// The messages that the cluster has lost, and that may be from the requested time.
    pub lost: u64,
    /// Servers that do not answer. Events that only they know are missing.
    pub silent: Vec<String>,
    /// Messages whose files cannot be had now.
    pub missing_files: Vec<(MessageId, FileError)>,
}

#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("cannot write: {0}")]
    Write(#[from] io::Error),
    #[error(transparent)]
    File(#[from] FileError),
}

/// Writes the pinned messages, and then the timeline, the oldest entries first.
pub async fn export(
    client: &Client,
    request: &ExportRequest,
    out: &mut impl Write,
) -> Result<Exported, ExportError> {
    write_timeline(client, request, out, None).await
}

/// Saves the messages' files in `directory`, if there is one.
async fn write_timeline(
    client: &Client,
    request: &ExportRequest,
    out: &mut impl Write,
    directory: Option<FileDirectory<'_>>,
) -> Result<Exported, ExportError> {
    let Scope { id, visible_from, topic, other, pins } =
        find(client, &request.conversation).await?;
    // Timestamps never decrease unless the other user belongs to another cluster.
    let is_ordered = other.as_ref().is_none_or(|other| !other.name.contains('@'));
    let times = request.from_ms..request.to_ms;
    let (events, silent) = events(client, request.from_ms, request.format).await;
    let mut events = events.into_iter().filter(|event| times.contains(&event.at_ms)).peekable();
    let mut transcript =
        Transcript::new(request.format, &request.conversation).read_by(&request.own_name);
    out.write_all(transcript.head(request.from_ms, request.to_ms.min(now_ms())).as_bytes())?;
    if client.is_read_only() && request.format == ExportFormat::Markdown {
        out.write_all(transcript.caveat(NO_MAJORITY).as_bytes())?;
    }
    let is_wanted = directory.is_some() || request.format == ExportFormat::Json;
    let mut files = Files { client, is_wanted, directory, missing: Vec::new() };
    let pins = match pins {
        Some(pins) => client.pinned_texts(id, pins).await?,
        None => client.pins(id).await?,
    };
    for run in &pins {
        files.add(run, &mut transcript).await?;
    }
    let pins = pins.iter().map(|run| (run, author(run, other.as_ref(), &request.own_name)));
    out.write_all(transcript.pins(pins).as_bytes())?;
    let mut exported = Exported { silent, ..Exported::default() };
    let mut next = first(client, request).await?.max(visible_from);
    let mut has_begun = false;
    let mut is_over = false;
    let mut has_passed_end = false;
    while !is_over {
        let page = client
            .history(id, SeqRange::new(next, next + limits::FETCH_MESSAGES - 1), false)
            .await?;
        // A lost message has the time of a later one, so it may be from before the end.
        let has_own_time = |run: &Run| !run.is_placeholder() && !run.is_lost();
        let is_late = |run: &Run| is_ordered && has_own_time(run) && run.at_ms >= request.to_ms;
        for run in &page {
            has_passed_end |= is_late(run);
            if run.is_lost() && run.at_ms >= request.from_ms && !has_passed_end {
                exported.lost += run.count();
            }
        }
        is_over = page.last().is_none_or(is_late);
        next = page.last().map_or(next, |last| last.last_seq() + 1);
        let runs = page.iter().filter(|run| !run.is_placeholder());
        if !has_begun && let Some(first) = runs.clone().next() {
            // Skip the events from before the conversation began.
            while events.next_if(|event| event.at_ms < first.at_ms).is_some() {}
            has_begun = true;
        }
        for run in runs.filter(|run| times.contains(&run.at_ms)) {
            while let Some(event) = events.next_if(|event| event.at_ms <= run.at_ms) {
                out.write_all(transcript.event(&event).as_bytes())?;
                exported.events += 1;
            }
            for seq in transcript.unknown_subjects(run) {
                if let Some(subject) = acknowledged(client, id, seq).await {
                    transcript
                        .recall(&subject, author(&subject, other.as_ref(), &request.own_name));
                }
            }
            let author = author(run, other.as_ref(), &request.own_name);
            files.add(run, &mut transcript).await?;
            out.write_all(transcript.run(run, author).as_bytes())?;
            let changes = run.bodies.iter().filter(|body| body.is_change()).count() as u64;
            exported.messages += run.count() - changes;
        }
    }
    if has_begun {
        for event in events {
            out.write_all(transcript.event(&event).as_bytes())?;
            exported.events += 1;
        }
    }
    out.write_all(transcript.finish().as_bytes())?;
    out.write_all(transcript.missing_topic(&topic).as_bytes())?;
    if exported.lost > 0 && request.format == ExportFormat::Markdown {
        write!(out, "\n{}", transcript.caveat(LOST))?;
    }
    out.flush()?;
    Ok(Exported { missing_files: files.missing, ..exported })
}

/// Like [`export`], into a new file that only this user can read. Deletes the file if the export
/// fails.
pub async fn export_to(
    client: &Client,
    request: &ExportRequest,
    file: &Path,
) -> Result<Exported, ExportError> {
    write_file(client, request, file, None).await
}

/// Like [`export_to`], and saves the messages' files in a new directory that only this user can
/// read. The timeline links to them.
pub async fn export_with_files(
    client: &Client,
    request: &ExportRequest,
    file: &Path,
    directory: &Path,
) -> Result<Exported, ExportError> {
    DirBuilder::new().mode(0o700).create(directory).map_err(|why| match why.kind() {
        io::ErrorKind::AlreadyExists => FileError::Exists(directory.to_owned()),
        _ => FileError::writing(directory, &why),
    })?;
    let directory = FileDirectory { path: directory, timeline: file };
    let exported = write_file(client, request, file, Some(directory)).await;
    if exported.is_err() {
        drop(fs::remove_dir_all(directory.path));
    }
    exported
}

async fn write_file(
    client: &Client,
    request: &ExportRequest,
    file: &Path,
    directory: Option<FileDirectory<'_>>,
) -> Result<Exported, ExportError> {
    let named = |why: io::Error| io::Error::new(why.kind(), format!("{}: {why}", file.display()));
    let new = File::options().write(true).create_new(true).mode(0o600).open(file).map_err(named)?;
    let exported = write_timeline(client, request, &mut BufWriter::new(new), directory).await;
    if exported.is_err() {
        // A partial file could be mistaken for a complete one.
        drop(fs::remove_file(file));
    }
    exported
}

#[derive(Clone, Copy)]
struct FileDirectory<'a> {
    path: &'a Path,
    timeline: &'a Path,
}

impl FileDirectory<'_> {
    /// Relative if the file is below the timeline's directory, so that both can be moved together.
    fn link_to(self, file: &Path) -> Option<String> {
        let file = std::path::absolute(file).ok()?;
        let timeline = std::path::absolute(self.timeline).ok()?;
        Some(file.strip_prefix(timeline.parent()?).unwrap_or(&file).display().to_string())
    }
}

/// Finds the files of the exported messages.
struct Files<'a> {
    client: &'a Client,
    /// Otherwise the line that names a file is all that the timeline has of it.
    is_wanted: bool,
    directory: Option<FileDirectory<'a>>,
    missing: Vec<(MessageId, FileError)>,
}

impl Files<'_> {
    async fn add(&mut self, run: &Run, transcript: &mut Transcript) -> Result<(), FileError> {
        if !self.is_wanted {
            return Ok(());
        }
        for message in naming_files(run) {
            // A pinned message comes twice.
            if transcript.files.contains_key(&message) {
                continue;
            }
            match self.fetch(message).await {
                Ok(file) => drop(transcript.files.insert(message, file)),
                Err(FileError::NoFile | FileError::NoMessage) => {}
                Err(
                    why @ (FileError::Write { .. }
                    | FileError::Client(ClientError::Timeout | ClientError::Closed)),
                ) => return Err(why),
                Err(why) => self.missing.push((message, why)),
            }
        }
        Ok(())
    }

    async fn fetch(&self, message: MessageId) -> Result<FileObject, FileError> {
        let download = self.client.download(message).await?;
        let mut file = FileObject::of(download.info());
        if let Some(directory) = self.directory {
            file.path = directory.link_to(&download.save(directory.path).await?);
        }
        Ok(file)
    }
}

struct Scope {
    id: ConversationId,
    /// Seq of the first message that the user may see.
    visible_from: Seq,
    /// Empty if there is none.
    topic: String,
    /// The other user, in a direct conversation.
    other: Option<FoundUser>,
    /// Set in a room that the user has not joined, whose pins the client does not follow.
    pins: Option<Vec<Pin>>,
}

/// Finds a room, or the conversation with a user, by name.
async fn find(client: &Client, name: &str) -> Result<Scope, ClientError> {
    let unknown = ClientError::Refused(Refusal::NoSuchConversation);
    if let Some(title) = name.strip_prefix('#') {
        let rooms = client.rooms(title).await?;
        let mut room = rooms.into_iter().find(|room| room.title == title).ok_or(unknown)?;
        let mut pins = None;
        if room.room.as_ref().is_some_and(|room| !room.role.is_present()) {
            match client.preview_room(room.id).await {
                Ok(preview) => (room, pins) = (preview.room, Some(preview.pins)),
                // Such a server rejects the first read, unless the user may read the room.
                Err(ClientError::Refused(Refusal::OldServers)) => {}
                Err(error) => return Err(error),
            }
        }
        let RoomInfo { visible_from, topic, .. } = room.room.unwrap_or_default();
        return Ok(Scope { id: room.id, visible_from, topic, other: None, pins });
    }
    let other = client.lookup(name).await?;
    let id = other.conversation.ok_or(unknown)?;
    Ok(Scope { id, visible_from: Seq::FIRST, topic: String::new(), other: Some(other), pins: None })
}

/// The seq at which reading starts. Found by a search for the last message before the start time.
async fn first(client: &Client, request: &ExportRequest) -> Result<Seq, ClientError> {
    if request.from_ms == 0 {
        return Ok(Seq::FIRST);
    }
    let last = SearchQuery {
        place: request.conversation.clone(),
        before_ms: request.from_ms,
        limit: 1,
        ..SearchQuery::default()
    };
    let mut search = client.search(last).await?;
    while let Some(part) = search.next().await {
        match part {
            Ok(SearchPart::Found { runs, .. }) => {
                if let Some(run) = runs.first() {
                    return Ok(run.first_seq.saturating_sub(LOOK_BACK_MESSAGES).max(Seq::FIRST));
                }
            }
            Err(SearchError::Client(error)) => return Err(error),
            // There is no earlier message, or the server cannot search.
            Ok(SearchPart::End { .. }) | Err(SearchError::Older | SearchError::Unsupported) => {
                break;
            }
        }
    }
    Ok(Seq::FIRST)
}

/// Reads an urgent message from before the export's start, with the text of a long alert after it.
/// If that fails, the entry of its acknowledgement gives only its seq.
async fn acknowledged(client: &Client, id: ConversationId, seq: Seq) -> Option<Run> {
    let runs = client.history(id, SeqRange::new(seq, seq.next()), false).await.ok()?;
    runs.into_iter().find(|run| run.first_seq == seq && !run.is_placeholder())
}

fn author<'a>(run: &'a Run, other: Option<&'a FoundUser>, own_name: &'a str) -> &'a str {
    match other {
        _ if run.is_in_room() => &run.sender_name,
        // An administrator changed the room.
        None => "",
        Some(other) if other.user == run.sender => &other.name,
        Some(_) => own_name,
    }
}

/// The cluster's events from this time on, the oldest first, and the servers that do not answer.
/// There are none for a guest of another cluster, who cannot reach the servers.
async fn events(
    client: &Client,
    from_ms: u64,
    format: ExportFormat,
) -> (Vec<EventLine>, Vec<String>) {
    let Some(OwnServer { address, security, .. }) = client.served_by() else {
        return Default::default();
    };
    let rows = ask_all(vec![address], EVENTS_TIMEOUT, Some(0), security).await;
    let mut timeline = Timeline::of_whole_past();
    for row in &rows {
        timeline.add_events(row);
    }
    read_back(&rows, &mut timeline, from_ms, EVENTS_TIMEOUT, security).await;
    let answers = rows.iter().filter_map(NodeReport::fresh);
    let voters = answers.map(|status| status.voters).max();
    let silent = rows.iter().filter(|row| row.fresh().is_none()).map(NodeReport::name);
    let story = Story::of(&timeline, voters.unwrap_or(0));
    // The reader of a post-mortem wants to know when the chat was down, not who voted.
    let lines = match format {
        ExportFormat::Json => story.lines().cloned().collect(),
        ExportFormat::Markdown | ExportFormat::Text => story.outcomes().cloned().collect(),
    };
    (lines, silent.collect())
}
