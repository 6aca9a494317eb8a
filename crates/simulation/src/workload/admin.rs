//! An administrator's changes of rooms, users, limits and links. Changes of the servers are faults.

use super::arguments::{
    PASSWORD, TEAM, anybody, choose_privacy, name_at, new_room_name, other_name, some_names,
};
use super::device::INVITATION;
use super::{alerts, hooks, password_links, second_factor};
use crate::audit::health;
use crate::chance::{around, in_range, one_in, pick, random, scoped, seconds, weighted};
use crate::cluster::Cluster;
use crate::model::{Person, Site, Token};
use crate::plan::{AdminOp, FileOp};
use crate::wait::until;
use crate::world::World;
use rustchat_admin_api::users::NewUserRequest;
use serde_json::{Value, json};
use tokio::task::spawn_local;

/// The numbers of people who have no device.
const ABSENT: std::ops::Range<u32> = 6..10;

pub(crate) async fn administer(world: &'static World, cluster: &'static Cluster) {
    loop {
        let busy = world.turn(around(world.plan.admin_pause)).await;
        let Some(op) = weighted(&world.plan.admin_ops) else { return };
        spawn_local(async move {
            scoped(&format!("{} admin:{op:?}", cluster.site), perform(world, cluster, op)).await;
            drop(busy);
        });
    }
}

/// Makes a room with the users of the first cluster, and invites all other clusters.
pub(crate) async fn open_common_room(world: &World) {
    let cluster = world.clusters[0];
    let room = new_room_name(world, cluster.site);
    let owner = Person::new(cluster.site, 1).to_string();
    let mut orders = vec![
        json!({ "order": "create", "room": room, "default": true, "owner": owner }),
        json!({ "order": "join", "room": room, "everybody": true }),
    ];
    for other in world.clusters_besides(cluster.site) {
        let everybody = format!("*@{}", other.site);
        orders.push(json!({ "order": "role", "room": room, "user": everybody, "role": "member" }));
    }
    for order in orders {
        let fails = async || cluster.command("/v1/rooms", order.clone()).await.is_none();
        until(health::HEALING, async || fails().await.then(|| format!("{order} fails"))).await;
    }
}

