//! One user of each cluster enrols a second factor. New devices then log in with right, wrong and used
//! codes, and an administrator resets the factor and changes the policy.

mod codes;
mod login;

use super::arguments::PASSWORD;
use crate::audit::health::HEALING;
use crate::chance::{in_range, one_in, pick, scoped};
use crate::cluster::Cluster;
use crate::machines::Machine;
use crate::model::{KnownDevice, Person};
use crate::trace;
use crate::wait::until;
use crate::world::World;
use futures::future::join_all;
use login::{Account, Login};
use rustchat_admin_api::users::NewUserRequest;
use rustchat_admin_api::{ADD_USERS, LOGIN_POLICY};
use rustchat_chat::secret::Secret;
use rustchat_client_core::{Client, ClientError, FactorRequest, LoginFactor};
use rustchat_wire::message::FactorChange;
use serde_json::{Value, json};

/// Enough to reach the limit.
const GUESSES: usize = 7;

/// Does one of the things that the user, or somebody with their password, can do at this point.
pub(super) async fn exercise(world: &'static World, cluster: &'static Cluster) -> Option<()> {
    let Some(account) = Account::find(world, cluster) else { return add_user(cluster).await };
    let laptop = *pick(&world.laptops)?;
    if account.key().is_none() {
        set_policy(cluster).await;
        return laptop.run(scoped("enrolment", enrol(account, laptop))).await?;
    }
    match in_range(0..18) {
        0 => laptop.run(account.new_device().run()).await?.ok(),
        1 => log_in_at_once(account, vec![codes::guess()]).await,
        2 => log_in_at_once(account, (0..GUESSES).map(|_| codes::guess()).collect()).await,
        3..=6 => log_in_at_once(account, vec![account.any_code()?; in_range(2..=4)]).await,
        7..=11 => laptop.run(scoped("login with a code", add_device(account, laptop))).await?,
        12 => reset(cluster).await,
        _ => {
            let known = take_known_device(account, laptop)?;
            laptop.run(scoped("known device", use_known_device(account, laptop, known))).await?
        }
    }
}

async fn reset(cluster: &Cluster) -> Option<()> {
    let user = Person::enrolling(cluster.site).to_string();
    cluster.command("/v1/users", json!({ "user": user, "order": "reset_factor" })).await?;
    trace::record_event("second-factor:Reset");
    Some(())
}

/// Requires a second factor of operators, or of nobody. Only the user who enrols is an operator.
async fn set_policy(cluster: &Cluster) -> Option<Value> {
    let user = Person::enrolling(cluster.site).to_string();
    let operator = json!({ "user": user, "order": "operator", "on": !one_in(8) });
    cluster.command("/v1/users", operator).await;
    cluster.command(LOGIN_POLICY, json!({ "second_factor": pick(["off", "operators"])? })).await
}

/// In a healthy cluster, an unused recovery code must admit a new device.
pub(crate) async fn audit(world: &'static World, cluster: &'static Cluster, machine: &Machine) {
    until(HEALING, async || {
        let account = Account::find(world, cluster)?;
        let login = account.new_device().with(LoginFactor::code(account.unused_recovery_code()?));
        let error = machine.run(login.run()).await?.err()?;
        Some(format!("{} cannot log in with a recovery code: {error}", account.person))
    })
    .await;
}

async fn add_user(cluster: &Cluster) -> Option<()> {
    let user = NewUserRequest {
        name: Person::enrolling(cluster.site).to_string(),
        password_hash: rustchat_server::hash_password(PASSWORD)?,
        ..NewUserRequest::default()
    };
    cluster.command(ADD_USERS, json!({ "users": [user] })).await.map(drop)
}

/// Enrols on a new device: during its login if the policy asks for that, and otherwise after it.
async fn enrol(account: Account, laptop: &Machine) -> Option<()> {
    let login = account.new_device();
    match login.open().await {
        Ok(client) => {
            set_factor(account, &client, String::new()).await;
            client.close().await;
        }
        Err(ClientError::EnrolmentNeeded(offer)) => {
            let code = if one_in(8) { codes::guess() } else { account.scan(&offer) };
            log_in(login.clone().with(LoginFactor::enrolment(&offer, code))).await?;
            trace::record_event("second-factor:EnrolledAtLogin");
        }
        Err(_) => return None,
    }
    keep_device(login, laptop);
    Some(())
}

