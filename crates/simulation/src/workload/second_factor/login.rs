//! One login of the user with the second factor. Its result is compared with the log.

use crate::cluster::Cluster;
use crate::model::second_factor::SecondFactor;
use crate::model::second_factor::facts::Answer;
use crate::model::{Person, Site};
use crate::observer::second_factor::answer_of;
use crate::trace;
use crate::workload::device::{client_config, login_result};
use crate::world::World;
use rustchat_client_core::{Client, ClientError, ClientEvent, LoginFactor, StartOptions};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

/// Long enough for a failover.
const LOGIN_TIME: Duration = Duration::from_secs(20);
/// How often an interrupted login looks whether the log has accepted it.
const POLL: Duration = Duration::from_millis(5);

/// The account of the user who enrols, in one era of their cluster.
#[derive(Clone, Copy)]
pub(super) struct Account {
    pub world: &'static World,
    pub cluster: &'static Cluster,
    pub person: Person,
    pub era: u32,
}

impl Account {
    /// `None` until the account exists.
    pub(super) fn find(world: &'static World, cluster: &'static Cluster) -> Option<Self> {
        let model = world.model.borrow();
        let history = model.at(cluster.site);
        let person = history.accounts.keys().copied().find(|person| person.may_enrol())?;
        Some(Self { world, cluster, person, era: history.floor().era })
    }

    pub(super) const fn site(self) -> Site {
        self.cluster.site
    }

    /// Reads the model; `None` if a restore or a recovery has replaced it meanwhile.
    pub(super) fn read<T>(self, read: impl FnOnce(&SecondFactor) -> T) -> Option<T> {
        let model = self.world.model.borrow();
        let history = model.at(self.site());
        (history.floor().era == self.era).then(|| read(&history.second_factor))
    }

    /// A login with the password alone, on a new device.
    pub(super) fn new_device(self) -> Login {
        let directory = format!("factor-{}", self.world.model.borrow_mut().next_number());
        Login::new(self, directory)
    }
}

#[derive(Clone)]
pub(super) struct Login {
    pub account: Account,
    /// The device's state directory.
    pub directory: String,
    pub factor: LoginFactor,
    /// The servers in the client's configuration.
    pub servers: Vec<String>,
}

impl Login {
    pub(super) fn new(account: Account, directory: String) -> Self {
        let servers = account.cluster.addresses();
        Self { account, directory, factor: LoginFactor::default(), servers }
    }

    pub(super) fn with(self, factor: LoginFactor) -> Self {
        Self { factor, ..self }
    }

    /// Logs in, and ends the client.
    pub(super) async fn run(self) -> Result<(), ClientError> {
        self.open().await?.close().await;
        Ok(())
    }

    /// Logs in, and returns the running client.
    pub(super) async fn open(&self) -> Result<Client, ClientError> {
        let (client, mut events) = self.start();
        let result = outcome(&mut events).await;
        let shown = result.as_ref().map_err(ClientError::refusal);
        note!("{} logs in on {}: {shown:?}", self.account.person, self.directory);
        self.account.read(|model| self.check(model, &client, &result));
        spawn_local(async move { while events.recv().await.is_some() {} });
        match result {
            Ok(()) => Ok(client),
            Err(error) => {
                client.close().await;
                Err(error)
            }
        }
    }

    /// Ends the client as soon as the log has accepted its login, so that it may miss the answer.
    pub(super) async fn interrupt(&self) {
        let (client, mut events) = self.start();
        let accepted = async {
            while self.account.read(|model| model.logins_of(client.device().0)) == Some(0) {
                sleep(POLL).await;
            }
        };
        tokio::select! {
            _ = outcome(&mut events) => {}
            () = accepted => note!("the login on {} is interrupted", self.directory),
        }
        drop(events);
        client.close().await;
    }

    fn start(&self) -> (Client, mpsc::Receiver<ClientEvent>) {
        let Account { cluster, person, .. } = self.account;
        let mut config = client_config(cluster, person.to_string(), self.directory.clone());
        config.finding.servers.clone_from(&self.servers);
        let options = StartOptions::new().factor(self.factor.clone());
        let (client, events) = Client::start_with(config, &options).unwrap();
        client.mark_by_hand();
        (client, events)
    }

    /// The client must report an answer that the log gave, and must keep sending its code.
    fn check(&self, model: &SecondFactor, client: &Client, result: &Result<(), ClientError>) {
        let directory = &self.directory;
        let device = client.device().0;
        let answer = match result {
            Ok(()) => Some(Answer::Accepted),
            Err(ClientError::Timeout) => return,
            Err(error) => error.refusal().and_then(|refusal| answer_of(Err(refusal))),
        };
        let answer = answer.filter(|answer| model.has_answered(device, *answer));
        let answer = answer.unwrap_or_else(|| fail!("{directory} gets {result:?}, unlike the log"));
        let has_code = self.factor != LoginFactor::default();
        ensure!(!has_code || answer != Answer::CodeNeeded, "{directory} has not sent its code");
        if has_code || answer != Answer::Accepted {
            trace::record_event(format_args!("second-factor:{answer:?}"));
        }
        if has_code && model.factor.is_some() && model.logins_of(device) > 1 {
            trace::record_event("second-factor:Retried");
        }
    }
}

async fn outcome(events: &mut mpsc::Receiver<ClientEvent>) -> Result<(), ClientError> {
    timeout(LOGIN_TIME, login_result(events)).await.unwrap_or(Err(ClientError::Timeout))
}
