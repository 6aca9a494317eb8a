//! Commands to the database. Every write waits until it is durable on a majority; a command whose
//! outcome is unknown is retried with the same IDs for a limited time.

use super::errors::{DatabaseError, checked, classify, code, wrong_url};
use super::fields;
use super::primary::Primary;
use super::throughput::Throughput;
use mongodb::bson::{Bson, Document, RawDocumentBuf, doc};
use mongodb::options::{ClientOptions, Hint, ReadConcern, ReadPreference, SelectionCriteria};
use mongodb::{Client, Database};
use parking_lot::Mutex;
use rustchat_chat::limits::{STORE_ATTEMPT, STORE_TIMEOUT};
use rustchat_store::StoreError;
use rustchat_store::location::DatabaseLocation;
use std::collections::BTreeSet;
use std::sync::Once;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::{Instant, sleep, timeout};

/// The first pause before a retry; it doubles up to [`RETRY_DELAY_MAX`].
const RETRY_DELAY: Duration = Duration::from_millis(50);
const RETRY_DELAY_MAX: Duration = Duration::from_millis(500);
/// The pause after a refused login, because some databases lock out clients that retry too often.
const REFUSED: Duration = Duration::from_secs(1);
/// Maximum number of documents in one command.
const DOCUMENTS: usize = 500;
/// Maximum bytes of documents in one command, so that a 4 Mbit/s connection transfers it within one
/// attempt.
const BYTES: usize = 512 << 10;

/// Timeout for the driver's own steps: slightly shorter than an attempt, because the driver's error
/// says what went wrong.
const DRIVER: Duration = Duration::from_millis(1500);

/// The server's code for a collection that does not exist.
const NO_SUCH_COLLECTION: i32 = 26;
/// Its code for, among others, a hint that names no usable index.
const BAD_VALUE: i32 = 2;

pub(super) struct Db {
    client: Client,
    pub(super) database: Database,
    /// Whether this process has used the database before, in which case a refused login counts as
    /// temporary.
    was_reached: AtomicBool,
    pub(super) pace: Throughput,
    /// One permit. Chunks that are read side by side would fill a slow connection, and the lease
    /// and the log would time out behind them.
    pub(super) chunk_reads: Semaphore,
    /// When a command was last given up. Those of an earlier process count as of the start.
    pub(super) abandoned_at: Mutex<Instant>,
    primary: Primary,
    write_concern: OnceCell<Document>,
    /// The database's hosts, for error messages.
    hosts: String,
    #[cfg(test)]
    pub(super) tap: super::tap::Tap,
}

#[derive(Debug, Default)]
pub(super) struct Updated {
    /// Documents that matched or were inserted.
    pub matched: u64,
    /// Upserts that failed because the document exists but does not match.
    pub refused: usize,
}

const NO_ANSWER: &str = "it does not answer";

/// The hosts of the URL, without user and password.
fn host_list(options: &ClientOptions) -> String {
    let hosts: Vec<String> = options.hosts.iter().map(ToString::to_string).collect();
    hosts.join(",")
}

impl Db {
    /// Parses the URL without connecting.
    ///
    /// # Errors
    /// `NotOurs` if the URL is invalid, `Unavailable` if a name in it cannot be resolved.
    pub(super) async fn parse(url: &str) -> Result<ClientOptions, StoreError> {
        // This resolves the names of `mongodb+srv://` URLs.
        let parsed = timeout(STORE_TIMEOUT, ClientOptions::parse(url)).await.map_err(|_| {
            StoreError::Unavailable("--store: resolving the names in the URL timed out".to_owned())
        })?;
        let mut options = parsed.map_err(|error| wrong_url(&error))?;
        options.app_name.get_or_insert_with(|| "rustchat".to_owned());
        options.connect_timeout.get_or_insert(DRIVER);
        options.server_selection_timeout.get_or_insert(DRIVER);
        let overridden = read_strictly(&mut options);
        if !overridden.is_empty() {
            static WARNED: Once = Once::new();
            WARNED.call_once(|| {
                let ignored = overridden.join(", ");
                tracing::warn!(
                    ignored,
                    "--store: options of the URL are ignored: rustchat reads from the primary, with \
                     read concern majority"
                );
            });
        }
        Ok(options)
    }

