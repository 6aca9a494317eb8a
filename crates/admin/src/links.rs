//! Trusts and distrusts other clusters on an administrator's command. A cluster is identified by
//! name, ID, key or the address of a server. Each decision goes through the log.

use crate::caller::Operator;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use futures::future::join_all;
use rustchat_admin_api::cluster::{LinkAction, LinkRequest};
use rustchat_admin_api::{Answer, ResultCode};
use rustchat_chat::command::{Command, ObserveCluster, TrustCluster};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::links::{Link, Trust};
use rustchat_chat::state::State as Chat;
use rustchat_federation::announcement::{announcement, is_address};
use rustchat_federation::dial::{identify, probe_address};
use rustchat_net::security::Security;
use rustchat_net::tls::Fingerprint;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use rustchat_server::succession::is_copy;
use std::collections::BTreeSet;

/// Executes a command and returns the result.
pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<LinkRequest>,
) -> Reply {
    let server = &current_node(&state).await?.server;
    match request.order {
        LinkAction::Trust => trust(server, &request).await,
        LinkAction::Distrust => distrust(server, &request.who).await,
        LinkAction::Resume => resume(server, &request.who).await,
        LinkAction::Rekey => rekey(server, &request).await,
    }
}

async fn trust(server: &ServerHandle, request: &LinkRequest) -> Reply {
    if server.keys.is_none() {
        return Err(AdminError::refused("links need TLS: make keys with `rustchat keys init`"));
    }
    let given = request.fingerprint.as_ref().map(|text| text.parse::<Fingerprint>());
    let given = given.transpose().map_err(AdminError::malformed)?;
    let by_address = is_address(&request.who) && request.who.parse::<Fingerprint>().is_err();
    let (observed, has_answered) = match by_address {
        true => (cluster_at(server, &request.who).await?, true),
        false => known_cluster(server, &request.who).await?,
    };
    let key = Fingerprint::from(observed.key);
    let confirmed = given.or_else(|| request.who.parse().ok());
    let shown = format!("{} ({}) at {}", observed.name, observed.cluster, observed.address);
    match confirmed {
        Some(confirmed) if confirmed == key => {}
        Some(other) if !has_answered && server.state.read(|r| is_pinned(&r.state, &observed)) => {
            return Err(AdminError::forbidden(format!(
                "{shown} does not answer with its pinned key {key}, and {other} is not trusted. \
                 If its administrator confirms that they have replaced the key, pin the new one \
                 with `rustchat link rekey`, and then repeat this command"
            )));
        }
        Some(other) => {
            let text = format!("{shown} has the key {key}, not {other}: it is not trusted");
            return Err(AdminError::forbidden(text));
        }
        None => {
            let fingerprint = Some(key.to_string());
            return Ok(Answer { fingerprint, ..Answer::new(ResultCode::Confirm, shown) });
        }
    }
    let alias = server.state.read(|r| alias(&r.state, &observed, request.name.as_deref()))?;
    if !has_answered && server.state.read(|r| is_trusted_as(&r.state, &observed, &alias)) {
        return Err(AdminError::unavailable(format!(
            "nothing was changed: {shown} is trusted already, and does not answer. If it has \
             moved or was restored, give HOST:PORT of one of its running servers"
        )));
    }
    commit_trust(server, observed, has_answered, alias).await
}

fn is_pinned(chat: &Chat, observed: &ObserveCluster) -> bool {
    chat.link(observed.cluster).is_some_and(|link| link.trust != Trust::Seen)
}

fn is_trusted_as(chat: &Chat, observed: &ObserveCluster, alias: &str) -> bool {
    let link = chat.link_by_alias(alias).filter(|link| link.is_open());
    link.is_some_and(|link| link.cluster == observed.cluster && link.key == observed.key)
}

