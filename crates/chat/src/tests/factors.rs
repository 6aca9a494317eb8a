//! The second factor, the login policy, and the access that a device has created.

mod device_keys;
mod lineage;

use super::{founded, loaded};
use crate::command::{
    AccountCommand, AddDevice, AddToken, ChangeFactor, ChangeUser, ChoosePassword, Command,
    FactorAction, Register, Requester, SessionRef, UserAction,
};
use crate::event::Event;
use crate::ids::{ChangeId, Format, LoginId};
use crate::limits;
use crate::push::HookCalls;
use crate::refusal::Refusal::{self, *};
use crate::rows::PasswordLink;
use crate::scripts::{device, user};
use crate::secret::Secret;
use crate::state::State;
use crate::users::factor::{Code, FactorSeed, GivenCode, LoginProof};
use crate::users::login_policy::{FactorPolicy, LoginPolicy};
use bytes::Bytes;

const SEED: FactorSeed = FactorSeed(Secret([7; 32]));
const OTHER_SEED: FactorSeed = FactorSeed(Secret([8; 32]));
const STEP_MS: u64 = 30_000;

/// Alice, user 1, with her device 1, and a server's clock.
struct World {
    state: State,
    now_ms: u64,
    ids: u128,
}

impl World {
    fn new() -> Self {
        let mut state = State::default();
        state.apply(0, &[founded().1, vec![Command::SetFormat(Format::CURRENT)]].concat());
        Self { state, now_ms: 1_800_000_000_000, ids: 1 << 100 }
    }

    /// Alice has enrolled, and her app shows a new code.
    fn enrolled() -> Self {
        let mut world = Self::new();
        assert_eq!(world.change(1, world.enrol(&SEED), None), Ok(()));
        world.now_ms += STEP_MS;
        world
    }

    fn id(&mut self) -> [u8; 16] {
        self.ids += 1;
        self.ids.to_be_bytes()
    }

    /// Applies a command, and checks that the rows that it writes are enough to rebuild the state.
    fn apply(&mut self, command: &Command) -> Result<(), Refusal> {
        let before: Vec<_> = self.state.rows().collect();
        let applied = self.state.apply(0, std::slice::from_ref(command));
        let unwritten =
            self.state.rows().find(|row| !before.contains(row) && !applied.writes.contains(row));
        assert_eq!(unwritten, None);
        assert_eq!(loaded(self.state.rows()), self.state);
        let refusal = applied.events.iter().find_map(|event| match event {
            Event::DeviceRefused { refusal, .. } => Some(*refusal),
            Event::Changed { result, .. } => result.err(),
            _ => None,
        });
        refusal.map_or(Ok(()), Err)
    }

    fn typed(&self, text: &str) -> GivenCode {
        GivenCode { code: Code::parse(text).unwrap(), at_ms: self.now_ms }
    }

    fn code(&self) -> GivenCode {
        self.typed(&SEED.secret().code_at(self.now_ms))
    }

    fn wrong_code(&self) -> GivenCode {
        self.typed(&OTHER_SEED.secret().code_at(self.now_ms))
    }

    fn recovery(&self, index: usize) -> GivenCode {
        self.typed(&SEED.recovery_codes()[index])
    }

    fn enrolment(&self, seed: &FactorSeed) -> LoginProof {
        let code = self.typed(&seed.secret().code_at(self.now_ms));
        LoginProof::Enrolment(Box::new(seed.enrolment(code)))
    }

    fn enrol(&self, seed: &FactorSeed) -> FactorAction {
        let LoginProof::Enrolment(enrolment) = self.enrolment(seed) else { unreachable!() };
        FactorAction::Enrol(enrolment)
    }

    fn session(&self, number: u8) -> SessionRef {
        let epoch = self.state.device(device(number)).map_or(0, |device| device.row.epoch);
        SessionRef { device: device(number), epoch }
    }

    fn passwords(&self) -> u64 {
        self.state.user(user(1)).unwrap().passwords
    }

    fn login_command(&mut self, number: u8, proof: LoginProof) -> AddDevice {
        let session = self.id();
        AddDevice {
            user: user(1),
            device: device(number),
            token_hash: *blake3::hash(&session).as_bytes(),
            device_key: Bytes::from(vec![number]),
            session: LoginId(session),
            after: self.session(number).epoch,
            passwords: self.passwords(),
            proof,
        }
    }

