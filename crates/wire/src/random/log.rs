//! Random commands, rows and checkpoints.

use super::parts::target;
use super::rooms::{self, session_ref};
use super::{
    attributes, blob, body, cluster, conversation, device, export, factors, list, number, push_log,
    refusal, runs, seq, some, space, text, user,
};
use crate::record::{Checkpoint, LogId};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::{
    AccountCommand, AddDevice, AddRemoteUser, AddToken, AddUsers, Advance, Attach, ChangeUser,
    ChoosePassword, Command, Erase, HookPost, Import, NewUser, ObserveCluster, Register,
    RemoveDevice, Send, SetPassword, TrustCluster, UserAction,
};
use rustchat_chat::ids::{ChangeId, Format, LogIndex, LoginId, NodeId, Seq};
use rustchat_chat::links::{
    ChainHash, Exported, Imported, Link, LinkFeatures, LinkNumber, RoomExportPosition, Stop, Trust,
    UnseenRun,
};
use rustchat_chat::name::UserName;
use rustchat_chat::rows::{self, Invitation, Meta, Registration, SentIndex, Write};

fn registration(rng: &mut StdRng) -> Registration {
    [Registration::Open, Registration::Invite, Registration::Closed][rng.random_range(0..3)]
}

fn invitation(rng: &mut StdRng) -> Invitation {
    Invitation {
        code_hash: rng.random(),
        expires_at_ms: rng.random(),
        used: rng.random(),
        label: text(rng),
    }
}

pub fn command(rng: &mut StdRng) -> Command {
    let user = user(rng);
    let device = device(rng);
    let token_hash = rng.random();
    let device_key = blob(rng, 20);
    let session = LoginId(rng.random());
    let after = rng.random();
    let by = session_ref(rng);
    let change = ChangeId(rng.random());
    match rng.random_range(0..19) {
        0 => Command::InitCluster { cluster: cluster(rng), name: text(rng) },
        1 => {
            let name = text(rng);
            let password_hash = text(rng);
            Command::Register(Register {
                name,
                password_hash,
                device,
                token_hash,
                device_key,
                session,
                invite: some(rng, |rng| rng.random()),
                proof: factors::proof(rng),
            })
        }
        2 => Command::AddDevice(AddDevice {
            user,
            device,
            token_hash,
            device_key,
            session,
            after,
            passwords: rng.random(),
            proof: factors::proof(rng),
        }),
        3 => Command::Send(Send {
            device,
            epoch: rng.random(),
            group: rng.random(),
            first_number: rng.random(),
            confirmed: rng.random(),
            to: target(rng),
            bodies: list(rng, 0, body),
        }),
        4 => Command::Marks(list(rng, 0, |rng| Advance {
            user,
            conversation: conversation(rng),
            delivered: Seq(rng.random()),
            read: Seq(rng.random()),
            notes: None,
        })),
        5 => Command::SetFormat(Format(rng.random())),
        9 if rng.random() => Command::SetLoginPolicy(factors::policy(rng)),
        9 => Command::SetRegistration(registration(rng)),
        10 => Command::Invite(invitation(rng)),
        6 => Command::Attach(Attach { device, token_hash, session, after }),
        7 => Command::RemoveDevice(RemoveDevice {
            user,
            device,
            by,
            change,
            with_descendants: rng.random(),
        }),
        8 => Command::SetPassword(SetPassword {
            user,
            by,
            passwords: rng.random(),
            password_hash: text(rng),
            keep_devices: rng.random(),
            change,
        }),
        11 => link_command(rng),
        12 => Command::ChangeRoom(rooms::change(rng)),
        13 => Command::Account(account_command(rng)),
        14 => Command::Space(space::command(rng)),
        15 => Command::Shards(space::shard_command(rng)),
        16 => attributes::command(rng),
        17 if rng.random() => {
            Command::SetBackupCopying { node_id: NodeId(rng.random()), is_on: rng.random() }
        }
        17 => Command::SetBackupRecipients(list(rng, 0, text)),
        _ => Command::Recover { generation: rng.random(), skip: rng.random() },
    }
}

