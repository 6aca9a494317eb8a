//! A TOML table that knows the line of every value, so that errors can name it.

use super::error::ConfigError;
use super::toml_mistakes::explain;
use std::ops::Range;
use strsim::levenshtein;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub file: &'a str,
    pub text: &'a str,
}

impl<'a> Source<'a> {
    /// The line at a byte offset, from 1.
    pub(super) fn line(&self, at: usize) -> usize {
        1 + self.text.as_bytes().iter().take(at).filter(|b| **b == b'\n').count()
    }

    /// An error about the text at the byte offset `at`.
    pub(super) fn error(&self, at: usize, text: impl Into<String>) -> ConfigError {
        ConfigError::Line { file: self.file.into(), line: self.line(at), text: text.into() }
    }

    /// Parses the whole file as a table.
    pub(super) fn parse(&self) -> Result<Spanned<DeTable<'a>>, ConfigError> {
        DeTable::parse(self.text).map_err(|why| {
            let at = why.span().map_or(0, |span| span.start);
            let cause = self.text.lines().nth(self.line(at) - 1).and_then(explain);
            let cause = cause.unwrap_or_else(|| why.message().replace('\n', ", "));
            self.error(at, format!("this is not valid TOML: {cause}"))
        })
    }

    /// Moves these keys from the table `name`, or the last one of that name, to the top level. TOML
    /// puts a line that was appended to a file into the file's last table.
    pub(super) fn lift(
        &self,
        root: &mut DeTable<'a>,
        name: &str,
        keys: &[&str],
    ) -> Vec<ConfigError> {
        let table = match root.get_mut(name).map(Spanned::get_mut) {
            Some(DeValue::Array(tables)) => tables.last_mut().map(Spanned::get_mut),
            table => table,
        };
        let Some(DeValue::Table(table)) = table else { return Vec::new() };
        let lifted: Vec<_> = keys.iter().filter_map(|key| table.remove_entry(*key)).collect();
        let mut errors = Vec::new();
        for (key, value) in lifted {
            match root.get(&key).map(|above| self.line(above.span().start)) {
                None => drop(root.insert(key, value)),
                Some(line) => {
                    let name = key.get_ref();
                    let text = format!("{name:?} is set in line {line} already; keep only one");
                    errors.push(self.error(key.span().start, text));
                }
            }
        }
        errors
    }
}

/// A value and its byte offset.
#[derive(Clone, Debug)]
pub(super) struct At<T> {
    pub value: T,
    pub at: usize,
}

/// A table, its title for error messages, and its byte offset.
pub(super) struct Table<'a> {
    pub source: Source<'a>,
    pub title: &'static str,
    pub entries: &'a DeTable<'a>,
    pub at: usize,
}

impl<'a> Table<'a> {
    /// One error for each key that is not in `keys`, in the order of the file.
    /// `top_level` has the keys that belong above all tables.
    pub(super) fn unknown(&self, keys: &[&str], top_level: &[&str]) -> Vec<ConfigError> {
        let unknown = |key: &str| !keys.contains(&key);
        let mut found: Vec<_> = self.entries.keys().filter(|key| unknown(key.get_ref())).collect();
        found.sort_by_key(|key| key.span().start);
        let errors = found.into_iter().map(|key| {
            let name = key.get_ref();
            let advice = match top_level.contains(&&**name) {
                true => "move this line above the first line in square brackets".to_owned(),
                false => advice(name, keys),
            };
            let text = format!("unknown key {name:?} in {}; {advice}", self.title);
            self.source.error(key.span().start, text)
        });
        errors.collect()
    }

    pub(super) fn get(&self, key: &str) -> Option<(&'a DeValue<'a>, Range<usize>)> {
        let (_, value) = self.entries.iter().find(|(k, _)| k.get_ref() == key)?;
        Some((value.get_ref(), Spanned::span(value)))
    }

    /// Returns `value`, or an error that `key` is missing, with `example` as its value.
    pub(super) fn need<T>(
        &self,
        key: &str,
        value: Option<T>,
        example: &str,
    ) -> Result<T, ConfigError> {
        value.ok_or_else(|| {
            let text = format!("{key:?} is missing in {}; write {key} = {example}", self.title);
            self.source.error(self.at, text)
        })
    }

    /// The string at `key`.
    pub(super) fn text(&self, key: &str, example: &str) -> Result<Option<At<String>>, ConfigError> {
        match self.get(key) {
            None => Ok(None),
            Some((DeValue::String(text), span)) => {
                Ok(Some(At { value: text.to_string(), at: span.start }))
            }
            Some((_, span)) => {
                let text = format!("{key:?} must be a text in quotes; write {key} = {example}");
                Err(self.source.error(span.start, text))
            }
        }
    }

    /// The integer at `key`, which must be in `range`.
    pub(super) fn number(
        &self,
        key: &str,
        range: std::ops::RangeInclusive<u32>,
    ) -> Result<Option<At<u32>>, ConfigError> {
        let Some((value, span)) = self.get(key) else {
            return Ok(None);
        };
        let number = match value {
            DeValue::Integer(n) => u32::from_str_radix(n.as_str(), n.radix()).ok(),
            _ => None,
        };
        match number.filter(|n| range.contains(n)) {
            Some(value) => Ok(Some(At { value, at: span.start })),
            None => {
                let low = range.start();
                let high = range.end();
                let quotes = if value.is_str() { ", without quotes" } else { "" };
                let text = format!("{key:?} must be a whole number from {low} to {high}{quotes}");
                Err(self.source.error(span.start, text))
            }
        }
    }

    /// The TCP or UDP port at `key`.
    pub(super) fn port(&self, key: &str) -> Result<Option<At<u16>>, ConfigError> {
        let number = self.number(key, 1..=u32::from(u16::MAX))?;
        Ok(number.map(|n| At { value: u16::try_from(n.value).unwrap_or(0), at: n.at }))
    }
}

/// A hint for an unknown name.
pub(super) fn advice(name: &str, allowed: &[&str]) -> String {
    match nearest(name, allowed) {
        Some(nearest) => format!("did you mean {nearest:?}?"),
        None => format!("allowed are {}", allowed.join(", ")),
    }
}

/// The key that was probably meant: the nearest one within two edits.
pub(super) fn nearest<'k>(name: &str, keys: &[&'k str]) -> Option<&'k str> {
    let name = name.to_ascii_lowercase().replace('-', "_");
    let near = keys.iter().map(|key| (levenshtein(&name, key), *key));
    near.filter(|(edits, key)| *edits <= 2 && *edits < key.len()).min().map(|(_, key)| key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edits_are_counted() {
        for (a, b, n) in [("", "", 0), ("peer", "peer", 0), ("pere", "peer", 2), ("", "abc", 3)] {
            assert_eq!(levenshtein(a, b), n, "{a} {b}");
        }
        assert_eq!(levenshtein("kitten", "sitting"), 3);
    }

    #[test]
    fn a_typo_gets_a_suggestion_and_nonsense_does_not() {
        let keys = ["cluster", "cluster_id", "discovery", "store", "node"];
        assert_eq!(nearest("clusterid", &keys), Some("cluster_id"));
        assert_eq!(nearest("Cluster", &keys), Some("cluster"));
        assert_eq!(nearest("nodes", &keys), Some("node"));
        assert_eq!(nearest("colour", &keys), None);
    }
}
