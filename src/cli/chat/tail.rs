//! `rustchat chat --tail [CONVERSATION]`: prints unread messages, then new ones as they arrive,
//! until stopped. Printed messages are not printed again, and by default count as read.

use super::args::ChatArgs;
use super::pipe;
use super::print::describe_and_print;
use super::reader::Reader;
use super::recipient::{full_name, join};
use super::restored::Restored;
use super::session::{self, ScriptClient};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_cli_core::console::output::{output, reader_closed, warn};
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::paging::is_outcome;
use rustchat_client_core::{Client, ClientError, ClientEvent};
use rustchat_wire::message::ConversationInfo;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::io::{self, Write};
use std::pin::pin;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// Maximum number of events printed before the read markers advance.
const BATCH_EVENTS: usize = 256;
/// How long the current output may take to finish after a stop.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);
/// Output size in bytes at which it is printed, however few events it holds.
const BATCH_BYTES: usize = 256 * 1024;
/// How long a change of leader or server may take before it counts as an outage.
const FAILOVER_TIME: Duration = Duration::from_secs(3);

/// Prints the messages of all conversations, or of one with a user or in a room. Joins that room if
/// necessary.
///
/// Exits with 5 if the user may not be in the room (any more), with 64 if there is no such user or
/// room, and with 75 if `--within` is over before the login, or without a majority before
/// `--count` is reached.
pub(crate) async fn run(args: &ChatArgs) -> Outcome {
    let with = args.tail.as_ref().and_then(Option::as_deref);
    let with = with.map(|name| full_name("--tail", name)).transpose()?;
    if args.pipe && with.is_none() && !args.json {
        return Err(Failure::usage(
            "--pipe needs a recipient: name one with --tail, or use --json",
        ));
    }
    if args.all {
        Reader::of(args).warn_if_output_is_new(args);
    }
    let mut signals = Signals::new()?;
    let mut time_is_up = pin!(session::time_is_up(args.within));
    let mut session = tokio::select! {
        session = async { ScriptClient::start(args, &mut None).await } => session?,
        () = signals.next() => return Ok(End::Done),
        () = reader_closed(), if !args.pipe => return Ok(End::Done),
        time = &mut time_is_up => {
            let text = format!("not logged in within {time:?}; try again later");
            return Err(Failure::text(Kind::Again, text));
        }
    };
    let client = session.client.clone();
    let mut printing =
        PendingOutput { leaves_unread: args.leave_unread, ..PendingOutput::default() };
    let work = async {
        if args.pipe {
            return Box::pin(print_and_send(&mut session, with, args, &mut printing)).await;
        }
        let outage = outage_at(time_is_up, session.has_leader.subscribe());
        tokio::select! {
            failure = outage, if args.count.is_some() => Err(failure),
            failure = enter(client.clone(), with.clone()) => Err(failure),
            result = print_all(&mut session, with, args, &mut printing) => result,
            // Stop at once when the reader is gone, not only at the next message.
            () = reader_closed() => Ok(End::Done),
        }
    };
    let result = tokio::select! {
        result = work => result,
        never = warn_of_lost_pushes(&client), if !args.leave_unread => match never {},
        () = signals.next() => Ok(End::Done),
    };
    // Mark the last printed messages as read, too.
    let marked = timeout(FLUSH_TIMEOUT, printing.end(&client)).await;
    session.close().await;
    match marked {
        Ok(Err(failure)) => result.and(Err(failure)),
        _ => result,
    }
}

/// `--leave-unread` cannot be the default, because scripts rely on the read markers.
async fn warn_of_lost_pushes(client: &Client) -> Infallible {
    if client.push_info().await.is_ok_and(|info| !info.subscriptions.is_empty()) {
        warn("warning: what --tail prints counts as read and is not pushed: add --leave-unread");
    }
    std::future::pending().await
}

/// Resolves only if there is no majority when the time is up. With one, `--within` limits just the
/// login: scripts rely on it to wait for a message however long that takes.
async fn outage_at(
    time_is_up: impl Future<Output = Duration>,
    mut has_leader: watch::Receiver<bool>,
) -> Failure {
    let patience = if *has_leader.borrow() { FAILOVER_TIME } else { Duration::ZERO };
    let time = time_is_up.await;
    if timeout(patience, has_leader.wait_for(|has_leader| *has_leader)).await.is_ok() {
        return std::future::pending().await;
    }
    let text = format!("no majority, and --count was not reached within {time:?}; try again later");
    Failure::text(Kind::Again, text)
}

