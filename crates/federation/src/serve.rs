//! Answers another cluster: authenticates it, sends it exports and files, and resolves user names.
//! At most one page is held in memory for it, and nothing that it supplied is ever signed.

use super::link_statuses::{LinkStatuses, Pulled};
use super::local_cluster::{LocalCluster, LocalIdentity};
use rustchat_chat::command::Command;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::links::{ChainHash, Export, Link, LinkFeatures, chain_hash};
use rustchat_chat::name::UserName;
use rustchat_net::connection::{ConnError, Reader, Writer};
use rustchat_net::tls::Hint;
use rustchat_wire::link::{
    self, Exports, LinkAnswer, LinkAsk, LinkHello, LinkReason, LinkRefused, Pull, decode_ask,
    encode_answer,
};
use rustchat_wire::message::Challenge;
use rustchat_wire::stored;
use std::io;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Another cluster that got `Busy` retries after this time, in milliseconds.
const BUSY_MS: u32 = 500;

/// Deadline for applied exports to be in the store. After it the other cluster retries.
const STORE_TIMEOUT: Duration = Duration::from_secs(1);
/// The longest wait before the store is checked again.
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How a session with another cluster ends.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "there is one, at the end of a conversation")]
pub enum SessionEnd {
    /// The connection is closed.
    Over,
    /// From now on the connection belongs to a device of a user of this cluster.
    Relay {
        /// The device's user, as claimed by the other cluster.
        user: UserId,
        /// The other cluster, which relays the connection.
        by: Link,
    },
}

struct AcceptedHello {
    link: Link,
    /// As announced. [`Link::features`] may lack some yet.
    features: LinkFeatures,
}

/// Reads and checks the other cluster's hello.
async fn hello(
    local: &dyn LocalCluster,
    reader: &mut Reader,
    challenge: &Challenge,
) -> Result<Result<AcceptedHello, LinkAnswer>, ConnError> {
    let Some(payload) = reader.next().await? else {
        return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
    };
    let LinkAsk::Hello(hello) = decode_ask(payload)? else {
        return Ok(Err(refused(LinkReason::Malformed, "the first message must be a hello")));
    };
    Ok(authenticate(local, &hello, challenge))
}

/// The cluster that sent the hello, if this cluster's administrator trusts it, and its features.
fn authenticate(
    local: &dyn LocalCluster,
    hello: &LinkHello,
    challenge: &Challenge,
) -> Result<AcceptedHello, LinkAnswer> {
    if hello.min_version > link::VERSION || hello.max_version < link::VERSION {
        let text = format!("this cluster supports version {} of the link protocol", link::VERSION);
        return Err(refused(LinkReason::Version, text));
    }
    let Some(LocalIdentity { cluster, .. }) = local.identity() else {
        return Err(busy("this cluster is not founded yet"));
    };
    let text = link::signed(cluster, challenge, hello.cluster);
    let key =
        Hint::verify(&text, hello.node_id, &hello.signature, rustchat_os::clock::system_time());
    match local.link(hello.cluster) {
        Some(link) if key == Some(link.key.into()) && link.is_trusted() => {
            Ok(AcceptedHello { link, features: hello.features })
        }
        Some(link) if key == Some(link.key.into()) && link.is_open() => {
            let text = "this cluster has stopped the link: its administrator can see why with `rustchat link list`";
            Err(refused(LinkReason::NotTrusted, text))
        }
        _ => {
            let text = "this cluster does not trust yours: its administrator can change that";
            Err(refused(LinkReason::NotTrusted, text))
        }
    }
}

