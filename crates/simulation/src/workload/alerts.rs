//! A monitor that reports groups of alerts to an urgent webhook, in Alertmanager's format.

use super::arguments::{TEAM, WORDS, some_names};
use crate::chance::{around, in_range, one_in, pick, random, scoped};
use crate::cluster::{Cluster, HOOK_PORT};
use crate::model::{Destination, Floor, GroupReport, Token, room_number};
use crate::world::World;
use crate::{http, trace};
use rustchat_chat::ids::DeviceId;
use rustchat_webhooks::secret::Credential;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const TIME_LIMIT: Duration = Duration::from_secs(8);
/// More urgent webhooks in one cluster would only slow the run down.
const MONITORS: usize = 2;
const ALERTS_PER_GROUP: u32 = 10;

choices! {
    Incident {
        NewGroup,
        Growth,
        PartialRecovery,
        Recovery,
        Flapping,
        Reminder,
        /// More new groups than a webhook keeps open messages for.
        Storm,
        /// An administrator changes the webhook's recipients.
        Handover,
    }
}

struct Monitor {
    world: &'static World,
    cluster: &'static Cluster,
    device: DeviceId,
    path: String,
    room: u32,
    /// The firing alerts of each group.
    groups: Vec<BTreeSet<u32>>,
    has_stormed: bool,
}

pub(super) async fn add(
    world: &'static World,
    cluster: &'static Cluster,
    room: String,
) -> Option<Value> {
    if world.model.borrow().at(cluster.site).push.roster.hooks.len() >= MONITORS {
        return None;
    }
    let (credential, path) = Credential::new(DeviceId(random()), random());
    let request = json!({
        "order": "add",
        "room": room,
        "name": format!("monitor{}", in_range(0..2)),
        "id": credential.device.to_string(),
        "token_hash": blake3::Hash::from_bytes(credential.token_hash).to_string(),
        "mention": recipients(world, cluster),
        "urgent": true,
    });
    let answer = cluster.command("/v1/hooks", request).await;
    // The webhook may exist although the answer was lost.
    let monitor = Monitor {
        world,
        cluster,
        device: credential.device,
        path,
        room: room_number(&room)?,
        groups: Vec::new(),
        has_stormed: false,
    };
    if world.model.borrow().at(cluster.site).push.roster.hooks.contains_key(&monitor.device.0) {
        pick(&world.laptops)?.spawn(scoped("monitor", monitor.run()));
    }
    answer
}

fn recipients(world: &World, cluster: &Cluster) -> Vec<String> {
    let has_team = world.model.borrow().at(cluster.site).push.roster.teams.contains_key(TEAM);
    match in_range(0..4) {
        0 => vec!["all".to_owned()],
        1 | 2 if has_team => vec![TEAM.to_owned()],
        _ => some_names(world, cluster.site),
    }
}

impl Monitor {
    async fn run(mut self) {
        loop {
            let _busy = self.world.turn(around(Duration::from_millis(1500))).await;
            if !self
                .world
                .model
                .borrow()
                .at(self.cluster.site)
                .push
                .roster
                .hooks
                .contains_key(&self.device.0)
            {
                return;
            }
            let incident = *pick(Incident::ALL).unwrap();
            if self.play(incident).await.is_some() {
                trace::record_event(format!("alerts:{incident:?}"));
            }
        }
    }

    /// `None` if the incident is not possible, or a request fails.
    async fn play(&mut self, incident: Incident) -> Option<()> {
        // The newest groups are those that get merged.
        let recent = if one_in(2) { 1 } else { usize::MAX };
        let firing = self.groups.iter().cloned().enumerate().filter(|(_, it)| !it.is_empty());
        let chosen = pick(firing.rev().take(recent));
        match (incident, chosen) {
            (Incident::NewGroup, _) => self.add_group().await,
            (Incident::Storm, _) if self.has_stormed && !one_in(4) => None,
            (Incident::Storm, _) => {
                self.has_stormed = true;
                for _ in 0..in_range(10..25) {
                    self.add_group().await?;
                }
                Some(())
            }
            (Incident::Handover, _) => {
                let mention = recipients(self.world, self.cluster);
                let request =
                    json!({ "order": "set", "hook": self.device.to_string(), "mention": mention });
                self.cluster.command("/v1/hooks", request).await.map(drop)
            }
            (_, None) => None,
            (Incident::Growth, Some((group, mut firing))) => {
                firing.insert(pick(alerts_of(group).filter(|it| !firing.contains(it)))?);
                self.report(group, firing).await
            }
            (Incident::PartialRecovery, Some((group, mut firing))) => {
                firing.remove(&pick(firing.iter().skip(1).copied())?);
                self.report(group, firing).await
            }
            (Incident::Recovery, Some((group, _))) => self.report(group, BTreeSet::new()).await,
            (Incident::Reminder, Some((group, firing))) => self.report(group, firing).await,
            (Incident::Flapping, Some((group, firing))) => {
                for _ in 0..in_range(1..5) {
                    self.report(group, BTreeSet::new()).await?;
                    self.report(group, firing.clone()).await?;
                }
                Some(())
            }
        }
    }

    async fn add_group(&mut self) -> Option<()> {
        let group = self.groups.len();
        self.groups.push(BTreeSet::new());
        self.report(group, alerts_of(group).take(in_range(1..4)).collect()).await
    }

    async fn report(&mut self, group: usize, firing: BTreeSet<u32>) -> Option<()> {
        if !self.world.is_active() {
            return None;
        }
        let site = self.cluster.site;
        let resolved = &std::mem::replace(&mut self.groups[group], firing.clone()) - &firing;
        let report = GroupReport { group: group.try_into().unwrap(), firing, resolved };
        let token = self.world.model.borrow_mut().write(
            site,
            None,
            Destination::Room(self.room),
            Floor::default(),
        );
        let request = hyper::Request::post(&self.path).header("content-type", "application/json");
        let address = (pick(self.cluster.servers())?.machine.ip, HOOK_PORT).into();
        let answer = http::request(address, request, body(&report, token), TIME_LIMIT).await;
        let status = answer.map(|(status, _)| status);
        note!("monitor: {token} {report} gets {status:?}");
        status.filter(|status| *status == 200)?;
        let model = self.world.model.borrow();
        ensure!(model.is_accounted_for(token), "{token} got ok, but was not posted");
        let is_shown =
            model.at(site).find(token).is_none_or(|it| it.text.contains(&report.to_string()));
        ensure!(is_shown, "{token} was posted without {report}");
        Some(())
    }
}

fn alerts_of(group: usize) -> std::ops::Range<u32> {
    let first = u32::try_from(group).unwrap() * ALERTS_PER_GROUP;
    first..first + ALERTS_PER_GROUP
}

fn body(report: &GroupReport, token: Token) -> Vec<u8> {
    let status = |is_firing| if is_firing { "firing" } else { "resolved" };
    let alert = |number: &u32| {
        json!({
            "status": status(report.firing.contains(number)),
            "labels": { "alertname": format!("Down{}", report.group), "host": format!("db{number}") },
            "annotations": { "summary": format!("{token} {report} {}", WORDS[0]) },
            "startsAt": "2030-01-01T00:00:00Z",
            "fingerprint": format!("{number:016x}"),
        })
    };
    let group = json!({
        "version": "4",
        "groupKey": format!("{{}}:{{alertname=\"Down{}\"}}", report.group),
        "status": status(!report.firing.is_empty()),
        "alerts": Vec::from_iter(report.firing.iter().chain(&report.resolved).map(alert)),
    });
    group.to_string().into()
}