    fn log_in(&mut self, number: u8, proof: LoginProof) -> Result<(), Refusal> {
        let login = self.login_command(number, proof);
        self.apply(&Command::AddDevice(login))
    }

    fn log_in_with(&mut self, number: u8, code: GivenCode) -> Result<(), Refusal> {
        self.log_in(number, LoginProof::Code(code))
    }

    fn register(&mut self, proof: LoginProof) -> Result<(), Refusal> {
        let session = LoginId(self.id());
        self.apply(&Command::Register(Register {
            name: "dave".to_owned(),
            password_hash: "$argon2id$".to_owned(),
            device: device(40),
            token_hash: [40; 32],
            device_key: Bytes::new(),
            session,
            invite: None,
            proof,
        }))
    }

    fn change(
        &mut self,
        by: u8,
        action: FactorAction,
        code: Option<GivenCode>,
    ) -> Result<(), Refusal> {
        let change = ChangeId(self.id());
        let by = self.session(by);
        let passwords = self.passwords();
        let request = ChangeFactor { user: user(1), by, change, passwords, code, action };
        self.apply(&Command::Account(AccountCommand::ChangeFactor(request)))
    }

    fn add_token(&mut self, by: u8, number: u8, code: Option<GivenCode>) -> Result<(), Refusal> {
        let add = AddToken {
            by: Requester::User { user: user(1), by: self.session(by) },
            change: ChangeId(self.id()),
            user: user(1),
            device: device(number),
            token_hash: [number; 32],
            label: String::new(),
            no_replay: false,
            hook: None,
            calls: HookCalls::default(),
            code,
            operator_device: None,
        };
        self.apply(&Command::Account(AccountCommand::AddToken(add)))
    }

    fn administer(&mut self, action: UserAction) {
        let version = self.state.user(user(1)).unwrap().account.version;
        let request = ChangeUser { user: user(1), version, action };
        self.apply(&Command::Account(AccountCommand::ChangeUser(request.clone()))).unwrap();
        assert_eq!(self.state.user_change_outcome(&request), Some(Ok(())));
    }

    fn require(&mut self, second_factor: FactorPolicy) {
        let version = self.state.meta().login_policy.version + 1;
        let policy = LoginPolicy { second_factor, min_password_chars: 0, version };
        self.apply(&Command::SetLoginPolicy(policy)).unwrap();
    }

    fn is_valid(&self, number: u8) -> bool {
        self.state.device(device(number)).is_some_and(|device| !device.row.revoked)
    }
}

#[test]
fn a_code_admits_one_device() {
    let mut world = World::enrolled();
    assert_eq!(world.log_in(11, LoginProof::None), Err(CodeNeeded));
    assert_eq!(world.log_in(1, LoginProof::None), Err(CodeNeeded), "a device's ID is no proof");
    assert_eq!(world.log_in_with(11, world.wrong_code()), Err(WrongCode));
    assert_eq!(world.log_in(11, world.enrolment(&OTHER_SEED)), Err(WrongCode));
    assert!(world.state.device(device(11)).is_none());
    assert_eq!(world.log_in_with(11, world.code()), Ok(()));
    assert_eq!(world.log_in_with(12, world.code()), Err(CodeUsed));
    assert_eq!(world.add_token(11, 12, Some(world.code())), Err(CodeUsed));
    assert_eq!(world.log_in_with(12, world.recovery(3)), Ok(()));
    assert_eq!(world.log_in_with(13, world.recovery(3)), Err(WrongCode));
    assert_eq!(world.state.factor_of(user(1)).unwrap().recovery_hashes.len(), 9);
}

#[test]
fn the_code_of_the_enrolment_is_used_up() {
    let mut world = World::new();
    world.change(1, world.enrol(&SEED), None).unwrap();
    assert_eq!(world.log_in_with(11, world.code()), Err(CodeUsed));
}

