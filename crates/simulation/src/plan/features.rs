//! The features that a seed can add to the plan of any area.

use super::{AdminOp, ClusterPlan, FileOp, IrcOp, Plan, PushOp, UserOp};
use crate::stream::Stream;
use std::time::Duration;

choices! {
    Feature {
        /// Comes first, so that the other features also apply to the cluster that it adds.
        Federation,
        /// The usual operations of users.
        Chat,
        /// The usual operations of administrators.
        Administration,
        Files,
        Irc,
        Webhooks,
        Push,
        PasswordLinks,
        SecondFactor,
        Sharding,
    }
}

impl Feature {
    /// A third of the seeds add nothing, so that an area's own workload also runs undiluted.
    pub(crate) fn choose(seed: Stream) -> Vec<Self> {
        let share = seed.one_of("feature_share", &[0.0, 0.3, 0.6]);
        let mix = seed.mix("features", Self::ALL, share, |_| 1);
        mix.weights().iter().map(|(feature, _)| *feature).collect()
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Federation => "federation",
            Self::Chat => "chat",
            Self::Administration => "administration",
            Self::Files => "files",
            Self::Irc => "irc",
            Self::Webhooks => "webhooks",
            Self::Push => "push",
            Self::PasswordLinks => "password-links",
            Self::SecondFactor => "second-factor",
            Self::Sharding => "sharding",
        }
    }

    /// Formats the value of `--features`.
    pub(crate) fn list(features: &[Self]) -> String {
        let names = Vec::from_iter(features.iter().map(|it| it.name()));
        if names.is_empty() { "none".to_owned() } else { names.join(",") }
    }

    pub(crate) fn parse_list(list: &str) -> Option<Vec<Self>> {
        let named = |name| Self::ALL.iter().copied().find(|it| it.name() == name);
        if list == "none" { Some(Vec::new()) } else { list.split(',').map(named).collect() }
    }

    /// The events that prove that a run has used the feature.
    const fn events(self) -> &'static [&'static str] {
        match self {
            Self::Federation => &["federation:Imported"],
            Self::Chat => &["user:Favourite"],
            Self::Administration => &["admin:Retention"],
            Self::Files => &["file:Download"],
            Self::Irc => &["irc:Received"],
            Self::Webhooks => &["webhook:Posted"],
            Self::Push => &["push:Delivered"],
            Self::PasswordLinks => &["password-link:Accepted", "password-link:Rejected"],
            Self::SecondFactor => &["second-factor:Accepted", "second-factor:Replayed"],
            Self::Sharding => &["history:Sharded"],
        }
    }

    /// Requires the feature's events, and makes the operations that cause them frequent.
    pub(crate) fn require_in(self, mut plan: Plan) -> Plan {
        plan.required_events.extend(self.events().iter().map(ToString::to_string));
        match self {
            Self::Chat => {
                plan.user_ops = plan.user_ops.favour(UserOp::Favourite).favour(UserOp::Write)
            }
            Self::Administration => plan.admin_ops = plan.admin_ops.favour(AdminOp::Retention),
            Self::Webhooks => {
                plan.admin_ops = plan.admin_ops.favour(AdminOp::CreateRoom).favour(AdminOp::AddHook)
            }
            Self::PasswordLinks => plan.admin_ops = plan.admin_ops.favour(AdminOp::PasswordLink),
            Self::SecondFactor => plan.admin_ops = plan.admin_ops.favour(AdminOp::SecondFactor),
            Self::Irc => plan.irc_ops = plan.irc_ops.favour(IrcOp::Tell),
            Self::Federation | Self::Push => plan.user_ops = plan.user_ops.favour(UserOp::Write),
            Self::Files | Self::Sharding => {}
        }
        plan
    }

    pub(crate) fn add_to(self, mut plan: Plan, seed: Stream) -> Plan {
        let seed = seed.named(self.name());
        // Faster or longer workloads are affordable only with plain messages.
        plan.user_pause = plan.user_pause.max(Duration::from_millis(250));
        plan.rounds.iter_mut().for_each(|round| *round = Duration::from_secs(60).min(*round));
        match self {
            Self::Federation if plan.clusters.len() > 1 => {}
            Self::Federation => {
                let has_push = plan.clusters[0].has_push;
                plan.clusters
                    .push(ClusterPlan { has_push, ..ClusterPlan::new(seed, 1, &[1, 1, 3]) });
                plan.has_keys = true;
            }
            Self::Chat => {
                let usual = seed.mix("user_ops", UserOp::ALL, 0.5, UserOp::weight);
                plan.user_ops = plan.user_ops.with_all(usual).plus(UserOp::Write, 60);
            }
            Self::Administration => {
                let usual = seed.mix("admin_ops", AdminOp::ALL, 0.5, AdminOp::weight);
                plan.admin_ops = plan.admin_ops.with_all(usual);
            }
            Self::Files => {
                let usual = seed.mix("file_ops", FileOp::ALL, 0.8, FileOp::weight);
                plan.file_ops = plan.file_ops.with_all(usual).with(FileOp::Upload, 8);
            }
            Self::Irc => {
                let usual = seed.mix("irc_ops", IrcOp::ALL, 0.7, IrcOp::weight);
                plan.irc_ops = plan.irc_ops.with_all(usual).with(IrcOp::Tell, 4);
            }
            Self::Webhooks => {
                plan.admin_ops = plan
                    .admin_ops
                    .plus(AdminOp::AddHook, 16)
                    .with(AdminOp::RevokeHook, 4)
                    .with(AdminOp::CreateRoom, 4);
            }
            Self::Push => {
                plan.clusters.iter_mut().for_each(|cluster| cluster.has_push = true);
                let pauses = seed.mix("admin_ops", &[AdminOp::PausePush], 0.3, |_| 1);
                let on_call =
                    seed.mix("admin_ops", &[AdminOp::SetTeam, AdminOp::AddMonitor], 0.6, |_| 4);
                plan.admin_ops =
                    plan.admin_ops.with_all(pauses).with_all(on_call).with(AdminOp::Drill, 8);
                plan.user_ops = plan.user_ops.with(UserOp::Mark, 6);
                let usual = seed.mix("push_ops", PushOp::ALL, 0.8, |_| 1);
                plan.push_ops = usual.plus(PushOp::Subscribe, 30).plus(PushOp::Urgent, 6);
            }
            Self::PasswordLinks => plan.admin_ops = plan.admin_ops.plus(AdminOp::PasswordLink, 24),
            Self::SecondFactor => plan.admin_ops = plan.admin_ops.plus(AdminOp::SecondFactor, 64),
            Self::Sharding => {
                let cluster = &mut plan.clusters[0];
                if cluster.copies as usize >= cluster.capacities.len() {
                    cluster.copies = cluster.copies.min(2);
                }
            }
        }
        plan
    }
}
