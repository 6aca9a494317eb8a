//! Finds a user's messages in the history, to export or delete them. Each request does a bounded
//! part and returns where the next one continues.

use super::changes::{change, refused, submit, version};
use super::lists::title;
use crate::caller::Caller;
use crate::reply::{AdminError, Reply};
use rustchat_admin_api::progress::Progress;
use rustchat_admin_api::users::{Erased, Exported, ExportedFile, FileEntry, MessageEntry};
use rustchat_admin_api::{Answer, List, Page};
use rustchat_chat::command::{AccountCommand, Erase, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{
    ChangeId, ConversationId, DeviceId, MessageId, ONLY_GROUP, Seq, SeqRange, UserId,
};
use rustchat_chat::limits::{FILE_PART, OWNER_ANSWER_TIME};
use rustchat_chat::messages::visibility::Visibility;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::printable_json;
use rustchat_chat::text::time::rfc3339;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminServices;
use rustchat_server::history::HistoryError;
use rustchat_wire::files::FileRange;
use serde_json::json;
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// A request ends after this time, well before its caller gives up.
const REQUEST_TIME: Duration = Duration::from_secs(5);
/// An export's answer ends after this many bytes; callers accept 1 MiB.
const ANSWER_BYTES: usize = 512 * 1024;
/// Maximum number of messages in one read, and so of deletions in one log entry, which delays all
/// other entries.
const BATCH: u64 = 256;
/// Maximum bytes in one read.
const READ_BYTES: usize = 256 * 1024;

/// A walk through all conversations in which a user may have written.
struct Scan<'a> {
    admin: &'a AdminServices,
    /// The remaining conversations, each with the seqs still to scan.
    remaining: VecDeque<(ConversationId, SeqRange)>,
    /// Number of seqs in all of the user's conversations, including those of earlier requests.
    total: u64,
    until: Instant,
    /// Some messages were lost, so their senders are unknown.
    is_incomplete: bool,
}

impl<'a> Scan<'a> {
    fn new(
        admin: &'a AdminServices,
        user: UserId,
        after: Option<&str>,
    ) -> Result<Self, AdminError> {
        let parse = |text: &str| {
            let (id, seq) = text.split_once('-')?;
            Some((ConversationId::parse(id)?, seq.parse::<Seq>().ok()?))
        };
        let position = after.map_or(Some((ConversationId::default(), Seq::FIRST)), parse);
        let (first, seq) = position
            .ok_or_else(|| AdminError::malformed("`after` must be a page's `next` value"))?;
        let (remaining, total) = admin.server.state.read(|r| {
            let range = |id| {
                let from = if id == first { seq } else { Seq::FIRST };
                (id, SeqRange::new(from, r.state.last_seq(id).unwrap_or_default()))
            };
            let all = r.state.conversations_ever_used_by(user);
            let total = all.iter().filter_map(|id| r.state.last_seq(*id)).map(|seq| seq.0).sum();
            (all.range(first..).copied().map(range).collect(), total)
        });
        Ok(Self {
            admin,
            remaining,
            total,
            until: Instant::now() + REQUEST_TIME,
            is_incomplete: false,
        })
    }

    /// The next messages, of all senders. `None` at the end, or when the time is up.
    async fn read(&mut self) -> Result<Option<(ConversationId, Vec<Run>)>, AdminError> {
        if Instant::now() >= self.until {
            return Ok(None);
        }
        let Some(&(id, SeqRange { from, to: last })) = self.remaining.front() else {
            return Ok(None);
        };
        let from = from.max(self.admin.server.state.read(|r| r.state.removed_upto(id)) + 1);
        let to = last.min(from.saturating_add(BATCH - 1));
        let runs = self.admin.history.runs(id, SeqRange::new(from, to), READ_BYTES).await;
        let runs = runs.map_err(|why| unreadable(&why))?;
        self.is_incomplete |= runs.iter().any(Run::is_lost);
        let reached = runs.last().map_or(to, Run::last_seq);
        self.remaining.pop_front();
        if reached < last {
            self.remaining.push_front((id, SeqRange::new(reached + 1, last)));
        }
        // The store may answer from memory, and other tasks must get their turn.
        tokio::task::yield_now().await;
        Ok(Some((id, runs)))
    }

    fn progress(&self, text: &str) -> Progress {
        let left: u64 =
            self.remaining.iter().map(|(_, seqs)| seqs.to.0.saturating_sub(seqs.from.0)).sum();
        Progress::part(text, self.total.saturating_sub(left), self.total)
    }