async fn perform(world: &'static World, cluster: &'static Cluster, op: AdminOp) -> Option<Value> {
    let site = cluster.site;
    let room = pick(world.model.borrow().at(site).rooms()).map(|(_, room)| room.name.clone());
    let person = pick(world.devices.iter().map(|it| it.person).filter(|it| it.site() == site))?;
    let user = name_at(world, site, person);
    let linked = pick(world.clusters_besides(site));
    let other = linked.map_or(Site::East, |it| it.site).to_string();
    let (path, body) = match op {
        AdminOp::CreateRoom => {
            let room = new_room_name(world, site);
            let kind = if one_in(2) { "private" } else { "default" };
            (
                "/v1/rooms",
                json!({ "order": "create", "room": room, kind: one_in(2), "owner": user }),
            )
        }
        AdminOp::SetRoom => {
            let room = room?;
            let (key, value) = match in_range(0..8) {
                0 | 1 => ("private", json!(choose_privacy(world, &room))),
                2 | 3 => ("default", json!(!one_in(4))),
                4 => ("shared_history", json!(one_in(2))),
                5 => ("name", json!(other_name(world, &room))),
                6 => ("moderated", json!(one_in(3))),
                _ => ("archived", json!(one_in(4))),
            };
            ("/v1/rooms", json!({ "order": "set", "room": room, key: value }))
        }
        AdminOp::SetRole => {
            let user = if one_in(6) {
                format!("*@{other}")
            } else {
                name_at(world, site, anybody(world, site))
            };
            let role =
                pick(["member", "member", "member", "owner", "moderator", "none", "banned"])?;
            ("/v1/rooms", json!({ "order": "role", "room": room?, "user": user, "role": role }))
        }
        AdminOp::JoinEverybody => {
            ("/v1/rooms", json!({ "order": "join", "room": room?, "everybody": true }))
        }
        AdminOp::DeleteRoom => ("/v1/rooms", json!({ "order": "delete", "room": room? })),
        AdminOp::AddUsers => {
            let new = |_| {
                Some(NewUserRequest {
                    name: Person::new(site, in_range(ABSENT)).to_string(),
                    password_hash: rustchat_server::hash_password(PASSWORD)?,
                    ..NewUserRequest::default()
                })
            };
            let users: Option<Vec<_>> = (0..in_range(1..3)).map(new).collect();
            ("/v1/users/add", json!({ "users": users? }))
        }
        AdminOp::Retention if world.plan.file_ops.has(FileOp::Upload) && one_in(2) => {
            let (key, limit) = match in_range(0..3) {
                0 => ("file_bytes", pick([1_000, 100_000])?),
                1 => ("files_max_bytes", pick([10_000, 500_000])?),
                _ => ("files_max_age_s", seconds(3.0, 100.0).as_secs()),
            };
            let limit = if one_in(3) { json!("default") } else { json!(limit) };
            ("/v1/retention", json!({ key: limit, "yes": true }))
        }
        AdminOp::Retention => {
            let (key, limit) = match one_in(4) {
                true => ("max_bytes", pick([2_000, 20_000, 200_000])?),
                false => ("max_age_s", seconds(3.0, 100.0).as_secs()),
            };
            let limit = if one_in(4) { json!(pick(["none", "default"])?) } else { json!(limit) };
            let room = if one_in(3) { None } else { room };
            ("/v1/retention", json!({ "room": room, key: limit, "yes": true }))
        }
        AdminOp::Quota => {
            let limit = pick([json!(3_000), json!(50_000), json!("none")])?;
            ("/v1/quotas", json!({ "user": one_in(2).then_some(user), "max_bytes": limit }))
        }
        AdminOp::Drill => {
            let id: u32 = random();
            let start = json!({
                "order": "start",
                "id": id,
                "room": room?,
                "people": Vec::from_iter(one_in(3).then_some(user)),
                "name": "drill",
                "within_s": seconds(2.0, 60.0).as_secs(),
            });
            cluster.command("/v1/drills", start).await?;
            world.last(seconds(2.0, 30.0)).await;
            ("/v1/drills", json!({ "order": "end", "id": id }))
        }
        AdminOp::PausePush => {
            cluster.command("/v1/push", json!({ "paused": true })).await;
            world.last(seconds(1.0, 8.0)).await;
            ("/v1/push", json!({ "paused": false }))
        }
        AdminOp::SetTeam => {
            let members = if one_in(8) { Vec::new() } else { some_names(world, site) };
            let set = json!({ "order": "set", "team": TEAM, "members": members, "empty_ok": true });
            cluster.command("/v1/teams", set).await?;
            ("/v1/teams", json!({ "order": "allow", "team": TEAM, "user": user }))
        }
        AdminOp::AddMonitor => return alerts::add(world, cluster, room?).await,
        AdminOp::Scrub => ("/v1/retention/scrub", json!({})),
        AdminOp::Verify => return health::verify(cluster).await.map(Value::Bool),
        AdminOp::AddHook => return hooks::add(world, cluster, room?).await,
        AdminOp::RevokeHook => {
            ("/v1/hooks", json!({ "order": "revoke", "hook": listed(cluster, "hooks").await? }))
        }
        AdminOp::Registration => (
            "/v1/registration",
            json!({ "registration": pick(["open", "open", "invite", "closed"])? }),
        ),
        AdminOp::Invite => {
            let hash = rustchat_wire::invitation::hash(&format!("{INVITATION}{person}"));
            let hash = blake3::Hash::from_bytes(hash).to_string();
            ("/v1/invitations", json!({ "code_hash": hash, "valid_s": 30, "label": user }))
        }
        AdminOp::RevokeInvitation => {
            ("/v1/invitations/revoke", json!({ "id": listed(cluster, "invitations").await? }))
        }
        // The policy would require a second factor of this user.
        AdminOp::Operator if world.plan.admin_ops.has(AdminOp::SecondFactor) => return None,
        AdminOp::Operator => {
            ("/v1/users", json!({ "user": user, "order": "operator", "on": one_in(2) }))
        }
        AdminOp::PasswordLink => {
            password_links::exercise(world, cluster, person).await;
            return None;
        }
        AdminOp::SecondFactor => {
            second_factor::exercise(world, cluster).await;
            return None;
        }
        AdminOp::ExportUser => return export_user(world, cluster, person).await,
        AdminOp::Disable
        | AdminOp::RenameUser
        | AdminOp::ResetPassword
        | AdminOp::RevokeDevices
        | AdminOp::Erase
        | AdminOp::DeleteUser => return change_account(world, cluster, person, op).await,
        AdminOp::Trust | AdminOp::Distrust | AdminOp::Resume if !world.is_linked.get() => {
            return None;
        }
        AdminOp::Trust => return health::trust(cluster, linked?).await,
        AdminOp::Resume => ("/v1/links", json!({ "order": "resume", "who": other })),
        AdminOp::Distrust => {
            world.model.borrow_mut().break_link(site, linked?.site);
            cluster.command("/v1/links", json!({ "order": "distrust", "who": other })).await;
            world.last(seconds(0.5, 10.0)).await;
            let trusted = health::trust(cluster, linked?).await;
            world.model.borrow_mut().break_link(site, linked?.site);
            return trusted;
        }
    };
    cluster.command(path, body).await
}

