//! Tests of urgent message recipients, unreachable users, teams, mute and "away until".

use super::World;
use super::push::{subscribed, topic};
use super::rules::{ALICE, BOB, CAROL, DAVE, OPS};
use super::urgent::{called, in_format_7, warnings};
use crate::command::{
    AccountCommand, AddUsers, Attribute, Command, NewUser, RoomSetting, UserAction,
};
use crate::limits;
use crate::messages::Body;
use crate::push::{
    Alert, Cause, ChangeTeam, Drill, HookCalls, PagingWarning, PushCommand, Status, Team,
    TeamAction, Unreached,
};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole;
use crate::scripts::{device, user};

impl World {
    /// Those whom the sender is warned of, as `name cause`.
    fn unreached(&mut self, body: Body) -> Vec<String> {
        let people =
            warnings(&self.tell(ALICE, body)).into_iter().flat_map(|warning| match warning {
                PagingWarning::NotPaged(people) | PagingWarning::NotNotified(people) => people,
                other => panic!("{other}"),
            });
        people.map(|it| format!("{} {}", it.name, it.cause.code())).collect()
    }

    /// Sets a team that Carol manages.
    fn set_team(&mut self, name: &str, members: &[u64]) -> (ChangeTeam, Result<(), Refusal>) {
        let members = members.iter().map(|it| user(*it)).collect();
        let action =
            TeamAction::Set(Team { name: name.to_owned(), members, managers: vec![user(CAROL)] });
        let change = ChangeTeam { version: self.state.teams().version, action };
        self.push(PushCommand::Team(change.clone()));
        let outcome = self.state.team_outcome(&change).unwrap();
        (change, outcome)
    }
}

#[test]
fn the_sender_is_told_of_everybody_who_cannot_be_paged() {
    let mut world = subscribed();
    world.add_bot();
    world.administer(5, UserAction::Disable);
    world.set_team("dba", &[]).1.unwrap();
    let text = "[!urgent] error: @Bob. @carol@west @dave @erin @bot @dba @bbo, @zoe@east";
    assert_eq!(
        world.unreached(Body::text(text)),
        [
            "bbo no_such_user",
            "bot bot",
            "dave not_in_room",
            "dba empty_team",
            "erin disabled",
            "zoe@east other_cluster",
            "carol no_subscription"
        ]
    );
    assert_eq!(called(&world.newest_open()), [BOB, CAROL]);
}

#[test]
fn a_failing_push_names_its_recipient_until_one_gets_through() {
    let mut world = subscribed();
    world.calls(ALICE, "@bob").unwrap();
    for (status, cause) in [
        (Status::Delayed, Some(Cause::PushDelayed)),
        (Status::Rejected(401), Some(Cause::PushRejected)),
        (Status::Accepted, None),
        (Status::Gone, Some(Cause::NoSubscription)),
    ] {
        world.report(2, status);
        assert_eq!(world.rings(2), usize::from(status == Status::Delayed));
        assert_eq!(world.state.unreached_by(&world.newest_open()).pop().map(|it| it.cause), cause);
        world.next_rounds();
    }
}

#[test]
fn an_edit_changes_who_is_paged() {
    let mut world = subscribed();
    world.ask(CAROL, topic("carol")).unwrap();
    let message = world.calls(ALICE, "@bob help").unwrap().message;
    assert_eq!(world.unreached(Body::edit("@carol @dave help", message)), ["dave not_in_room"]);
    world.tell(ALICE, Body::edit("help, please", message));
    assert_eq!([2, 3].map(|it| world.rings(it)), [0, 1]);
    world.tell(CAROL, Body::text("ack"));
    let late = PagingWarning::NotPaged(vec![Unreached::new("bob", Cause::Ended)]);
    let edited = world.tell(ALICE, Body::edit("@bob help", message));
    assert_eq!(warnings(&edited), [PagingWarning::EditedAfterAcknowledgement, late]);
}

#[test]
fn large_audiences_are_paged_rejected_or_counted() {
    let mut world = subscribed().with_pager(&[]);
    world.set(super::ADMIN, OPS, RoomSetting::Switch(Switch::Default, true)).unwrap();
    let grow = |world: &mut World| {
        for _ in 0..2 {
            let after = world.state.meta().last_user;
            let new = |n| NewUser {
                name: format!("u{n}"),
                password_hash: "x".to_owned(),
                full_name: String::new(),
                password_link: Default::default(),
                identity: Vec::new(),
            };
            let users = (after..after + 500).map(new).collect();
            world.unchecked(Command::Account(AccountCommand::AddUsers(AddUsers { after, users })));
        }
    };
    grow(&mut world);
    let names: Vec<_> = (10..50).map(|n| format!("@u{n}")).collect();
    assert_eq!(world.calls(ALICE, &names.join(" ")).unwrap().recipients.len(), 40);
    assert_eq!(world.calls(ALICE, "@all").unwrap().recipients.len(), 1002);
    world.push(PushCommand::Drill(Drill {
        id: 5,
        bot: user(6),
        device: device(98),
        room: OPS,
        people: Vec::new(),
        rounds: 1,
    }));
    let notes = world.next_rounds();
    assert_eq!(notes.iter().map(|it| it.split(' ').count() - 1).sum::<usize>(), 1003);

    grow(&mut world);
    assert_eq!(world.calls(ALICE, "@all"), Err(Refusal::UrgentRecipients));
    world.set_pager(HookCalls { all: true, urgent: true, ..HookCalls::default() });
    (0..10).for_each(|id| drop(world.single(Alert::Firing(id))));
    assert_eq!(world.newest_open().excluded[0].to_string(), "3 more (too many people)");
    let records = &world.state.user(user(6)).unwrap().urgent;
    assert_eq!(
        records.iter().map(|it| it.recipients.len()).sum::<usize>(),
        2 * limits::URGENT_RECIPIENTS
    );
}