    /// The position at which the next request continues.
    fn next_position(&self) -> Option<String> {
        self.remaining.front().map(|(id, seqs)| format_position(*id, seqs.from))
    }
}

fn unreadable(why: &HistoryError) -> AdminError {
    AdminError::unavailable(format!("the history cannot be read: {why}"))
}

fn format_position(id: ConversationId, seq: Seq) -> String {
    format!("{id}-{seq}")
}

/// A page of what a user wrote in rooms, and of both sides of their direct conversations.
pub(crate) async fn export(
    admin: &AdminServices,
    user: UserId,
    after: Option<&str>,
) -> Reply<Exported> {
    let server = &admin.server;
    let answer = |messages: Vec<MessageEntry>, next: Option<String>, incomplete: bool| {
        let text = format!("messages read: {}", messages.len());
        Answer::done(text)
            .with(Exported { page: Page { entries: List(messages), next }, incomplete })
    };
    let mut scan = Scan::new(admin, user, after)?;
    let mut messages = Vec::new();
    let mut bytes = 0;
    while let Some((id, mut runs)) = scan.read().await? {
        let subjects = admin.history.subjects(Visibility::All, id, runs.clone()).await;
        Visibility::All.redact(&mut runs, &subjects.map_err(|why| unreadable(&why))?);
        let is_direct = server.state.read(|r| r.state.conversation(id).is_some());
        for run in runs.iter().filter(|run| is_direct || run.sender == user) {
            for (offset, body) in (0..).zip(&run.bodies) {
                if bytes >= ANSWER_BYTES {
                    return Ok(answer(
                        messages,
                        Some(format_position(id, run.first_seq + offset)),
                        scan.is_incomplete,
                    ));
                }
                let message = server.state.read(|r| message(&r.state, run, offset, body));
                bytes += printable_json(&json!(message).to_string()).len();
                messages.push(message);
            }
        }
    }
    Ok(answer(messages, scan.next_position(), scan.is_incomplete))
}

fn message(chat: &Chat, run: &Run, offset: u64, body: &Body) -> MessageEntry {
    let kind = match body.kind {
        _ if run.is_lost() => "lost",
        BodyKind::Text => "text",
        BodyKind::Note => "note",
        BodyKind::Edit => "edit",
        BodyKind::Deletion => "deletion",
        BodyKind::Reaction => "reaction",
        BodyKind::Deleted => "deleted",
        _ => "other",
    };
    let file = chat.file_of(run.id(offset)).and_then(|shelf| shelf.file.as_ref());
    MessageEntry {
        file: file.map(|file| FileEntry {
            name: file.info.name.clone(),
            size: file.info.size,
            sha256: hex::encode(file.info.sha256),
        }),
        at: rfc3339(run.at_ms),
        conversation: run.conversation.to_string(),
        from: chat.name_of(run.sender),
        id: run.id(offset).to_string(),
        kind: kind.to_owned(),
        refers_to: body.refers_to.map(|id| id.to_string()),
        seq: run.first_seq + offset,
        text: (body.has_content() || body.has_reason())
            .then(|| String::from_utf8_lossy(body.data()).into_owned()),
        to: title(chat, run.sender, run.conversation),
    }
}

/// A part of the file of a message in the user's export.
pub(crate) async fn export_file(
    admin: &AdminServices,
    user: UserId,
    message: &str,
    offset: u64,
) -> Reply<ExportedFile> {
    let message = MessageId::parse(message);
    let message =
        message.ok_or_else(|| AdminError::malformed("`message` must be a message's ID"))?;
    let is_exported = admin.server.state.read(|r| {
        let mut file = r.state.file_of(message).into_iter().flat_map(|shelf| &shelf.file);
        file.any(|file| {
            let direct = r.state.conversation(file.conversation);
            file.user == user || direct.is_some_and(|direct| direct.row.members.contains(&user))
        })
    });
    let mut data = String::new();
    if is_exported {
        let range = FileRange { message, offset, length: FILE_PART as u32 };
        let part = admin.read_file(range).await;
        data = hex::encode(part.map_err(|why| AdminError::unavailable(why.to_string()))?.data);
    }
    Ok(Answer::done(format!("bytes read: {}", data.len() / 2)).with(ExportedFile { data }))
}