#[test]
fn a_device_may_repeat_its_login_for_a_while() {
    for is_recovery in [false, true] {
        let mut world = World::enrolled();
        let code = if is_recovery { world.recovery(0) } else { world.code() };
        let first = Command::AddDevice(world.login_command(11, LoginProof::Code(code.clone())));
        assert_eq!([world.apply(&first), world.apply(&first)], [Ok(()), Ok(())]);
        let later = |by_ms| GivenCode { at_ms: code.at_ms + by_ms, ..code.clone() };
        assert_eq!(world.log_in_with(11, later(limits::CODE_RETRY_MS)), Ok(()));
        assert_eq!(world.apply(&first), Err(Overtaken));
        assert_eq!(world.log_in_with(11, later(limits::CODE_RETRY_MS + 1)), Err(WrongCode));
        let mut with_another_key = world.login_command(11, LoginProof::Code(code.clone()));
        with_another_key.device_key = Bytes::new();
        assert!(world.apply(&Command::AddDevice(with_another_key)).is_err());
        world.administer(UserAction::Revoke(vec![device(11)]));
        assert!(world.log_in_with(11, code).is_err());
        assert!(!world.is_valid(11));
    }
}

#[test]
fn a_device_that_has_just_given_a_code_adds_its_spare_devices() {
    let mut world = World::enrolled();
    world.log_in_with(11, world.code()).unwrap();
    let spare = |parent, at_ms| LoginProof::Spare { parent: device(parent), at_ms };
    let now_ms = world.now_ms;
    assert_eq!(world.log_in(12, spare(11, now_ms + limits::CODE_RETRY_MS + 1)), Err(CodeNeeded));
    assert_eq!(world.log_in(12, spare(2, now_ms)), Err(CodeNeeded), "another user's device");
    for number in [12, 13, 13] {
        assert_eq!(world.log_in(number, spare(11, now_ms)), Ok(()));
    }
    assert_eq!(world.log_in(14, spare(11, now_ms)), Err(CodeNeeded), "one too many");
    assert_eq!(world.log_in(14, spare(12, now_ms)), Err(CodeNeeded), "it gave no code itself");
    assert_eq!(world.state.descendants_for(device(1), device(11)).len(), 2);
}

#[test]
fn an_overtaken_login_keeps_its_code() {
    let mut world = World::enrolled();
    let late = AddDevice { after: 99, ..world.login_command(1, LoginProof::Code(world.code())) };
    assert_eq!(world.apply(&Command::AddDevice(late)), Err(Overtaken));
    assert_eq!(world.log_in_with(11, world.code()), Ok(()));
}

#[test]
fn wrong_codes_delay_the_account_but_not_its_recovery_codes() {
    let mut world = World::enrolled();
    for number in 0..limits::FREE_CODES {
        let guess = LoginProof::Code(world.wrong_code());
        let guess =
            Command::AddDevice(world.login_command(20 + u8::try_from(number).unwrap(), guess));
        assert_eq!([world.apply(&guess), world.apply(&guess)], [Err(WrongCode), Err(WrongCode)]);
    }
    assert_eq!(world.log_in_with(11, world.code()), Err(CodeDelayed));
    assert_eq!(world.add_token(1, 11, Some(world.code())), Err(CodeDelayed));
    world.now_ms -= 1000;
    assert_eq!(world.log_in_with(11, world.code()), Err(CodeDelayed), "on a slower clock");
    world.now_ms += 1000;
    let mut guesses = 0;
    for _ in 0..24 * 120 {
        world.now_ms += STEP_MS;
        guesses += u32::from(world.log_in_with(11, world.wrong_code()) == Err(WrongCode));
    }
    assert_eq!(guesses, 29, "in a day: 7 while the delay doubles, then one an hour");
    assert_eq!(world.log_in_with(11, world.recovery(0)), Ok(()));
    assert_eq!(world.log_in_with(12, world.code()), Ok(()));
}

#[test]
fn a_new_password_keeps_the_factor_and_ends_the_delay() {
    let mut world = World::enrolled();
    for _ in 0..limits::FREE_CODES {
        world.log_in_with(11, world.wrong_code()).unwrap_err();
    }
    let password_hash = "$new".to_owned();
    world.administer(UserAction::ResetPassword { password_hash, keep_devices: false });
    assert_eq!(world.log_in(11, LoginProof::None), Err(CodeNeeded));
    assert_eq!(world.log_in_with(11, world.code()), Ok(()));
    world.administer(UserAction::ResetFactor);
    assert_eq!(world.log_in(12, LoginProof::None), Ok(()));
}

