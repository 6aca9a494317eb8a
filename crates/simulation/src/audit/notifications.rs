//! Shows the model each request to the push service, together with the faults that may excuse it,
//! and limits the wait for a push that is due.

use super::health::{HEALING, status};
use crate::cluster::{Cluster, Server};
use crate::machines;
use crate::model::{Floor, History, Notification, Subject, Topic};
use crate::observer::model_id;
use crate::push_service::{Outage, PushService};
use crate::trace;
use crate::wait::until;
use crate::world::World;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_report::reason::Reason;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_millis(200);
/// A request follows the state that its server had at most so many intervals before it connected.
const DECISION_INTERVALS: usize = 5;
/// A server sends nothing if it lacks what the cluster had applied so many intervals ago: 15 s.
const STALE_INTERVALS: usize = 75;
/// A fault excuses the repetition of the requests that are this close to it.
const IN_FLIGHT: Duration = Duration::from_secs(5);
/// After a failure, a request may run for 10 s, and the next one may follow after 30 s.
const BACKOFF: Duration = Duration::from_secs(40);
/// Time for the requests of two servers to run out, and for a third server to send.
const URGENT_BOUND: Duration = Duration::from_secs(30);
/// An ordinary push also waits for its conversation's pause, and behind urgent ones.
const BOUND: Duration = Duration::from_secs(120);

struct Watch {
    world: &'static World,
    cluster: &'static Cluster,
    service: &'static PushService,
    senders: RefCell<BTreeMap<IpAddr, Sender>>,
    term: Cell<u64>,
    /// When a fault last affected the cluster itself.
    troubled_at: Cell<Duration>,
}

#[derive(Default)]
struct Sender {
    /// Its last positions while it reached the service, the newest first.
    floors: VecDeque<Floor>,
    /// When its line to the service was last cut.
    cut_at: Option<Duration>,
}

pub(crate) fn begin(world: &'static World) {
    let Some(service) = &world.push_service else { return };
    let watches = Vec::from_iter(world.clusters.iter().map(|cluster| {
        Rc::new(Watch {
            world,
            cluster,
            service,
            senders: RefCell::default(),
            term: Cell::default(),
            troubled_at: Cell::default(),
        })
    }));
    for watch in &watches {
        spawn_local(Rc::clone(watch).follow_servers());
        spawn_local(Rc::clone(watch).limit_waits());
    }
    service.machine.spawn(service.run(move |server| {
        let watch = watches.iter().find(|it| it.cluster.all_addresses().contains(&server));
        let watch = Rc::clone(watch.unwrap_or_else(|| fail!("a restored copy sends a push")));
        let floor = watch.floor_of(server);
        move |request: &Value| watch.on_request(server, floor, request)
    }));
}

/// Waits until all urgent messages have ended, and all pushes have arrived.
pub(crate) async fn settle(world: &World) {
    let backlog = |cluster: &&Cluster| {
        let mut model = world.model.borrow_mut();
        let (history, arrivals) = model.with_arrivals(cluster.site);
        if let Some(page) = history.push.pages.all.values().find(|page| page.record.is_open) {
            return Some(format!("{:?} does not end: {:?}", page.message, page.record));
        }
        arrivals.missing(history).first().map(|owed| format!("no push comes: {owed:?}"))
    };
    until(HEALING, async || world.clusters.iter().find_map(backlog)).await;
}

/// `status` reports an urgent webhook that can page none of its recipients.
pub(super) async fn check_status(world: &World, cluster: &Cluster) {
    until(HEALING, async || {
        let room = world.model.borrow().at(cluster.site).room_of_unheard_hook()?;
        let (_, judgement) = status(cluster).await;
        let is_reported = judgement.reasons.contains(&Reason::HookPagesNobody);
        (!is_reported)
            .then(|| format!("a webhook in c{room} pages nobody, and status does not say so"))
    })
    .await;
}

impl Watch {
    fn floor_of(&self, server: IpAddr) -> Floor {
        let mut senders = self.senders.borrow_mut();
        let sender = senders.entry(server).or_default();
        sender.floors.iter().min().copied().unwrap_or_default()
    }