/// `--pipe`: ends once all input is sent and, with `--count`, that many messages are printed.
async fn print_and_send(
    session: &mut ScriptClient,
    with: Option<String>,
    args: &ChatArgs,
    printing: &mut PendingOutput,
) -> Outcome {
    let mut sending = pin!(pipe::send_input(session.client.clone(), with.clone(), args.json));
    {
        let mut printed = pin!(print_all(session, with, args, printing));
        tokio::select! {
            result = &mut printed => result?,
            sent = &mut sending => {
                if sent.is_err() || args.count.is_none() {
                    return sent;
                }
                return tokio::select! {
                    result = printed => result,
                    // Watch the reader only from here on: watching keeps the output open.
                    () = reader_closed() => sent,
                };
            }
        };
    }
    // Closes the output, since a script may keep running until its own input ends.
    printing.end(&session.client).await?;
    rustix::stdio::dup2_stdout(std::fs::File::create("/dev/null")?).map_err(io::Error::from)?;
    loop {
        tokio::select! {
            sent = &mut sending => return sent,
            event = session.next() => event?,
        };
    }
}

/// Joins the room with this name. Resolves only if that fails, or if there is no such user.
async fn enter(client: Client, name: Option<String>) -> Failure {
    match name {
        Some(room) if room.starts_with('#') => {
            if let Err(failure) = join(&client, &room).await {
                return failure;
            }
        }
        Some(name) => {
            if let Err(ClientError::Refused(Refusal::NoSuchUser)) = client.lookup(&name).await {
                return Failure::usage(format!("there is no user {name:?}"));
            }
        }
        None => {}
    }
    std::future::pending().await
}

/// Which conversations are printed.
#[derive(Debug, Default)]
struct Selection {
    /// `None` for all.
    name: Option<String>,
    /// The conversation with that name. After a rename it stays selected until another one has
    /// the name.
    id: Option<ConversationId>,
    /// The user has left this room, or was removed from it.
    left: Option<String>,
    /// The rooms whose invitations were reported.
    invited: BTreeSet<ConversationId>,
}

impl Selection {
    fn takes(&self, id: ConversationId) -> bool {
        self.name.is_none() || self.id == Some(id)
    }

    /// Updates the selection from a conversation that the server reports.
    fn learn(&mut self, session: &ScriptClient, info: &ConversationInfo) {
        let Some(name) = &self.name else { return self.report_invitation(session, info) };
        let is_gone = info.room.as_ref().is_some_and(|room| room.role < RoomRole::Invited);
        if session.is_named(info, name) && (self.id.is_none() || !is_gone) {
            self.id = Some(info.id);
        }
        if self.id == Some(info.id) && is_gone {
            self.left = session.room(info.id);
        }
    }

    /// Scripts get a room's messages only after joining, since anybody can send an invitation.
    fn report_invitation(&mut self, session: &ScriptClient, info: &ConversationInfo) {
        let is_invited = info.room.as_ref().is_some_and(|room| room.role == RoomRole::Invited);
        if !is_invited {
            self.invited.remove(&info.id);
        } else if self.invited.insert(info.id)
            && let Some(room) = session.room(info.id)
        {
            warn(&format!(
                "warning: you are invited to {room}, whose messages are printed only after you \
                 join it, for example with --tail '{room}'"
            ));
        }
    }
}