#[test]
fn a_password_link_is_used_up_together_with_its_code() {
    let mut world = World::enrolled();
    let link = PasswordLink { code_hash: [3; 32], expires_at_ms: 1 << 50, ..Default::default() };
    world.administer(UserAction::ResetWithLink { link, keep_devices: true });
    for (proof, expected) in [
        (LoginProof::None, Err(CodeNeeded)),
        (LoginProof::Code(world.wrong_code()), Err(WrongCode)),
        (LoginProof::Code(world.code()), Ok(())),
    ] {
        assert!(world.state.user(user(1)).unwrap().awaits_password());
        let login = world.login_command(11, proof);
        let choice = ChoosePassword { login, code_hash: [3; 32], password_hash: "$new".to_owned() };
        assert_eq!(
            world.apply(&Command::Account(AccountCommand::ChoosePassword(choice))),
            expected
        );
    }
    assert!(world.is_valid(11));
}

#[test]
fn making_a_link_takes_a_code_and_using_it_takes_none() {
    let mut world = World::new();
    world.add_token(1, 11, None).unwrap();
    world.change(1, world.enrol(&SEED), None).unwrap();
    assert_eq!(world.log_in(11, LoginProof::DeviceLink), Err(UnknownDevice), "made without a code");
    assert_eq!(world.log_in(12, LoginProof::DeviceLink), Err(UnknownDevice), "never made");
    assert_eq!(world.add_token(1, 12, None), Err(CodeNeeded));
    assert_eq!(world.add_token(1, 12, Some(world.wrong_code())), Err(WrongCode));
    assert_eq!(world.add_token(1, 12, Some(world.recovery(0))), Ok(()));
    assert_eq!(world.add_token(1, 12, Some(world.recovery(0))), Ok(()), "a repeated request");
    assert_eq!(world.log_in(12, LoginProof::None), Err(CodeNeeded));
    assert_eq!(world.log_in(12, LoginProof::DeviceLink), Ok(()));
}

#[test]
fn changing_the_factor_takes_one_of_its_codes() {
    let mut world = World::enrolled();
    for action in [FactorAction::Remove, world.enrol(&OTHER_SEED)] {
        assert_eq!(world.change(1, action.clone(), None), Err(CodeNeeded));
        assert_eq!(world.change(1, action, Some(world.wrong_code())), Err(WrongCode));
    }
    let mistyped = FactorAction::Enrol(Box::new(OTHER_SEED.enrolment(world.code())));
    assert_eq!(world.change(1, mistyped, Some(world.recovery(0))), Err(WrongCode));
    for _ in 0..2 {
        assert_eq!(world.change(1, world.enrol(&OTHER_SEED), Some(world.recovery(0))), Ok(()));
    }
    assert_eq!(world.log_in_with(11, world.recovery(1)), Err(WrongCode));
    world.require(FactorPolicy::Everyone);
    let code = world.typed(&OTHER_SEED.recovery_codes()[0]);
    assert_eq!(world.change(1, FactorAction::Remove, Some(code.clone())), Err(FactorRequired));
    world.require(FactorPolicy::Operators);
    assert_eq!(world.change(1, FactorAction::Remove, Some(code)), Ok(()));
    world.add_token(1, 11, None).unwrap();
    assert_eq!(world.change(11, world.enrol(&SEED), None), Err(NotAllowed), "a token");
}

#[test]
fn one_recovery_code_is_enough_to_replace_a_lost_phone() {
    let mut world = World::enrolled();
    world.log_in_with(11, world.code()).unwrap();
    assert_eq!(world.change(11, world.enrol(&OTHER_SEED), None), Err(CodeNeeded));
    world.log_in_with(12, world.recovery(0)).unwrap();
    world.now_ms += limits::CODE_RETRY_MS + 1;
    assert_eq!(world.change(12, world.enrol(&OTHER_SEED), None), Err(CodeNeeded));
    world.log_in_with(13, world.recovery(1)).unwrap();
    assert_eq!(world.change(13, FactorAction::Remove, None), Err(CodeNeeded));
    assert_eq!(world.change(13, world.enrol(&OTHER_SEED), None), Ok(()));
    assert_eq!(world.change(13, world.enrol(&SEED), None), Err(CodeNeeded));
}

