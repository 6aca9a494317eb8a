//! Matches a recovery to one of the firing alerts that share its title.

use crate::push::alert::{AlertDetails, AlertKey, FiringAlert};
use crate::push::cautions::Caution;

/// How sure it is that an alert has ended. At every level, an alert that is not paging is forgotten,
/// so that it counts as new if it is reported again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Confidence {
    /// Its group does not list it. It keeps paging.
    Omitted,
    /// The recovery may just as well be another alert's. It keeps paging.
    Ambiguous,
    /// It stops paging, and its recipients are told that this was a guess.
    Likely,
    Certain,
}

impl Confidence {
    pub(super) const fn caution(self) -> Option<Caution> {
        match self {
            Self::Omitted | Self::Certain => None,
            Self::Ambiguous => Some(Caution::StillPaging),
            Self::Likely => Some(Caution::GuessedRecovery),
        }
    }
}

/// The alerts that a recovery may be about: those with its details, or else with its words, or else
/// all of them.
pub(super) fn match_recovery(
    recovery: AlertDetails,
    namesakes: &[&FiringAlert],
) -> impl Iterator<Item = (AlertKey, Confidence)> {
    let all = || namesakes.iter().map(|alert| alert.details);
    let is_same =
        move |it: AlertDetails| it.words == recovery.words && it.numbers == recovery.numbers;
    let has_same_details = all().any(is_same);
    let has_same_words = all().any(|it| it.words == recovery.words);
    let are_several = all().zip(all().skip(1)).any(|(one, next)| one.words != next.words);
    namesakes.iter().filter_map(move |alert| {
        let words = alert.details.words;
        let is_contradicted = words.is_some() && recovery.words.is_some() && !recovery.has_host;
        let confidence = match (are_several, is_contradicted) {
            _ if is_same(alert.details) => Confidence::Certain,
            _ if alert.tally.is_some_and(|tally| tally.has_changed) => Confidence::Likely,
            _ if has_same_details => return None,
            _ if words == recovery.words => Confidence::Likely,
            _ if has_same_words => return None,
            (true, true) => Confidence::Ambiguous,
            (true, false) | (false, true) => Confidence::Likely,
            (false, false) => Confidence::Certain,
        };
        Some((alert.key(), confidence))
    })
}