#[test]
fn a_team_is_expanded_when_a_message_is_sent() {
    let mut world = subscribed().with_pager(&[]);
    world.set_pager(HookCalls {
        teams: vec!["oncall".to_owned()],
        urgent: true,
        ..HookCalls::default()
    });
    let (first, _) = world.set_team("oncall", &[BOB, DAVE]);
    assert_eq!(world.unreached(Body::text("@OnCall lunch?")), ["dave not_in_room"]);
    assert_eq!([BOB, CAROL].map(|it| world.unread(OPS, it).1), [1, 0]);
    world.single(Alert::Firing(1));
    world.set_team("oncall", &[CAROL]).1.unwrap();
    world.push(PushCommand::Team(first));
    world.single(Alert::Firing(2));
    world.calls(ALICE, "oncall: help").unwrap();
    assert_eq!(
        world.state.open_urgent().map(called).collect::<Vec<_>>(),
        [[BOB], [CAROL], [CAROL]]
    );
}

#[test]
fn only_managers_change_a_team_and_a_bad_list_changes_nothing() {
    let mut world = subscribed();
    world.add_bot();
    assert_eq!(in_format_7().set_team("oncall", &[]).1, Err(Refusal::OldServers));
    assert_eq!(
        ["bob", "all"].map(|name| world.set_team(name, &[]).1),
        [Err(Refusal::NameTaken); 2]
    );
    world.set_team("oncall", &[ALICE]).1.unwrap();
    assert_eq!(world.state.free_name("oncall"), Err(Refusal::NameTaken));
    for (by, team, names, result) in [
        (CAROL, "oncall", "Bob bob", Ok(())),
        (BOB, "oncall", "alice", Err(Refusal::NotTeamManager)),
        (CAROL, "other", "alice", Err(Refusal::NoSuchTeam)),
        (CAROL, "oncall", "alice bbo", Err(Refusal::TeamMemberInvalid)),
        (CAROL, "oncall", "bot", Err(Refusal::TeamMemberInvalid)),
    ] {
        let members = names.split(' ').map(str::to_owned).collect();
        assert_eq!(
            world.ask(by, Attribute::TeamMembers { team: team.to_owned(), members }),
            result
        );
        assert_eq!(world.state.team("oncall").unwrap().members, [user(BOB)]);
    }
    world.administer(BOB, UserAction::Delete);
    assert_eq!(world.state.team("oncall").unwrap().members, []);
}

#[test]
fn mute_stops_ordinary_pushes_and_away_stops_pages_too_until_they_end() {
    let mute: fn(u64) -> Attribute = |until_ms| Attribute::Mute { conversation: OPS, until_ms };
    let away: fn(u64) -> Attribute = |until_ms| Attribute::AwayUntil { until_ms };
    for (set, is_away, expires) in
        [(mute, false, false), (mute, false, true), (away, true, false), (away, true, true)]
    {
        let mut world = subscribed();
        world.ask(BOB, set(60_000)).unwrap();
        world.tell(ALICE, Body::text("@bob lunch?"));
        assert_eq!(world.occasions(2), []);
        let unreached = world.unreached(Body::text("[!urgent] @bob @carol"));
        assert_eq!((unreached[0] == "bob away", world.rings(2) == 0), (is_away, is_away));
        if expires {
            world.wait(60_000)
        } else {
            world.ask(BOB, set(0)).unwrap()
        }
        assert_eq!((world.rings(2), world.occasions(2).len()), (1, 1));
        world.tell(ALICE, Body::text("@bob dinner?"));
        assert_eq!(world.occasions(2).len(), 2);
    }
}

#[test]
fn somebody_who_joins_the_room_is_paged_unless_the_message_is_hidden_from_them() {
    // In a private room, only an invitation by its writer reveals the message.
    for (is_private, inviter) in [(false, super::ADMIN), (true, ALICE), (true, super::ADMIN)] {
        let is_hidden = is_private && inviter != ALICE;
        let mut world = subscribed();
        if is_private {
            world.set(ALICE, OPS, RoomSetting::Switch(Switch::Private, true)).unwrap();
        }
        world.calls(ALICE, "@bob @dave").unwrap();
        world.next_rounds();
        assert_eq!(world.newest_open().excluded.len(), 1);
        world.role(inviter, OPS, DAVE, RoomRole::Invited).unwrap();
        world.role(DAVE, OPS, DAVE, RoomRole::Member).unwrap();
        world.next_rounds();
        let urgent = world.newest_open();
        assert_eq!(world.state.is_paging(&urgent, user(DAVE)), !is_hidden);
        assert_eq!(urgent.excluded.len(), usize::from(is_hidden));
    }
}
