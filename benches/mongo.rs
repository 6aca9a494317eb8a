//! Measures MongoDB and its driver without rustchat. It sends the commands that servers with the
//! MongoDB store send for a stream of messages, in the same batches and order. The difference to
//! `rustchat bench stream --store mongodb://…` is what rustchat itself costs. `cargo bench --bench
//! mongo -- --uri mongodb://…`

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a benchmark that fails may panic, and prints what it measured"
)]

mod mongo_documents;
#[expect(dead_code, reason = "each benchmark uses a part of it")]
mod workload;

use clap::Parser;
use futures::future::{try_join, try_join_all};
use mongo_documents::{Documents, int};
use mongodb::bson::{Document, doc};
use mongodb::{Client, Database};
use rustchat_chat::limits;
use std::process::ExitCode;
use std::time::Instant;
use tokio::sync::mpsc;
use workload::{MESSAGES, Workload, runtime};

/// Documents in one command, as in the store.
const DOCUMENTS: usize = 500;
/// Bytes of rows in one flush, as in the store.
const FLUSH: usize = 4 << 20;
/// Concurrent senders.
const SENDERS: usize = 1;

type Result<T> = std::result::Result<T, mongodb::error::Error>;

/// Writes a stream of messages to MongoDB with the driver alone, as servers with the MongoDB store
/// do, and prints one JSON object.
#[derive(Debug, Parser)]
struct Args {
    /// URI of the MongoDB server
    #[arg(long, env = "MONGODB_URI", value_name = "URI")]
    uri: Option<String>,
    /// Number of messages, rounded up to whole entries of 512
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    messages: usize,
    /// Number of databases, one for each server of a cluster; each gets all messages
    #[arg(long, value_name = "N", default_value_t = 3)]
    servers: usize,
    /// Write only the documents of messages, without the log and the rest of the state
    #[arg(long)]
    only_messages: bool,
    /// Passed by `cargo bench` to every benchmark
    #[arg(long, hide = true)]
    bench: bool,
}

/// The database of one server.
struct ServerDatabase {
    database: Database,
    durable: Document,
}

impl ServerDatabase {
    async fn command(&self, command: Document) -> Result<()> {
        let reply = self.database.run_command(command).await?;
        assert!(!reply.contains_key("writeErrors"), "{reply}");
        assert!(!reply.contains_key("writeConcernError"), "{reply}");
        Ok(())
    }

    async fn insert(&self, collection: &str, documents: &[Document]) -> Result<()> {
        for chunk in documents.chunks(DOCUMENTS) {
            let command = doc! {
                "insert": collection, "documents": chunk.to_vec(), "ordered": false,
                "writeConcern": &self.durable,
            };
            self.command(command).await?;
        }
        Ok(())
    }

    /// Sets fields of the only document in a collection, if the epoch is the owner's.
    async fn set(&self, collection: &str, fields: &Document) -> Result<()> {
        let own = doc! { "_id": collection, "epoch": int(1) };
        let statement = doc! { "q": own, "u": { "$set": fields } };
        self.update(collection, statement).await
    }

    async fn update(&self, collection: &str, statement: Document) -> Result<()> {
        let command = doc! {
            "update": collection, "updates": [statement], "ordered": false,
            "writeConcern": &self.durable,
        };
        self.command(command).await
    }

    /// Creates the collections and indexes as the store does.
    async fn prepare(&self) -> Result<()> {
        for only in ["node", "applied"] {
            self.insert(only, &[doc! { "_id": only, "epoch": int(1) }]).await?;
        }
        let keys = [
            ("number", doc! { "device": 1, "group": 1, "number": 1 }, true),
            ("entry", doc! { "entry": 1 }, false),
            ("unread", doc! { "to": 1, "read": 1 }, false),
        ];
        for (name, key, unique) in keys {
            let index = doc! { "name": name, "key": key, "unique": unique };
            let create = doc! { "createIndexes": "messages", "indexes": [index] };
            self.command(create).await?;
        }
        Ok(())
    }

    /// Appends entries to the log in one batch, then records where the log ends.
    async fn append(&self, entries: &[Documents]) -> Result<()> {
        let documents: Vec<_> = entries.iter().map(|entry| entry.log.clone()).collect();
        self.insert("log", &documents).await?;
        let Some(last) = entries.last() else { return Ok(()) };
        self.set("node", &doc! { "last": last.last.clone() }).await
    }