async fn print_all(
    session: &mut ScriptClient,
    name: Option<String>,
    args: &ChatArgs,
    printing: &mut PendingOutput,
) -> Outcome {
    let mut selection = Selection { name, ..Selection::default() };
    let mut restored = Restored::default();
    if args.all {
        restored.rewind(session).await?;
    }
    let mut remaining = args.count.unwrap_or(u64::MAX);
    while remaining > 0 {
        let mut event = Some(restored.next(session).await?);
        let mut printed = BTreeMap::new();
        let mut text = Vec::new();
        let mut events_left = BATCH_EVENTS;
        while let Some(next) = event.take() {
            match next {
                ClientEvent::Restored { began_ms, positions, .. } => {
                    printed.clear();
                    selection.id = None;
                    if args.all && began_ms > 0 {
                        restored.rewind(session).await?;
                    } else {
                        restored.restart_at_unread(session, began_ms, positions)?;
                    }
                }
                ClientEvent::Conversation(info) => {
                    selection.learn(session, &info);
                    if selection.takes(info.id) {
                        restored.fetch_read(session, &info);
                    }
                }
                ClientEvent::Messages(run) if selection.takes(run.conversation) => {
                    let conversation = run.conversation;
                    let mut last = run.last_seq();
                    // A bot that read its own messages could answer them forever.
                    let is_hidden = args.pipe && run.sender == session.me;
                    if !is_hidden && let Some(mut run) = restored.unprinted(session, run) {
                        remaining -= limit(&mut run, remaining);
                        last = run.last_seq();
                        describe_and_print(&mut text, session, &run, args.json).await?;
                    }
                    let position: &mut Seq = printed.entry(conversation).or_default();
                    *position = last.max(*position);
                }
                _ => {}
            }
            events_left -= 1;
            if events_left > 0
                && remaining > 0
                && text.len() < BATCH_BYTES
                && selection.left.is_none()
            {
                event = restored.try_next(session)?;
            }
        }
        printing.begin(text, printed);
        if !printing.end(&session.client).await? {
            return Ok(End::Done);
        }
        if let Some(room) = &selection.left {
            return Err(Failure::text(Kind::Refused, format!("you are no longer in {room}")));
        }
    }
    Ok(End::Done)
}

/// Truncates the run after `most` messages, and returns how many it keeps. System messages do
/// not count, nor do edits, deletions and reactions.
fn limit(run: &mut Run, most: u64) -> u64 {
    let mut count = 0;
    let next = run.bodies.iter().position(|body| {
        count +=
            u64::from(body.kind != BodyKind::Note && !body.is_change() && !is_outcome(run, body));
        count > most
    });
    run.bodies.truncate(next.unwrap_or(usize::MAX));
    count.min(most)
}

/// Output that is being written, and the read markers to set once it is.
#[derive(Default)]
struct PendingOutput {
    writes: Option<JoinHandle<io::Result<bool>>>,
    seqs: BTreeMap<ConversationId, Seq>,
    leaves_unread: bool,
}

impl PendingOutput {
    /// Starts writing in the background, so that a slow reader does not delay anything else, such
    /// as signals.
    fn begin(&mut self, text: Vec<u8>, seqs: BTreeMap<ConversationId, Seq>) {
        self.seqs = seqs;
        self.writes = (!text.is_empty()).then(|| {
            tokio::task::spawn_blocking(move || {
                let mut out = output();
                out.write_all(&text)?;
                out.flush()?;
                Ok(!out.is_unread())
            })
        });
    }

    /// Waits until the output is written, then records the positions. Returns `false` if the
    /// reader has closed the pipe. Cancel-safe.
    async fn end(&mut self, client: &Client) -> Result<bool, Failure> {
        if let Some(writes) = &mut self.writes {
            let written = writes.await;
            self.writes = None;
            if !written.map_err(io::Error::other)?? {
                self.seqs.clear();
                return Ok(false);
            }
        }
        let printed = std::mem::take(&mut self.seqs);
        if !printed.is_empty() {
            client.save_positions(&printed)?;
        }
        for (id, seq) in printed {
            client.mark(id, seq, if self.leaves_unread { Seq::ZERO } else { seq });
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::{Instant, sleep_until};

    /// The second in which `--within 10s` gives up, if a leader comes or goes in the given seconds.
    async fn gives_up(has_leader: bool, changes: &[u64]) -> Option<u64> {
        let start = Instant::now();
        let (sender, receiver) = watch::channel(has_leader);
        let time_is_up = session::time_is_up(Some(Duration::from_secs(10)));
        let cluster = async {
            for second in changes.iter().chain(&[100]) {
                sleep_until(start + Duration::from_secs(*second)).await;
                sender.send_modify(|has_leader| *has_leader = !*has_leader);
            }
        };
        tokio::select! {
            _ = outage_at(time_is_up, receiver) => Some(start.elapsed().as_secs()),
            () = cluster => None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_outage_at_the_time_limit_ends_the_wait() {
        assert_eq!(gives_up(false, &[]).await, Some(10));
        assert_eq!(gives_up(true, &[5]).await, Some(13));
        assert_eq!(gives_up(true, &[]).await, None);
        assert_eq!(gives_up(false, &[5]).await, None);
        assert_eq!(gives_up(true, &[9, 11]).await, None);
        assert_eq!(gives_up(true, &[20]).await, None);
    }
}