#[test]
fn the_policy_keeps_known_devices_and_makes_new_ones_enrol() {
    let mut world = World::new();
    world.log_in(11, LoginProof::None).unwrap();
    world.require(FactorPolicy::Operators);
    assert_eq!(world.log_in(12, LoginProof::None), Ok(()));
    world.require(FactorPolicy::Everyone);
    assert_eq!(world.log_in(11, LoginProof::None), Ok(()));
    assert_eq!(world.log_in(13, LoginProof::None), Err(EnrolmentNeeded));
    assert_eq!(world.log_in_with(13, world.code()), Err(EnrolmentNeeded));
    assert_eq!(world.add_token(1, 13, None), Err(EnrolmentNeeded));
    for _ in 0..2 {
        assert_eq!(world.log_in(13, world.enrolment(&SEED)), Ok(()));
    }
    assert_eq!(world.log_in(11, LoginProof::None), Err(CodeNeeded));
    assert!([1, 11, 12, 13].iter().all(|number| world.is_valid(*number)));

    let mistyped = LoginProof::Enrolment(Box::new(SEED.enrolment(world.wrong_code())));
    assert_eq!(world.register(LoginProof::None), Err(EnrolmentNeeded));
    assert_eq!(world.register(mistyped), Err(WrongCode));
    assert_eq!(world.state.meta().last_user, 3);
    assert_eq!(world.register(world.enrolment(&SEED)), Ok(()));
    assert!(world.state.factor_of(user(4)).is_some());

    world.apply(&Command::Account(AccountCommand::AddBot { name: "ci".into(), after: 4 })).unwrap();
    assert!(!world.state.must_enrol(world.state.user(user(5)).unwrap()));
}

#[test]
fn a_repeated_policy_does_not_undo_a_later_one() {
    let mut world = World::new();
    world.require(FactorPolicy::Off);
    let first = Command::SetLoginPolicy(world.state.meta().login_policy);
    world.require(FactorPolicy::Everyone);
    world.apply(&first).unwrap();
    assert_eq!(world.state.meta().login_policy.second_factor, FactorPolicy::Everyone);
}

#[test]
fn an_operator_needs_a_device_that_gave_a_code_of_the_current_factor() {
    let mut world = World::new();
    let check = |world: &World, by: Option<u8>| world.state.check_operator(user(1), by.map(device));
    assert_eq!(check(&world, None), Err(NotOperator));
    world.administer(UserAction::SetOperator(true));
    world.log_in(11, LoginProof::None).unwrap();
    assert_eq!(check(&world, None), Ok(()));
    world.require(FactorPolicy::Operators);
    assert_eq!(check(&world, Some(1)), Err(EnrolmentNeeded));
    world.change(1, world.enrol(&SEED), None).unwrap();
    assert_eq!(check(&world, Some(1)), Ok(()));
    for by in [None, Some(11), Some(2), Some(99)] {
        assert_eq!(check(&world, by), Err(DeviceUnconfirmed), "{by:?}");
    }
    world.now_ms += STEP_MS;
    world.change(11, FactorAction::Confirm, Some(world.code())).unwrap();
    assert_eq!(check(&world, Some(11)), Ok(()));
    world.change(11, world.enrol(&OTHER_SEED), Some(world.recovery(1))).unwrap();
    assert_eq!(check(&world, Some(1)), Err(DeviceUnconfirmed));
    world.administer(UserAction::Revoke(vec![device(11)]));
    assert_eq!(check(&world, Some(11)), Err(DeviceUnconfirmed));
}

#[test]
fn nothing_of_this_enters_the_rows_of_format_7() {
    let mut world = World::new();
    world.state = State::default();
    world.state.apply(0, &[founded().1, vec![Command::SetFormat(Format(7))]].concat());
    world.require(FactorPolicy::Everyone);
    assert_eq!(world.change(1, world.enrol(&SEED), None), Err(OldServers));
    world.log_in(11, world.enrolment(&SEED)).unwrap();
    world.add_token(1, 12, None).unwrap();
    assert_eq!(world.state.meta().login_policy, LoginPolicy::default());
    assert_eq!(world.state.factor_of(user(1)), None);
    assert!(world.state.devices_of(user(1)).all(|it| it.row.access == Default::default()));
}

#[test]
fn debug_output_has_no_secret() {
    let world = World::enrolled();
    let shown = format!("{:?} {:?}", world.state, world.enrolment(&SEED));
    let secret = format!("{:?}", SEED.secret().0.0);
    assert!(!shown.contains(&secret) && !shown.contains(&SEED.secret().code_at(world.now_ms)));
}

#[test]
fn a_password_is_measured_in_characters_as_it_is_hashed() {
    let policy = LoginPolicy { min_password_chars: 4, ..LoginPolicy::default() };
    let passes = |password| policy.check_password(password).is_ok();
    assert_eq!(["abcd", "äöü", "abc\n", "abe\u{301}"].map(passes), [true, false, false, false]);
}
