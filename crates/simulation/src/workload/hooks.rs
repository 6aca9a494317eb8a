//! Programs that post to webhooks, to any number of servers at once.

use crate::chance::{around, in_range, one_in, pick, random, scoped};
use crate::cluster::{Cluster, HOOK_PORT};
use crate::http;
use crate::model::{Destination, Floor, Message, room_number};
use crate::trace;
use crate::world::World;
use futures::future::join_all;
use rustchat_chat::ids::DeviceId;
use rustchat_webhooks::secret::Credential;
use serde_json::{Value, json};
use std::time::Duration;

const TIME_LIMIT: Duration = Duration::from_secs(8);
/// Shorter than the time within which a repeated post is a duplicate.
const DUPLICATE_MS: u64 = 45_000;

choices! {
    /// How a program's two kinds of posts differ.
    Shape {
        /// Each post is new, and has an idempotency key.
        Keyed,
        Text,
        Field,
        Colour,
        Link,
        Charset,
        TruncatedAlerts,
    }
}

struct Hook {
    world: &'static World,
    cluster: &'static Cluster,
    device: DeviceId,
    path: String,
    room: u32,
}

struct Post {
    content_type: &'static str,
    body: Vec<u8>,
    /// The part that the room must show.
    mark: String,
}

pub(super) async fn add(
    world: &'static World,
    cluster: &'static Cluster,
    room: String,
) -> Option<Value> {
    let (credential, path) = Credential::new(DeviceId(random()), random());
    let request = json!({
        "order": "add",
        "room": room,
        "name": format!("bot{}", in_range(0..3)),
        "id": credential.device.to_string(),
        "token_hash": blake3::Hash::from_bytes(credential.token_hash).to_string(),
    });
    let answer = cluster.command("/v1/hooks", request).await?;
    if one_in(3) {
        let id = credential.device.to_string();
        cluster
            .command("/v1/hooks", json!({ "order": "layout", "hook": id, "layout": "0.3" }))
            .await;
    }
    let hook = Hook { world, cluster, device: credential.device, path, room: room_number(&room)? };
    pick(&world.laptops)?.spawn(scoped("webhook", hook.run()));
    Some(answer)
}

impl Hook {
    async fn run(self) {
        let shape = if one_in(3) { Shape::Keyed } else { *pick(Shape::ALL).unwrap() };
        for _ in 0..30 {
            let _busy = self.world.turn(around(Duration::from_secs(2))).await;
            let floor = self.floor();
            let before = self.messages().len();
            let post = self.post(shape);
            let servers = self.cluster.servers();
            let chosen = if one_in(2) { servers } else { Vec::from_iter(pick(servers)) };
            let requests = chosen.iter().map(|server| {
                let request =
                    hyper::Request::post(&self.path).header("content-type", post.content_type);
                let request = match shape {
                    Shape::Keyed => request.header("idempotency-key", &post.mark),
                    _ => request,
                };
                http::request(
                    (server.machine.ip, HOOK_PORT).into(),
                    request,
                    post.body.clone(),
                    TIME_LIMIT,
                )
            });
            let answers = join_all(requests).await;
            let statuses: Vec<_> = answers.iter().flatten().map(|(status, _)| *status).collect();
            note!("hook: {shape:?} {:?} gets {statuses:?}", post.mark);
            if statuses.contains(&200) && self.floor().era == floor.era {
                self.check(&post, before);
                trace::record_event("webhook:Posted");
            }
            if statuses.contains(&404) {
                return;
            }
        }
    }

    fn floor(&self) -> Floor {
        self.world.model.borrow().at(self.cluster.site).floor()
    }

    fn messages(&self) -> Vec<Message> {
        let model = self.world.model.borrow();
        let conversations = model.at(self.cluster.site).conversations.values();
        let messages = conversations.flat_map(|conversation| &conversation.messages);
        messages.filter(|message| message.id.device == self.device.0).cloned().collect()
    }

    /// A post that got `ok` is in the room, or repeats the one before it. None is there twice.
    fn check(&self, post: &Post, before: usize) {
        let messages = self.messages();
        let since = &messages[before.saturating_sub(1)..];
        let is_it = |message: &Message| message.text.contains(&post.mark);
        ensure!(
            since.iter().any(is_it),
            "a hook's {:?} got ok, and the room has {since:?}",
            post.mark
        );
        let is_doubled = |pair: &[Message]| {
            pair.iter().all(is_it) && pair[1].at_ms < pair[0].at_ms + DUPLICATE_MS
        };
        ensure!(!since.windows(2).any(is_doubled), "a hook's post is doubled: {since:?}");
        let secret = self.path.rsplit('/').next().unwrap();
        ensure!(
            since.iter().all(|it| !it.text.contains(secret)),
            "a hook's token is shown: {since:?}"
        );
    }

    fn post(&self, shape: Shape) -> Post {
        let either = |marks: [&str; 2]| pick(marks).unwrap().to_owned();
        let text = |body: Vec<u8>, mark| Post { content_type: "text/plain", body, mark };
        let json = |body: Value, mark| Post {
            content_type: "application/json",
            ..text(body.to_string().into(), mark)
        };
        match shape {
            Shape::Keyed => {
                let to = Destination::Room(self.room);
                let token = self.world.model.borrow_mut().write(
                    self.cluster.site,
                    None,
                    to,
                    Floor::default(),
                );
                text(
                    format!("{token} alpha, by https://chat{}", self.path).into(),
                    token.to_string(),
                )
            }
            Shape::Text => {
                let mark = either(["db is down", "db is up"]);
                text(mark.clone().into(), mark)
            }
            Shape::Field => {
                let mark = either(["db1", "db2"]);
                json(json!({ "message": "disk full", "host": mark }), mark)
            }
            Shape::Colour => {
                let (colour, sign) = pick([("danger", "🔴"), ("good", "🟢")]).unwrap();
                json(json!({ "attachments": [{ "text": "disk", "color": colour }] }), sign.into())
            }
            Shape::Link => {
                let mark = either(["shop", "blog"]);
                json(json!({ "text": format!("<https://{mark}.example|The site> is down") }), mark)
            }
            Shape::Charset => {
                let mark = either(["größe", "grüße"]);
                let latin = mark.chars().map(|c| u8::try_from(c).unwrap()).collect();
                Post { content_type: "text/plain; charset=iso-8859-1", ..text(latin, mark) }
            }
            Shape::TruncatedAlerts => {
                let left_out = pick([7, 41]).unwrap();
                let alert = json!({
                    "status": "firing",
                    "labels": { "alertname": "Down" },
                    "startsAt": "2030-01-01T00:00:00Z",
                });
                let body =
                    json!({ "status": "firing", "alerts": [alert], "truncatedAlerts": left_out });
                json(body, format!("{left_out} more"))
            }
        }
    }
}
