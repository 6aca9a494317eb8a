//! Clusters, people, rooms and texts, as the model recognises them by their names.

use std::fmt;

/// A cluster. `Copy` is a restored backup of one of the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Site {
    West,
    East,
    North,
    Copy,
}

impl Site {
    /// Those that can be linked.
    pub(crate) const LINKED: [Self; 3] = [Self::West, Self::East, Self::North];

    /// The cluster in a name like `u11@east`.
    pub(super) fn in_name(name: &str) -> Option<Self> {
        let (_, alias) = name.split_once('@')?;
        Self::LINKED.into_iter().find(|site| alias.starts_with(&site.to_string()))
    }
}

impl fmt::Display for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(["west", "east", "north", "copy"][*self as usize])
    }
}

/// A user. Each of their names is `u`, this number, and maybe more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Person(pub u32);

impl Person {
    /// West has the numbers below 10.
    pub(crate) const fn new(site: Site, number: u32) -> Self {
        Self(site as u32 * 10 + number)
    }

    /// The only person of a cluster who sets up a second factor. The others need only their password.
    pub(crate) const fn enrolling(site: Site) -> Self {
        Self::new(site, 0)
    }

    pub(crate) const fn may_enrol(self) -> bool {
        self.0 == Self::enrolling(self.site()).0
    }

    pub(crate) const fn site(self) -> Site {
        Site::LINKED[self.0 as usize / 10]
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        number_after('u', name).map(Self)
    }
}

impl fmt::Display for Person {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "u{}", self.0)
    }
}

/// The number in all names of a room: they are `r`, this number, and maybe more.
pub(crate) fn room_number(name: &str) -> Option<u32> {
    number_after('r', name)
}

fn number_after(letter: char, name: &str) -> Option<u32> {
    name.strip_prefix(letter)?.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// A word that only one text has, so that it can be recognised on any path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Token(pub(super) usize);

impl Token {
    pub(crate) fn all_in(text: &str) -> impl Iterator<Item = Self> {
        text.split("zq").skip(1).filter_map(|rest| rest.split_once("qz")?.0.parse().ok().map(Self))
    }

    pub(crate) fn of(text: &str) -> Option<Self> {
        Self::all_in(text).next()
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "zq{}qz", self.0)
    }
}