/// Disables a user, so that they cannot write, and deletes a page of their messages.
pub(crate) async fn erase(
    admin: &AdminServices,
    user: UserId,
    after: Option<&str>,
    caller: &Caller,
) -> Reply<Erased> {
    let server = &admin.server;
    // Erase nothing if the user could not be deleted afterwards.
    server.state.read(|r| match r.state.link_without_renames() {
        Some(_) => Err(refused(&r.state, Refusal::NoRenamesThere)),
        None => Ok(()),
    })?;
    change(server, user, UserAction::Disable).await?;
    let mut erased = Erased::default();
    if after.is_none() {
        for (room, messages) in server.state.read(|r| r.state.unplaced_of(user)) {
            for batch in messages.chunks(BATCH as usize) {
                caller.report(Progress::step("deleting messages that wait for a linked cluster"));
                erase_batch(server, user, room, batch.to_vec(), &mut erased).await?;
            }
        }
    }
    // The state may be ahead of the store, and the scan must see the user's last messages.
    let current = server.node.read_barrier().await;
    current.map_err(|_| AdminError::no_majority())?;
    let mut scan = Scan::new(admin, user, after)?;
    let mut remnants = BTreeSet::new();
    while let Some((conversation, runs)) = scan.read().await? {
        caller.report(scan.progress("deleting messages"));
        let messages = server.state.read(|r| erasable(&r.state, &runs, user, &mut erased));
        admin.find_remnants(conversation, &messages, &mut remnants).await;
        erase_batch(server, user, conversation, messages, &mut erased).await?;
    }
    erased.remnants = remnants.iter().map(ToString::to_string).collect();
    erased.incomplete = scan.is_incomplete;
    erased.next = scan.next_position();
    Ok(Answer::done(format!("messages deleted: {}", erased.deleted)).with(erased))
}

/// Deletes messages of one conversation, and adds to `erased` what has become of them.
async fn erase_batch(
    server: &ServerHandle,
    user: UserId,
    conversation: ConversationId,
    messages: Vec<MessageId>,
    erased: &mut Erased,
) -> Result<(), AdminError> {
    if messages.is_empty() {
        return Ok(());
    }
    let name = server.state.read(|r| title(&r.state, user, conversation));
    let is_futile = server.state.read(|r| {
        !r.state.supports(Feature::FullDeletions) && r.state.may_erase(user, conversation).is_err()
    });
    if is_futile {
        erased.kept_in.insert(name);
        return Ok(());
    }
    let device = server.state.read(|r| r.state.eraser_of(user));
    let device = device.unwrap_or_else(|| DeviceId(rand::random()));
    let sent = server.state.read(|r| r.state.sent(device, ONLY_GROUP).cloned()).unwrap_or_default();
    let version = version(server, user);
    let change = ChangeId(rand::random());
    let erase = Erase { user, version, change, device, conversation, messages };
    submit(server, AccountCommand::Erase(erase.clone()), |chat| chat.erase_outcome(&erase)).await?;
    // An owner that has left the previous batch unanswered is not waited for again.
    let is_silent =
        sent.unplaced.iter().any(|range| range.room == conversation && range.refusal.is_none());
    let limit = if is_silent { Duration::ZERO } else { OWNER_ANSWER_TIME };
    let count =
        server.propose_until(&[], limit, |chat| chat.erased_count(&erase, sent.last_number));
    let Some(count) = count.await else {
        erased.waiting_in.insert(name);
        return Ok(());
    };
    erased.deleted += count;
    if count < erase.messages.len() {
        erased.kept_in.insert(name);
    }
    Ok(())
}

/// The user's messages, edits and reactions that still have their content, and their notes and
/// deletions with a topic or a reason. Records in `erased` where a reason must stay.
fn erasable(chat: &Chat, runs: &[Run], user: UserId, erased: &mut Erased) -> Vec<MessageId> {
    let mut ids = Vec::new();
    for run in runs.iter().filter(|run| run.sender == user) {
        for (id, body) in (0..).map(|offset| run.id(offset)).zip(&run.bodies) {
            let is_note = chat.is_deletable_note(run.conversation, id) && Note::has_free_text(body);
            if body.has_reason() && !chat.can_delete_reasons(run.conversation) {
                erased.kept_in.insert(title(chat, user, run.conversation));
            } else if is_note || (run.is_from_device() && (body.has_content() || body.has_reason()))
            {
                ids.push(id);
            }
        }
    }
    ids
}
