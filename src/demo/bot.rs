//! The bot that guides the tour. It is an ordinary bot account, but runs in the demo's process, so
//! it can kill and restart the servers.

use super::accounts::{LoginLinks, Names};
use super::cluster_view::ClusterView;
use super::inbox::{Inbox, Request};
use super::incident::Incident;
use super::outage::{MAX_OUTAGE, Recovery, end_after, queue_drained};
use super::participant::Participant;
use super::servers::Servers;
use super::tour::{HELP, Input, Step, Tour};
use anyhow::{Context, ensure};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{MessageId, NodeId, UserId};
use rustchat_chat::limits::DEVICE_LINK_TIME;
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::text::units::in_words;
use rustchat_client_core::{Client, ClientEvent, PresenceSettings};
use rustchat_wire::message::UrgentInfo;
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, watch};
use tokio::time::timeout;

/// The length of an outage that a user causes from another client, such as the web UI. The demo
/// cannot see a `!restart` in that client's queue.
const TIMED_OUTAGE: Duration = Duration::from_secs(15);
const GOODBYE_TIMEOUT: Duration = Duration::from_secs(2);
const ACK_HINT: &str = "Next: type `/ack` to acknowledge the urgent message.";

pub(super) struct Bot<'a, 's> {
    account: Participant,
    servers: &'a Mutex<&'s mut Servers>,
    names: Names<'a>,
    login_links: LoginLinks,
    /// The user of the demo's own terminal.
    terminal_user: UserId,
    /// The end of the help: commands for further terminals.
    shell_help: String,
    tour: Tour,
    inbox: Inbox,
    /// Where the bot replies: the conversation of the latest request.
    conversation: Target,
    /// The sender of the latest request.
    requester: UserId,
    /// The urgent message that nobody has acknowledged yet.
    page: Option<MessageId>,
}

impl<'a, 's> Bot<'a, 's> {
    pub(super) fn new(
        servers: &'a Mutex<&'s mut Servers>,
        names: Names<'a>,
        incident: Incident,
        shell_help: String,
    ) -> Self {
        incident.bot.client.set_presence(PresenceSettings { visible: true, others: false });
        Self {
            account: incident.bot,
            servers,
            names,
            login_links: incident.login_links,
            terminal_user: incident.user,
            shell_help,
            tour: Tour::new(),
            inbox: Inbox::default(),
            conversation: Target::Conversation(incident.room),
            requester: incident.user,
            page: None,
        }
    }

    /// Responds to users. Fails only if the bot's client stops, or cannot report an error.
    pub(super) async fn run(
        &mut self,
        terminal_client: &Client,
        mut recoveries: watch::Receiver<Recovery>,
    ) -> anyhow::Result<Infallible> {
        loop {
            // A recovery comes first, because it discards the commands that the outage delayed.
            let result = if recoveries.has_changed()? {
                let recovery = *recoveries.borrow_and_update();
                self.report_recovery(recovery, terminal_client).await
            } else if self.is_page_acknowledged() {
                self.confirm_acknowledgement().await
            } else if let Some(request) = self.inbox.pop() {
                self.respond(&request).await
            } else {
                self.wait_for_news(recoveries.clone()).await?;
                continue;
            };
            if let Err(why) = result {
                self.report_error(&why).await?;
            }
        }
    }