/// Sets or replaces the factor on a logged-in device. `old_code` is empty if there is none.
async fn set_factor(account: Account, client: &Client, old_code: String) -> Option<()> {
    let offer = client.new_factor().await.ok()?;
    let action = FactorChange::Enrol { code: Secret(account.scan(&offer)), seed: offer.seed };
    change_factor(account, client, old_code, action).await?;
    trace::record_event("second-factor:Enrolled");
    Some(())
}

async fn change_factor(
    account: Account,
    client: &Client,
    code: String,
    action: FactorChange,
) -> Option<()> {
    let verb = if action == FactorChange::Remove { "removes" } else { "sets" };
    let password = Secret(PASSWORD.to_owned());
    let result = client.change_factor(FactorRequest { password, code: Secret(code), action }).await;
    note!("{} {verb} the factor: {result:?}", account.person);
    result.ok()
}

/// Logs in. Sometimes the client misses the answer, and repeats the login through any server.
async fn log_in(mut login: Login) -> Option<()> {
    if one_in(2) {
        login.interrupt().await;
        login.servers = vec![pick(login.servers)?];
    }
    login.run().await.ok()
}

async fn add_device(account: Account, laptop: &Machine) -> Option<()> {
    let login = account.new_device().with(LoginFactor::code(account.any_code()?));
    log_in(login.clone()).await?;
    keep_device(login, laptop);
    Some(())
}

/// Tries each code on a new device, all at the same time and through different servers.
async fn log_in_at_once(account: Account, codes: Vec<String>) -> Option<()> {
    let servers = account.cluster.addresses();
    let first = in_range(0..servers.len());
    let routes = servers.iter().cycle().skip(first).zip(account.world.laptops.iter().cycle());
    let logins = codes.into_iter().zip(routes).map(|(code, (server, laptop))| {
        let login = account.new_device().with(LoginFactor::code(code));
        laptop.run(Login { servers: vec![server.clone()], ..login }.run())
    });
    let results = Vec::from_iter(join_all(logins).await.into_iter().flatten());
    let is_refused = |it: &Result<_, ClientError>| it.as_ref().is_err_and(ClientError::wants_code);
    if results.iter().any(Result::is_ok) && results.iter().any(is_refused) {
        trace::record_event("second-factor:Replayed");
    }
    Some(())
}

fn keep_device(Login { account, directory, .. }: Login, laptop: &Machine) {
    let device =
        KnownDevice { site: account.site(), laptop: laptop.ip, directory, era: account.era };
    account.world.model.borrow_mut().known_devices.push(device);
}

fn take_known_device(account: Account, laptop: &Machine) -> Option<KnownDevice> {
    let devices = &mut account.world.model.borrow_mut().known_devices;
    let is_here = |it: &KnownDevice| (it.site, it.laptop) == (account.site(), laptop.ip);
    let position = pick((0..devices.len()).filter(|at| is_here(&devices[*at])))?;
    Some(devices.swap_remove(position))
}

/// Logs in without a code, and sometimes replaces or removes the factor.
async fn use_known_device(account: Account, laptop: &Machine, known: KnownDevice) -> Option<()> {
    let login = Login::new(account, known.directory);
    let result = login.open().await;
    // A restore may have undone the device's first login.
    let is_known = known.era == account.era && account.read(|_| ()).is_some();
    if let Err(error) = &result {
        ensure!(!is_known || !error.wants_code(), "the known {} gets {error:?}", login.directory);
    }
    let client = result.ok()?;
    trace::record_event("second-factor:Known");
    match (in_range(0..4), account.any_code()) {
        (0, Some(code)) => change_factor(account, &client, code, FactorChange::Remove).await,
        (1 | 2, Some(code)) => set_factor(account, &client, code).await,
        _ => None,
    };
    client.close().await;
    keep_device(login, laptop);
    Some(())
}
