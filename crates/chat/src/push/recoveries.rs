//! Matches a recovery to the firing alerts that share its title.

use crate::push::alert::{AlertKey, FiringAlert};
use crate::push::alert_details::AlertDetails;

/// How sure it is that an alert has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Confidence {
    /// The recovery is probably another alert's. This one keeps paging, and the room is told.
    Unlikely,
    /// Its group does not list it. It keeps paging, and is forgotten afterwards.
    Omitted,
    /// It stops paging, and its recipients are told that this was a guess.
    Likely,
    Certain,
}

/// Rates each alert. Leaves out those on another host, if the recovery has an alert of its own.
pub(super) fn match_recovery(
    recovery: &AlertDetails,
    namesakes: &[&FiringAlert],
) -> Vec<(AlertKey, Confidence)> {
    let score = |alert: &FiringAlert| {
        (alert.details.digest == recovery.digest, alert.details.overlap(recovery))
    };
    let candidates = || namesakes.iter().filter(|it| !it.details.rules_out(recovery));
    let Some(best) = candidates().map(|it| score(it)).max() else {
        return namesakes.iter().map(|it| (it.key(), Confidence::Unlikely)).collect();
    };
    let is_unique = candidates().zip(candidates().skip(1)).all(|(a, b)| a.key() == b.key());
    let confidence = |alert: &FiringAlert| {
        let details = &alert.details;
        let are_comparable = details.digest.is_some() && recovery.digest.is_some();
        let has_same_names = !recovery.names.is_empty() && recovery.names == details.names;
        // A group's recovery lists only those of its alerts that were the last to end.
        let is_of_group = alert.tally.is_some() && recovery.is_part_of(details);
        // Other words may mean another service on the same host.
        let is_on_host = (recovery.has_specific_id || has_same_names)
            && (recovery.is_part_of(details) || details.is_part_of(recovery));
        let is_plausible = !are_comparable || is_on_host || is_of_group;
        if details.digest == recovery.digest || is_unique && is_plausible {
            if alert.has_varied { Confidence::Likely } else { Confidence::Certain }
        } else if are_comparable && score(alert) < best {
            Confidence::Unlikely
        } else {
            Confidence::Likely
        }
    };
    candidates().map(|alert| (alert.key(), confidence(alert))).collect()
}
