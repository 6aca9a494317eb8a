//! Commands about users and their devices, and what they add to the rows.

use crate::convert::conversion;
use crate::convert::with::{fixed, known, or_none, required, unless_default};
use crate::pb;
use crate::pb::change_user::Action;
use rustchat_chat::command::{
    AccountCommand, AddToken, AddUsers, ChangeUser, ChoosePassword, Erase, HookPost, NewUser,
    UserAction,
};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex};
use rustchat_chat::rows::{Account, HookLayout, PasswordLink, RecentPost, Token, UserStatus};
use rustchat_chat::users::irc::{IrcDevice, ReplayGap};

conversion!(struct AccountCommand = pb::AccountCommand (command: known("command")));
conversion!(enum AccountCommand = pb::account_command::Command {
    AddBot { name, after } = AddBot(pb::AddBot),
    AddUsers(add: _) = AddUsers,
    ChangeUser(change: _) = ChangeUser,
    ChoosePassword(choice: _) = ChoosePassword,
    ChangeFactor(change: _) = ChangeFactor,
    Erase(erase: _) = Erase,
    RevokeInvitation(hash: fixed("invitation")) = RevokeInvitation,
    AddToken(add: _) = AddToken,
    HookPost(post: _) = HookPost,
    Replayed(positions: _) = Replayed(pb::ReplayPositions),
    ReplayedExcept { device: _, index: _, gaps: _ } = ReplayedExcept(pb::ReplayedExcept),
    Disconnected { device: _, epoch } = Disconnected(pb::Disconnected),
    ReadTime { user: _, conversation: _, at_ms } = ReadTime(pb::AdvanceReadTime),
});

conversion!(struct AddUsers = pb::AddUsers { after, users: _ });
conversion!(struct NewUser = pb::NewUser {
    name,
    password_hash,
    full_name,
    password_link: unless_default,
    identity,
});
conversion!(struct PasswordLink = pb::PasswordLink {
    code_hash: fixed("hash of a link"),
    expires_at_ms,
    began_ms,
    origin: _,
});
conversion!(struct ChoosePassword = pb::ChoosePassword {
    login: required("login"),
    code_hash: fixed("hash of a link"),
    password_hash,
});

conversion!(struct ChangeUser = pb::ChangeUser {
    user: _,
    version,
    action: required("change of a user"),
});
conversion!(enum UserAction = Action {
    Delete {} = Delete(pb::DeleteUser),
    Rename(name) = Name,
    ResetPassword { password_hash, keep_devices } = Password(pb::ResetPassword),
    ResetWithLink { link: required("link"), keep_devices } = Link(pb::ResetWithLink),
    Revoke(devices: _) = Revoke(pb::RevokeDevices),
    ResetFactor {} = ResetFactor(pb::ResetFactor),
    CancelPasswordLink {} = CancelLink(pb::CancelPasswordLink),
    SetOperator(on) = Operator,
    SetEmergency(on) = Emergency,
    SetHookLayout { hook: _, layout: _ } = HookLayout(pb::SetHookLayout),
    SetHookCalls { hook: _, calls: required("recipients") } = HookCalls(pb::SetHookCalls),
} to_pb {
    Self::Disable => Action::Enabled(false),
    Self::Enable => Action::Enabled(true),
    Self::SetIdentity(digests) => Action::Identity(pb::SetIdentity { digests: digests.clone() }),
} from_pb {
    Action::Enabled(false) => Self::Disable,
    Action::Enabled(true) => Self::Enable,
    Action::Identity(identity) => Self::SetIdentity(identity.digests),
});

conversion!(struct Erase = pb::EraseMessages {
    user: _,
    version,
    change: _,
    device: _,
    conversation: _,
    messages: _,
});
conversion!(struct AddToken = pb::AddTokenAs {
    by + requester: _,
    change: _,
    user: _,
    device: _,
    token_hash: fixed("token hash"),
    label,
    no_replay,
    hook: _,
    calls: unless_default,
    code: _,
    operator_device: or_none,
});
conversion!(struct HookPost = pb::HookPost {
    device: _,
    token_hash: fixed("token hash"),
    id,
    subject,
    key,
    window_ms,
    only_if_first,
    alert: _,
    report: _,
    bodies: _,
});
conversion!(struct (DeviceId, LogIndex) = pb::ReplayPosition (device: _, index: _));
conversion!(struct ReplayGap = pb::ReplayGap { conversation: _, first: _ });
conversion!(struct IrcDevice = pb::IrcDeviceRow { gaps: _, ended_epoch });

conversion!(struct Account = pb::AccountRow {
    status: _,
    bot,
    operator,
    version,
    read_times: _,
    invitation,
    password_link: unless_default,
    emergency,
    was_operator,
    former_names,
    identity,
    drill: unless_default,
    factor: _,
    password_changed_at_ms,
    promoted_at_ms,
    factor_reset_at_ms,
    password_reset_at_ms,
    disabled_at_ms,
});
conversion!(numbers UserStatus, "status of a user" {
    Active = 0,
    Disabled = 1,
    Deleted = 2,
    Renamed = 3,
});
conversion!(struct (ConversationId, u64) = pb::ReadTimeRow (conversation: _, at_ms));

conversion!(struct Token = pb::TokenRow {
    label,
    no_replay,
    hook: _,
    posts: _,
    firing: _,
    has_stable_ids,
    calls: unless_default,
    layout: _,
});
conversion!(numbers HookLayout, "layout of a webhook" { Headline = 0, List = 1, Json = 2 });
conversion!(struct RecentPost = pb::RecentPostRow { id, subject, key, at_ms, until_ms });