    /// Writes the state after entries: messages and hashes, then the checkpoint, then the small
    /// documents.
    async fn flush(&self, entries: &[Documents]) -> Result<()> {
        let Some(last) = entries.last() else { return Ok(()) };
        let hashes: Vec<_> = entries.iter().map(|entry| entry.hash.clone()).collect();
        try_join(self.messages(entries), self.insert("hashes", &hashes)).await?;
        self.set("applied", &last.applied).await?;
        let small = last.small.iter().map(|(collection, document)| {
            let older = doc! {
                "_id": document.get("_id").cloned(),
                "entry": { "$lte": document.get("entry").cloned() },
            };
            self.update(collection, doc! { "q": older, "u": document, "upsert": true })
        });
        try_join_all(small).await.map(drop)
    }

    async fn messages(&self, entries: &[Documents]) -> Result<()> {
        let all: Vec<_> = entries.iter().flat_map(|entry| entry.messages.clone()).collect();
        self.insert("messages", &all).await
    }

    /// Writes all entries: the log in one task, and the state in another one, up to the end of the
    /// log. Returns when the log was complete, in seconds since `begin`.
    async fn stream(&self, all: &[Documents], begin: Instant) -> Result<f64> {
        let (sender, mut receiver) = mpsc::channel(all.len().max(1));
        let log = async move {
            let mut durable = 0;
            for group in all.chunks(limits::ENTRIES_IN_FLIGHT) {
                self.append(group).await?;
                durable += group.len();
                sender.send(durable).await.unwrap();
            }
            Ok(begin.elapsed().as_secs_f64())
        };
        let state = async {
            let mut done = 0;
            while let Some(mut durable) = receiver.recv().await {
                while let Ok(more) = receiver.try_recv() {
                    durable = more;
                }
                while done < durable {
                    let count = portion(&all[done..durable]);
                    self.flush(&all[done..done + count]).await?;
                    done += count;
                }
            }
            Ok(())
        };
        try_join(log, state).await.map(|(logged_s, ())| logged_s)
    }
}

/// The write concern of all writes by the store.
async fn durable(client: &Client) -> Result<Document> {
    let hello = client.database("admin").run_command(doc! { "isMaster": 1 }).await?;
    let is_standalone = !hello.contains_key("setName") && !hello.contains_key("msg");
    Ok(if is_standalone {
        doc! { "w": 1, "j": true }
    } else {
        doc! { "w": "majority", "j": true }
    })
}

/// How many of these entries fit into one flush.
fn portion(entries: &[Documents]) -> usize {
    let mut bytes = 0;
    let fit = entries.iter().take_while(|entry| {
        bytes += entry.bytes;
        bytes <= FLUSH
    });
    fit.count().max(1)
}

async fn measure(uri: &str, args: &Args) -> Result<serde_json::Value> {
    let client = Client::with_uri_str(uri).await?;
    let (mut workload, _) = Workload::founded(SENDERS);
    let entries: Vec<_> = (0..args.messages.div_ceil(MESSAGES))
        .map(|_| mongo_documents::of(&workload.next_step()))
        .collect();
    let run = std::process::id();
    let durable = durable(&client).await?;
    let database_of = |number| ServerDatabase {
        database: client.database(&format!("driver_{run}_{number}")),
        durable: durable.clone(),
    };
    let databases: Vec<_> = (1..=args.servers).map(database_of).collect();
    try_join_all(databases.iter().map(ServerDatabase::prepare)).await?;
    let begin = Instant::now();
    let logged_s = if args.only_messages {
        try_join_all(databases.iter().map(|server| server.messages(&entries))).await?;
        None
    } else {
        let logged =
            try_join_all(databases.iter().map(|server| server.stream(&entries, begin))).await?;
        logged.into_iter().reduce(f64::max)
    };
    let took_s = begin.elapsed().as_secs_f64();
    for server in &databases {
        let stored = server.database.collection::<Document>("messages");
        let count = stored.count_documents(doc! {}).await?;
        assert_eq!(count, (entries.len() * MESSAGES) as u64, "all of them are there");
        server.database.drop().await?;
    }
    let messages = u32::try_from(entries.len() * MESSAGES).unwrap();
    Ok(serde_json::json!({
        "system": "mongodb driver", "messages": messages, "servers": args.servers,
        "only_messages": args.only_messages, "logged_s": logged_s, "took_s": took_s,
        "messages_per_s": f64::from(messages) / took_s,
    }))
}

fn main() -> ExitCode {
    let args = Args::parse();
    let Some(uri) = &args.uri else {
        // Not a failure, because a plain `cargo bench` runs this benchmark, too.
        eprintln!("mongo: skipped, because no server is given: set MONGODB_URI, or -- --uri URI");
        return ExitCode::SUCCESS;
    };
    match runtime().block_on(measure(uri, &args)) {
        Ok(report) => {
            println!("{report}");
            ExitCode::SUCCESS
        }
        Err(why) => {
            eprintln!("mongo: {why}");
            ExitCode::from(69)
        }
    }
}
