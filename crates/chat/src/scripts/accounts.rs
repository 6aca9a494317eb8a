//! Random commands about users, tokens and hooks. Many are refused.

use super::links;
use super::values::{CLUSTER, conversation, device, mostly};
use crate::command::{
    AccountCommand, AddDevice, AddToken, AddUsers, ChangeUser, ChoosePassword, Erase, HookPost,
    NewUser, Requester, UserAction,
};
use crate::ids::{ChangeId, DeviceId, LogIndex, LoginId, MessageId, Seq};
use crate::messages::Body;
use crate::rows::PasswordLink;
use crate::state::State;
use crate::users::irc::ReplayGap;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;

const LINK: PasswordLink =
    PasswordLink { code_hash: [3; 32], expires_at_ms: 1 << 50, began_ms: 0, origin: None };

pub(crate) fn command(rng: &mut StdRng, state: &State) -> AccountCommand {
    let known = state.users.keys().copied().choose(rng);
    let user = mostly(rng, known, 0.9).unwrap_or_else(|| links::anyone(rng));
    let version = state.user(user).map_or(0, |user| user.account.version);
    let own = state.devices_of(user).choose(rng).map_or(device(1), |known| known.row.id);
    let conversation = conversation(rng, state);
    let change = ChangeId(rng.random());
    let fresh = DeviceId(rng.random());
    let token_hash = [1; 32];
    let linked = state.local_users().find(|user| user.account.password_link == LINK);
    match rng.random_range(0..17) {
        8..11 if linked.is_some() => AccountCommand::ChoosePassword(ChoosePassword {
            login: AddDevice {
                user: linked.map_or(user, |user| user.id),
                device: if rng.random() { fresh } else { own },
                token_hash,
                device_key: bytes::Bytes::new(),
                session: LoginId(rng.random()),
                after: 0,
                passwords: linked.map_or(0, |user| user.passwords),
                proof: Default::default(),
            },
            code_hash: LINK.code_hash,
            password_hash: format!("$argon2id${}", rng.random::<u64>()),
        }),
        0 => AccountCommand::AddBot { name: name(rng), after: state.meta().last_user },
        1..4 => AccountCommand::AddToken(AddToken {
            by: Requester::Operator,
            change,
            user,
            device: fresh,
            token_hash,
            label: name(rng),
            no_replay: rng.random(),
            calls: Default::default(),
            hook: state
                .rooms
                .keys()
                .copied()
                .choose(rng)
                .and_then(|room| state.is_bot(user).then_some(room)),
            code: None,
            operator_device: None,
        }),
        4..7 => AccountCommand::HookPost(HookPost {
            device: state.hooks().choose(rng).map_or(own, |(row, _)| row.id),
            token_hash,
            id: rng.random(),
            subject: rng.random_range(0..2),
            key: rng.random_range(0..2),
            window_ms: rng.random_range(0..5000),
            only_if_first: state.meta().last_at_ms.is_multiple_of(3),
            alert: None,
            report: None,
            bodies: vec![Body::text("disk full"); rng.random_range(0..3)],
        }),
        7 => {
            let index = LogIndex(rng.random_range(0..99));
            let gaps = vec![ReplayGap { conversation, first: Seq::FIRST }];
            match index.0 % 3 {
                0 => AccountCommand::Replayed(vec![(own, index)]),
                1 => AccountCommand::ReplayedExcept { device: own, index, gaps },
                _ => AccountCommand::Disconnected { device: own, epoch: index.0 % 4 },
            }
        }
        8 => AccountCommand::ReadTime { user, conversation, at_ms: rng.random_range(0..99) },
        9 => AccountCommand::RevokeInvitation([rng.random_range(0..3); 32]),
        10 => {
            let message = |number| MessageId { origin: CLUSTER, device: own, group: 0, number };
            let sent = state.sent(own, 0).map_or(0, |sent| sent.last_number);
            let messages = (1..=sent.min(3)).map(message).collect();
            let device = state.eraser_of(user).unwrap_or(fresh);
            AccountCommand::Erase(Erase { user, version, change, device, conversation, messages })
        }
        11 => {
            let users = (0..rng.random_range(0..3)).map(|_| new_user(rng)).collect();
            AccountCommand::AddUsers(AddUsers { after: state.meta().last_user, users })
        }
        _ => AccountCommand::ChangeUser(ChangeUser { user, version, action: action(rng, own) }),
    }
}

fn name(rng: &mut StdRng) -> String {
    let names = ["alice", "bob", "alerts", "deploys", "zoe", "nickserv", "Bad"];
    names[rng.random_range(0..names.len())].to_owned()
}

fn new_user(rng: &mut StdRng) -> NewUser {
    let password_hash = format!("$argon2id${}", rng.random::<u64>());
    NewUser {
        name: name(rng),
        password_hash,
        full_name: name(rng),
        password_link: PasswordLink::default(),
        identity: Vec::new(),
    }
}

fn action(rng: &mut StdRng, device: DeviceId) -> UserAction {
    match rng.random_range(0..8) {
        0 => UserAction::Disable,
        1 => UserAction::Delete,
        2 => UserAction::Rename(name(rng)),
        3 => {
            let password_hash = format!("$argon2id${}", rng.random::<u64>());
            UserAction::ResetPassword { password_hash, keep_devices: rng.random() }
        }
        4 if device.0[0].is_multiple_of(2) => {
            UserAction::ResetWithLink { link: LINK, keep_devices: true }
        }
        4 => UserAction::Revoke(vec![device]),
        5 => UserAction::SetOperator(rng.random()),
        6 if device.0[0].is_multiple_of(2) => UserAction::SetIdentity(vec!["mail:1f".to_owned()]),
        _ => UserAction::Enable,
    }
}