/// Commits the trust to the log. With `has_answered`, also commits the cluster's row, which was
/// just read from its server.
async fn commit_trust(
    server: &ServerHandle,
    observed: ObserveCluster,
    has_answered: bool,
    alias: String,
) -> Reply {
    let cluster = observed.cluster;
    let key = observed.key;
    let mut commands = Vec::new();
    if has_answered {
        commands = server.state.read(|r| free_entry(&r.state, &observed));
        commands.push(Command::ObserveCluster(observed.clone()));
    }
    commands.push(Command::Trust(TrustCluster { cluster, key, alias: alias.clone() }));
    let is_stopped = |link: &Link| matches!(link.trust, Trust::Stopped(_));
    let stopped = server.state.read(|r| r.state.link(cluster).is_some_and(is_stopped));
    let then = if stopped { "; the link is stopped: see `rustchat link resume`" } else { "" };
    let text = format!("{alias} ({cluster}) is trusted: users there are NAME@{alias}{then}");
    let is_applied = |chat: &Chat| {
        let has_address = chat.link(cluster).is_some_and(|link| link.address == observed.address);
        (is_trusted_as(chat, &observed, &alias) && (has_address || !has_answered)).then_some(Ok(()))
    };
    commit(server, &commands, is_applied).await.map(|()| Answer::done(text))
}

/// Frees an entry for a cluster that an administrator has looked up: removes one that was only
/// discovered, if it claims the same ID with another key, or if the list is full.
fn free_entry(chat: &Chat, observed: &ObserveCluster) -> Vec<Command> {
    let seen = || chat.links().filter(|link| link.trust == Trust::Seen);
    let other = match chat.link(observed.cluster) {
        Some(link) => Some(link).filter(|l| l.trust == Trust::Seen && l.key != observed.key),
        None if chat.links().count() >= limits::LINKS => seen().min_by_key(|link| link.heard_ms),
        None => None,
    };
    let forget = |l: &Link| Command::Forget { cluster: l.cluster, heard_ms: l.heard_ms };
    other.map(forget).into_iter().collect()
}

/// Connects to `address` to see which cluster is there.
async fn cluster_at(server: &ServerHandle, address: &str) -> Result<ObserveCluster, AdminError> {
    let connection = probe_address(address, Security::of(None), None).await;
    let connection =
        connection.map_err(|why| AdminError::unavailable(format!("{address}: {why}")))?;
    let key =
        connection.key().ok_or_else(|| AdminError::refused(format!("{address} has no key")))?;
    let cluster = connection.welcome.cluster;
    let name = &connection.welcome.cluster_name;
    let observed = announcement(cluster, name, key, address);
    let observed = observed.ok_or_else(|| {
        AdminError::unavailable(format!("the cluster at {address} is not founded"))
    })?;
    server.state.read(|r| match r.state.link(cluster) {
        _ if is_own(&r.state, cluster) => {
            Err(AdminError::refused(format!("{address} is a server of this cluster itself")))
        }
        _ if is_copy(cluster) => Err(AdminError::refused(format!(
            "{address} is a copy for inspection, which has no links: to replace the original, \
             restore it with --successor"
        ))),
        Some(link) if link.cluster != cluster => Err(AdminError::refused(format!(
            "{address} has the ID {cluster}, which {} had before it was restored as {}: stop that \
             server, or restore a backup of it with --successor",
            display_name(link),
            link.cluster
        ))),
        Some(link) if link.key != observed.key && link.trust != Trust::Seen => {
            let pinned = Fingerprint::from(link.key);
            let key = Fingerprint::from(observed.key);
            Err(AdminError::forbidden(format!(
                "THE KEY HAS CHANGED: {address} claims to be {} ({cluster}), whose key is \
                 {pinned}, but it has {key}. If its administrator confirms that they have replaced \
                 the key, pin the new one with `rustchat link rekey`",
                display_name(link)
            )))
        }
        _ => Ok(observed),
    })
}

fn is_own(chat: &Chat, cluster: ClusterId) -> bool {
    chat.meta().cluster == cluster || chat.meta().former.contains(&cluster)
}

fn display_name(link: &Link) -> &str {
    if link.alias.is_empty() { &link.name } else { &link.alias }
}

/// The known cluster that `who` identifies, and whether it has just answered. One that was trusted
/// before is asked for its ID, since it may have been restored from a backup.
async fn known_cluster(
    server: &ServerHandle,
    who: &str,
) -> Result<(ObserveCluster, bool), AdminError> {
    let link = server.state.read(|r| find(&r.state, who))?;
    if link.trust == Trust::Seen {
        return Ok((as_observed(&link), false));
    }
    let addresses: BTreeSet<String> = server.state.read(|r| {
        let same_key = r.state.links().filter(|other| other.key == link.key);
        same_key.map(|other| other.address.clone()).collect()
    });
    let answers = join_all(addresses.iter().map(|address| answer_at(address, link.key))).await;
    let answers = answers.into_iter().flatten().collect();
    server.state.read(|r| choose(&r.state, &link, who, answers))
}

