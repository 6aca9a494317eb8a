//! Renames or copies a node's collections within its database, so that the node can rejoin its
//! cluster; and removes databases that were created for a benchmark.

use super::DatabaseLocation;
use super::db::{Db, database_name};
use super::documents::FieldReader;
use super::fields::{self, NODE, NODE_KEY, flag};
use super::owner::{self, ASIDE};
use mongodb::bson::doc;
use rustchat_store::StoreError;

/// A pattern for each set of collections that was moved or copied aside.
///
/// # Errors
/// If the database does not answer.
pub(crate) async fn list_aside(location: &DatabaseLocation) -> Result<Vec<String>, StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    let pattern = |epoch| format!("{}.{ASIDE}{epoch}_*", db.name());
    Ok(owner::aside_epochs(&db).await?.into_iter().map(pattern).collect())
}

/// An unused prefix for collections of this epoch.
async fn prefix(db: &Db, epoch: u64) -> Result<String, StoreError> {
    Ok(format!("{ASIDE}{}_", epoch.max(owner::latest_aside_epoch(db).await? + 1)))
}

/// Renames every collection of the node, its `node` collection last: if the process ends in
/// between, no server starts with the remaining data. Returns the database and the new prefix;
/// `None` if there was no data.
///
/// # Errors
/// As [`super::open`].
pub(crate) async fn move_aside(location: &DatabaseLocation) -> Result<Option<String>, StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    if db.one(NODE, doc! {}, doc! {}).await?.is_none() {
        return Ok(None);
    }
    let node = owner::claim(&db, location.node_id, location.cluster).await?;
    let epoch = FieldReader { collection: NODE, document: &node }.number("epoch")?;
    let prefix = prefix(&db, epoch).await?;
    let moved = format!("{prefix}{NODE}");
    loop {
        let mut names = db.collections().await?;
        names.retain(|name| !name.starts_with(ASIDE) && !name.starts_with("system."));
        // `log` goes before `node`: a node whose log is missing is refused.
        names.sort_by_key(|name| name == NODE);
        for name in names {
            db.rename(&name, &format!("{prefix}{name}")).await?;
        }
        // A write acknowledged by a majority confirms the renames before it. If it finds no
        // document, another server of the replica set has become primary without them.
        let aside = doc! { "q": { "_id": NODE_KEY }, "u": { "$set": { "aside": true } } };
        if db.update(&moved, vec![aside]).await?.matched > 0 {
            return Ok(Some(format!("{}.{prefix}", db.name())));
        }
    }
}

/// Whether a new node can be created in the database: it holds no node and no collections of other
/// programs.
///
/// # Errors
/// As [`super::open`].
pub(crate) async fn is_empty(location: &DatabaseLocation) -> Result<bool, StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    let names = db.collections().await?;
    Ok(names.iter().all(|name| name.starts_with(ASIDE) || name.starts_with("system.")))
}

/// Number of documents copied at a time.
const COPY: usize = 500;

/// Copies every collection of the node before an irreversible operation. Returns the database and
/// the prefix of the copies.
///
/// # Errors
/// As [`super::open`]; `NotOurs` if there is no data.
pub(crate) async fn copy_aside(location: &DatabaseLocation) -> Result<String, StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    let Some(found) = db.one(NODE, doc! {}, doc! {}).await? else {
        return Err(StoreError::NotOurs(format!("database {} holds no rustchat data", db.name())));
    };
    let node_id = owner::identity(&found)?.node_id;
    let node = owner::claim(&db, node_id, location.cluster).await?;
    let epoch = FieldReader { collection: NODE, document: &node }.number("epoch")?;
    let prefix = prefix(&db, epoch).await?;
    let mut names = db.collections().await?;
    names.retain(|name| !name.starts_with(ASIDE) && !name.starts_with("system."));
    for name in names {
        let mut filter = doc! {};
        let to = format!("{prefix}{name}");
        loop {
            let page = db.page(&name, filter, COPY).await?;
            let Some(last) = page.last() else { break };
            filter = doc! { "_id": { "$gt": last.get("_id").cloned() } };
            db.insert(&to, page).await?;
        }
    }
    // Releases the claim, so that the next process need not wait for its lease to expire.
    let own = doc! { "_id": NODE_KEY, "epoch": fields::int(epoch) };
    db.modify(NODE, own, doc! { "$set": { "released": true } }).await?;
    Ok(format!("{}.{prefix}", db.name()))
}

/// Removes a node's database, unless a process uses it.
///
/// # Errors
/// As [`super::open`].
pub(crate) async fn remove(location: &DatabaseLocation) -> Result<(), StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    let node = db.one(NODE, doc! {}, doc! {}).await?;
    if node.is_none_or(|node| flag(&node, "released")) {
        return db.remove().await;
    }
    owner::claim(&db, location.node_id, location.cluster).await?;
    db.remove().await
}
