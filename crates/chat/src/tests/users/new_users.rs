//! Users that an administrator adds.

use super::{OPS, apply, in_room, team};
use crate::command::{
    AccountCommand, AddUsers, ChangeUser, Command, NewUser, RoomAction, RoomSetting, UserAction,
};
use crate::feature::Feature;
use crate::ids::Format;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::{PasswordLink, Registration, RoomRole};
use crate::scripts::user;
use crate::state::State;

fn request(state: &State, names: &[&str]) -> AddUsers {
    let new = |name: &&str| NewUser {
        name: (*name).to_owned(),
        password_hash: format!("hash of {name}"),
        full_name: name.to_uppercase(),
        password_link: PasswordLink::default(),
        identity: Vec::new(),
    };
    AddUsers { after: state.meta().last_user, users: names.iter().map(new).collect() }
}

fn add(state: &mut State, request: &AddUsers) -> Option<Result<(), Refusal>> {
    apply(state, AccountCommand::AddUsers(request.clone()));
    assert_eq!(state.check(), Ok(()));
    state.add_users_outcome(request)
}

#[test]
fn they_are_added_although_registration_is_closed_and_join_the_default_rooms() {
    let mut state = team(Format::CURRENT);
    state.apply(0, &[Command::SetRegistration(Registration::Closed)]);
    for setting in
        [RoomSetting::Switch(Switch::Private, false), RoomSetting::Switch(Switch::Default, true)]
    {
        let version = state.room(OPS).unwrap().row.version;
        in_room(&mut state, RoomAction::Set { setting, version });
    }
    let two = request(&state, &["ann", "zoe"]);
    assert_eq!(add(&mut state, &two), Some(Ok(())));
    for (number, full_name) in [(5, "ANN"), (6, "ZOE")] {
        assert_eq!(state.user(user(number)).unwrap().profile.full_name, full_name);
        assert_eq!(state.room(OPS).unwrap().role(user(number)), RoomRole::Member);
    }
}

#[test]
fn one_bad_name_keeps_all_out() {
    for (format, names, refusal) in [
        (Format::CURRENT, ["ann", "bob"], Refusal::NameTaken),
        (Format::CURRENT, ["ann", "ann"], Refusal::NameTaken),
        (Format::CURRENT, ["ann", "nickserv"], Refusal::NameTaken),
        (Format::CURRENT, ["ann", "Zoe"], Refusal::NameInvalid),
        (Feature::Shards.since(), ["ann", "zoe"], Refusal::OldServers),
    ] {
        let mut state = team(format);
        let two = request(&state, &names);
        assert_eq!(add(&mut state, &two), Some(Err(refusal)), "{names:?}");
        assert_eq!(state.meta().last_user, two.after);
    }
}

#[test]
fn a_late_copy_does_not_bring_back_a_deleted_user() {
    let mut state = team(Format::CURRENT);
    let ann = request(&state, &["ann"]);
    assert_eq!(add(&mut state, &ann), Some(Ok(())));
    let delete = ChangeUser { user: user(5), version: 0, action: UserAction::Delete };
    apply(&mut state, AccountCommand::ChangeUser(delete));
    assert_eq!(add(&mut state, &ann), Some(Err(Refusal::Overtaken)));
    assert!(state.local_users().all(|user| user.name.as_str() != "ann"));
}

#[test]
fn a_new_user_has_an_identity_only_from_its_format_on() {
    for (format, outcome) in [(Format(7), Err(Refusal::OldServers)), (Format::CURRENT, Ok(()))] {
        let mut state = team(format);
        let mut request = request(&state, &["zoe"]);
        request.users[0].identity = vec!["mail:1f".to_owned()];
        assert_eq!(add(&mut state, &request), Some(outcome));
        let is_stored = state.local_users().any(|user| user.account.identity == ["mail:1f"]);
        assert_eq!(is_stored, outcome.is_ok());
    }
}