    /// The database named in the options, else `name`.
    ///
    /// # Errors
    /// `NotOurs` if the options are invalid.
    pub(super) fn new(mut options: ClientOptions, name: &str) -> Result<Self, StoreError> {
        let name = options.default_database.clone().unwrap_or_else(|| name.to_owned());
        let hosts = host_list(&options);
        tracing::debug!(hosts, database = name, "the database");
        let primary = Primary::follow(&mut options);
        let client = Client::with_options(options).map_err(|error| wrong_url(&error))?;
        let database = client.database(&name);
        Ok(Self {
            client,
            database,
            was_reached: AtomicBool::new(false),
            pace: Throughput::default(),
            chunk_reads: Semaphore::new(1),
            abandoned_at: Mutex::new(Instant::now()),
            primary,
            write_concern: OnceCell::new(),
            hosts,
            #[cfg(test)]
            tap: super::tap::Tap::default(),
        })
    }

    /// Records that this process has used the database: from now on a refused login counts as
    /// temporary.
    pub(super) fn set_reached(&self) {
        self.was_reached.store(true, Ordering::Relaxed);
    }

    pub(super) fn was_reached(&self) -> bool {
        self.was_reached.load(Ordering::Relaxed)
    }

    pub(super) fn name(&self) -> &str {
        self.database.name()
    }

