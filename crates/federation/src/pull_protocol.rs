//! The leader's side of a pull from another cluster, without I/O: it requests exports after the
//! last imported position, proposes those that follow it, and reports protocol errors.

use super::announcement::announcement;
use rustchat_chat::command::{Command, Import};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::links::{Link, Stop};
use rustchat_wire::link::{Exports, LinkAnswer, LinkAsk, LinkReason, Pull};
use std::time::Duration;

/// The step that follows an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PullStep {
    /// Ask again at once.
    Ask,
    /// Propose this command, wait until it is applied, then ask again.
    Propose(Box<Command>),
    /// Ask again after this time, for this reason.
    Wait(Duration, String),
    /// The answer broke the protocol: close the connection, and try again after a while.
    Protocol(String),
}

/// The commands to apply before anything is pulled, if the link does not know all IDs of the
/// cluster that has answered: its users' messages would be turned down. `id` and `name` are that
/// cluster's, and `new_former` those of its former IDs that the link may get.
pub(crate) fn before_pull(
    link: &Link,
    id: ClusterId,
    name: &str,
    new_former: Vec<ClusterId>,
) -> Vec<Command> {
    let cluster = link.cluster;
    if id != cluster {
        // It was restored from a backup, and an administrator must trust it again.
        let restored = announcement(id, name, link.key.into(), &link.address);
        let stop = Command::StopLink { cluster, why: Stop::RolledBack };
        return restored.map(Command::ObserveCluster).into_iter().chain([stop]).collect();
    }
    if new_former.is_empty() {
        return Vec::new();
    }
    vec![Command::AddFormerIds { cluster, former: new_former }]
}

/// The next request, from the link's committed import position.
pub(crate) fn ask(link: &Link) -> LinkAsk {
    LinkAsk::Pull(Pull {
        generation: link.imported.generation,
        position: link.imported.position,
        hash: link.imported.hash,
        wait_ms: u32::try_from(limits::LINK_WAIT.as_millis()).unwrap_or(u32::MAX),
        max_bytes: limits::EXPORTS_BYTES,
    })
}

/// Decides the next step after an answer to [`ask`]. `link` is the one that the request was made
/// with.
pub(crate) fn on_answer(link: &Link, answer: LinkAnswer) -> PullStep {
    let cluster = link.cluster;
    let at = link.imported;
    let stop = |why| PullStep::Propose(Box::new(Command::StopLink { cluster, why }));
    match answer {
        LinkAnswer::Exports(exports) => {
            let follows = exports.first == at.position + 1 && exports.generation == at.generation;
            let last = at.position.checked_add(exports.items.len() as u64);
            if !follows || last.is_none_or(|last| last > exports.last) {
                return PullStep::Protocol(
                    "its exports do not start at the requested position".to_owned(),
                );
            }
            if exports.before != at.hash {
                return stop(Stop::OtherHistory);
            }
            if exports.items.is_empty() {
                return PullStep::Ask;
            }
            let Exports { generation, first, before, items, .. } = exports;
            let import = Import { cluster, generation, first, before, items };
            PullStep::Propose(Box::new(Command::Import(import)))
        }
        LinkAnswer::Refused(refused) => match refused.reason {
            LinkReason::OtherHistory => stop(Stop::OtherHistory),
            LinkReason::RolledBack => stop(Stop::RolledBack),
            LinkReason::Generation if refused.generation > at.generation => {
                let generation = refused.generation;
                PullStep::Propose(Box::new(Command::Rewind { cluster, generation }))
            }
            LinkReason::Busy => {
                let wait = Duration::from_millis(u64::from(refused.retry_ms));
                PullStep::Wait(wait.clamp(limits::LINK_RETRY, limits::LINK_RETRY_MAX), refused.text)
            }
            LinkReason::NotTrusted => PullStep::Wait(limits::LINK_RETRY_MAX, refused.text),
            _ => PullStep::Protocol(format!("it refuses: {}", refused.text)),
        },
        _ => PullStep::Protocol("its answer does not match the request".to_owned()),
    }
}

/// Whether the proposal was applied, or the link has changed in another way.
pub(crate) fn is_settled(asked: &Link, now: Option<&Link>) -> bool {
    now.is_none_or(|now| {
        (now.cluster, now.trust, now.imported) != (asked.cluster, asked.trust, asked.imported)
            || now.former != asked.former
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::links::{Imported, LinkNumber, Trust};
    use rustchat_chat::scripts::seeds;
    use rustchat_wire::link::LinkRefused;
    use rustchat_wire::random;

    fn link(position: u64) -> Link {
        Link {
            number: LinkNumber(1),
            cluster: ClusterId([5; 16]),
            trust: Trust::Trusted,
            imported: Imported { generation: 2, position, hash: [7; 32] },
            ..Link::default()
        }
    }

    /// Whatever the other cluster answers, only exports that continue the log are proposed.
    #[test]
    fn only_consecutive_exports_are_proposed() {
        seeds(2_000, |rng| {
            let link = link(rng.random_range(0..3));
            let at = link.imported;
            let exports = Exports {
                generation: rng.random_range(1..4),
                first: rng.random_range(0..5),
                before: if rng.random() { at.hash } else { [8; 32] },
                items: (0..rng.random_range(0..3)).map(|_| random::export(rng)).collect(),
                last: rng.random_range(0..8),
            };
            let follows = exports.generation == 2 && exports.first == at.position + 1;
            let last = at.position + exports.items.len() as u64;
            let next = on_answer(&link, LinkAnswer::Exports(exports.clone()));
            let expected = match (follows && last <= exports.last, exports.before == at.hash) {
                (false, _) => {
                    assert!(matches!(next, PullStep::Protocol(_)), "{next:?}");
                    return;
                }
                (true, false) => {
                    Command::StopLink { cluster: link.cluster, why: Stop::OtherHistory }
                }
                (true, true) if exports.items.is_empty() => return assert_eq!(next, PullStep::Ask),
                (true, true) => Command::Import(Import {
                    cluster: link.cluster,
                    generation: 2,
                    first: at.position + 1,
                    before: at.hash,
                    items: exports.items,
                }),
            };
            assert_eq!(next, PullStep::Propose(Box::new(expected)));
        });
    }

    #[test]
    fn the_refusal_code_decides_the_next_step() {
        let link = link(4);
        let refused = |reason, generation, retry_ms| {
            let text = String::new();
            on_answer(
                &link,
                LinkAnswer::Refused(LinkRefused { reason, text, retry_ms, generation }),
            )
        };
        let proposes = |next| match next {
            PullStep::Propose(command) => Some(*command),
            _ => None,
        };
        let cluster = link.cluster;
        let stop = |why| Some(Command::StopLink { cluster, why });
        assert_eq!(proposes(refused(LinkReason::RolledBack, 0, 0)), stop(Stop::RolledBack));
        assert_eq!(proposes(refused(LinkReason::OtherHistory, 0, 0)), stop(Stop::OtherHistory));
        let rewind = Some(Command::Rewind { cluster, generation: 3 });
        assert_eq!(proposes(refused(LinkReason::Generation, 3, 0)), rewind);
        let earlier = refused(LinkReason::Generation, 2, 0);
        assert!(matches!(earlier, PullStep::Protocol(_)), "{earlier:?}");
        for (asked, given) in [(0, limits::LINK_RETRY), (u32::MAX, limits::LINK_RETRY_MAX)] {
            let busy = refused(LinkReason::Busy, 0, asked);
            assert_eq!(busy, PullStep::Wait(given, String::new()));
        }
    }
}
