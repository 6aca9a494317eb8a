//! Revokes devices, tokens and password links: those of one user with what they have added
//! ([`lineage`]), or all that were granted since a time ([`sweep`]).

pub(super) mod lineage;
pub(crate) mod sweep;

use super::changes::refused;
use super::lists::kind_of;
use crate::propose::commit;
use crate::reply::AdminError;
use rustchat_admin_api::revocation::Credential;
use rustchat_chat::command::{AccountCommand, ChangeUser, Command, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::rows::{Device, LinkOrigin, User};
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_os::clock::now_ms;
use rustchat_server::ServerHandle;
use std::collections::BTreeMap;

/// How often a revocation looks for what is left. A user's devices and their link take a round each,
/// and a round fails for an account that changes meanwhile.
const ROUNDS: usize = 8;

/// Something that can be revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Grant {
    Device(DeviceId),
    PasswordLink,
}

/// Valid grants, each with its owner and its description.
#[derive(Default)]
struct Selection(BTreeMap<(UserId, Grant), Credential>);

impl Selection {
    fn add_device(&mut self, chat: &Chat, row: &Device) {
        let credential = Credential {
            user: chat.name_of(row.user),
            kind: kind_of(row).to_owned(),
            id: Some(row.id.to_string()),
            label: row.name_or_label().to_owned(),
            granted_at: rfc3339(row.granted_at_ms()),
            added_by: row.access.added_by.map(|id| id.to_string()),
        };
        self.0.insert((row.user, Grant::Device(row.id)), credential);
    }

    fn add_password_link(&mut self, user: &User, origin: LinkOrigin) {
        let credential = Credential {
            user: user.name.to_string(),
            kind: "password_link".to_owned(),
            id: None,
            label: String::new(),
            granted_at: rfc3339(origin.at_ms),
            added_by: origin.by.map(|id| id.to_string()),
        };
        self.0.insert((user.id, Grant::PasswordLink), credential);
    }

    fn has_device(&self, user: UserId, device: DeviceId) -> bool {
        self.0.contains_key(&(user, Grant::Device(device)))
    }

    fn owners(&self) -> impl Iterator<Item = UserId> {
        self.0.keys().map(|(user, _)| *user)
    }

    /// The descriptions, by user and then oldest first.
    fn into_credentials(self) -> Vec<Credential> {
        let mut all: Vec<_> = self.0.into_values().collect();
        all.sort_by(|a, b| (&a.user, &a.granted_at).cmp(&(&b.user, &b.granted_at)));
        all
    }

    /// One change for each owner, since a change builds on the account's version.
    fn changes(&self, chat: &Chat) -> Vec<ChangeUser> {
        let mut devices: BTreeMap<UserId, Vec<DeviceId>> = BTreeMap::new();
        for (user, grant) in self.0.keys() {
            let of_user = devices.entry(*user).or_default();
            if let Grant::Device(id) = grant {
                of_user.push(*id);
            }
        }
        let change = |(user, devices): (UserId, Vec<DeviceId>)| {
            let action = match devices.is_empty() {
                true => UserAction::CancelPasswordLink,
                false => UserAction::Revoke(devices),
            };
            Some(ChangeUser { user, version: chat.user(user)?.account.version, action })
        };
        devices.into_iter().filter_map(change).collect()
    }
}

/// The origin of the user's password link, if the link is valid and has one.
fn link_origin(chat: &Chat, user: &User) -> Option<LinkOrigin> {
    chat.password_link(user, now_ms())?.origin
}

/// Revokes what `select` finds until it finds nothing, so that a device cannot escape by adding
/// another one meanwhile. `select` also gets what was selected before. Returns all of it.
async fn revoke_selected(
    server: &ServerHandle,
    select: impl Fn(&Chat, &Selection) -> Selection,
) -> Result<Selection, AdminError> {
    let mut revoked = Selection::default();
    for _ in 0..ROUNDS {
        let (selected, changes) = server.state.read(|r| {
            let chat = &r.state;
            chat.require(Feature::Administration).map_err(|refusal| refused(chat, refusal))?;
            let selected = select(chat, &revoked);
            let changes = selected.changes(chat);
            Ok::<_, AdminError>((selected, changes))
        })?;
        if changes.is_empty() {
            return Ok(revoked);
        }
        let commands = changes.iter().cloned().map(AccountCommand::ChangeUser);
        let commands: Vec<_> = commands.map(Command::Account).collect();
        // A change that is refused leaves its grants for the next round.
        let are_decided = |chat: &Chat| {
            changes.iter().all(|it| chat.user_change_outcome(it).is_some()).then_some(Ok(()))
        };
        commit(server, &commands, are_decided).await?;
        revoked.0.extend(selected.0);
    }
    Err(AdminError::unknown(
        "devices are being added as fast as they are revoked: repeat the command, or run \
         `rustchat user disable NAME`",
    ))
}
