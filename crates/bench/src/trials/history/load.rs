//! Stores the history: each writer sends to several readers, and one pair shares a conversation
//! with a tenth of all messages.

use super::HistoryPlan;
use crate::clients::{BenchClient, DEADLINE, account, log_in_all};
use crate::plan::IN_FLIGHT;
use crate::progress::Progress;
use crate::sending::{Pace, Sender};
use anyhow::{Context, bail, ensure};
use parking_lot::Mutex;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, NodeId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_client_core::{Client, ClientEvent, Connection};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::time::timeout;

/// Readers that each writer sends to, if there are as many.
const CONVERSATIONS: usize = 10;
/// Consecutive messages to one reader before it is the next one's turn.
const BURST: u64 = 10;

/// The writers and readers, logged in.
pub(in crate::trials) struct HistoryClients {
    writers: Vec<BenchClient>,
    receivers: Vec<BenchClient>,
}

/// The stored history and its clients.
pub(in crate::trials) struct Loaded {
    pub writers: Vec<Client>,
    /// The readers. The first one has the long conversation.
    pub readers: Vec<Reader>,
    pub conversations: usize,
    /// Messages in the long conversation.
    pub long: u64,
}

/// A reader that has received its messages and is still connected.
pub(in crate::trials) struct Reader {
    pub client: Client,
    /// Node ID of its server.
    pub node_id: NodeId,
    /// The reader's conversations, each with its last seq.
    pub conversations: Vec<(ConversationId, Seq)>,
}

/// The messages that all readers together have received.
struct Stored {
    messages: u64,
    progress: Progress,
}

/// Logs in all clients. They stay until the end, so that the measurements compare the history and
/// not the number of clients.
pub(in crate::trials) async fn enter(plan: &HistoryPlan) -> anyhow::Result<HistoryClients> {
    let tag = rand::random::<u32>();
    let pairs = usize::try_from(plan.users / 2)?.max(1);
    let accounts = (0..=pairs)
        .flat_map(|n| ["w", "r"].map(|side| account(format!("bench-{side}-{tag:08x}-{n}"))));
    let people = log_in_all(&plan.finding, accounts.collect(), plan.progress).await?;
    let mut writers = Vec::new();
    let mut receivers = Vec::new();
    for (n, person) in people.into_iter().enumerate() {
        if n % 2 == 0 { writers.push(person) } else { receivers.push(person) }
    }
    Ok(HistoryClients { writers, receivers })
}

/// Stores all messages, as fast as the servers accept them.
pub(in crate::trials) async fn run(
    plan: &HistoryPlan,
    people: HistoryClients,
) -> anyhow::Result<Loaded> {
    let HistoryClients { writers, receivers } = people;
    // Without the pair that has the long conversation.
    let pairs = writers.len().saturating_sub(1);
    let users: Vec<_> = receivers.iter().map(|person| Target::User(person.user)).collect();
    let long = plan.stored / 10;
    let progress = Progress::new(plan.progress, plan.stored, "stored");
    let stored = Arc::new(Mutex::new(Stored { messages: 0, progress }));
    let mut sending = Vec::new();
    let mut expected = vec![0; receivers.len()];
    for (n, writer) in writers.into_iter().enumerate() {
        let share = share(plan.stored - long, pairs, n);
        let (to, messages, window) = match n {
            0 => (vec![0], long, u64::from(limits::WINDOW_MESSAGES)),
            _ => (partners(pairs, n), share, (IN_FLIGHT / pairs as u64).max(BURST)),
        };
        for (to, messages) in to.iter().zip(turns(messages, to.len())) {
            expected[*to] += messages;
        }
        let to = to.into_iter().filter_map(|to| users.get(to).copied()).collect();
        let mut sender = Sender::new(writer, to, plan.size)?.in_bursts(BURST);
        sending.push(tokio::spawn(async move {
            sender.run(messages, Pace::Window(window)).await?;
            anyhow::Ok(sender.client)
        }));
    }
    let receiving: Vec<_> = receivers
        .into_iter()
        .zip(expected)
        .map(|(person, messages)| tokio::spawn(receive(person, messages, Arc::clone(&stored))))
        .collect();
    let mut writers = Vec::new();
    for sender in sending {
        writers.push(sender.await?.context("a writer")?);
    }
    let mut readers = Vec::new();
    for reader in receiving {
        readers.push(reader.await?.context("a reader")?);
    }
    let conversations = readers.iter().map(|reader| reader.conversations.len()).sum();
    Ok(Loaded { writers, readers, conversations, long })
}