fn account_command(rng: &mut StdRng) -> AccountCommand {
    let user = user(rng);
    let device = device(rng);
    let conversation = conversation(rng);
    let version: u64 = rng.random();
    let change = ChangeId(rng.random());
    let token_hash = rng.random();
    match rng.random_range(0..10) {
        0 => AccountCommand::AddBot { name: text(rng), after: rng.random() },
        1 => {
            let messages = list(rng, 0, body).iter().filter_map(|body| body.refers_to).collect();
            AccountCommand::Erase(Erase { user, version, change, device, conversation, messages })
        }
        2 if rng.random() => AccountCommand::ChangeFactor(factors::change(rng)),
        2 => AccountCommand::RevokeInvitation(rng.random()),
        3 => AccountCommand::AddToken(AddToken {
            by: rooms::change(rng).by,
            change,
            user,
            device,
            token_hash,
            label: text(rng),
            no_replay: rng.random(),
            hook: some(rng, self::conversation),
            calls: push_log::calls(rng),
            code: some(rng, factors::code),
            operator_device: some(rng, self::device),
        }),
        4 => {
            let (id, subject, key, window_ms, only_if_first) = rng.random();
            let bodies = list(rng, 0, |rng| body(rng).with_metadata(push_log::metadata(rng)));
            let post = HookPost {
                device,
                token_hash,
                id,
                subject,
                key,
                window_ms,
                only_if_first,
                alert: push_log::alert(rng),
                report: some(rng, push_log::alert_report),
                bodies,
            };
            AccountCommand::HookPost(post)
        }
        5 if version.is_multiple_of(3) => {
            AccountCommand::Disconnected { device, epoch: rng.random() }
        }
        5 if version % 3 == 1 => {
            let gaps = list(rng, 0, attributes::gap);
            AccountCommand::ReplayedExcept { device, index: LogIndex(rng.random()), gaps }
        }
        5 => AccountCommand::Replayed(list(rng, 0, |rng| (device, LogIndex(rng.random())))),
        6 => AccountCommand::ReadTime { user, conversation, at_ms: rng.random() },
        7 => {
            let new = |rng: &mut StdRng| NewUser {
                name: text(rng),
                password_hash: text(rng),
                full_name: text(rng),
                password_link: some(rng, password_link).unwrap_or_default(),
                identity: list(rng, 0, text),
            };
            AccountCommand::AddUsers(AddUsers { after: version, users: list(rng, 0, new) })
        }
        8 if rng.random() => AccountCommand::ChoosePassword(ChoosePassword {
            login: AddDevice {
                user,
                device,
                token_hash,
                device_key: bytes::Bytes::new(),
                session: LoginId(rng.random()),
                after: rng.random(),
                passwords: version,
                proof: factors::proof(rng),
            },
            code_hash: rng.random(),
            password_hash: text(rng),
        }),
        _ => AccountCommand::ChangeUser(ChangeUser { user, version, action: user_action(rng) }),
    }
}

fn password_link(rng: &mut StdRng) -> rows::PasswordLink {
    let (code_hash, expires_at_ms, began_ms) = rng.random();
    let origin = some(rng, |rng| rows::LinkOrigin { at_ms: rng.random(), by: some(rng, device) });
    rows::PasswordLink { code_hash, expires_at_ms, began_ms, origin }
}

fn hook_layout(rng: &mut StdRng) -> rows::HookLayout {
    use rows::HookLayout::{Headline, Json, List};
    [Headline, List, Json][rng.random_range(0..3)]
}

fn user_action(rng: &mut StdRng) -> UserAction {
    match rng.random_range(0..9) {
        0 if rng.random() => UserAction::ResetFactor,
        0 => UserAction::Disable,
        1 if rng.random() => UserAction::CancelPasswordLink,
        1 => UserAction::Enable,
        2 => UserAction::Delete,
        3 => UserAction::Rename(text(rng)),
        4 if rng.random() => {
            UserAction::ResetWithLink { link: password_link(rng), keep_devices: rng.random() }
        }
        4 => UserAction::ResetPassword { password_hash: text(rng), keep_devices: rng.random() },
        5 => UserAction::Revoke(list(rng, 0, device)),
        6 if rng.random() => UserAction::SetIdentity(list(rng, 0, text)),
        6 => UserAction::SetEmergency(rng.random()),
        7 if rng.random() => {
            UserAction::SetHookCalls { hook: device(rng), calls: Box::new(push_log::calls(rng)) }
        }
        7 => UserAction::SetHookLayout { hook: device(rng), layout: hook_layout(rng) },
        _ => UserAction::SetOperator(rng.random()),
    }
}