    fn on_request(&self, server: IpAddr, floor: Floor, request: &Value) {
        let outage = self.service.outage.get();
        note!("from {server}, during {outage:?}: {request}");
        self.excuse_faults();
        let now = machines::now();
        let is_late = self.senders.borrow()[&server].cut_at.is_some_and(|at| now < at + IN_FLIGHT);
        let mut model = self.world.model.borrow_mut();
        let (history, arrivals) = model.with_arrivals(self.cluster.site);
        let field = |name: &str| request[name].as_str().unwrap();
        let subject = subject_of(history, field("sequence_id"), field("title"), field("click"));
        let notification = Notification {
            topic: Topic(field("topic").parse().unwrap()),
            id: field("sequence_id").to_owned(),
            subject: subject.unwrap_or_else(|| fail!("a push leads to no message: {request}")),
            text: format!("{} {}", field("title"), field("message")),
            is_merged: field("message").starts_with("(+"),
            drill_code: field("message")
                .rsplit_once("ack ")
                .and_then(|(_, code)| code.get(..6)?.parse().ok()),
            server,
            floor,
        };
        if let Err(why) = arrivals.check(history, &notification, now, is_late) {
            fail!("notification: {why}: {notification:?}");
        }
        if !matches!(outage, Some(Outage::Unavailable | Outage::Throttling)) {
            trace::record_event("push:Delivered");
            if notification.is_merged {
                trace::record_event("push:Merged");
            }
            arrivals.add(history, notification, now);
        }
        if is_late || outage == Some(Outage::Silent) || now < self.troubled_at.get() + IN_FLIGHT {
            arrivals.excuse(server, now);
        }
    }

    fn excuse_faults(&self) {
        let now = machines::now();
        let servers = self.cluster.servers();
        let term = servers.iter().map(|server| server.term()).max().unwrap();
        let is_well = |server: &&Server| {
            server.is_healthy()
                && server.is_member()
                && server.lag.get() < IN_FLIGHT / 2
                && servers.iter().all(|other| server.machine.reaches(other.machine))
        };
        let is_troubled = self.term.replace(term) != term || !servers.iter().all(is_well);
        if is_troubled {
            self.troubled_at.set(now);
        }
        for machine in servers.iter().map(|server| server.machine) {
            let is_cut = !machine.reaches(self.service.machine);
            if is_cut {
                self.senders.borrow_mut().entry(machine.ip).or_default().cut_at = Some(now);
            }
            if is_cut || is_troubled {
                let since = now.saturating_sub(IN_FLIGHT);
                let mut model = self.world.model.borrow_mut();
                let (_, arrivals) = model.with_arrivals(self.cluster.site);
                arrivals.excuse(machine.ip, since);
            }
        }
    }

    async fn follow_servers(self: Rc<Self>) {
        let mut of_cluster = VecDeque::from([Floor::default(); STALE_INTERVALS]);
        loop {
            self.excuse_faults();
            let mut own = self.world.model.borrow().at(self.cluster.site).floor();
            of_cluster.push_front(own);
            let stale = of_cluster.pop_back().unwrap();
            for server in self.cluster.servers() {
                // A cut holds back connections that began before it.
                if server.machine.reaches(self.service.machine) {
                    own.index = server.applied();
                    let mut senders = self.senders.borrow_mut();
                    let floors = &mut senders.entry(server.machine.ip).or_default().floors;
                    floors.push_front(own.max(stale));
                    floors.truncate(DECISION_INTERVALS + 1);
                }
            }
            sleep(INTERVAL).await;
        }
    }

    /// The time counts while the cluster is well, and one server has had no cause to back off.
    async fn limit_waits(self: Rc<Self>) {
        let mut waits = BTreeMap::new();
        let mut outage_at = None;
        loop {
            sleep(Duration::from_secs(1)).await;
            let now = machines::now();
            outage_at = self.service.outage.get().map(|_| now).or(outage_at);
            let failed_at = self.senders.borrow().values().map(|it| it.cut_at).min().flatten();
            let ready_at = failed_at.max(outage_at).map_or(Duration::ZERO, |at| at + BACKOFF);
            let ready_at = ready_at.max(self.troubled_at.get());
            let mut model = self.world.model.borrow_mut();
            let (history, arrivals) = model.with_arrivals(self.cluster.site);
            let missing = arrivals.missing(history);
            waits.retain(|owed, _| missing.contains(owed));
            for owed in missing {
                let since = ready_at.max(*waits.entry(owed).or_insert(now));
                let bound =
                    if let Subject::Urgent(_) = owed.subject { URGENT_BOUND } else { BOUND };
                ensure!(
                    now < since + bound,
                    "no push has come from {} for {bound:?}: {owed:?}",
                    self.cluster.site
                );
            }
        }
    }
}

fn subject_of(history: &History, id: &str, title: &str, click: &str) -> Option<Subject> {
    let words = Vec::from_iter(id.split('-'));
    let place = || Some((words.get(1)?.parse().ok()?, words.get(2)?.parse().ok()?));
    let linked = || {
        let link = MessageLink::parse(click)?;
        let message =
            history.conversations.get(&link.conversation?.0)?.find(model_id(link.message))?;
        Some((message.conversation, message.seq))
    };
    match words[0] {
        "test" => Some(Subject::Test),
        "unanswered" => place().map(Subject::Unanswered),
        "urgent" if title.starts_with("DRILL") => place().map(Subject::Drill),
        "urgent" => linked().map(Subject::Urgent),
        _ if click.ends_with('/') => place().map(Subject::Unreadable),
        _ => linked().map(Subject::Unread),
    }
}
