//! Attributes, and what they add to commands and rows.

use crate::convert::conversion;
use crate::convert::with::{known, required, unless_default};
use crate::{WireError, pb};
use rustchat_chat::command::{Attribute, ResolveDeletions, SetAttribute};
use rustchat_chat::ids::{ConversationId, DeviceId, SeqRange};
use rustchat_chat::rows::{Pin, Profile, UnreadMark};
use rustchat_chat::users::irc::IrcProfile;

conversion!(struct Attribute = pb::Attribute (attribute: known("attribute")));
conversion!(enum Attribute = pb::attribute::Attribute {
    FullName(name) = FullName,
    Away(text) = Away,
    UnreadMark(mark: _) = UnreadMark,
    Irc(profile: _) = Irc,
    DeviceName { device: _, name } = DeviceName(pb::DeviceName),
    Pin { room: _, pin: required("pin"), on } = Pin(pb::PinChange),
    Favourite { conversation: _, on } = Favourite(pb::Favourite),
    Subscribe(endpoint: _) = Subscribe,
    Unsubscribe { device: _ } = Unsubscribe,
    TestPush { device: _ } = TestPush,
    Acknowledge { conversation: _, seq: _ } = Acknowledge(pb::UrgentRef),
    EndUrgent { conversation: _, seq: _ } = EndUrgent(pb::UrgentRef),
    Take { conversation: _, seq: _ } = Take(pb::UrgentRef),
    ConfirmDrill { code } = ConfirmDrill,
    Mute { conversation: _, until_ms } = Mute(pb::Mute),
    AwayUntil { until_ms } = AwayUntilMs,
    TeamMembers { team, members } = TeamMembers(pb::TeamMembers),
    SeeMentions { conversation: _, seqs: _ } = SeeMentions(pb::SeenMentions),
    DevicesSeen { upto_ms } = DevicesSeenMs,
    FollowThread { conversation: _, root: required("message id"), on } = FollowThread(pb::FollowThread),
} from_pb {
    // Requests and commands decode this one as a change of its room.
    pb::attribute::Attribute::OpenMentions(_) => return Err(WireError::Unknown("attribute")),
});
conversion!(struct UnreadMark = pb::UnreadMark { conversation: _, first: _, count });
conversion!(struct (DeviceId, String) = pb::DeviceName (device: _, name));
conversion!(struct Pin = pb::Pin { message: required("message id"), seq: _ });
conversion!(struct SeqRange = pb::Seqs { from: _, to: _ });

conversion!(struct SetAttribute = pb::SetAttributeAs {
    by + user: _,
    change: _,
    attribute: required("attribute"),
});
conversion!(struct ResolveDeletions = pb::ResolveDeletions { room: _, upto: _, deleted: _ });
conversion!(struct Profile = pb::ProfileRow {
    full_name,
    away,
    changed_at_ms,
    unread_marks: _,
    favourites: _,
    changes: _,
    irc: unless_default,
    away_until_ms,
    has_lost_push,
    mutes: _,
});
conversion!(struct (ConversationId, u64) = pb::Mute (conversation: _, until_ms));
conversion!(struct IrcProfile = pb::IrcProfile { nick, username, real_name, is_bot as bot });
