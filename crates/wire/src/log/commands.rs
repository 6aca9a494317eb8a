//! Commands in the log.

use crate::convert::conversion;
use crate::convert::with::{
    bits, copied, fixed, fixed_or_none, former_clusters, known, narrow, required,
};
use crate::pb::attribute::Attribute::OpenMentions;
use crate::pb::command::Command as Kind;
use crate::types::{mention_all_attribute, outgoing};
use crate::{WireError, pb};
use rustchat_chat::command::{
    AddDevice, Advance, Attach, ChangeRoom, Command, Register, RemoveDevice, Requester, RoomAction,
    RoomSetting, Send, SessionRef, SetPassword,
};
use rustchat_chat::ids::{ChangeId, ConversationId};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Invitation, Registration};

conversion!(struct Command = pb::Command (command: known("command")));
conversion!(enum Command = Kind {
    InitCluster { cluster: _, name } = Found(pb::FoundCluster),
    Register(register: _) = Register,
    AddDevice(add: _) = AddDevice,
    Attach(attach: _) = Attach,
    RemoveDevice(remove: _) = RemoveDevice,
    SetPassword(set: _) = SetPassword,
    SetRegistration(registration: _) = SetRegistration(pb::SetRegistration),
    SetLoginPolicy(policy: _) = LoginPolicy,
    SetBackupRecipients(keys) = BackupRecipients(pb::SetBackupRecipients),
    SetBackupCopying { node_id: _, is_on } = BackupCopying(pb::SetBackupCopying),
    Invite(invitation: _) = Invite,
    Files(command: _) = Files,
    Space(command: _) = Space,
    Shards(command: _) = Shards,
    Push(command: _) = Push,
    Send(send: _) = Send,
    Marks(marks: _) = Marks(pb::AdvanceMarks),
    SetFormat(format: _) = RaiseFormat(pb::RaiseFormat),
    ChangeRoom(change: _) = ChangeRoom,
    SetAttribute(request: _) = SetAttribute,
    ResolveDeletions(found: _) = ResolveDeletions,
    DeleteRoom { room: _, created_by: _ } = DeleteRoom(pb::DeleteRoom),
    Account(command: _) = Account,
    Recover { generation, skip } = Recover(pb::Recover),
    ObserveCluster(observed: _) = Hear,
    Forget { cluster: _, heard_ms } = Forget(pb::ForgetLink),
    Trust(trust: _) = Trust,
    Distrust { cluster: _ } = Distrust(pb::LinkOrder),
    Resume { cluster: _ } = Resume(pb::LinkOrder),
    StopLink { cluster: _, why: _ } = StopLink(pb::StopLink),
    Rewind { cluster: _, generation } = Rewind(pb::RewindLink),
    AddRemoteUser(remote: _) = Meet,
    Import(import: _) = Import,
    SetLinkFeatures { cluster: _, features: bits } = LinkFeatures(pb::LinkFeatures),
    AddFormerIds { cluster: _, former: former_clusters } = FormerIds(pb::FormerIds),
    Rekey { cluster: _, old: fixed("key"), new: fixed("key") } = Rekey(pb::RekeyLink),
} to_pb {
    Self::ChangeRoom(ChangeRoom {
        by,
        change,
        room,
        action: RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, on), version },
    }) => {
        let (by, user) = by.to_pb();
        let attribute = Some(mention_all_attribute(*room, *on, *version));
        Kind::SetAttribute(pb::SetAttributeAs { by, user, change: change.to_pb(), attribute })
    }
} from_pb {
    Kind::SetAttribute(pb::SetAttributeAs {
        by,
        user,
        change,
        attribute: Some(pb::Attribute { attribute: Some(OpenMentions(setting)) }),
    }) => Self::ChangeRoom(ChangeRoom {
        by: Requester::from_pb((by, user))?,
        change: ChangeId::from_pb(change)?,
        room: ConversationId(setting.room),
        action: setting.into(),
    }),
    Kind::SetFormat(_) => return Err(WireError::Unknown("command")),
});

conversion!(struct Register = pb::RegisterUser {
    name,
    password_hash,
    device: _,
    token_hash: fixed("token hash"),
    device_key: copied,
    session: _,
    invite: fixed_or_none("invitation"),
    proof: _,
});
conversion!(struct AddDevice = pb::AddDevice {
    user: _,
    device: _,
    token_hash: fixed("token hash"),
    device_key: copied,
    session: _,
    after,
    passwords,
    proof: _,
});
conversion!(struct Attach = pb::Attach {
    device: _,
    token_hash: fixed("token hash"),
    session: _,
    after,
});
conversion!(struct RemoveDevice = pb::RemoveDevice {
    user: _,
    device: _,
    by: required("speaker"),
    change: _,
    with_descendants,
});
conversion!(struct SetPassword = pb::SetPassword {
    user: _,
    by: required("speaker"),
    passwords,
    password_hash,
    keep_devices,
    change: _,
});
conversion!(struct SessionRef = pb::Speaker { device: _, epoch });

conversion!(numbers Registration, "registration" { Open = 0, Invite = 1, Closed = 2 });
conversion!(struct Invitation = pb::Invite {
    code_hash: fixed("invitation"),
    expires_at_ms,
    used,
    label,
});

conversion!(struct Send = pb::SendMessages {
    device: _,
    epoch,
    group: narrow("group"),
    first_number,
    confirmed,
    to: required("target"),
    bodies: outgoing,
});
conversion!(struct Advance = pb::AdvanceMark { user: _, conversation: _, delivered: _, read: _, notes });
