//! Shortens names so that no two of them look alike.

use crate::cells;
use unicode_segmentation::UnicodeSegmentation;

/// Characters that separate the words of a name.
const SEPARATORS: [&str; 5] = ["-", ".", "_", "@", " "];

/// Names that the user must be able to tell apart, sorted.
pub(crate) struct Names<'a>(Vec<&'a str>);

impl<'a> FromIterator<&'a str> for Names<'a> {
    fn from_iter<T: IntoIterator<Item = &'a str>>(names: T) -> Self {
        let mut names: Vec<_> = names.into_iter().collect();
        names.sort_unstable();
        names.dedup();
        Self(names)
    }
}

impl Names<'_> {
    /// One of the names in at most `max` cells. It keeps the part in which it differs from the most
    /// similar one, as in `#team-pay…eu`. Where that is not enough, it ends in its rank:
    /// `#team…~7`.
    pub(crate) fn shorten(&self, name: &str, max: usize) -> String {
        let Ok(at) = self.0.binary_search(&name) else { return cells::clip(name, max) };
        let short = self.keeping_difference(at, max);
        let Some((head, _)) = short.split_once('…') else { return short };
        let first = self.0.partition_point(|other| *other < head);
        let mut similar =
            (first..self.0.len()).take_while(|other| self.0[*other].starts_with(head));
        if !similar.any(|other| other != at && self.keeping_difference(other, max) == short) {
            return short;
        }
        let rank = format!("~{}", at + 1);
        cells::clip(name, max.saturating_sub(rank.len())) + &rank
    }

    fn keeping_difference(&self, at: usize, max: usize) -> String {
        let name = self.0[at];
        if cells::width(name) <= max {
            return name.to_owned();
        }
        let letters: Vec<_> = name.graphemes(true).collect();
        let shared_with = |other: &&str| {
            letters.iter().zip(other.graphemes(true)).take_while(|(a, b)| **a == *b).count()
        };
        let neighbours = [at.checked_sub(1), Some(at + 1)].into_iter().flatten();
        let shared = neighbours.filter_map(|at| self.0.get(at)).map(shared_with).max().unwrap_or(0);
        if shared + 1 < max {
            return cells::clip(name, max);
        }
        let differs = shared.min(letters.len() - 1);
        let is_separator = |letter: &&str| SEPARATORS.contains(letter);
        let word = letters[..differs].iter().rposition(is_separator).map_or(0, |at| at + 1);
        let most = max / 2;
        let start = word.max((differs + 2).saturating_sub(most)).min(differs);
        let tail = cells::clip(&letters[start..].concat(), most);
        cells::clip(name, max - cells::width(&tail)) + &tail
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn shortened(names: &[&str], max: usize) -> Vec<String> {
        let all: Names<'_> = names.iter().copied().collect();
        names.iter().map(|name| all.shorten(name, max)).collect()
    }

    #[test]
    fn a_name_keeps_what_sets_it_apart() {
        assert_eq!(shortened(&["bob", "maximiliane-von"], 12), ["bob", "maximiliane…"]);
        let marias = shortened(&["maria.gonzalez", "maria.gonzales"], 12);
        assert_eq!(marias, ["maria.…zalez", "maria.…zales"]);
        let teams = shortened(&["#team-payments-eu", "#team-payments-us"], 12);
        assert_eq!(teams, ["#team-pay…eu", "#team-pay…us"]);
        let grid = ["#alerts-db-a-eu", "#alerts-db-a-us", "#alerts-db-b-eu", "#alerts-db-b-us"];
        assert_eq!(shortened(&grid, 9), ["#alert…~1", "#alert…~2", "#alert…~3", "#alert…~4"]);
    }

    proptest! {
        #[test]
        #[ignore = "slow: tests/all"]
        fn no_two_names_look_alike(
            names in prop::collection::btree_set("a{0,14}[ab-]{1,4}a{0,9}[ab]", 1..40),
            max in 6usize..20,
        ) {
            let short = shortened(&names.iter().map(String::as_str).collect::<Vec<_>>(), max);
            prop_assert!(short.iter().all(|name| cells::width(name) <= max), "{:?}", short);
            prop_assert_eq!(short.iter().collect::<BTreeSet<_>>().len(), names.len());
        }
    }
}