/// Serves another cluster until it disconnects. `challenge` is what it had to sign.
/// `on_authenticated` is called once it is authenticated.
///
/// # Errors
/// The connection is lost, or a message cannot be read.
pub async fn run(
    local: &dyn LocalCluster,
    statuses: &LinkStatuses,
    reader: &mut Reader,
    writer: &mut Writer,
    challenge: &Challenge,
    on_authenticated: impl FnOnce(),
) -> Result<SessionEnd, ConnError> {
    let checked = timeout(limits::LOGIN_TIME, hello(local, reader, challenge)).await;
    let AcceptedHello { link, features } = match checked.map_err(io::Error::from)?? {
        Ok(accepted) => accepted,
        Err(answer) => {
            send(writer, &answer).await?;
            return Ok(SessionEnd::Over);
        }
    };
    on_authenticated();
    let announced = local.features();
    send(writer, &LinkAnswer::Hello { version: link::VERSION, features: announced }).await?;
    loop {
        let silent = limits::LINK_WAIT * 4;
        let next = timeout(silent, reader.next()).await;
        let Some(payload) = next.map_err(io::Error::from)?? else {
            return Ok(SessionEnd::Over);
        };
        // Trust may have been withdrawn meanwhile, from the cluster or from its key.
        let is_trusted = |now: &Link| now.is_trusted() && now.key == link.key;
        let Some(link) = local.link(link.cluster).filter(is_trusted) else {
            let text = "this cluster no longer trusts yours";
            send(writer, &refused(LinkReason::NotTrusted, text)).await?;
            return Ok(SessionEnd::Over);
        };
        let answer = match decode_ask(payload) {
            // The other cluster reconnects, and learns this one's new features.
            Ok(LinkAsk::Pull(_)) if announced != local.features() => return Ok(SessionEnd::Over),
            Ok(LinkAsk::Pull(pull)) => {
                record_features(local, &link, features);
                let pulled = Pulled { position: pull.position, at: Instant::now() };
                statuses.update(link.number, |status| status.pulled = Some(pulled));
                let answer = exports(local, link, &pull).await;
                only_supported(answer, features)
            }
            Ok(LinkAsk::Resolve(name)) => resolve(local, &name).await,
            Ok(LinkAsk::Presence) => LinkAnswer::Presence(local.presence(&link)),
            Ok(LinkAsk::File(range)) => {
                local.file(link.number, range).await.map_or_else(|why| busy(&why), LinkAnswer::File)
            }
            Ok(LinkAsk::GuestFile(range)) => {
                let part = local.guest_file(link.number, range).await;
                part.map_or_else(|why| busy(&why), LinkAnswer::File)
            }
            Ok(LinkAsk::CheckDeletions { room, messages }) => {
                match local.check_deletions(link.number, room, &messages).await {
                    Some(may_remain) => LinkAnswer::DeletionsChecked { may_remain },
                    None => busy("the messages cannot be read now"),
                }
            }
            Ok(LinkAsk::Relay(user)) => {
                let find = || local.is_user(user).then_some(());
                match find_user(find, local.catch_up(), "no user has this ID").await {
                    Ok(()) => {
                        send(writer, &LinkAnswer::Relayed).await?;
                        return Ok(SessionEnd::Relay { user, by: link });
                    }
                    Err(refusal) => refusal,
                }
            }
            Ok(LinkAsk::Hello(_)) => {
                refused(LinkReason::Malformed, "only the first message may be a hello")
            }
            Err(_) => refused(LinkReason::Unknown, "this cluster does not know this request"),
        };
        let bytes = send(writer, &answer).await?;
        // Limits the rate, so that a cluster that pulls a lot does not slow down local users.
        sleep(Duration::from_secs_f64(bytes as f64 / limits::LINK_BYTES_PER_SECOND)).await;
    }
}

/// Records the features that the other cluster reports. Bits are never cleared, because a server
/// that has just started may not know its cluster's features yet. Repeated with the next pull if
/// the proposal is lost.
pub(super) fn record_features(local: &dyn LocalCluster, link: &Link, features: LinkFeatures) {
    // If this cluster has any feature, all its servers support `SetLinkFeatures`.
    if !local.features().is_empty() && !link.features.contains(features) {
        let features = link.features | features;
        local.propose(&Command::SetLinkFeatures { cluster: link.cluster, features });
    }
}

async fn send(writer: &mut Writer, answer: &LinkAnswer) -> Result<usize, ConnError> {
    let payload = encode_answer(answer);
    let bytes = payload.len();
    writer.push_shared(payload);
    let flushed = timeout(limits::LINK_WAIT * 4, writer.flush_all()).await;
    flushed.map_err(io::Error::from)??;
    Ok(bytes)
}

