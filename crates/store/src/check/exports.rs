//! Checks that exports to other clusters are complete: consecutive positions, a correct hash chain,
//! and an end that matches the cluster's row in the state.

use crate::record::Row;
use rustchat_chat::links::{Exported, LinkNumber, chain_hash};
use rustchat_chat::state::State;
use rustchat_wire::{WireError, stored};
use std::collections::BTreeMap;

/// Checks the exports to every cluster.
#[derive(Debug, Default)]
pub struct Exports {
    exported_to: BTreeMap<LinkNumber, Exported>,
    broken: Option<String>,
}

impl Exports {
    /// Adds the next row of exports, in export order.
    ///
    /// # Errors
    /// If the row cannot be decoded.
    pub fn take(&mut self, row: &Row) -> Result<(), WireError> {
        let (link, first) = stored::parse_exports_key(&row.key)?;
        let (before, items) = stored::decode_exports(row.value.clone())?;
        let exported_to = self.exported_to.entry(link).or_default();
        if self.broken.is_some() {
            return Ok(());
        }
        let next = exported_to.position.saturating_add(1);
        if first != next {
            self.broken = Some(format!("link {link} has no position {next}"));
        } else if before != exported_to.hash {
            self.broken = Some(format!("link {link} has another hash before position {first}"));
        } else {
            exported_to.position = exported_to.position.saturating_add(items.len() as u64);
            exported_to.hash = items.iter().fold(before, |hash, item| chain_hash(&hash, item));
        }
        Ok(())
    }

    /// The first inconsistency within the exports, or between them and the state.
    pub fn end(&self, state: &State) -> Option<String> {
        self.broken.clone().or_else(|| self.wrong_end(state)).or_else(|| self.unknown_link(state))
    }

    fn wrong_end(&self, state: &State) -> Option<String> {
        for link in state.links() {
            let number = link.number;
            let stored = self.exported_to.get(&number).copied().unwrap_or_default();
            let end = stored.position;
            let last = link.exported.position;
            if end != last {
                return Some(format!("link {number} ends at position {end}, not {last}"));
            }
            if stored.hash != link.exported.hash {
                return Some(format!("link {number} has another hash at position {last}"));
            }
        }
        None
    }

    fn unknown_link(&self, state: &State) -> Option<String> {
        let exists = |number| state.links().any(|link| link.number == number);
        let number = self.exported_to.keys().find(|number| !exists(**number))?;
        Some(format!("there are messages for the unknown link {number}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Table;
    use crate::samples::Sample;

    fn of(rows: &[Row]) -> Exports {
        let mut exports = Exports::default();
        rows.iter().for_each(|row| exports.take(row).unwrap());
        exports
    }

    #[test]
    fn missing_or_changed_exports_are_found() {
        let mut sample = Sample::new();
        let steps = [sample.found(), sample.link(), sample.tell(&["1", "2"]), sample.tell(&["3"])];
        let state = sample.state.clone();
        let more = sample.tell(&["4"]);
        let rows = steps.iter().chain([&more]).flat_map(|step| &step.rows);
        let rows: Vec<Row> = rows.filter(|row| row.table == Table::Exports).cloned().collect();
        let [one, two, three] = &rows[..] else { panic!("{rows:?}") };
        let [one, two, three] = [one, two, three].map(Clone::clone);
        let end = |rows: &[Row]| of(rows).end(&state).unwrap_or_default();
        assert_eq!(end(&[one.clone(), two.clone()]), "");
        assert!(end(std::slice::from_ref(&one)).contains("ends at position 2, not 3"));
        assert!(end(&[]).contains("ends at position 0, not 3"));
        assert!(end(std::slice::from_ref(&two)).contains("no position 1"));
        assert!(end(&[one.clone(), two.clone(), three.clone()]).contains("ends at position 4"));
        let swapped = Row { key: two.key.clone(), ..three.clone() };
        assert!(end(&[one.clone(), swapped]).contains("another hash before position 3"));
        let text = Row { value: one.value.clone(), ..one.clone() };
        let mut bytes = text.value.to_vec();
        let at = bytes.iter().position(|byte| *byte == b'1').unwrap();
        bytes[at] = b'x';
        let other = Row { value: bytes.into(), ..text };
        assert!(end(&[other, two.clone()]).contains("another hash before position 3"));
        let stray = of(&[one, two]).end(&State::default()).unwrap();
        assert!(stray.contains("unknown link 1"), "{stray}");
    }
}
