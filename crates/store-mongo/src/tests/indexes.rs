//! Every query of the store must be backed by an index. Checked against the fields of the indexes
//! and against the query plans that the server reports.

use super::commands::watched;
use crate::testing::Database;
use futures::TryStreamExt as _;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{Group, LogIndex, Seq};
use rustchat_chat::push::{ChangeTeam, PushCommand, Team, TeamAction};
use rustchat_chat::shards::Slots;
use rustchat_store::prelude::*;
use rustchat_store::samples::{EAST, Sample, append, device, seqs, shed_all, take, take_all};
use rustchat_store::shards::Adoption;
use std::collections::BTreeMap;

/// Commands without a query.
const OTHERS: [&str; 6] =
    ["isMaster", "insert", "createIndexes", "listIndexes", "listCollections", "getMore"];
/// Appears in the plan of a query that reads a whole collection.
const SCAN: &str = "COLLSCAN";

#[derive(Clone, Debug)]
struct Query {
    collection: String,
    filter: Document,
    sort: Document,
}

impl Query {
    fn new(collection: &str, filter: &Document, sort: Option<&Document>) -> Self {
        let sort = sort.cloned().unwrap_or_default();
        Self { collection: collection.to_owned(), filter: filter.clone(), sort }
    }

    /// Queries of the same shape have the same plan.
    fn shape(&self) -> String {
        let fields: Vec<_> = self.filter.keys().collect();
        format!("{}: {fields:?} {}", self.collection, self.sort)
    }

    /// Whether an index with these fields serves the query in the requested order: either the
    /// filter contains all fields of the index, or its fields are the first ones of the index.
    fn backed_by(&self, index: &[String]) -> bool {
        let first = index.iter().take_while(|field| self.filter.contains_key(field)).count();
        let finds = first == index.len() || first == self.filter.len();
        finds && self.sort.keys().zip(index).all(|(by, field)| by == field)
    }
}

/// The queries in a command.
fn queries(command: &Document) -> Vec<Query> {
    let (name, collection) = command.iter().next().unwrap();
    let collection = collection.as_str().unwrap_or_default();
    let part = |field: &str| command.get_document(field).cloned().unwrap_or_default();
    let each = |field: &str| {
        let all = command.get_array(field).unwrap().iter();
        let all = all.map(|one| one.as_document().unwrap().get_document("q").unwrap());
        all.map(|filter| Query::new(collection, filter, None)).collect()
    };
    match name.as_str() {
        "find" => vec![Query::new(collection, &part("filter"), Some(&part("sort")))],
        "findAndModify" => vec![Query::new(collection, &part("query"), None)],
        "update" => each("updates"),
        "delete" => each("deletes"),
        other => {
            assert!(OTHERS.contains(&other), "what does it look for? {command}");
            vec![]
        }
    }
}

/// Runs every operation of a store, over several restarts; returns its queries by shape.
async fn live(database: &Database) -> BTreeMap<String, Query> {
    let mut all = BTreeMap::new();
    let mut sample = Sample::new();
    for all_anew in [true, false] {
        let first = sample.checkpoint.applied.is_none();
        let (store, commands) = watched(database).await;
        if first {
            take_all(&store, sample.secrets()).await;
            take(&store, sample.shard(Slots::NONE)).await.unwrap();
        }
        take(&store, sample.send(&["one", "two", "three"])).await.unwrap();
        take(&store, sample.read_by_bob(2)).await.unwrap();
        take(&store, sample.tell(&["four", "five"])).await.unwrap();
        take_all(&store, sample.deletions()).await;
        if first {
            take_all(&store, sample.send_file(&"a file".into(), 1)).await;
            store.persist().await.unwrap();
            take(&store, sample.rename_room("operations")).await.unwrap();
            take(&store, sample.step(&add_team())).await.unwrap();
        }
        store.persist().await.unwrap();
        assert!(!store.exports(EAST, 2, 1000).await.unwrap().is_empty());
        let conversation = sample.conversation();
        assert!(!store.history(conversation, seqs(2, 3), 1000).await.unwrap().is_empty());
        assert!(store.sent_index(device(1), Group::default(), 2).await.unwrap().is_some());
        let last = sample.checkpoint.applied.unwrap();
        assert!(store.hash_at(last.index - 1).await.unwrap().is_some());
        let exported = store.export(None, LogIndex::MAX, 1 << 20).await.unwrap().unwrap().rows;
        store.load().await.unwrap();
        let copy = store.history(conversation, seqs(1, 99), 1 << 20).await.unwrap();
        shed_all(&store, &sample.state, Slots::NONE).await.unwrap();
        assert!(Adoption::begin(&store).await.write(conversation, copy, Seq::ZERO).await.unwrap());

        // An entry at the index of one left by an earlier process, a truncation, a purge and a
        // snapshot.
        let step = sample.clone().send(&["cut off"]);
        let index = step.entry.id.index;
        leave_entry(database, index).await;
        append(&store, vec![step.entry]).await.unwrap();
        store.truncate(index).await.unwrap();
        store.purge(last).await.unwrap();
        let rows = if all_anew { exported } else { sample.tell(&["by snapshot"]).rows };
        store.begin_import(all_anew).await.unwrap();
        store.import(rows).await.unwrap();
        store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
        store.save_vote(Default::default()).await.unwrap();
        store.begin_import(false).await.unwrap();
        store.close().await.unwrap();
        let commands = commands.lock();
        let found = commands.iter().flat_map(queries);
        all.extend(found.map(|query| (query.shape(), query)));
    }
    all
}