fn as_observed(link: &Link) -> ObserveCluster {
    let Link { cluster, name, key, address, .. } = link.clone();
    ObserveCluster { cluster, name, key, address }
}

/// The cluster with this key that answers at an address, unless it is a copy for inspection.
async fn answer_at(address: &str, key: [u8; 32]) -> Option<ObserveCluster> {
    let welcome = identify(address, key.into(), None).await.ok()?.welcome;
    let observed = announcement(welcome.cluster, &welcome.cluster_name, key.into(), address)?;
    (!is_copy(observed.cluster)).then_some(observed)
}

/// Which of the clusters that answer with the key of `link` is meant, and whether it is one of
/// them.
fn choose(
    chat: &Chat,
    link: &Link,
    who: &str,
    mut answers: Vec<ObserveCluster>,
) -> Result<(ObserveCluster, bool), AdminError> {
    answers.retain(|answer| !link.former.contains(&answer.cluster));
    answers.sort_by_key(|answer| (answer.cluster, answer.address != link.address));
    answers.dedup_by_key(|answer| answer.cluster);
    let by_id = ClusterId::parse(who) == Some(link.cluster);
    let same = answers.iter().find(|answer| answer.cluster == link.cluster);
    if by_id && let Some(same) = same {
        return Ok((same.clone(), true));
    }
    match (answers.as_slice(), chat.restored_as(link)) {
        ([one], _) if !by_id => Ok((one.clone(), true)),
        ([], None) => Ok((as_observed(link), false)),
        ([], Some(new)) => Err(AdminError::unavailable(format!(
            "{who} seems to be restored from a backup, as {}, but does not answer at {}: try \
             again, or give HOST:PORT of one of its running servers",
            new.cluster, new.address
        ))),
        (others, _) => {
            let each: Vec<_> =
                others.iter().map(|one| format!("{} at {}", one.cluster, one.address)).collect();
            Err(AdminError::refused(format!(
                "the key of {who} is now that of {}: give HOST:PORT of the cluster to trust",
                each.join(" and of ")
            )))
        }
    }
}

/// The one known cluster that `who` identifies.
fn find(chat: &Chat, who: &str) -> Result<Link, AdminError> {
    let key = who.parse::<Fingerprint>().ok().map(<[u8; 32]>::from);
    let id = ClusterId::parse(who);
    let exactly = |l: &&Link| l.alias == who || Some(l.cluster) == id || Some(l.key) == key;
    let loosely = |l: &&Link| l.name == who || l.address == who;
    let mut found: Vec<&Link> = Vec::new();
    if !who.is_empty() {
        found.extend(chat.links().filter(exactly));
        if found.is_empty() {
            found.extend(chat.links().filter(loosely));
        }
    }
    // A restored cluster is listed twice until it is trusted again.
    let decided = found.iter().filter(|link| link.trust != Trust::Seen);
    let decided: Vec<_> = decided.map(|link| link.key).collect();
    found.retain(|link| link.trust != Trust::Seen || !decided.contains(&link.key));
    match found.as_slice() {
        [one] => Ok(Link::clone(one)),
        [] => Err(AdminError::refused(format!(
            "no known cluster {who}: choose one from `rustchat link list`, or give \
             HOST:PORT of one of its servers"
        ))),
        several => {
            let each = |l: &&Link| format!("{} with {}", l.cluster, Fingerprint::from(l.key));
            let each: Vec<_> = several.iter().map(each).collect();
            let each = each.join(", ");
            Err(AdminError::refused(format!(
                "several clusters are called {who}: give the ID of one: {each}"
            )))
        }
    }
}