/// How many of `all` messages writer `n` (from 1) sends.
fn share(all: u64, writers: usize, n: usize) -> u64 {
    let writers = writers as u64;
    let n = n as u64;
    all / writers + u64::from(n > 0 && n <= all % writers)
}

/// The readers that writer `n` (from 1) sends to, numbered from 1 to `pairs`. All are chosen
/// equally often.
fn partners(pairs: usize, n: usize) -> Vec<usize> {
    (0..CONVERSATIONS.min(pairs)).map(|k| (n - 1 + k) % pairs + 1).collect()
}

/// How many messages each receiver gets, if they take turns.
fn turns(messages: u64, receivers: usize) -> impl Iterator<Item = u64> {
    let round = BURST * receivers as u64;
    let rounds = messages.checked_div(round).unwrap_or(0);
    let rest = messages.checked_rem(round);
    let rest = rest.unwrap_or(0);
    (0..receivers as u64).map(move |n| rounds * BURST + rest.saturating_sub(n * BURST).min(BURST))
}

/// Receives this many messages. Those of each conversation must arrive once and in order.
async fn receive(
    mut person: BenchClient,
    messages: u64,
    stored: Arc<Mutex<Stored>>,
) -> anyhow::Result<Reader> {
    let mut got = 0;
    let mut last = BTreeMap::<ConversationId, Seq>::new();
    while got < messages {
        let event = timeout(DEADLINE, person.events.recv()).await;
        let event = event.with_context(|| format!("{}: {got} of {messages}", person.name))?;
        let run: Run = match event.with_context(|| format!("{} ended", person.name))? {
            ClientEvent::Messages(run) => run,
            ClientEvent::Connection(Connection::Failed(error)) => return Err(error.into()),
            ClientEvent::Connection(Connection::Ready { node_id, .. }) => {
                person.node_id = node_id;
                continue;
            }
            _ => continue,
        };
        let last = last.entry(run.conversation).or_default();
        if run.first_seq != *last + 1 {
            bail!("{}: message {} came after {last}", person.name, run.first_seq);
        }
        *last = run.last_seq();
        got += run.count();
        let mut stored = stored.lock();
        stored.messages += run.count();
        let done = stored.messages;
        stored.progress.update(done);
    }
    ensure!(got == messages, "{}: {got} messages instead of {messages}", person.name);
    let BenchClient { client, node_id, mut events, .. } = person;
    // Drain the events, or the client stops reading from its server.
    tokio::spawn(async move { while events.recv().await.is_some() {} });
    Ok(Reader { client, node_id, conversations: last.into_iter().collect() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    #[test]
    fn nothing_of_the_load_is_left_over() {
        seeds(300, |rng| {
            let all = rng.random_range(0..100_000);
            let pairs = rng.random_range(1..200);
            assert_eq!((1..=pairs).map(|n| share(all, pairs, n)).sum::<u64>(), all);
            let messages = rng.random_range(0..5000);
            let receivers = rng.random_range(1..12);
            let turns: Vec<_> = turns(messages, receivers).collect();
            assert_eq!((turns.len(), turns.iter().sum::<u64>()), (receivers, messages));
            // Repeats what a sender does.
            let mut again = vec![0; receivers];
            for n in 0..messages {
                again[usize::try_from(n / BURST).unwrap() % receivers] += 1;
            }
            assert_eq!(turns, again);
        });
    }

    #[test]
    fn receivers_get_equal_shares() {
        for pairs in [1, 3, 10, 100] {
            let mut read = vec![0; pairs + 1];
            for n in 1..=pairs {
                let partners = partners(pairs, n);
                let different: std::collections::BTreeSet<_> = partners.iter().collect();
                assert_eq!(different.len(), CONVERSATIONS.min(pairs));
                partners.iter().for_each(|to| read[*to] += 1);
            }
            assert_eq!(read.remove(0), 0, "the long conversation is nobody else's");
            assert!(read.iter().all(|times| *times == CONVERSATIONS.min(pairs)), "{read:?}");
        }
    }
}