async fn resolve(local: &dyn LocalCluster, name: &str) -> LinkAnswer {
    let find = || UserName::exact(name).ok().and_then(|name| local.user(&name));
    match find_user(find, local.catch_up(), "no user has this name").await {
        Ok((user, name)) => LinkAnswer::Resolved { user, name: name.to_string() },
        Err(refusal) => refusal,
    }
}

/// Unknown users are looked up again after a quorum read: this replica may be behind.
async fn find_user<T>(
    find: impl Fn() -> Option<T>,
    catch_up: impl Future<Output = bool>,
    unknown: &str,
) -> Result<T, LinkAnswer> {
    if let Some(found) = find() {
        return Ok(found);
    }
    // Answers before the other cluster stops waiting.
    if !timeout(limits::LINK_ANSWER / 2, catch_up).await.unwrap_or(false) {
        return Err(busy("this cluster has no majority"));
    }
    find().ok_or_else(|| refused(LinkReason::NoSuchUser, unknown))
}

/// The exports after a position. Waits for them if there are none yet.
async fn exports(local: &dyn LocalCluster, mut link: Link, pull: &Pull) -> LinkAnswer {
    let Some(LocalIdentity { generation, .. }) = local.identity() else {
        return busy("this cluster is not founded yet");
    };
    if pull.generation != generation {
        return LinkAnswer::Refused(LinkRefused {
            reason: if pull.generation < generation {
                LinkReason::Generation
            } else {
                LinkReason::RolledBack
            },
            text: format!("this cluster is in generation {generation}"),
            retry_ms: 0,
            generation,
        });
    }
    let key = link.key;
    let mut changed = local.changed();
    if pull.position > link.exported.position {
        // This replica may be behind.
        if !local.catch_up().await {
            return busy("this cluster has no majority");
        }
        link = local.link(link.cluster).unwrap_or(link);
        if pull.position > link.exported.position {
            let text = format!("this cluster has only {} exports", link.exported.position);
            return refused(LinkReason::RolledBack, text);
        }
    }
    let wait = Duration::from_millis(u64::from(pull.wait_ms)).min(limits::LINK_WAIT_MAX);
    let exported = async {
        while link.exported.position == pull.position {
            if changed.changed().await.is_err() {
                return;
            }
            link = local.link(link.cluster).unwrap_or_else(|| link.clone());
        }
    };
    drop(timeout(wait, exported).await);
    if link.key != key {
        return refused(LinkReason::NotTrusted, "this cluster no longer trusts your key");
    }
    let head = Exports {
        generation,
        first: pull.position + 1,
        before: pull.hash,
        items: Vec::new(),
        last: link.exported.position,
    };
    if link.exported.position == pull.position {
        let same = pull.hash == link.exported.hash;
        return if same { LinkAnswer::Exports(head) } else { other_history() };
    }
    let begin = Instant::now();
    loop {
        if let Some(answer) = page(local, &link, pull, &head).await {
            return answer;
        }
        if begin.elapsed() > STORE_TIMEOUT {
            return busy("the exports are not stored yet");
        }
        drop(timeout(MAX_POLL_INTERVAL, changed.changed()).await);
    }
}

/// Cuts the exports off at the first one that a cluster with these features does not support. Such
/// exports exist only if it supported them before: it was restored with an older version.
fn only_supported(answer: LinkAnswer, features: LinkFeatures) -> LinkAnswer {
    let LinkAnswer::Exports(mut exports) = answer else { return answer };
    let is_supported = |item: &&Export| features.contains(item.needs());
    let supported = exports.items.iter().take_while(is_supported).count();
    if supported == 0 && !exports.items.is_empty() {
        return busy("upgrade your cluster: it does not support the exports that are waiting");
    }
    exports.items.truncate(supported);
    LinkAnswer::Exports(exports)
}

/// `None` if the applied exports are not in the store yet, which takes only a moment.
async fn page(
    local: &dyn LocalCluster,
    link: &Link,
    pull: &Pull,
    head: &Exports,
) -> Option<LinkAnswer> {
    let most = pull.max_bytes.min(limits::EXPORTS_BYTES) as usize;
    let values = local.exports(link.number, head.first, most).await;
    let page = values.and_then(|values| collect(&values, pull.position, head.last));
    let Some(Page { before, items }) = page else {
        return Some(busy("the store cannot be read now"));
    };
    if items.is_empty() {
        return None;
    }
    if before != pull.hash {
        return Some(other_history());
    }
    Some(LinkAnswer::Exports(Exports { before, items, ..head.clone() }))
}

