//! Identifiers. Stored and transmitted data refers to these, never to names.

pub use crate::numbers::{Format, LogIndex, NodeId, RaftId, Seq, SeqRange};
use hex::FromHex;
use std::fmt;

/// A cluster: 16 random bytes, chosen by the first leader and committed in the first entry. A
/// cluster restored from a backup gets a new ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterId(pub [u8; 16]);

/// A user: the cluster that registered them and their number there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UserId {
    pub cluster: ClusterId,
    /// From 1.
    pub number: u64,
}

/// A device: one state directory of one user on one machine. 16 random bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeviceId(pub [u8; 16]);

/// One login of a device: 16 random bytes, chosen before the login is proposed. All zero in data
/// from versions without login IDs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LoginId(pub [u8; 16]);

/// A requested account change: 16 random bytes, by which the requester recognizes the result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ChangeId(pub [u8; 16]);

/// A Raft group. Only group 0 exists; the highest numbers mark IDs that belong to no group.
pub type Group = u16;

pub const ONLY_GROUP: Group = 0;
/// Marks the messages that servers write themselves, such as notes and placeholders.
pub const SYSTEM_GROUP: Group = Group::MAX;
/// Stands for a group in the IDs under which exports are indexed.
const LINKS: Group = Group::MAX;
/// Stands for a group in the IDs of shelves.
const SHELVES: Group = Group::MAX - 1;

/// A conversation. The top 16 bits are the group that created it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConversationId(pub u64);

impl ConversationId {
    /// The `counter`-th conversation (from 1, below 2^48) of `group`.
    pub const fn new(group: Group, counter: u64) -> Self {
        Self(((group as u64) << 48) | (counter & 0x0000_ffff_ffff_ffff))
    }

    /// The pseudo-conversation under which exports to another cluster are indexed, because the
    /// store indexes an entry's writes by conversation. No group creates a conversation with this
    /// ID.
    pub const fn of_link(number: u64) -> Self {
        Self::new(LINKS, number)
    }

    /// The number of the other cluster, if this ID comes from [`Self::of_link`].
    pub const fn link(self) -> Option<u64> {
        if self.group() == LINKS { Some(self.0 & 0x0000_ffff_ffff_ffff) } else { None }
    }

    /// The history of the shelf with this number, from 1; see [`crate::files`]. No group creates a
    /// conversation with this ID.
    pub const fn of_shelf(number: u64) -> Self {
        Self::new(SHELVES, number)
    }

    pub const fn is_shelf(self) -> bool {
        self.group() == SHELVES
    }

    /// The group that created the conversation; its log holds the messages.
    pub const fn group(self) -> Group {
        (self.0 >> 48) as Group
    }
}

/// A message. The ID is the same in every cluster and on every resend.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageId {
    /// The cluster that committed it first.
    pub origin: ClusterId,
    pub device: DeviceId,
    /// The Raft group to which `number` belongs.
    pub group: Group,
    /// The device's send number in that group, from 1.
    pub number: u64,
}

/// A position in a group's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    pub group: Group,
    /// Log index from 1; 0 is before the first entry.
    pub index: LogIndex,
}

impl Position {
    #[inline]
    pub const fn new(group: Group, index: LogIndex) -> Self {
        Self { group, index }
    }
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Display for DeviceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Display for LoginId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Display for UserId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.cluster, self.number)
    }
}

impl fmt::Display for ConversationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

impl fmt::Display for MessageId {
    /// `origin-device-group-number`, all but the number in hexadecimal.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{:x}-{}", self.origin, self.device, self.group, self.number)
    }
}

impl DeviceId {
    /// The first digits, which identify a device in lists and commands.
    pub fn short(self) -> String {
        const DIGITS: usize = 12;
        self.to_string().chars().take(DIGITS).collect()
    }
}

impl ClusterId {
    /// Reads 32 hexadecimal digits, as `Display` writes them.
    pub fn parse(text: &str) -> Option<Self> {
        FromHex::from_hex(text).ok().map(Self)
    }
}

impl DeviceId {
    /// Reads 32 hexadecimal digits, as `Display` writes them.
    pub fn parse(text: &str) -> Option<Self> {
        FromHex::from_hex(text).ok().map(Self)
    }
}

impl LoginId {
    /// Reads 32 hexadecimal digits, as `Display` writes them.
    pub fn parse(text: &str) -> Option<Self> {
        FromHex::from_hex(text).ok().map(Self)
    }
}

impl UserId {
    /// Reads `cluster/number`, as `Display` writes it.
    pub fn parse(text: &str) -> Option<Self> {
        let (cluster, number) = text.split_once('/')?;
        Some(Self { cluster: ClusterId::parse(cluster)?, number: number.parse().ok()? })
    }
}

impl ConversationId {
    /// Reads hexadecimal digits, as `Display` writes them.
    pub fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text, 16).ok().map(Self)
    }
}

impl MessageId {
    /// Whether a device sent the message, so that `number` is its send number.
    pub const fn is_from_device(&self) -> bool {
        self.group == ONLY_GROUP
    }

    /// Reads `origin-device-group-number`, as `Display` writes it.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let id = Self {
            origin: ClusterId::parse(parts.next()?)?,
            device: DeviceId::parse(parts.next()?)?,
            group: Group::from_str_radix(parts.next()?, 16).ok()?,
            number: parts.next()?.parse().ok()?,
        };
        parts.next().is_none().then_some(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_conversation_remembers_its_group() {
        let id = ConversationId::new(7, 42);
        assert_eq!(id.group(), 7);
        assert_eq!(id.0 & 0xffff_ffff, 42);
    }

    #[test]
    fn ids_round_trip_and_reject_other_text() {
        let id = ClusterId([0xab; 16]);
        assert_eq!(ClusterId::parse(&id.to_string()), Some(id));
        for bad in ["", "ab", &"zz".repeat(16), &"é".repeat(16)] {
            assert_eq!(ClusterId::parse(bad), None, "{bad}");
        }
        let user = UserId { cluster: id, number: 7 };
        assert_eq!(UserId::parse(&user.to_string()), Some(user));
        let conversation = ConversationId::new(3, 0xbeef);
        assert_eq!(ConversationId::parse(&conversation.to_string()), Some(conversation));
        let message = MessageId { origin: id, device: DeviceId([7; 16]), group: 12, number: 99 };
        assert_eq!(MessageId::parse(&message.to_string()), Some(message));
        assert_eq!(MessageId::parse(&format!("{message}-1")), None);
        assert_eq!((UserId::parse("7"), ConversationId::parse("x")), (None, None));
    }
}
