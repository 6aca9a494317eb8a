//! The state that the parts of a run share.

use crate::cluster::Cluster;
use crate::device::Device;
use crate::machines::Machine;
use crate::model::{Model, Person, Site};
use crate::plan::Plan;
use crate::push_service::PushService;
use std::cell::{Cell, RefCell};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

pub(crate) struct World {
    pub plan: Plan,
    pub model: RefCell<Model>,
    pub clusters: Vec<&'static Cluster>,
    /// The machines of users and of programs that post to webhooks.
    pub laptops: Vec<&'static Machine>,
    pub devices: Vec<&'static Device>,
    pub push_service: Option<PushService>,
    /// The administrators have linked the clusters.
    pub is_linked: Cell<bool>,
    /// This round was added because a required event is missing.
    pub is_extra_round: Cell<bool>,
    /// A user who has piped a large log. That user's own messages queue behind it.
    pub flooder: Cell<Option<Person>>,
    /// A round is going on: new operations and faults may begin.
    is_active: watch::Sender<bool>,
    /// Operations and faults that have not ended.
    busy: Cell<u32>,
}

/// Keeps the round from ending.
pub(crate) struct Busy(&'static World);

impl Drop for Busy {
    fn drop(&mut self) {
        self.0.busy.update(|count| count - 1);
    }
}

impl World {
    pub(crate) fn new(
        plan: Plan,
        clusters: Vec<&'static Cluster>,
        laptops: Vec<&'static Machine>,
        devices: Vec<&'static Device>,
        push_service: Option<PushService>,
    ) -> &'static Self {
        Box::leak(Box::new(Self {
            plan,
            model: RefCell::default(),
            clusters,
            laptops,
            devices,
            push_service,
            is_linked: Cell::new(false),
            is_extra_round: Cell::new(false),
            flooder: Cell::default(),
            is_active: watch::Sender::new(false),
            busy: Cell::new(0),
        }))
    }

    pub(crate) fn clusters_besides(&self, site: Site) -> impl Iterator<Item = &'static Cluster> {
        self.clusters.iter().copied().filter(move |cluster| cluster.site != site)
    }

    pub(crate) fn set_active(&self, is_active: bool) {
        self.is_active.send_replace(is_active);
    }

    pub(crate) fn is_active(&self) -> bool {
        *self.is_active.borrow()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.busy.get() == 0
    }

    pub(crate) fn busy(&'static self) -> Busy {
        self.busy.update(|count| count + 1);
        Busy(self)
    }

    /// Waits this long, and then for a round.
    pub(crate) async fn turn(&'static self, pause: Duration) -> Busy {
        sleep(pause).await;
        self.is_active.subscribe().wait_for(|is_active| *is_active).await.unwrap();
        self.busy()
    }

    /// Waits this long, or until the round ends.
    pub(crate) async fn last(&self, time: Duration) {
        drop(timeout(time, self.is_active.subscribe().wait_for(|is_active| !is_active)).await);
    }
}
