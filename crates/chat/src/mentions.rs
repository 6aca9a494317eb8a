//! Finds who a message mentions: `@name` or `@name@cluster` anywhere, or `name:` at its start.
//! Apply uses these rules, so they can change only with the format of the state.

use super::message::{Body, KIND_TEXT};
use super::name::{FullName, UserName};
use crate::limits;

/// The name that mentions everybody in the room.
const ALL: &str = "all";

/// The mentions in a text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mentions {
    /// The text contains `@all`. The caller checks whether the sender may use it.
    pub all: bool,
    /// Names that may be users of the writer's cluster, each once.
    pub names: Vec<UserName>,
    /// Names with a cluster, each once. Together with `names`, at most [`limits::ROOM_MENTIONS`].
    full: Vec<FullName>,
}

impl Mentions {
    /// Finds the mentions in a text body; other kinds have none.
    #[must_use]
    pub fn in_body(body: &Body) -> Self {
        match std::str::from_utf8(&body.data) {
            Ok(text) if body.kind == KIND_TEXT => Self::in_text(text),
            _ => Self::default(),
        }
    }

    #[must_use]
    pub(crate) fn in_text(text: &str) -> Self {
        let mut found = Self::default();
        let first = first_word(text);
        if !first.is_empty() && text[first.len()..].starts_with(':') {
            found.add(first, "");
        }
        let mut before = None;
        for (at, c) in text.char_indices() {
            // In `bob@example.org` the @ is part of an address.
            if c == '@' && !before.is_some_and(is_part) {
                let after = &text[at + 1..];
                let word = first_word(after);
                let cluster = after[word.len()..].strip_prefix('@').map_or("", first_word);
                found.add(word, cluster);
            }
            before = Some(c);
        }
        found
    }

    /// The mentioned names of users of the cluster that calls itself `cluster`, each once. A name
    /// without a cluster refers to the writer's cluster; `is_writers` says whether that is
    /// `cluster`. The aliases that the writer's cluster gives to others are not known elsewhere, so
    /// only a cluster's own name counts.
    pub fn names_in(&self, cluster: &str, is_writers: bool) -> impl Iterator<Item = &UserName> {
        let bare: &[UserName] = if is_writers { &self.names } else { &[] };
        let is_there = move |full: &&FullName| {
            full.cluster.as_ref().is_some_and(|name| name.as_str() == cluster)
                && !bare.contains(&full.name)
        };
        bare.iter().chain(self.full.iter().filter(is_there).map(|full| &full.name))
    }

    /// Adds a name, and its cluster unless that is empty. A `.`, `-` or `_` at the end may belong
    /// to the sentence, so the name without it is added, too.
    fn add(&mut self, word: &str, cluster: &str) {
        let name = without_end(word);
        if name.eq_ignore_ascii_case(ALL) {
            self.all = true;
            return;
        }
        let short = without_end(cluster);
        if !short.is_empty() {
            self.add_full(word, short);
            if short != cluster {
                self.add_full(word, cluster);
            }
            return;
        }
        self.add_name(name);
        if name != word {
            self.add_name(word);
        }
    }

    fn add_name(&mut self, name: &str) {
        if self.has_capacity()
            && let Ok(name) = UserName::fold(name)
            && !self.names.contains(&name)
        {
            self.names.push(name);
        }
    }

    fn add_full(&mut self, name: &str, cluster: &str) {
        if self.has_capacity()
            && let Ok(full) = FullName::fold(&format!("{name}@{cluster}"))
            && !self.full.contains(&full)
        {
            self.full.push(full);
        }
    }

    const fn has_capacity(&self) -> bool {
        self.names.len() + self.full.len() < limits::ROOM_MENTIONS
    }
}

fn first_word(text: &str) -> &str {
    text.split(|c: char| !is_part(c)).next().unwrap_or("")
}

fn without_end(word: &str) -> &str {
    word.trim_end_matches(['.', '-', '_'])
}

fn is_part(c: char) -> bool {
    c.is_ascii_alphanumeric() || "._-".contains(c)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_where_people_write_them() {
        let cases: [(&str, &[&str], bool); 13] = [
            ("@bob look", &["bob"], false),
            ("bob: look", &["bob"], false),
            ("look, @Bob.", &["bob", "bob."], false),
            ("@bob_ look", &["bob", "bob_"], false),
            ("(@bob, @carol-ann)", &["bob", "carol-ann"], false),
            ("@bob @bob", &["bob"], false),
            ("bob look", &[], false),
            ("mail bob@example.org", &[], false),
            ("mail @ noon", &[], false),
            ("@all the database is down", &[], true),
            ("all: the database is down", &[], true),
            ("日本@bob", &["bob"], false),
            ("note: that", &["note"], false),
        ];
        for (text, names, all) in cases {
            let found = Mentions::in_text(text);
            let found_names: Vec<&str> = found.names.iter().map(UserName::as_str).collect();
            assert_eq!((found_names.as_slice(), found.all), (names, all), "{text}");
        }
    }

    #[test]
    fn a_name_belongs_to_the_writers_cluster_unless_it_says_where() {
        let cases: [(&str, &[&str], &[&str]); 8] = [
            ("@bob look", &["bob"], &[]),
            ("bob: look", &["bob"], &[]),
            ("@bob@East, look", &[], &["bob"]),
            ("look, @bob@east.", &[], &["bob"]),
            ("@bob@north look", &[], &[]),
            ("@bob@west @bob", &["bob"], &[]),
            ("@bob@ noon", &["bob"], &[]),
            ("@@bob", &["bob"], &[]),
        ];
        for (text, west, east) in cases {
            let found = Mentions::in_text(text);
            let names = |cluster, is_writers| {
                let names = found.names_in(cluster, is_writers);
                names.map(UserName::as_str).collect::<Vec<_>>()
            };
            assert_eq!((names("west", true), names("east", false)), (west.to_vec(), east.to_vec()));
        }
    }

    #[test]
    fn a_text_of_at_signs_stays_cheap_and_bounded() {
        let names: String = (0..2000).map(|n| format!("@u{n} ")).collect();
        assert_eq!(Mentions::in_text(&names).names.len(), limits::ROOM_MENTIONS);
        assert_eq!(Mentions::in_text(&"@".repeat(16_384)), Mentions::default());
    }
}
