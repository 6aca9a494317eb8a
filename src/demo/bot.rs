//! The bot that guides the tour. It is an ordinary bot account, but runs in the demo's process, so
//! it can kill and restart the servers.

use super::accounts::{Names, login_link};
use super::cluster_view::ClusterView;
use super::incident::Incident;
use super::outage::{MAX_OUTAGE, Recovery, queue_drained};
use super::participant::Participant;
use super::servers::{Servers, address_of};
use super::tour::{HELP, Input, Step, Tour};
use anyhow::{Context, ensure};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId, NodeId, UserId};
use rustchat_chat::limits::DEVICE_LINK_TIME;
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::text::units::in_words;
use rustchat_client_core::{Client, ClientEvent, PresenceSettings};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Instant;
use tokio::sync::{Mutex, watch};

/// A user's message to which the bot has yet to respond.
struct Request {
    input: Input,
    conversation: ConversationId,
    sender: UserId,
    /// Empty in a direct conversation.
    sender_name: String,
}

/// The pending requests. Repeats are merged, so it holds at most one of each kind per user.
#[derive(Default)]
struct Inbox(VecDeque<Request>);

impl Inbox {
    fn add(&mut self, run: &Run) {
        let messages = run.bodies.iter().filter(|body| !run.is_note(body));
        for input in messages.filter_map(Input::parse) {
            if !self.0.iter().any(|other| other.input == input && other.sender == run.sender) {
                self.0.push_back(Request {
                    input,
                    conversation: run.conversation,
                    sender: run.sender,
                    sender_name: run.sender_name.clone(),
                });
            }
        }
    }
}

pub(super) struct Bot<'a, 's> {
    account: Participant,
    servers: &'a Mutex<&'s mut Servers>,
    names: Names<'a>,
    second_user: Client,
    /// The end of the help: commands for further terminals.
    shell_help: String,
    tour: Tour,
    inbox: Inbox,
    /// Where the bot replies: the conversation of the latest request.
    conversation: Target,
    /// The urgent message that nobody has acknowledged yet.
    page: Option<MessageId>,
}

impl<'a, 's> Bot<'a, 's> {
    /// Goes online, and posts the first hint.
    pub(super) async fn start(
        servers: &'a Mutex<&'s mut Servers>,
        names: Names<'a>,
        incident: Incident,
        shell_help: String,
    ) -> anyhow::Result<Self> {
        incident.bot.client.set_presence(PresenceSettings { visible: true, others: false });
        let mut bot = Self {
            account: incident.bot,
            servers,
            names,
            second_user: incident.second_user,
            shell_help,
            tour: Tour::new(),
            inbox: Inbox::default(),
            conversation: Target::Conversation(incident.room),
            page: None,
        };
        bot.suggest_next_step().await?;
        // The sample messages need no response.
        bot.inbox.0.clear();
        Ok(bot)
    }

    /// Responds to users. Fails only if the bot's client stops, or cannot report an error.
    pub(super) async fn run(
        mut self,
        terminal_client: &Client,
        mut recoveries: watch::Receiver<Recovery>,
    ) -> anyhow::Result<Infallible> {
        let mut requester = None;
        loop {
            // A recovery comes first, because it discards the commands that the outage delayed.
            let result = if recoveries.has_changed()? {
                let recovery = *recoveries.borrow_and_update();
                self.report_recovery(recovery, terminal_client).await
            } else if self.is_page_acknowledged() {
                self.confirm_acknowledgement().await
            } else if let Some(request) = self.inbox.0.pop_front() {
                requester = Some(request.sender);
                self.respond(&request).await
            } else {
                self.wait_for_news(recoveries.clone()).await?;
                continue;
            };
            if let Err(why) = result {
                self.report_error(&why, requester).await?;
            }
        }
    }

    async fn wait_for_news(
        &mut self,
        mut recoveries: watch::Receiver<Recovery>,
    ) -> anyhow::Result<()> {
        tokio::select! {
            changed = recoveries.changed() => changed?,
            event = self.account.next_event() => {
                if let ClientEvent::Messages(run) = event? {
                    self.inbox.add(&run);
                }
            }
        }
        Ok(())
    }

    async fn respond(&mut self, request: &Request) -> anyhow::Result<()> {
        self.conversation = Target::Conversation(request.conversation);
        match request.input {
            Input::Chat if self.tour.on_chat() => self.suggest_next_step().await,
            Input::Chat => Ok(()),
            Input::Kill => self.kill_leader().await,
            Input::Restart => self.restart().await,
            Input::Status => self.report(&ClusterView::fetch(self.servers).await.table()).await,
            Input::Page => self.send_page(&request.sender_name).await,
            Input::Web => self.post_login_link().await,
            Input::Help => self.report(&format!("{HELP}\n{}", self.shell_help)).await,
        }
    }

    async fn kill_leader(&mut self) -> anyhow::Result<()> {
        let view = ClusterView::settled(self.servers).await;
        let leader = view.leader().context("there is no leader at the moment")?.node_id;
        let running = self.servers.lock().await.running();
        // With a frozen server, the kill would cause an outage that no restart can end.
        ensure!(view.up().count() == running, "a server does not answer: see `!status`");
        if self.are_all_running().await {
            self.fail_over(leader).await
        } else {
            self.cause_outage(leader).await
        }
    }