/// The name after the `@` of the cluster's users.
fn alias(
    chat: &Chat,
    observed: &ObserveCluster,
    requested: Option<&str>,
) -> Result<String, AdminError> {
    // A restored cluster keeps its name.
    let same_key = chat.links().filter(|link| link.key == observed.key);
    let before = same_key.map(|link| link.alias.as_str()).find(|alias| !alias.is_empty());
    let alias = requested.or(before).unwrap_or(&observed.name);
    let instead = "give it another name here with --as NAME";
    if alias == chat.meta().name {
        return Err(AdminError::refused(format!(
            "{alias} is the name of this cluster itself: {instead}"
        )));
    }
    if !Link::is_alias(alias) {
        return Err(AdminError::refused(format!(
            "{alias:?} cannot be a cluster's name here: allowed are a–z, then a–z, 0–9, '.', '_' \
             or '-', at most 32: {instead}"
        )));
    }
    match chat.link_by_alias(alias) {
        Some(other) if other.cluster != observed.cluster && other.key != observed.key => {
            let other = other.cluster;
            Err(AdminError::refused(format!(
                "{alias} is the name of another cluster ({other}): {instead}"
            )))
        }
        _ => Ok(alias.to_owned()),
    }
}

async fn distrust(server: &ServerHandle, who: &str) -> Reply {
    let link = server.state.read(|r| find(&r.state, who))?;
    let cluster = link.cluster;
    if link.trust == Trust::Seen {
        return Err(AdminError::refused(format!("{} was never trusted", display_name(&link))));
    }
    let is_applied = |chat: &Chat| {
        let gone = chat.link(cluster).is_none_or(|link| link.trust == Trust::Distrusted);
        gone.then_some(Ok(()))
    };
    let text = format!("{} is not trusted any more; its messages stay", display_name(&link));
    commit(server, &[Command::Distrust { cluster }], is_applied).await.map(|()| Answer::done(text))
}

/// Pins a key that the administrator gives. The other cluster is not asked for it, because an
/// attacker with the old key could answer.
async fn rekey(server: &ServerHandle, request: &LinkRequest) -> Reply {
    let given = request.fingerprint.as_ref();
    let given =
        given.ok_or_else(|| AdminError::malformed("the new key's fingerprint is missing"))?;
    let key = given.parse::<Fingerprint>().map_err(AdminError::malformed)?;
    let new = key.into();
    let link = server.state.read(|r| find(&r.state, &request.who))?;
    let name = display_name(&link);
    let cluster = link.cluster;
    if link.trust == Trust::Seen {
        return Err(AdminError::refused(format!(
            "{name} was never trusted: use `rustchat link trust HOST:PORT`"
        )));
    }
    let outcome = |chat: &Chat| {
        if let Err(why) = chat.require(Feature::LinkRekeying) {
            return Some(Err(AdminError::refused(why.to_string())));
        }
        if let Some(other) = chat.other_link_with_key(cluster, new) {
            let other = display_name(other);
            return Some(Err(AdminError::refused(format!("{key} is the key of {other}"))));
        }
        chat.link(cluster).is_some_and(|link| link.key == new).then_some(Ok(()))
    };
    // Older servers would stop at the command, so it is not proposed if the outcome is known.
    match server.state.read(|r| outcome(&r.state)) {
        Some(known) => known?,
        None => commit(server, &[Command::Rekey { cluster, old: link.key, new }], outcome).await?,
    }
    let text = format!("{name} ({cluster}) must now have the key {key}");
    Ok(Answer::done(noting_no_change(text, link.key == new)))
}

async fn resume(server: &ServerHandle, who: &str) -> Reply {
    let link = server.state.read(|r| find(&r.state, who))?;
    let cluster = link.cluster;
    if !matches!(link.trust, Trust::Stopped(_)) {
        return Err(AdminError::refused(format!(
            "the link to {} is not stopped",
            display_name(&link)
        )));
    }
    if server.state.read(|r| r.state.restored_as(&link).is_some()) {
        let name = display_name(&link);
        return Err(AdminError::refused(format!(
            "{name} was restored from a backup: trust it again with `rustchat link trust {name}`"
        )));
    }
    let is_applied = |chat: &Chat| {
        let stopped = |link: &Link| matches!(link.trust, Trust::Stopped(_));
        (!chat.link(cluster).is_some_and(stopped)).then_some(Ok(()))
    };
    let text = format!("the link to {} starts again from its beginning", display_name(&link));
    commit(server, &[Command::Resume { cluster }], is_applied).await.map(|()| Answer::done(text))
}

#[cfg(test)]
mod tests;