fn add_team() -> [Command; 2] {
    let team = Team { name: "oncall".to_owned(), ..Team::default() };
    let change = ChangeTeam { version: 0, action: TeamAction::Set(team) };
    [Command::SetFormat(Feature::Paging.since()), Command::Push(PushCommand::Team(change))]
}

/// Leaves an entry above the log's end, as a process does that ends while writing.
async fn leave_entry(database: &Database, index: LogIndex) {
    let client = mongodb::Client::with_uri_str(&database.url).await.unwrap();
    let log = client.default_database().unwrap().collection::<Document>("log");
    let entry = doc! { "_id": index.0.cast_signed(), "epoch": 1_i64, "term": 1_i64 };
    log.insert_one(entry).await.unwrap();
}

/// The fields of every index of a collection, in order.
async fn indexes(database: &mongodb::Database, collection: &str) -> Vec<Vec<String>> {
    let collection = database.collection::<Document>(collection);
    let found: Vec<_> = collection.list_indexes().await.unwrap().try_collect().await.unwrap();
    found.into_iter().map(|index| index.keys.keys().cloned().collect()).collect()
}

/// The server's plan for a query; `None` if the server does not support `explain`.
async fn plan(database: &mongodb::Database, query: &Query) -> Option<Document> {
    let Query { collection, filter, sort } = query;
    let find = doc! { "find": collection, "filter": filter.clone(), "sort": sort.clone() };
    let explain = doc! { "explain": find, "verbosity": "queryPlanner" };
    let answer = match database.run_command(explain).await {
        Ok(answer) => answer,
        Err(why) => {
            // 59 is the code for an unknown command.
            assert!(why.to_string().contains("59"), "{why}");
            return None;
        }
    };
    let planner = answer.get_document("queryPlanner").ok()?;
    planner.get_document("winningPlan").ok().cloned()
}

fn scans(plan: &Document) -> bool {
    Bson::Document(plan.clone()).to_string().contains(SCAN)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn every_query_is_backed_by_an_index() {
    let database = Database::fresh();
    let queries = live(&database).await;
    let client = mongodb::Client::with_uri_str(&database.url).await.unwrap();
    let database = client.default_database().unwrap();
    let mut seen = Vec::new();
    for (shape, query) in &queries {
        // Reading a whole collection in any order needs no index.
        if query.filter.is_empty() && query.sort.is_empty() {
            continue;
        }
        seen.push(query.collection.as_str());
        let indexes = indexes(&database, &query.collection).await;
        assert!(indexes.iter().any(|index| query.backed_by(index)), "{shape} by {indexes:?}");
        if let Some(plan) = plan(&database, query).await {
            assert!(!scans(&plan), "{shape}: {plan}");
        }
    }
    assert!(queries.values().any(|q| q.collection == "log" && q.filter.contains_key("epoch")));
    for collection in
        ["messages", "exports", "log", "hashes", "node", "applied", "cursors", "members"]
    {
        assert!(seen.contains(&collection), "{collection} is not among {seen:?}");
    }

    // A query that people make.
    let unread = Query::new("messages", &doc! { "to": "bob", "read": false }, None);
    let messages = indexes(&database, "messages").await;
    assert!(messages.iter().any(|index| unread.backed_by(index)), "{messages:?}");
    // A query without an index, for comparison.
    let other = Query::new("messages", &doc! { "text": "one" }, None);
    assert!(!messages.iter().any(|index| other.backed_by(index)), "{messages:?}");
    let plan = plan(&database, &other).await;
    assert!(plan.is_none_or(|plan| scans(&plan)), "a plan without an index is a scan");
}
