//! Applies a change to one server after the other, and rolls all of them back if one fails.

use crate::files::SERVICE;
use crate::protocol::{Change, ClusterView, Effect, Request};
use crate::remote::host::Host;
use crate::remote::proposal::{interrupted, warn_lines};
use crate::remote::{rolling, waiting};
use rustchat_cli_core::outcome::{Failure, Kind};
use std::slice;
use std::time::Duration;

pub(super) struct Rollout<'a> {
    /// The cluster before the change.
    pub view: &'a ClusterView,
    /// The time in which a restarted server must be healthy.
    pub within: Duration,
    /// The servers cannot keep a majority while they restart in turn.
    pub is_all_at_once: bool,
    /// Certificates can be ordered only once all servers answer the CA.
    pub orders_certificates: bool,
    pub changes_copy_command: bool,
}

impl Rollout<'_> {
    /// `changes` are in the order of `hosts`.
    pub(super) async fn run(
        &self,
        hosts: &mut [Host],
        changes: Vec<Change>,
    ) -> Result<(), Failure> {
        let Err(why) = self.apply(hosts, changes).await else {
            for host in hosts {
                host.execute(Request::CommitChange).await.map_err(interrupted)?;
            }
            return Ok(());
        };
        warn_lines(&why.to_string());
        match self.roll_back(hosts).await {
            Ok(()) => {
                let text = "the change failed, and was rolled back: all servers have their previous settings";
                Err(Failure::text(Kind::Refused, text))
            }
            Err(why) => Err(interrupted(Failure::text(
                Kind::Again,
                format!("the change failed, and so did its rollback: {why}"),
            ))),
        }
    }

    async fn apply(&self, hosts: &mut [Host], changes: Vec<Change>) -> Result<(), Failure> {
        for (host, change) in hosts.iter_mut().zip(changes) {
            let node_id = host.node.node_id;
            let effect = change.effect.and(host.state.pending_change.unwrap_or_default());
            host.report("changing its settings")?;
            host.state.pending_change = Some(effect);
            host.execute(Request::ApplyChange(change)).await?;
            if self.is_all_at_once {
                continue;
            }
            self.activate(host, effect, self.view.server(node_id).is_some()).await?;
            if !self.orders_certificates {
                let view = waiting::for_certificates(slice::from_mut(host)).await?;
                self.check_gateways(slice::from_ref(host), &view)?;
            }
        }
        if self.is_all_at_once {
            rolling::restart(hosts, self.within).await?;
        }
        let view = waiting::retry_certificates(hosts).await?;
        self.check_gateways(hosts, &view)?;
        for host in
            hosts.iter_mut().filter(|host| host.state.pending_change.is_some_and(|it| it.backup))
        {
            self.back_up(host).await?;
        }
        Ok(())
    }

    async fn back_up(&self, host: &mut Host) -> Result<(), Failure> {
        host.test_backup().await?;
        if self.changes_copy_command {
            host.execute(Request::ForgetRemovedCopy).await?;
        }
        Ok(())
    }

    async fn activate(&self, host: &mut Host, effect: Effect, drains: bool) -> Result<(), Failure> {
        let node_id = host.node.node_id;
        if effect.restart {
            if drains {
                rolling::drain(host, self.view.server(node_id)).await?;
            }
            return rolling::restart(slice::from_mut(host), self.within).await;
        }
        if effect.reload && self.view.server(node_id).is_some() {
            host.systemctl(&["reload", SERVICE]).await?;
            tokio::time::sleep(waiting::RELOAD_TIME).await;
            let view = host.survey().await?;
            if view.server(node_id).is_none_or(|server| server.has_failed_reload) {
                let text =
                    format!("{} did not accept the settings:\n{}", host.node.host, view.table);
                return Err(Failure::config(text));
            }
        }
        Ok(())
    }

    /// A gateway that was unusable before is not the fault of this change.
    fn check_gateways(&self, hosts: &[Host], view: &ClusterView) -> Result<(), Failure> {
        for Host { node, .. } in
            hosts.iter().filter(|it| !view.has_usable_gateways(it.node.node_id))
        {
            let text = format!("{} has an unusable gateway:\n{}", node.host, view.table);
            if self.view.has_usable_gateways(node.node_id) {
                return Err(Failure::config(text));
            }
        }
        Ok(())
    }

    /// The last server comes first, since it is the one that may be down.
    async fn roll_back(&self, hosts: &mut [Host]) -> Result<(), Failure> {
        for host in hosts.iter_mut().rev() {
            let Some(effect) = host.state.pending_change else { continue };
            host.report("rolling back")?;
            host.execute(Request::RollBackChange).await?;
            if !self.is_all_at_once {
                let is_ready = host.survey().await?.is_ready(host.node.node_id);
                self.activate(host, effect, is_ready).await?;
            }
        }
        if self.is_all_at_once {
            let restarted = rolling::restart(hosts, self.within).await;
            // A cluster that had no leader before is not expected to have one now.
            self.view.leader.map_or(Ok(()), |_| restarted)?;
        }
        for host in hosts {
            host.execute(Request::CommitChange).await?;
            // Otherwise `status` would report the failure of the new settings until the next night.
            if host.has_backed_up
                && let Err(why) = self.back_up(host).await
            {
                warn_lines(&why.to_string());
            }
        }
        Ok(())
    }
}