/// The ID of any item in a list of the admin API.
async fn listed(cluster: &Cluster, list: &str) -> Option<Value> {
    let (_, answer) = cluster.request(&format!("/v1/{list}"), None).await?;
    let answer: Value = serde_json::from_slice(&answer).ok()?;
    Some(pick(answer[list].as_array()?)?["id"].clone())
}

async fn change_account(
    world: &World,
    cluster: &Cluster,
    person: Person,
    op: AdminOp,
) -> Option<Value> {
    world.model.borrow_mut().disturbed.insert(person);
    let order = async |order: &str, mut body: Value| {
        body["order"] = json!(order);
        body["user"] = json!(name_at(world, cluster.site, person));
        cluster.command("/v1/users", body).await
    };
    match op {
        AdminOp::RenameUser => {
            let name = format!("{person}-{}", world.model.borrow_mut().next_number());
            order("rename", json!({ "name": name })).await
        }
        AdminOp::ResetPassword => {
            order("reset_password", json!({ "password": PASSWORD, "keep_devices": one_in(2) }))
                .await
        }
        AdminOp::RevokeDevices => order("revoke_all", json!({})).await,
        _ => {
            order("disable", json!({})).await;
            if op == AdminOp::Erase || (op == AdminOp::DeleteUser && one_in(2)) {
                order("erase", json!({})).await;
            }
            // The first person stays, so that somebody is left.
            if op == AdminOp::DeleteUser && person != Person::new(cluster.site, 1) {
                return order("delete", json!({})).await;
            }
            world.last(seconds(0.2, 5.0)).await;
            order("enable", json!({})).await
        }
    }
}

/// The export of a user has their own messages and their direct conversations, and no deleted text.
async fn export_user(world: &World, cluster: &Cluster, person: Person) -> Option<Value> {
    let floor = world.model.borrow().at(cluster.site).floor();
    let body = json!({ "user": name_at(world, cluster.site, person), "order": "export" });
    let answer = cluster.command("/v1/users", body).await?;
    let model = world.model.borrow();
    let history = model.at(cluster.site);
    for message in Token::all_in(&answer.to_string()).filter_map(|token| history.find(token)) {
        let conversation = &history.conversations[&message.conversation];
        let is_theirs = message.sender == Some(person) || conversation.pair.contains(&Some(person));
        let deletion = conversation.deletion_of(message.seq);
        let is_deleted = deletion.is_some_and(|deletion| deletion.index <= history.index_of(floor));
        ensure!(is_theirs && !is_deleted, "the export of {person} has {message:?}");
    }
    Some(answer)
}