fn link_command(rng: &mut StdRng) -> Command {
    let cluster = cluster(rng);
    match rng.random_range(0..12) {
        0 => {
            let name = text(rng);
            let key = rng.random();
            let address = text(rng);
            Command::ObserveCluster(ObserveCluster { cluster, name, key, address })
        }
        1 => Command::Forget { cluster, heard_ms: rng.random() },
        2 => Command::Trust(TrustCluster { cluster, key: rng.random(), alias: text(rng) }),
        3 => Command::Distrust { cluster },
        4 => Command::Resume { cluster },
        5 => Command::StopLink { cluster, why: stop(rng) },
        6 => Command::Rewind { cluster, generation: rng.random() },
        7 => Command::AddRemoteUser(AddRemoteUser { cluster, user: user(rng), name: text(rng) }),
        8 => Command::SetLinkFeatures {
            cluster,
            features: LinkFeatures::from_bits_retain(rng.random()),
        },
        9 => Command::AddFormerIds { cluster, former: list(rng, 0, self::cluster) },
        10 => Command::Rekey { cluster, old: rng.random(), new: rng.random() },
        _ => Command::Import(Import {
            cluster,
            generation: rng.random(),
            first: rng.random(),
            before: hash(rng),
            items: list(rng, 0, export),
        }),
    }
}

fn stop(rng: &mut StdRng) -> Stop {
    if rng.random() { Stop::OtherHistory } else { Stop::RolledBack }
}

fn hash(rng: &mut StdRng) -> ChainHash {
    some(rng, |rng| rng.random()).unwrap_or_default()
}

fn unseen_run(rng: &mut StdRng) -> UnseenRun {
    let first_seq = seq(rng);
    let first_number = number(rng);
    UnseenRun { first_seq, count: rng.random_range(1..99), device: device(rng), first_number }
}

fn link(rng: &mut StdRng) -> Link {
    let trusts = [
        Trust::Seen,
        Trust::Trusted,
        Trust::Distrusted,
        Trust::Stopped(Stop::OtherHistory),
        Trust::Stopped(Stop::RolledBack),
    ];
    Link {
        number: LinkNumber(rng.random_range(1..64)),
        cluster: some(rng, cluster).unwrap_or_default(),
        former: list(rng, 0, cluster),
        name: text(rng),
        alias: text(rng),
        key: rng.random(),
        address: text(rng),
        heard_ms: rng.random(),
        trust: trusts[rng.random_range(0..trusts.len())],
        imported: Imported { generation: rng.random(), position: rng.random(), hash: hash(rng) },
        exported: Exported { position: rng.random(), hash: hash(rng) },
        turned_down: rng.random(),
        refused: rng.random(),
        undelivered_ms: rng.random(),
        rows: rng.random(),
        features: LinkFeatures::from_bits_retain(rng.random()),
        last_room_export: RoomExportPosition { began_ms: rng.random(), position: rng.random() },
    }
}

fn unplaced(rng: &mut StdRng) -> rows::Unplaced {
    rows::Unplaced {
        room: conversation(rng),
        first_number: number(rng),
        count: rng.random_range(1..99),
        at_ms: number(rng),
        refusal: some(rng, refusal),
    }
}

fn meta(rng: &mut StdRng) -> Meta {
    Meta {
        cluster: some(rng, cluster).unwrap_or_default(),
        name: text(rng),
        generation: rng.random(),
        format: Format(rng.random()),
        format_since_ms: rng.random(),
        upgraded_from_0_3: rng.random(),
        backup_recipients: list(rng, 0, text),
        backup_copiers: list(rng, 0, |rng| NodeId(rng.random())),
        login_policy: some(rng, factors::policy).unwrap_or_default(),
        last_user: rng.random(),
        last_conversation: rng.random(),
        last_at_ms: rng.random(),
        began_ms: rng.random(),
        former: list(rng, 0, cluster),
        registration: registration(rng),
        invitations: list(rng, 0, invitation),
        space: space::of_cluster(rng),
        push: some(rng, push_log::of_cluster).unwrap_or_default(),
    }
}