    /// Retries an attempt until it succeeds, for at most [`STORE_TIMEOUT`]. The attempt receives
    /// the number of failed ones before it.
    pub(super) async fn with_retries<T, F>(
        &self,
        attempt: impl Fn(u32) -> F + Send,
    ) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, DatabaseError>> + Send,
        T: Send,
    {
        let start = Instant::now();
        let mut pause = RETRY_DELAY;
        let mut failed = 0;
        let mut refused = None;
        let mut why = NO_ANSWER.to_owned();
        loop {
            let left = STORE_TIMEOUT.saturating_sub(start.elapsed());
            let answer = timeout(left.min(STORE_ATTEMPT), attempt(failed)).await;
            let mut wait = pause;
            match answer {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(DatabaseError::Final(error))) => return Err(error),
                Ok(Err(DatabaseError::Refused(error))) => {
                    wait = REFUSED;
                    why = error.to_string();
                    refused = Some(error);
                }
                Ok(Err(DatabaseError::Retry(reason))) => {
                    refused = None;
                    why = reason;
                }
                // The last attempt may have had only milliseconds, so the earlier reason stays.
                Err(_) if left < STORE_ATTEMPT => {}
                Err(_) => why = NO_ANSWER.to_owned(),
            }
            if start.elapsed() + wait >= STORE_TIMEOUT {
                if let Some(error) = refused
                    && !self.was_reached()
                {
                    return Err(error);
                }
                let location = format!("database {} at {}", self.name(), self.hosts);
                return Err(StoreError::Unavailable(format!("{why} ({location})")));
            }
            tracing::debug!(why, "retrying a database request");
            sleep(wait).await;
            pause = (pause * 2).min(RETRY_DELAY_MAX);
            failed += 1;
        }
    }

    /// Runs a command, retrying until there is an answer.
    pub(super) async fn command(&self, command: &Document) -> Result<Document, StoreError> {
        let raw = RawDocumentBuf::try_from(command).map_err(unencodable)?;
        #[cfg(test)]
        self.tap.awake(command).await;
        let attempts = AtomicU32::new(0);
        let attempt = |_| async {
            attempts.fetch_add(1, Ordering::Relaxed);
            #[cfg(test)]
            self.tap.pass(command).map_err(DatabaseError::Final)?;
            checked(self.database.run_raw_command(raw.clone()).await.map_err(classify)?)
        };
        let reply = self.with_retries(attempt).await;
        if reply.is_err() || attempts.load(Ordering::Relaxed) > 1 {
            *self.abandoned_at.lock() = Instant::now();
        }
        reply
    }

    /// The write concern that makes a write durable on this kind of server.
    pub(super) async fn durable(&self) -> Result<Document, StoreError> {
        let hello =
            |_| async { self.database.run_command(doc! { "isMaster": 1 }).await.map_err(classify) };
        // Boxed, because it runs once and would enlarge the future of every write.
        let ask = || Box::pin(async { Ok(fields::durable(&self.with_retries(hello).await?)) });
        self.write_concern.get_or_try_init(ask).await.cloned()
    }

    /// Runs a write, which the server aborts after the timeout of one attempt.
    async fn write(&self, command: &mut Document) -> Result<Document, StoreError> {
        let most = i64::try_from(STORE_ATTEMPT.as_millis()).unwrap_or(i64::MAX);
        command.insert("maxTimeMS", most);
        command.insert("writeConcern", self.durable().await?);
        self.command(command).await
    }

    pub(super) async fn collections(&self) -> Result<Vec<String>, StoreError> {
        let list = |_| async { self.database.list_collection_names().await.map_err(classify) };
        self.with_retries(list).await
    }

    /// Whether the server is building this index: it lists it, but refuses to use it.
    pub(super) async fn is_building(&self, collection: &str, index: &str) -> bool {
        let collection = self.database.collection::<Document>(collection);
        let ask = async {
            let names = collection.list_index_names().await.unwrap_or_default();
            let read = collection.find_one(doc! {}).hint(Hint::Name(index.to_owned())).await;
            let is_refused = read.is_err_and(|error| code(&error) == Some(BAD_VALUE));
            is_refused && names.iter().any(|name| name == index)
        };
        timeout(STORE_TIMEOUT, ask).await.unwrap_or(false)
    }

    /// Called before reads. After a change of primary, waits until the new one has all acknowledged
    /// writes, by sending a write that changes nothing: it, too, waits for a majority.
    pub(super) async fn catch_up(&self) -> Result<(), StoreError> {
        if !self.primary.changed() {
            return Ok(());
        }
        let nothing = doc! { "q": { "_id": "none" }, "u": { "$set": { "none": true } } };
        let caught_up = self.update(fields::NODE, vec![nothing]).await;
        if caught_up.is_err() {
            self.primary.set_changed();
        }
        caught_up.map(drop)
    }

    pub(super) async fn rename(&self, from: &str, to: &str) -> Result<(), StoreError> {
        let full = |name: &str| format!("{}.{name}", self.name());
        let command = doc! {
            "renameCollection": full(from), "to": full(to), "writeConcern": self.durable().await?,
        };
        let admin = self.client.database("admin");
        let rename = |_| async {
            match admin.run_command(command.clone()).await {
                Ok(reply) => checked(reply).map(drop),
                // An earlier attempt, whose answer was lost, has renamed it.
                Err(error) if code(&error) == Some(NO_SUCH_COLLECTION) => Ok(()),
                Err(error) => Err(classify(error)),
            }
        };
        self.with_retries(rename).await
    }

    /// Deletes the whole database.
    pub(super) async fn remove(&self) -> Result<(), StoreError> {
        self.with_retries(|_| async { self.database.drop().await.map_err(classify) }).await
    }

    /// Inserts documents; returns those whose `_id` or other unique key already exists.
    pub(super) async fn insert(
        &self,
        collection: &str,
        documents: Vec<Document>,
    ) -> Result<Vec<Document>, StoreError> {
        let mut there = Vec::new();
        for chunk in chunks(documents)? {
            let mut command = doc! { "insert": collection, "documents": chunk, "ordered": false };
            let reply = self.write(&mut command).await?;
            let refused = duplicates(&reply);
            if !refused.is_empty()
                && let Some(Bson::Array(sent)) = command.remove("documents")
            {
                let sent = sent.into_iter().enumerate();
                there.extend(sent.filter_map(|(at, document)| match document {
                    Bson::Document(document) if refused.contains(&at) => Some(document),
                    _ => None,
                }));
            }
        }
        Ok(there)
    }

    /// Runs update statements `{q, u, upsert, multi}`.
    pub(super) async fn update(
        &self,
        collection: &str,
        statements: Vec<Document>,
    ) -> Result<Updated, StoreError> {
        let mut updated = Updated::default();
        for chunk in chunks(statements)? {
            let mut command = doc! { "update": collection, "updates": chunk, "ordered": false };
            let reply = self.write(&mut command).await?;
            updated.matched += fields::number(&reply, "n").unwrap_or(0);
            updated.refused += duplicates(&reply).len();
        }
        Ok(updated)
    }

    /// Deletes the documents that any of `filters` matches.
    pub(super) async fn delete(
        &self,
        collection: &str,
        filters: Vec<Document>,
    ) -> Result<(), StoreError> {
        let statement = |filter| doc! { "q": filter, "limit": 0 };
        for chunk in chunks(filters.into_iter().map(statement).collect())? {
            let mut command = doc! { "delete": collection, "deletes": chunk, "ordered": false };
            self.write(&mut command).await?;
        }
        Ok(())
    }

    /// Changes the one document that `filter` matches; returns the changed document, if one
    /// matched.
    pub(super) async fn modify(
        &self,
        collection: &str,
        filter: Document,
        update: Document,
    ) -> Result<Option<Document>, StoreError> {
        let mut command = doc! {
            "findAndModify": collection, "query": filter, "update": update, "new": true,
        };
        let reply = self.write(&mut command).await?;
        Ok(reply.get_document("value").ok().cloned())
    }
}

