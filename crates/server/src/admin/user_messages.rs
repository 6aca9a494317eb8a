//! Finds a user's messages in the history, to export or delete them. Each request does a bounded
//! part and returns where the next one continues.

use super::reply::AdminError;
use super::user_lists::title;
use super::users::{change, refused, submit, version};
use crate::context::ServerContext;
use crate::history::{HistoryError, is_lost};
use rustchat_chat::command::{AccountCommand, Erase, UserAction};
use rustchat_chat::ids::{ChangeId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::message::{
    Body, KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Run,
};
use rustchat_chat::note::Note;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::printable_json;
use rustchat_chat::time::rfc3339;
use rustchat_chat::visibility::Visibility;
use rustchat_wire::stored;
use serde_json::{Value, json};
use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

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
    ctx: &'a ServerContext,
    /// The remaining conversations, each with the first and last seq still to scan.
    left: VecDeque<(ConversationId, u64, u64)>,
    until: Instant,
    /// Some messages were lost, so their senders are unknown.
    is_incomplete: bool,
}

impl<'a> Scan<'a> {
    fn new(ctx: &'a ServerContext, user: UserId, after: Option<&str>) -> Result<Self, AdminError> {
        let parse = |text: &str| {
            let (id, seq) = text.split_once('-')?;
            Some((ConversationId::parse(id)?, seq.parse::<u64>().ok()?))
        };
        let place = after.map_or(Some((ConversationId::default(), 1)), parse);
        let (first, seq) =
            place.ok_or_else(|| AdminError::malformed("`after` must be a page's `next` value"))?;
        let left = ctx.setup.state.read(|r| {
            let range =
                |id| (id, if id == first { seq } else { 1 }, r.state.last_seq(id).unwrap_or(0));
            r.state.conversations_ever_used_by(user).range(first..).copied().map(range).collect()
        });
        Ok(Self { ctx, left, until: Instant::now() + REQUEST_TIME, is_incomplete: false })
    }

    /// The next messages, of all senders. `None` at the end, or when the time is up.
    async fn read(&mut self) -> Result<Option<(ConversationId, Vec<Run>)>, AdminError> {
        let next = self.left.front().filter(|_| Instant::now() < self.until);
        let Some(&(id, from, last)) = next else { return Ok(None) };
        let from = from.max(self.ctx.setup.state.read(|r| r.state.removed_upto(id)) + 1);
        let to = last.min(from.saturating_add(BATCH - 1));
        let runs = if from <= to { runs(self.ctx, id, from, to).await } else { Ok(Vec::new()) };
        let runs = runs.map_err(|why| unreadable(&why))?;
        self.is_incomplete |= runs.iter().any(is_lost);
        let reached = runs.last().map_or(to, Run::last_seq);
        self.left.pop_front();
        if reached < last {
            self.left.push_front((id, reached + 1, last));
        }
        // The store may answer from memory, and other tasks must get their turn.
        tokio::task::yield_now().await;
        Ok(Some((id, runs)))
    }

    /// The position at which the next request continues.
    fn next_position(&self) -> Option<String> {
        self.left.front().map(|(id, seq, _)| place(*id, *seq))
    }
}

fn unreadable(why: &HistoryError) -> AdminError {
    AdminError::unavailable(format!("the history cannot be read: {why}"))
}

fn place(id: ConversationId, seq: u64) -> String {
    format!("{id}-{seq}")
}

/// The first messages between two seqs, both included.
async fn runs(
    ctx: &ServerContext,
    id: ConversationId,
    from: u64,
    to: u64,
) -> Result<Vec<Run>, HistoryError> {
    let mut all = Vec::new();
    for (_, value) in ctx.history.page(id, from, to, READ_BYTES).await? {
        let (runs, _) = stored::decode_runs(value)?;
        for run in runs.iter().filter(|run| run.first_seq <= to && run.last_seq() >= from) {
            let first = run.first_seq.max(from);
            all.push(run.part((first - run.first_seq) as usize, (to + 1 - first) as usize));
        }
    }
    Ok(all)
}

