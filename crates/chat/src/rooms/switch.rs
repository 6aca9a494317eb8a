//! The settings of a room that are on or off, in one table.

use crate::feature::Feature;
use crate::rooms::role::RoomRole;

macro_rules! switches {
    ($($(#[$doc:meta])* $name:ident {
        word: $word:literal, by: $role:ident, since: $feature:ident, on: $on:literal, off: $off:literal,
    })*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Switch {
            $($(#[$doc])* $name,)*
        }

        impl Switch {
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Its name in stored notes, and in commands.
            pub const fn word(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }

            /// The lowest role that may set it.
            pub const fn needed_role(self) -> RoomRole {
                match self { $(Self::$name => RoomRole::$role,)* }
            }

            pub const fn feature(self) -> Feature {
                match self { $(Self::$name => Feature::$feature,)* }
            }

            /// Follows the name of whoever has set it.
            pub const fn sentence(self, on: bool) -> &'static str {
                match self { $(Self::$name => if on { $on } else { $off },)* }
            }
        }
    };
}

switches! {
    /// Only invited users may join, and only they and the members find the room.
    Private {
        word: "private", by: Owner, since: Rooms,
        on: "made the room private",
        off: "made the room public",
    }
    /// Only moderators, owners and members with voice may write.
    Moderated {
        word: "moderated", by: Owner, since: Rooms,
        on: "allowed only moderators to write",
        off: "allowed everybody to write",
    }
    /// New members see the messages that were posted since this was turned on.
    SharedHistory {
        word: "shared-history", by: Owner, since: Rooms,
        on: "let new members read the history from here on",
        off: "hid earlier messages from new members",
    }
    /// New users join automatically. No role suffices: only administrators set this.
    Default {
        word: "default", by: Owner, since: Rooms,
        on: "made this a default room for new users",
        off: "stopped adding new users to this room",
    }
    /// Nobody may write or join.
    Archived {
        word: "archived", by: Owner, since: Rooms,
        on: "archived the room",
        off: "reopened the room",
    }
    /// All members may set the topic and pin messages, not only moderators.
    OpenTopic {
        word: "open-topic", by: Moderator, since: Moderation,
        on: "turned open-topic on",
        off: "turned open-topic off",
    }
    /// All members may mention everybody, however many they are.
    MentionAll {
        word: "mention-all", by: Owner, since: StrictMentions,
        on: "allowed every member to use @all",
        off: "limited @all to moderators, if there are more than 20 members",
    }
}

impl Switch {
    pub fn from_word(word: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|switch| switch.word() == word)
    }

    const fn bit(self) -> u32 {
        1 << self as u32
    }
}

/// The switches that are on. The bits are neither stored nor sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Switches(u32);

impl Switches {
    pub const fn contains(self, switch: Switch) -> bool {
        self.0 & switch.bit() != 0
    }

    pub const fn with(self, switch: Switch, on: bool) -> Self {
        Self(if on { self.0 | switch.bit() } else { self.0 & !switch.bit() })
    }

    pub const fn set(&mut self, switch: Switch, on: bool) {
        *self = self.with(switch, on);
    }

    pub fn iter(self) -> impl Iterator<Item = Switch> {
        Switch::ALL.iter().copied().filter(move |switch| self.contains(*switch))
    }
}

impl FromIterator<Switch> for Switches {
    fn from_iter<I: IntoIterator<Item = Switch>>(switches: I) -> Self {
        switches.into_iter().fold(Self::default(), |all, switch| all.with(switch, true))
    }
}