fn user_row(rng: &mut StdRng) -> rows::User {
    let account = |rng: &mut StdRng| rows::Account {
        status: rows::UserStatus::ALL[rng.random_range(0..4)],
        bot: rng.random(),
        operator: rng.random(),
        version: rng.random(),
        read_times: list(rng, 0, |rng| (conversation(rng), rng.random())),
        invitation: text(rng),
        password_link: some(rng, password_link).unwrap_or_default(),
        emergency: rng.random(),
        was_operator: rng.random(),
        former_names: list(rng, 0, text),
        identity: list(rng, 0, text),
        drill: some(rng, push_log::drill).unwrap_or_default(),
        factor: some(rng, factors::factor),
        password_changed_at_ms: some(rng, RngExt::random),
        promoted_at_ms: some(rng, RngExt::random),
        factor_reset_at_ms: some(rng, RngExt::random),
        password_reset_at_ms: some(rng, RngExt::random),
        disabled_at_ms: some(rng, RngExt::random),
    };
    rows::User {
        id: user(rng),
        name: UserName::exact("alice.b-2").unwrap(),
        password_hash: text(rng),
        registered_at_ms: rng.random(),
        passwords: rng.random(),
        account: some(rng, account).unwrap_or_default(),
        profile: some(rng, attributes::profile).unwrap_or_default(),
        space: space::of_user(rng),
        urgent: list(rng, 0, push_log::urgent),
    }
}

fn device_row(rng: &mut StdRng) -> rows::Device {
    let post = |rng: &mut StdRng| {
        let (id, subject, key, at_ms, until_ms) = rng.random();
        rows::RecentPost { id, subject, key, at_ms, until_ms }
    };
    let token = |rng: &mut StdRng| rows::Token {
        label: text(rng),
        no_replay: rng.random(),
        hook: some(rng, conversation),
        posts: list(rng, 0, post),
        firing: list(rng, 0, push_log::firing),
        has_stable_ids: rng.random(),
        calls: push_log::calls(rng),
        layout: hook_layout(rng),
    };
    rows::Device {
        id: device(rng),
        user: user(rng),
        token_hash: rng.random(),
        key: blob(rng, 20),
        added_at_ms: rng.random(),
        epoch: rng.random(),
        session: some(rng, |rng| LoginId(rng.random())).unwrap_or_default(),
        seen_at_ms: rng.random(),
        revoked: rng.random(),
        replayed: LogIndex(rng.random()),
        irc: some(rng, attributes::irc_device).unwrap_or_default(),
        token: some(rng, token).map(Box::new),
        push: some(rng, push_log::subscription).map(Box::new),
        name: text(rng),
        access: some(rng, factors::access).unwrap_or_default(),
    }
}

pub fn write(rng: &mut StdRng) -> Write {
    let user = user(rng);
    let device = device(rng);
    let conversation = conversation(rng);
    match rng.random_range(0..14) {
        0 => Write::Meta(meta(rng)),
        1 => Write::User(user_row(rng)),
        2 => Write::Device(device_row(rng)),
        3 => Write::Conversation(rows::Conversation {
            id: conversation,
            members: list(rng, 0, self::user),
            last_seq: Seq(rng.random()),
            last_at_ms: rng.random(),
            trail: list(rng, 0, unseen_run),
            space: space::of_history(rng),
        }),
        4 => {
            let delivered = Seq(rng.random());
            let read = Seq(rng.random());
            Write::Mark(rows::Mark { conversation, user, delivered, read })
        }
        5 => Write::Sent(rows::Sent {
            device,
            group: rng.random(),
            last_number: rng.random(),
            refusals: list(rng, 0, |rng| (rng.random(), refusal(rng))),
            unplaced: list(rng, 0, unplaced),
            space: space::of_device(rng),
        }),
        7 => Write::Link(link(rng)),
        9 => Write::Room(rooms::room(rng)),
        10 => Write::RoomMember(rooms::room_member(rng)),
        12 => Write::Shelf(super::files::shelf(rng)),
        11 if rng.random() => Write::Teams(push_log::teams(rng)),
        11 => Write::Shards(space::shard_map(rng)),
        8 => Write::Exports {
            link: LinkNumber(rng.random_range(1..64)),
            first: number(rng),
            before: hash(rng),
            items: list(rng, 1, export),
        },
        6 => {
            let first_seq = seq(rng);
            Write::History { conversation, runs: runs(rng, conversation, first_seq) }
        }
        _ => {
            let first_number = number(rng);
            Write::SentIndex(SentIndex {
                device,
                group: rng.random(),
                first_number,
                last_number: first_number + rng.random_range(0..512),
                conversation,
                first_seq: seq(rng),
                at_ms: rng.random(),
            })
        }
    }
}

pub fn checkpoint(rng: &mut StdRng) -> Checkpoint {
    let id = |rng: &mut StdRng| LogId {
        term: rng.random_range(0..3),
        index: LogIndex(rng.random_range(0..3)),
    };
    Checkpoint {
        applied: some(rng, id),
        hash: some(rng, |rng| rng.random()).unwrap_or_default(),
        membership: blob(rng, 20),
        membership_id: some(rng, id),
    }
}
