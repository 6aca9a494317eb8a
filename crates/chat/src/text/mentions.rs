//! Finds who a message mentions: `@name` or `@name@cluster` outside of code and links, or `name:`
//! at its start. Apply uses these rules, so they can change only with the format of the state.

use crate::feature::Feature;
use crate::ids::Format;
use crate::limits;
use crate::messages::{Body, BodyKind};
use crate::name::{ALL, FullName, UserName};
use crate::push::Urgency;
use crate::text::markup;
use std::borrow::Cow;
use std::ops::Range;

/// A place where a text may mention somebody.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mention<'a> {
    /// Its bytes, with the `@`, and without a `.`, `-` or `_` at the end.
    pub range: Range<usize>,
    /// The name as it was written, with such an end.
    pub word: &'a str,
    /// The same for its cluster; empty if it has none.
    pub cluster: &'a str,
    /// Written with an `@`, not as `name:`.
    pub has_sign: bool,
}

impl<'a> Mention<'a> {
    /// The mention whose `@` is at this offset.
    fn at(text: &'a str, at: usize) -> Self {
        let after = &text[at + 1..];
        let word = first_word(after);
        let cluster = after[word.len()..].strip_prefix('@').map_or("", first_word);
        let length = match without_end(cluster) {
            "" => without_end(word).len(),
            cluster => word.len() + 1 + cluster.len(),
        };
        Self { range: at..at + 1 + length, word, cluster, has_sign: true }
    }

    /// Whether it spells out this `name` or `name@cluster`.
    pub(crate) fn names(&self, full_name: &str) -> bool {
        let (name, cluster) = full_name.split_once('@').unwrap_or((full_name, ""));
        let spells = |word: &str, name| {
            word.eq_ignore_ascii_case(name) || without_end(word).eq_ignore_ascii_case(name)
        };
        spells(self.word, name) && spells(self.cluster, cluster)
    }

    /// Whether it is `@all` or another word for everybody in the room.
    pub fn is_for_all(&self) -> bool {
        let name = without_end(self.word);
        self.has_sign
            && without_end(self.cluster).is_empty()
            && ALL.iter().any(|all| name.eq_ignore_ascii_case(all))
    }
}

/// The places where a text may mention somebody, in order.
pub fn find(text: &str) -> Vec<Mention<'_>> {
    let is_spaced = |name: &Mention<'_>| {
        text[name.word.len() + 1..].chars().next().is_none_or(|c| c.is_ascii_whitespace())
    };
    let mut found: Vec<_> = address(text).filter(is_spaced).into_iter().collect();
    if !text.contains('@') {
        return found;
    }
    let mut from = 0;
    let code = markup::code(text).into_iter().map(|code| code.whole);
    for skipped in code.chain(std::iter::once(text.len()..text.len())) {
        for word in text[from..skipped.start].split_inclusive(|c: char| c.is_ascii_whitespace()) {
            add_in_word(&mut found, from, word);
            from += word.len();
        }
        from = skipped.end;
    }
    found
}

/// Adds the mentions among characters without a space, which begin at `offset`. A link takes all
/// the rest.
fn add_in_word<'a>(found: &mut Vec<Mention<'a>>, offset: usize, word: &'a str) {
    let link = word.find("://").into_iter().chain(word.find("www.")).min();
    let mut last_end = None;
    for mention in signs(word).take_while(|it| link.is_none_or(|link| it.range.start < link)) {
        let Range { start, end } = mention.range;
        let before = word[..start].chars().next_back();
        let after = &word[end..];
        // A slash makes a path or the name of a package, unless it separates two mentions.
        let is_path = (before == Some('/') && last_end != Some(start - 1))
            || (after.starts_with('/') && !after.starts_with("/@"));
        let is_in_word = before.is_some_and(is_letter) || after.starts_with(is_letter);
        if !is_path && !is_in_word && end > start + 1 {
            last_end = Some(end);
            found.push(Mention { range: offset + start..offset + end, ..mention });
        }
    }
}