struct Page {
    /// The hash of all earlier exports.
    before: ChainHash,
    items: Vec<Export>,
}

/// The exports after `position`, up to `last`.
fn collect(values: &[(u64, bytes::Bytes)], position: u64, last: u64) -> Option<Page> {
    let mut at = None;
    let mut items = Vec::new();
    for (first, value) in values {
        let (before, decoded) = stored::decode_exports(value.clone()).ok()?;
        let mut hash = before;
        for (export, export_position) in decoded.into_iter().zip(*first..=last) {
            if export_position == position + 1 {
                at = Some(hash);
            }
            if export_position > position {
                items.push(export);
            } else {
                hash = chain_hash(&hash, &export);
            }
        }
    }
    // An entry may have more exports than fit: what one cluster sends to a room is exported to all
    // others that share it.
    let mut bytes = 0;
    let fits = |export: &&Export| {
        bytes += stored::encode_export(export).len();
        bytes <= limits::EXPORTS_BYTES as usize
    };
    let count = items.iter().take(limits::EXPORTS_PER_FRAME).take_while(fits).count();
    items.truncate(count.max(1));
    Some(Page { before: at.unwrap_or_default(), items })
}

fn other_history() -> LinkAnswer {
    refused(LinkReason::OtherHistory, "the hash at this position differs")
}

fn busy(text: &str) -> LinkAnswer {
    LinkAnswer::Refused(LinkRefused {
        reason: LinkReason::Busy,
        text: text.to_owned(),
        retry_ms: BUSY_MS,
        generation: 0,
    })
}

fn refused(reason: LinkReason, text: impl Into<String>) -> LinkAnswer {
    LinkAnswer::Refused(LinkRefused { reason, text: text.into(), retry_ms: 0, generation: 0 })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::links::LinkNumber;
    use rustchat_chat::rows::Write;
    use rustchat_chat::scripts::seeds;
    use rustchat_wire::random;
    use rustchat_wire::record::Table;
    use std::cell::Cell;

    #[tokio::test]
    async fn a_user_is_unknown_only_if_a_majority_agrees() {
        // Whether the user is there before and after the quorum read, and whether that succeeds.
        let reason = async |before: bool, after: bool, has_majority: bool| {
            let exists = Cell::new(before);
            let catch_up = async {
                exists.set(after);
                has_majority
            };
            match find_user(|| exists.get().then_some(()), catch_up, "").await {
                Ok(()) => None,
                Err(LinkAnswer::Refused(refused)) => Some(refused.reason),
                Err(other) => panic!("{other:?}"),
            }
        };
        assert_eq!(reason(true, true, false).await, None);
        assert_eq!(reason(false, true, true).await, None);
        assert_eq!(reason(false, false, true).await, Some(LinkReason::NoSuchUser));
        assert_eq!(reason(false, false, false).await, Some(LinkReason::Busy));
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn large_entries_are_sent_in_pages_that_fit() {
        seeds(20, |rng| {
            let items: Vec<Export> = (0..6_000).map(|_| random::export(rng)).collect();
            let write = Write::Exports {
                link: LinkNumber(1),
                first: 1,
                before: [0; 32],
                items: items.clone(),
            };
            let mut rows = stored::rows(LogIndex(1), &write).into_iter();
            let value = rows.find(|row| row.table == Table::Exports).unwrap().value;
            let mut sent = Vec::new();
            while sent.len() < items.len() {
                let position = sent.len() as u64;
                let page = collect(&[(1, value.clone())], position, 6_000).unwrap().items;
                let sizes = page.iter().map(|item| stored::encode_export(item).len());
                let size: usize = sizes.sum();
                assert!(page.len() == 1 || size <= limits::EXPORTS_BYTES as usize, "{size}");
                sent.extend(page);
            }
            assert_eq!(sent, items);
        });
    }
}