/// Restricts reads to data that a majority has acknowledged; returns the URL's options that this
/// overrides.
fn read_strictly(options: &mut ClientOptions) -> Vec<&'static str> {
    let mut overridden = Vec::new();
    let primary = SelectionCriteria::ReadPreference(ReadPreference::Primary);
    match options.selection_criteria.replace(primary.clone()) {
        Some(SelectionCriteria::ReadPreference(asked)) if asked != ReadPreference::Primary => {
            overridden.push("readPreference");
        }
        _ => {}
    }
    match options.read_concern.replace(ReadConcern::majority()) {
        Some(asked) if asked != ReadConcern::majority() => {
            overridden.push("readConcernLevel");
        }
        _ => {}
    }
    overridden
}

/// Splits documents into portions that fit into one command.
fn chunks(documents: Vec<Document>) -> Result<Vec<Vec<Document>>, StoreError> {
    let mut all = Vec::new();
    let mut chunk = Vec::new();
    let mut bytes = 0;
    for document in documents {
        let size = RawDocumentBuf::try_from(&document).map_err(unencodable)?.as_bytes().len();
        if chunk.len() >= DOCUMENTS || (bytes + size > BYTES && !chunk.is_empty()) {
            all.push(std::mem::take(&mut chunk));
            bytes = 0;
        }
        bytes += size;
        chunk.push(document);
    }
    if !chunk.is_empty() {
        all.push(chunk);
    }
    Ok(all)
}

fn unencodable(error: impl std::fmt::Display) -> StoreError {
    StoreError::corrupt(format!("a document cannot be encoded: {error}"))
}

/// Positions of the documents or statements that failed because of a duplicate key.
fn duplicates(reply: &Document) -> BTreeSet<usize> {
    let errors = reply.get_array("writeErrors").map(Vec::as_slice).unwrap_or_default();
    let indexes = errors.iter().filter_map(Bson::as_document);
    let indexes = indexes.filter_map(|error| fields::number(error, "index"));
    indexes.filter_map(|at| usize::try_from(at).ok()).collect()
}

/// The database name if the URL has none: only characters that MongoDB allows, at most 63 bytes.
pub(super) fn database_name(location: &DatabaseLocation) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    let cluster: String = location.cluster_name.chars().map(allowed).take(40).collect();
    format!("rustchat_{cluster}_{}", location.node_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_url_cannot_weaken_reads() {
        let weak =
            "readPreference=secondaryPreferred&readConcernLevel=local&maxStalenessSeconds=120";
        let both = &["readPreference", "readConcernLevel"][..];
        for (options, ignored) in [("", &[][..]), ("readConcernLevel=majority", &[]), (weak, both)]
        {
            let url = format!("mongodb://127.0.0.1/west?{options}");
            let mut options = ClientOptions::parse(&url).await.unwrap();
            assert_eq!(read_strictly(&mut options), ignored);
            let parsed = Db::parse(&url).await.unwrap();
            let primary = SelectionCriteria::ReadPreference(ReadPreference::Primary);
            assert_eq!(parsed.selection_criteria, Some(primary));
            assert_eq!(parsed.read_concern, Some(ReadConcern::majority()));
        }
    }
}