/// The `name:` at the start of a text.
fn address(text: &str) -> Option<Mention<'_>> {
    let word = first_word(text);
    let range = 0..without_end(word).len();
    (!word.is_empty() && text[word.len()..].starts_with(':')).then_some(Mention {
        range,
        word,
        cluster: "",
        has_sign: false,
    })
}

/// The word after each `@` of a text. In `bob@example.org` the `@` is part of an address.
fn signs(text: &str) -> impl Iterator<Item = Mention<'_>> {
    let offsets = text.match_indices('@').map(|(at, _)| at);
    offsets.filter(|at| !text[..*at].ends_with(is_part)).map(|at| Mention::at(text, at))
}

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
    /// Finds the mentions in a text body, by the rules of a format; other kinds have none.
    pub fn in_body(body: &Body, format: Format) -> Self {
        if body.kind != BodyKind::Text {
            return Self::default();
        }
        let text = match format.supports(Feature::SeenMentions) {
            true => body.text_with_logins(),
            false => str::from_utf8(body.data()).ok().map(Cow::Borrowed),
        };
        text.map_or_else(Self::default, |text| Self::in_text(&text, format))
    }

    fn in_text(text: &str, format: Format) -> Self {
        let mut found = Self::default();
        if format.supports(Feature::StrictMentions) {
            // `name:` may follow the marker.
            let text = if format.supports(Feature::Push) { Urgency::split(text).1 } else { text };
            find(text).iter().for_each(|mention| found.add(mention, mention.is_for_all()));
            return found;
        }
        // Earlier formats know neither code nor links.
        for mention in address(text).into_iter().chain(signs(text)) {
            found.add(&mention, without_end(mention.word).eq_ignore_ascii_case("all"));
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
    fn add(&mut self, mention: &Mention<'_>, is_for_all: bool) {
        let Mention { word, cluster, .. } = *mention;
        let name = without_end(word);
        if is_for_all {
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

/// Whether the character is a letter or an accent of a script that puts spaces between words:
/// Latin, Greek or Cyrillic. Unicode's tables would differ between the builds of two servers.
pub(crate) const fn is_letter(c: char) -> bool {
    matches!(c, '\u{c0}'..='\u{52f}' | '\u{1e00}'..='\u{1fff}') && !matches!(c, '×' | '÷')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_links_paths_and_longer_words_mention_nobody() {
        for text in [
            "write `@all` to wake everybody",
            "```\ngit log @all\n```",
            "all: build test\n\tcc -o x x.c",
            "https://social.example/@ben/1234",
            "(https://example.org/?user=@ben)",
            "www.example.org/?@ben",
            "npm install @ben/tool",
            "node_modules/@ben",
            "rendez-vous @allée 3",
            "@benå josé@ben",
            "ben:8080 is closed",
            "@all@social.example posted it",
        ] {
            let found = Mentions::in_text(text, Format::CURRENT);
            assert!(!found.all && found.names_in("west", true).all(|name| name.as_str() == "all"));
            let earlier = Mentions::in_text(text, Feature::Shards.since());
            assert!(earlier.all || !earlier.names.is_empty(), "old logs need the old rule: {text}");
        }
    }

    #[test]
    fn places_leave_out_the_end_of_the_sentence() {
        let text = "bob: `@x` é @carol/@dave@east. @Here, `a`@erin 你好@fay你好";
        let found = find(text);
        let places: Vec<_> = found.iter().map(|mention| &text[mention.range.clone()]).collect();
        assert_eq!(places, ["bob", "@carol", "@dave@east", "@Here", "@erin", "@fay"]);
        assert_eq!(found.iter().filter(|mention| mention.is_for_all()).count(), 1);
    }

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
            ("@channel, the database is down", &[], true),
            ("日本@bob", &["bob"], false),
            ("note: that", &["note"], false),
        ];
        for (text, names, all) in cases {
            let found = Mentions::in_text(text, Format::CURRENT);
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
            let found = Mentions::in_text(text, Format::CURRENT);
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
        assert_eq!(Mentions::in_text(&names, Format::CURRENT).names.len(), limits::ROOM_MENTIONS);
        assert_eq!(Mentions::in_text(&"@".repeat(16_384), Format::CURRENT), Mentions::default());
    }
}