/// A page of what a user wrote in rooms, and of both sides of their direct conversations.
pub(super) async fn export(
    ctx: &ServerContext,
    user: UserId,
    after: Option<&str>,
) -> Result<Value, AdminError> {
    let answer = |messages: Vec<Value>, next: Option<String>, incomplete: bool| {
        let text = format!("messages read: {}", messages.len());
        json!({ "incomplete": incomplete, "messages": messages, "next": next, "text": text })
    };
    let mut scan = Scan::new(ctx, user, after)?;
    let mut messages = Vec::new();
    let mut bytes = 0;
    while let Some((id, mut runs)) = scan.read().await? {
        let subjects = ctx.history.subjects(Visibility::All, id, runs.clone()).await;
        Visibility::All.redact(&mut runs, &subjects.map_err(|why| unreadable(&why))?);
        let is_direct = ctx.setup.state.read(|r| r.state.conversation(id).is_some());
        for run in runs.iter().filter(|run| is_direct || run.sender == user) {
            for (offset, body) in (0..).zip(&run.bodies) {
                if bytes >= ANSWER_BYTES {
                    return Ok(answer(
                        messages,
                        Some(place(id, run.first_seq + offset)),
                        scan.is_incomplete,
                    ));
                }
                let message = ctx.setup.state.read(|r| message(&r.state, run, offset, body));
                bytes += printable_json(&message.to_string()).len();
                messages.push(message);
            }
        }
    }
    Ok(answer(messages, scan.next_position(), scan.is_incomplete))
}

fn message(chat: &Chat, run: &Run, offset: u64, body: &Body) -> Value {
    let kind = match body.kind {
        _ if is_lost(run) => "lost",
        KIND_TEXT => "text",
        KIND_NOTE => "note",
        KIND_EDIT => "edit",
        KIND_DELETION => "deletion",
        KIND_REACTION => "reaction",
        KIND_DELETED => "deleted",
        _ => "other",
    };
    json!({
        "at": rfc3339(run.at_ms),
        "conversation": run.conversation.to_string(),
        "from": chat.name_of(run.sender),
        "id": run.id(offset).to_string(),
        "kind": kind,
        "refers_to": body.refers_to.map(|id| id.to_string()),
        "seq": run.first_seq + offset,
        "text": body.has_content().then(|| String::from_utf8_lossy(&body.data)),
        "to": title(chat, run.sender, run.conversation),
    })
}

/// Disables a user, so that they cannot write, and deletes a page of their messages.
pub(super) async fn erase(
    ctx: &ServerContext,
    user: UserId,
    after: Option<&str>,
) -> Result<Value, AdminError> {
    // Erase nothing if the user could not be deleted afterwards.
    ctx.setup.state.read(|r| match r.state.link_without_renames() {
        Some(_) => Err(refused(&r.state, Refusal::NoRenamesThere)),
        None => Ok(()),
    })?;
    change(ctx, user, UserAction::Disable).await?;
    // The state may be ahead of the store, and the scan must see the user's last messages.
    let current = ctx.node.read_barrier().await;
    current.map_err(|_| AdminError::unavailable("no majority answered in time"))?;
    let mut scan = Scan::new(ctx, user, after)?;
    let mut deleted = 0;
    let mut kept_in = BTreeSet::new();
    while let Some((conversation, runs)) = scan.read().await? {
        let messages = ctx.setup.state.read(|r| erasable(&r.state, &runs, user));
        if messages.is_empty() {
            continue;
        }
        if ctx.setup.state.read(|r| r.state.may_erase(user, conversation)).is_err() {
            kept_in.insert(ctx.setup.state.read(|r| title(&r.state, user, conversation)));
            continue;
        }
        deleted += messages.len();
        let device = ctx.setup.state.read(|r| r.state.eraser_of(user));
        let device = device.unwrap_or_else(|| DeviceId(rand::random()));
        let version = version(ctx, user);
        let change = ChangeId(rand::random());
        let erase = Erase { user, version, change, device, conversation, messages };
        submit(ctx, AccountCommand::Erase(erase.clone()), |chat| chat.erase_outcome(&erase))
            .await?;
    }
    let text = format!("messages deleted: {deleted}");
    Ok(json!({
        "deleted": deleted,
        "incomplete": scan.is_incomplete,
        "kept_in": kept_in,
        "next": scan.next_position(),
        "text": text,
    }))
}

/// The user's messages, edits and reactions that still have their content, and their notes with a
/// topic or a reason.
fn erasable(chat: &Chat, runs: &[Run], user: UserId) -> Vec<MessageId> {
    let mut ids = Vec::new();
    for run in runs.iter().filter(|run| run.sender == user) {
        for (id, body) in (0..).map(|offset| run.id(offset)).zip(&run.bodies) {
            let is_note = chat.is_deletable_note(run.conversation, id) && Note::has_free_text(body);
            if is_note || (run.group == 0 && body.has_content()) {
                ids.push(id);
            }
        }
    }
    ids
}