    /// Measures the failover as a user sees it: from the signal until the next message arrives.
    async fn fail_over(&mut self, leader: NodeId) -> anyhow::Result<()> {
        let start = Instant::now();
        self.servers.lock().await.kill(leader)?;
        self.say(&format!("I killed the leader, server {leader}, with SIGKILL.")).await?;
        let took = start.elapsed().as_millis();
        self.tour.complete(Step::KillLeader);
        let table = ClusterView::settled(self.servers).await.table();
        self.report(&format!("Failover took {took} ms, from kill to next message.\n{table}")).await
    }

    async fn cause_outage(&mut self, leader: NodeId) -> anyhow::Result<()> {
        let seconds = MAX_OUTAGE.as_secs();
        self.say(&format!(
            "Killing server {leader}. With no majority, messages queue.\n\
             Next: send one, then type `!restart` (or wait {seconds} s)."
        ))
        .await?;
        // The surviving server must apply this hint first, or its clients would not see it.
        ClusterView::settled(self.servers).await;
        self.servers.lock().await.kill(leader)
    }

    async fn report_recovery(&mut self, recovery: Recovery, client: &Client) -> anyhow::Result<()> {
        queue_drained(client).await;
        self.tour.complete(Step::LoseMajority);
        let table = ClusterView::settled(self.servers).await.table();
        let seconds = recovery.duration.as_secs_f64();
        let sent = match recovery.queued {
            0 => String::new(),
            1 => " 1 queued message was sent.".to_owned(),
            count => format!(" {count} queued messages were sent."),
        };
        self.say(&format!("Restarted after {seconds:.1} s.{sent}\n{table}")).await?;
        // The queued messages precede that report, so the inbox has all of them by now.
        let has_late_kill = self.inbox.0.iter().any(|request| request.input == Input::Kill);
        self.inbox.0.retain(|it| !matches!(it.input, Input::Kill | Input::Restart | Input::Status));
        if has_late_kill {
            self.say("I ignored the `!kill` that was queued in the outage.").await?;
        }
        self.servers.lock().await.check_errors()?;
        self.suggest_next_step().await
    }

    async fn restart(&mut self) -> anyhow::Result<()> {
        if self.are_all_running().await {
            return self.report("All servers are already running.").await;
        }
        self.servers.lock().await.restart_stopped()?;
        let table = ClusterView::settled(self.servers).await.table();
        self.servers.lock().await.check_errors()?;
        self.report(&format!("I restarted the stopped server.\n{table}")).await
    }

    async fn send_page(&mut self, name: &str) -> anyhow::Result<()> {
        let mention = if name.is_empty() { String::new() } else { format!(" @{name}") };
        let text = format!(
            "Urgent messages repeat until you respond.{mention}\n\
             Next: type `/ack` to acknowledge this one."
        );
        let body = Body::text(Urgency::Urgent.mark(&text)).with_must_page(true);
        self.page = Some(self.post(body).await?.id(0));
        Ok(())
    }

    fn is_page_acknowledged(&self) -> bool {
        let Some(page) = self.page else { return false };
        let details = self.account.client.details().unwrap_or_default();
        let mut urgent = details.values().flat_map(|details| &details.urgent);
        let page = urgent.find(|urgent| urgent.message == page);
        page.is_some_and(|page| page.recipients.iter().any(|it| it.acknowledged_ms > 0))
    }

    async fn confirm_acknowledgement(&mut self) -> anyhow::Result<()> {
        self.page = None;
        self.tour.complete(Step::Acknowledge);
        if self.tour.is_finished() {
            self.post_login_link().await
        } else {
            self.suggest_next_step().await
        }
    }

    async fn post_login_link(&mut self) -> anyhow::Result<()> {
        let view = ClusterView::fetch(self.servers).await;
        let addresses = self.servers.lock().await.web.clone();
        let address = view.up().find_map(|server| address_of(&addresses, server.node_id));
        let link = login_link(&self.second_user, address.context("no server answers")?).await?;
        let name = self.names.second_user;
        let valid = in_words(DEVICE_LINK_TIME);
        self.report(&format!(
            "Type `/open` to join as {name} in the web UI, or `/url`\n\
             to copy this link. It works once, within {valid}.\n{link}"
        ))
        .await
    }

    /// Falls back to a direct message, since the user may have archived the room or removed the bot.
    async fn report_error(
        &mut self,
        why: &anyhow::Error,
        requester: Option<UserId>,
    ) -> anyhow::Result<()> {
        let text = format!("That did not work: {why:#}");
        match (self.say(&text).await, requester) {
            (Err(_), Some(user)) => {
                self.conversation = Target::User(user);
                self.say(&text).await
            }
            (result, _) => result,
        }
    }

    /// Posts the result of a command, and then the next step.
    async fn report(&mut self, text: &str) -> anyhow::Result<()> {
        let hint = self.tour.hint(self.are_all_running().await);
        self.say(&format!("{text}\n{hint}")).await
    }

    async fn suggest_next_step(&mut self) -> anyhow::Result<()> {
        let hint = self.tour.hint(self.are_all_running().await);
        self.say(hint).await
    }

    async fn are_all_running(&self) -> bool {
        self.servers.lock().await.stopped().is_empty()
    }

    async fn say(&mut self, text: &str) -> anyhow::Result<()> {
        self.post(Body::text(text)).await.map(drop)
    }

    async fn post(&mut self, body: Body) -> anyhow::Result<Run> {
        self.account.post(self.conversation, body, |run| self.inbox.add(run)).await
    }
}
