//! Answers a client's requests for threads and reply counts, and finds the threads of its replies.

use super::futile::{Change, Checked, Placed};
use crate::history::{History, HistoryError, Locator, PARALLEL_READS, PLACING_TIME};
use crate::history::{Root, ThreadFinder, last_writers};
use crate::state_reader::StateReader;
use futures::{StreamExt, TryStreamExt, stream};
use rustchat_chat::ids::{ConversationId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::{ReadAccess, Visibility};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{CountReplies, FetchThread, Reply, ReplyCount, ReplyCounts, Thread};
use tokio::time::{Instant, timeout_at};

/// Messages of a thread are read together if no more than this many others lie between them.
const SKIPPED_SEQS: u64 = 4;
/// Writers that a reply count names.
const LAST_WRITERS: usize = 3;

/// Looks up the threads of a device's replies and deletions, and the originals of its edits, as far
/// as the history answers in time.
pub(super) async fn place(
    history: &History,
    state: &StateReader,
    user: UserId,
    changes: &[Change],
) -> Checked {
    let mut checked = Checked::default();
    let mut finder = ThreadFinder::new(history);
    let deadline = Instant::now() + PLACING_TIME;
    for change in changes {
        let Some(id) = state.read(|r| change.conversation(&r.state, user)) else { continue };
        let number = change.number;
        if change.kind == BodyKind::Edit {
            let found = timeout_at(deadline, finder.body(change.message)).await;
            checked.edited.push((number, found.ok().and_then(Result::ok).flatten()));
        } else if change.is_reply() {
            let found = timeout_at(deadline, finder.thread(id, change.message)).await;
            let thread = found.ok().and_then(Result::ok);
            let is_room = state.read(|r| r.state.room(id).is_some());
            checked.has_unplaced_reply |=
                is_room && thread.as_ref().is_none_or(|it| it.is_incomplete);
            let placed = thread.map(|it| Placed { number, root: it.root.id, writers: it.writers });
            checked.placed.extend(placed);
        } else if change.kind == BodyKind::Deletion
            && let Ok(Ok(root)) = timeout_at(deadline, finder.root(id, change.message)).await
            && root.id != change.message
        {
            checked.placed.push(Placed { number, root: root.id, writers: Vec::new() });
        }
    }
    checked
}

/// The messages that a user may read now: their visibility, and their seqs.
fn readable(
    state: &StateReader,
    access: ReadAccess,
    id: ConversationId,
) -> Result<(Visibility, SeqRange), Refusal> {
    state.read(|r| {
        let visibility = access.visibility(&r.state, id)?;
        let first = visibility.first_seq().max(r.state.removed_upto(id).next());
        Ok((visibility, SeqRange::new(first, r.state.last_seq(id).unwrap_or_default())))
    })
}

const fn refused(request: u32, refusal: Refusal) -> Reply {
    Reply::RequestRefused { request, refusal, text: String::new() }
}

/// A page of a thread.
pub(crate) async fn thread(
    history: &History,
    state: &StateReader,
    access: ReadAccess,
    fetch: FetchThread,
) -> Result<Reply, HistoryError> {
    let FetchThread { request, conversation: id, message, after } = fetch;
    let (visibility, visible) = match readable(state, access, id) {
        Ok(readable) => readable,
        Err(why) => return Ok(refused(request, why)),
    };
    let root = history.root_of(&mut Locator::default(), id, message).await?;
    let mut threads = history.threads(id, &[root], visible.to).await?;
    let replies = threads.replies.remove(&root.id).unwrap_or_default();
    let all = root.seq.into_iter().chain(replies.iter().map(|run| run.first_seq));
    let mut seqs: Vec<Seq> = all.filter(|seq| visible.contains(*seq)).collect();
    if seqs.is_empty() && !threads.is_incomplete {
        return Ok(refused(request, Refusal::NoSuchMessage));
    }
    seqs.retain(|seq| *seq > after);
    let mut runs = read_messages(history, id, &seqs).await?;
    let changes = history.changes_of(visibility, &mut runs, visible.to).await?;
    let more_after = runs.last().map(Run::last_seq).filter(|end| Some(end) < seqs.last());
    runs.extend(changes);
    let user = access.user;
    let is_following = state.read(|r| {
        let has_written = r.state.owner(root.id.device) == Some(user)
            || last_writers(&replies, limits::THREAD_WRITERS).contains(&user);
        r.state.room(id).is_none_or(|room| {
            room.reader(user).is_some_and(|member| member.follows(root.id, has_written))
        })
    });
    // The user may have left the room during the reads.
    if let Err(why) = readable(state, access, id) {
        return Ok(refused(request, why));
    }
    let is_incomplete = threads.is_incomplete;
    let upto = visible.to;
    let root = root.id;
    Ok(Reply::Thread(Thread { request, root, runs, more_after, upto, is_following, is_incomplete }))
}

/// The messages at the first of these seqs, as many as fit into a page.
async fn read_messages(
    history: &History,
    id: ConversationId,
    seqs: &[Seq],
) -> Result<Vec<Run>, HistoryError> {
    let page = &seqs[..seqs.len().min(limits::FETCH_MESSAGES as usize)];
    let clusters = page.chunk_by(|earlier, later| later.since(*earlier) <= SKIPPED_SEQS + 1);
    let spans = clusters.filter_map(|seqs| Some(SeqRange::new(*seqs.first()?, *seqs.last()?)));
    let mut reads = stream::iter(Vec::from_iter(spans))
        .map(|span| async move {
            history.runs(id, span, limits::PAGE_BYTES).await.map(|found| (span, found))
        })
        .buffered(PARALLEL_READS);
    let mut runs = Vec::new();
    let mut bytes = 0;
    while let Some((span, found)) = reads.try_next().await? {
        for run in &found {
            for (offset, (seq, body)) in run.messages().enumerate() {
                if bytes >= limits::PAGE_BYTES {
                    return Ok(runs);
                }
                if page.binary_search(&seq).is_ok() {
                    bytes += body.size();
                    runs.push(run.part(offset, 1));
                }
            }
        }
        if found.last().is_some_and(|run| run.last_seq() < span.to) {
            break;
        }
    }
    Ok(runs)
}

/// The sizes of the threads that begin in a range of seqs.
pub(crate) async fn reply_counts(
    history: &History,
    state: &StateReader,
    access: ReadAccess,
    count: CountReplies,
) -> Result<Reply, HistoryError> {
    let CountReplies { request, conversation: id, from, to } = count;
    let visible = match readable(state, access, id) {
        Ok((_, visible)) => visible,
        Err(why) => return Ok(refused(request, why)),
    };
    if to.since(from) >= limits::FETCH_MESSAGES {
        return Ok(refused(request, Refusal::Protocol));
    }
    let roots =
        roots_in(history, id, SeqRange::new(from.max(visible.from), to.min(visible.to))).await?;
    let mut found = history.threads(id, &roots, visible.to).await?;
    let threads = roots.iter().filter_map(|root| {
        let mut replies = found.replies.remove(&root.id)?;
        replies.retain(|run| run.bodies.iter().all(|body| body.kind == BodyKind::Text));
        Some(ReplyCount {
            seq: root.seq?,
            root: root.id,
            replies: replies.len() as u64,
            last_at_ms: replies.last()?.at_ms,
            writers: last_writers(&replies, LAST_WRITERS),
        })
    });
    let threads = threads.collect();
    let is_incomplete = found.is_incomplete;
    Ok(Reply::ReplyCounts(ReplyCounts { request, threads, upto: visible.to, is_incomplete }))
}

/// The messages among these seqs that can begin a thread.
async fn roots_in(
    history: &History,
    id: ConversationId,
    mut seqs: SeqRange,
) -> Result<Vec<Root>, HistoryError> {
    let mut roots = Vec::new();
    while !seqs.is_empty() {
        let runs = history.runs(id, seqs, limits::PAGE_BYTES).await?;
        seqs.from = runs.last().map_or(seqs.to, Run::last_seq).next();
        for run in &runs {
            for (seq, body) in run.messages() {
                let message = run.id(seq.since(run.first_seq));
                let is_root = !body.is_change()
                    && body.thread_parent().is_none()
                    && !(body.is_deleted()
                        && history.thread_of_deleted(id, message).await?.is_some());
                roots.extend(is_root.then_some(Root { id: message, seq: Some(seq) }));
            }
        }
    }
    Ok(roots)
}