    async fn wait_for_news(
        &mut self,
        mut recoveries: watch::Receiver<Recovery>,
    ) -> anyhow::Result<()> {
        let event = tokio::select! {
            changed = recoveries.changed() => return Ok(changed?),
            event = self.account.next_event() => event?,
        };
        match event {
            ClientEvent::Messages(run) => self.inbox.add(&run),
            ClientEvent::Conversation(info)
                if info.room.as_ref().is_some_and(|room| room.role == RoomRole::Invited) =>
            {
                if let Err(why) = self.account.client.join_room(&info.title).await {
                    self.report_error(&why.into()).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Leaves a message for a user who reopens the kept data. Without a majority, there is none.
    pub(super) async fn say_goodbye(&mut self) {
        let text = "The tour has ended, and I no longer take commands.\n\
                    Run `rustchat demo` to start a new one.";
        drop(timeout(GOODBYE_TIMEOUT, self.say(text)).await);
    }

    async fn respond(&mut self, request: &Request) -> anyhow::Result<()> {
        self.conversation = Target::Conversation(request.conversation);
        self.requester = request.sender;
        let is_direct = request.sender_name.is_empty();
        match request.input {
            Input::Chat if self.tour.on_chat() || is_direct => self.suggest_next_step().await,
            Input::Chat => Ok(()),
            Input::Kill => self.kill_leader().await,
            Input::Restart => self.restart().await,
            Input::Status => self.report(&ClusterView::fetch(self.servers).await.table()).await,
            Input::Page => self.send_page(&request.sender_name).await,
            Input::Web => self.post_login_link().await,
            Input::UnknownCommand => self.report("Unknown command. `!help` lists them all.").await,
            Input::Help => self.report(&format!("{HELP}\n{}", self.shell_help)).await,
        }
    }

    async fn kill_leader(&mut self) -> anyhow::Result<()> {
        let view = ClusterView::settled(self.servers).await;
        let leader = view.leader().context("there is no leader at the moment")?.node_id;
        let running = self.servers.lock().await.running();
        // With a frozen server, the kill would cause an outage that no restart can end.
        ensure!(view.up().count() == running, "a server is frozen; resume it with kill -CONT");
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
        let is_timed = self.requester != self.terminal_user;
        let hint = if is_timed {
            format!("Next: send one. I restart the servers in {} s.", TIMED_OUTAGE.as_secs())
        } else {
            format!("Next: send one, then type `!restart` (or wait {} s).", MAX_OUTAGE.as_secs())
        };
        self.say(&format!("Killing server {leader}. With no majority, messages queue.\n{hint}"))
            .await?;
        // The surviving server must apply this hint first, or its clients would not see it.
        ClusterView::settled(self.servers).await;
        self.servers.lock().await.kill(leader)?;
        if is_timed {
            end_after(TIMED_OUTAGE, self.servers).await?;
        }
        Ok(())
    }

    async fn report_recovery(&mut self, recovery: Recovery, client: &Client) -> anyhow::Result<()> {
        queue_drained(client).await;
        self.tour.complete(Step::LoseMajority);
        let table = ClusterView::settled(self.servers).await.table();
        let sent = match recovery.queued {
            0 => String::new(),
            1 => " 1 queued message was sent.".to_owned(),
            count => format!(" {count} queued messages were sent."),
        };
        self.say(&format!("I restarted the servers.{sent}\n{table}")).await?;
        // The queued messages precede that report, so the inbox has all of them by now.
        self.inbox.discard(Input::Restart);
        self.inbox.discard(Input::Status);
        if self.inbox.discard(Input::Kill) {
            self.say("I ignored the `!kill` that was queued in the outage.").await?;
        }
        self.servers.lock().await.check_errors()?;
        self.suggest_next_step().await
    }

    async fn restart(&mut self) -> anyhow::Result<()> {
        if self.are_all_running().await {
            let table = ClusterView::fetch(self.servers).await.table();
            return self.report(&format!("No server is stopped.\n{table}")).await;
        }
        self.servers.lock().await.restart_stopped()?;
        let table = ClusterView::settled(self.servers).await.table();
        self.servers.lock().await.check_errors()?;
        self.report(&format!("I restarted the stopped server.\n{table}")).await
    }

    async fn send_page(&mut self, name: &str) -> anyhow::Result<()> {
        let mention = if name.is_empty() { String::new() } else { format!(" @{name}") };
        let text = format!("Urgent messages repeat until you respond.{mention}\n{ACK_HINT}");
        let body = Body::text(Urgency::Urgent.mark(&text)).with_must_page(true);
        self.page = Some(self.post(body).await?.id(0));
        Ok(())
    }

    /// The state of the bot's urgent message.
    fn page_state(&self) -> Option<UrgentInfo> {
        let page = self.page?;
        let details = self.account.client.details()?;
        details.into_values().flat_map(|details| details.urgent).find(|it| it.message == page)
    }

    fn is_page_acknowledged(&self) -> bool {
        self.page_state()
            .is_some_and(|page| page.recipients.iter().any(|it| it.acknowledged_ms > 0))
    }

    async fn confirm_acknowledgement(&mut self) -> anyhow::Result<()> {
        self.page = None;
        self.tour.complete(Step::Acknowledge);
        if self.tour.is_finished() && self.requester == self.terminal_user {
            self.post_login_link().await
        } else {
            self.suggest_next_step().await
        }
    }

    async fn post_login_link(&mut self) -> anyhow::Result<()> {
        let link = self.login_links.create().await?;
        let name = self.names.second_user;
        let valid = in_words(DEVICE_LINK_TIME);
        let mut text = format!("Join as {name} in the web UI (one login, {valid}).");
        if self.requester == self.terminal_user {
            text += "\nType `/open` to open the link, or `/url` to copy it.";
        }
        self.report(&format!("{text}\n{link}")).await
    }

    /// Falls back to a direct message, since the user may have archived the room or removed the bot.
    async fn report_error(&mut self, why: &anyhow::Error) -> anyhow::Result<()> {
        let text = format!("That did not work: {why:#}");
        if self.say(&text).await.is_err() {
            self.conversation = Target::User(self.requester);
            self.say(&text).await?;
        }
        Ok(())
    }

    /// Posts the result of a command, and then the next step.
    async fn report(&mut self, text: &str) -> anyhow::Result<()> {
        let hint = self.hint().await;
        self.say(&format!("{text}\n{hint}")).await
    }

    async fn suggest_next_step(&mut self) -> anyhow::Result<()> {
        let hint = self.hint().await;
        self.say(hint).await
    }

    async fn hint(&self) -> &'static str {
        if self.page_state().is_some_and(|page| page.is_open) {
            return ACK_HINT;
        }
        self.tour.hint(self.are_all_running().await)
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
