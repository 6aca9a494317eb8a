//! Registration by invitation: each invitation admits one user, and expires.

use crate::command::{Command, Register};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{Format, LoginId};
use crate::limits;
use crate::refusal::Refusal;
use crate::rows::{Invitation, Registration};
use crate::scripts::{CLUSTER, device, user};
use crate::state::State;
use bytes::Bytes;

fn register(number: u8, invite: Option<u8>) -> Command {
    Command::Register(Register {
        name: format!("user{number}"),
        password_hash: String::new(),
        device: device(number),
        token_hash: [number; 32],
        device_key: Bytes::new(),
        session: LoginId([number; 16]),
        invite: invite.map(|code| [code; 32]),
        proof: Default::default(),
    })
}

fn invitation(code: u8, expires_at_ms: u64) -> Command {
    Command::Invite(Invitation {
        code_hash: [code; 32],
        expires_at_ms,
        used: false,
        label: format!("for {code}"),
    })
}

/// Registration requires an invitation; the time is second 1.
fn start() -> State {
    let mut state = State::default();
    let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
    state.apply(1_000, &[found, Command::SetRegistration(Registration::Invite)]);
    state
}

/// The result of a registration: the device's epoch, or the refusal.
fn result(state: &mut State, at_ms: u64, command: Command) -> Result<u64, Refusal> {
    match &state.apply(at_ms, &[command]).events[..] {
        [Event::PersonChanged { .. }, Event::Attached { epoch, .. }]
        | [
            Event::PersonChanged { .. },
            Event::SecurityChanged { .. },
            Event::Attached { epoch, .. },
        ]
        | [Event::Attached { epoch, .. }] => Ok(*epoch),
        [Event::DeviceRefused { refusal, .. }] => Err(*refusal),
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_invitation_lets_one_user_in() {
    let mut state = start();
    assert_eq!(result(&mut state, 2_000, register(1, None)), Err(Refusal::InvitationNeeded));
    assert_eq!(result(&mut state, 2_000, register(1, Some(7))), Err(Refusal::InvitationInvalid));
    state.apply(2_000, &[invitation(7, 9_000), invitation(7, 9_000)]);
    assert_eq!(state.meta().invitations.len(), 1, "a repeat is no second one");
    assert_eq!(result(&mut state, 3_000, register(1, Some(7))), Ok(1));
    // A delayed duplicate of the command that created the invitation does not create it again.
    state.apply(3_000, &[invitation(7, 9_000)]);
    assert_eq!(state.meta().invitations.iter().map(|i| i.used).collect::<Vec<_>>(), [true]);
    // The same registration again, as after a lost answer, and another user with the same code.
    assert_eq!(result(&mut state, 3_000, register(1, Some(7))), Ok(1));
    assert_eq!(result(&mut state, 3_000, register(2, Some(7))), Err(Refusal::InvitationInvalid));
}

#[test]
fn concurrent_registrations_cannot_share_an_invitation() {
    let mut state = start();
    state.apply(2_000, &[invitation(7, 9_000)]);
    let events = state.apply(3_000, &[register(1, Some(7)), register(2, Some(7))]).events;
    assert!(matches!(
        &events[..],
        [
            Event::PersonChanged { .. },
            Event::Attached { .. },
            Event::DeviceRefused { refusal: Refusal::InvitationInvalid, .. }
        ]
    ));
    assert_eq!(state.meta().last_user, 1);
}

#[test]
fn an_invitation_ends_by_the_time_of_the_log_and_there_are_not_too_many() {
    let mut state = start();
    state.apply(2_000, &[invitation(7, 3_000), invitation(8, 1_500)]);
    assert_eq!(state.meta().invitations.len(), 1, "one was over already");
    assert_eq!(result(&mut state, 3_000, register(1, Some(7))), Err(Refusal::InvitationInvalid));
    let many: Vec<_> = (0..100).map(|code| invitation(code, 9_000)).collect();
    state.apply(4_000, &many);
    assert_eq!(state.meta().invitations.len(), limits::INVITATIONS);
    assert_eq!(result(&mut state, 5_000, register(1, Some(90))), Err(Refusal::InvitationInvalid));
}

#[test]
fn a_refused_registration_uses_nothing_up_and_closed_registration_stays_closed() {
    let mut state = start();
    state.apply(2_000, &[invitation(7, 9_000), invitation(8, 9_000)]);
    assert_eq!(result(&mut state, 2_000, register(1, Some(7))), Ok(1));
    let taken =
        Register { device: device(2), token_hash: [2; 32], ..as_register(register(1, Some(8))) };
    let taken = Command::Register(taken);
    assert_eq!(result(&mut state, 2_000, taken), Err(Refusal::NameTaken));
    assert_eq!(open(&state), 1);
    state.apply(3_000, &[Command::SetRegistration(Registration::Closed)]);
    assert_eq!(result(&mut state, 3_000, register(2, Some(8))), Err(Refusal::RegistrationClosed));
    state.apply(3_000, &[Command::SetRegistration(Registration::Open)]);
    assert_eq!(result(&mut state, 3_000, register(2, Some(8))), Ok(1));
    assert_eq!(open(&state), 1, "nobody needed it");
}

/// The number of unused invitations.
fn open(state: &State) -> usize {
    state.meta().invitations.iter().filter(|invitation| !invitation.used).count()
}

fn as_register(command: Command) -> Register {
    match command {
        Command::Register(register) => register,
        other => panic!("{other:?}"),
    }
}

#[test]
fn used_invitations_are_kept_until_they_expire_but_not_too_many() {
    let mut state = start();
    for n in 1..=u8::try_from(limits::INVITATIONS + 1).unwrap() {
        let expires = 9_000 + u64::from(n);
        state.apply(2_000, &[invitation(n, expires)]);
        assert_eq!(result(&mut state, 2_000, register(n, Some(n))), Ok(1));
    }
    let remaining = &state.meta().invitations;
    assert_eq!(remaining.len(), limits::INVITATIONS);
    assert!(remaining.iter().all(|i| i.used && i.code_hash != [1; 32]), "the first to expire went");
    state.apply(10_000, &[]);
    assert_eq!(state.meta().invitations, []);
}

#[test]
fn a_label_passes_to_the_account_once_all_servers_know_labels() {
    for (format, label) in [(Feature::Shards.since(), ""), (Format::CURRENT, "for 7")] {
        let mut state = start();
        state.apply(2_000, &[Command::SetFormat(format), invitation(7, 9_000)]);
        assert_eq!(state.meta().invitations[0].label, label);
        assert_eq!(result(&mut state, 3_000, register(1, Some(7))), Ok(1));
        assert_eq!(state.user(user(1)).unwrap().account.invitation, label);
        assert_eq!(state.meta().invitations[0].label, "");
    }
}
