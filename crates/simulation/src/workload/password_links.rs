//! An administrator issues password links. New devices use them: concurrently, too late and twice.

use super::arguments::name_at;
use super::device::{client_config, login_result};
use crate::audit::health::HEALING;
use crate::chance::{one_in, pick, seconds};
use crate::cluster::Cluster;
use crate::machines::Machine;
use crate::model::Person;
use crate::model::password_links::LinkState;
use crate::trace;
use crate::wait::until;
use crate::world::World;
use futures::future::join_all;
use rustchat_admin_api::{ADD_USERS, PASSWORD_LINKS};
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::invitation;
use serde_json::json;
use std::time::Duration;
use tokio::time::timeout;

/// The number of the person whose account is created with a link.
const NEWCOMER: u32 = 5;
/// Longer than any run plus any clock skew.
const LONG_VALIDITY_S: u64 = 86_400;
const LOGIN_TIME: Duration = Duration::from_secs(15);

#[derive(Clone, Copy)]
struct Link {
    world: &'static World,
    cluster: &'static Cluster,
    owner: Person,
    secret: u32,
    valid_s: u64,
    era: u32,
}

/// Issues a link for `person` or the newcomer, and tries it several times.
pub(super) async fn exercise(
    world: &'static World,
    cluster: &'static Cluster,
    person: Person,
) -> Option<()> {
    // Mostly the newcomer, because a reset exempts a person's devices from the progress check.
    let owner = if one_in(4) { person } else { Person::new(cluster.site, NEWCOMER) };
    let valid_s = if one_in(4) { 2 } else { LONG_VALIDITY_S };
    let link = Link::issue(world, cluster, owner, valid_s).await?;
    world.last(seconds(0.05, 8.0)).await;
    let laptops = world.laptops.iter().take(pick([0, 1, 2, 2])?);
    join_all(laptops.map(|laptop| laptop.run(link.open()))).await;
    world.last(seconds(0.05, 20.0)).await;
    pick(&world.laptops)?.run(link.open()).await
}

/// Gives a new link to each user without a password. In a healthy cluster, it must work.
pub(crate) async fn settle(world: &'static World, cluster: &'static Cluster, machine: &Machine) {
    until(HEALING, async || {
        let mut accounts = world.model.borrow().at(cluster.site).accounts.clone().into_iter();
        let (owner, _) =
            accounts.find(|(_, it)| it.is_active && !it.is_deleted && !it.has_password)?;
        if let Some(link) = Link::issue(world, cluster, owner, LONG_VALIDITY_S).await {
            machine.run(link.open()).await;
        }
        Some(format!("{owner} cannot choose a password"))
    })
    .await;
}

impl Link {
    async fn issue(
        world: &'static World,
        cluster: &'static Cluster,
        owner: Person,
        valid_s: u64,
    ) -> Option<Self> {
        world.model.borrow_mut().disturbed.insert(owner);
        let secret = world.model.borrow_mut().next_number();
        let era = world.model.borrow().at(cluster.site).floor().era;
        let code_hash = blake3::Hash::from_bytes(invitation::hash(&secret.to_string())).to_string();
        let users =
            json!([{ "name": name_at(world, cluster.site, owner), "code_hash": code_hash }]);
        let exists = world.model.borrow().at(cluster.site).accounts.contains_key(&owner);
        let (path, body) = if exists {
            let keep = one_in(2);
            let body =
                json!({ "users": users, "valid_s": valid_s, "reset": true, "keep_devices": keep });
            (PASSWORD_LINKS, body)
        } else {
            (ADD_USERS, json!({ "users": users, "links_valid_s": valid_s }))
        };
        cluster.command(path, body).await?;
        Some(Self { world, cluster, owner, secret, valid_s, era })
    }

    /// Tries the link on a new device, and compares the result with the model.
    async fn open(self) {
        let Self { world, cluster, owner, secret, .. } = self;
        let name = name_at(world, cluster.site, owner);
        let directory = format!("link-{}", world.model.borrow_mut().next_number());
        let mut config = client_config(cluster, name.clone(), directory);
        config.account.register = true;
        config.account.invite = Some(format!("{name}/{secret}"));
        let (client, mut events) = Client::start(config).unwrap();
        client.mark_by_hand();
        let result = timeout(LOGIN_TIME, login_result(&mut events)).await;
        note!("{owner} opens password link {secret}: {result:?}");
        if let Ok(result) = result {
            self.check(result, client.device().0);
        }
        drop(events);
        client.close().await;
    }

    fn check(self, result: Result<(), ClientError>, device: [u8; 16]) {
        let model = self.world.model.borrow();
        let history = model.at(self.cluster.site);
        // The result may come from before a restore. The model still checks each use in the log.
        if history.floor().era != self.era {
            return;
        }
        let secret = self.secret;
        let state = history.password_links.state(&invitation::hash(&secret.to_string()));
        let state = state.unwrap_or_else(|| fail!("password link {secret} is not in the log"));
        let is_correct = match result {
            Ok(()) => {
                trace::record_event("password-link:Accepted");
                state == LinkState::UsedBy(device)
            }
            Err(ClientError::Refused(Refusal::InvitationInvalid)) => {
                trace::record_event("password-link:Rejected");
                state != LinkState::Unused || self.valid_s < LONG_VALIDITY_S
            }
            // The account may have changed right after the link was used.
            Err(_) => state != LinkState::Unused,
        };
        ensure!(is_correct, "password link {secret} is {state:?}, but a login gets {result:?}");
    }
}
