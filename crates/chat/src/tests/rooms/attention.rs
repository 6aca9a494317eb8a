//! Mentions, deleted messages, pins, unread marks and favourites in rooms.

use super::rules::{ALICE, BOB, CAROL, DAVE, OPS, ops, three};
use super::{ADMIN, World, register};
use crate::command::{
    AccountCommand, AddToken, Attribute, ChangeUser, Command, HookPost, Requester,
    ResolveDeletions, RoomAction, RoomSetting, SetAttribute, UserAction,
};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, MessageId, Seq, SeqRange};
use crate::limits;
use crate::messages::Body;
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole::{self, Invited, Member};
use crate::rows::{Pin, Profile, UnreadMark};
use crate::scripts::{CLUSTER, device, user};
use crate::space::{Adjustment, HistoryAdjustment, SpaceCommand};

impl World {
    pub(super) fn request(&mut self, by: u64, attribute: Attribute) -> Command {
        let Command::ChangeRoom(order) =
            self.order(by, OPS, RoomAction::SetNotify(Default::default()))
        else {
            unreachable!()
        };
        Command::SetAttribute(SetAttribute { by: order.by, change: order.change, attribute })
    }

    fn attribute(&mut self, by: u64, attribute: Attribute) -> Result<(), Refusal> {
        let request = self.request(by, attribute);
        super::result_of(&self.apply(&request))
    }

    /// Sends a body, and returns where it is.
    pub(super) fn post(&mut self, by: u64, body: Body) -> Pin {
        assert_eq!(self.send(by, OPS, vec![body]), Ok(()));
        let device = device(u8::try_from(by).unwrap());
        let number = self.state.sent(device, 0).unwrap().last_number;
        let message = MessageId { origin: CLUSTER, device, group: 0, number };
        Pin { message, seq: self.state.last_seq(OPS).unwrap() }
    }

    fn pin(&mut self, by: u64, pin: Pin, on: bool) -> Result<(), Refusal> {
        self.attribute(by, Attribute::Pin { room: OPS, pin, on })
    }

    fn favourite(
        &mut self,
        by: u64,
        conversation: ConversationId,
        on: bool,
    ) -> Result<(), Refusal> {
        self.attribute(by, Attribute::Favourite { conversation, on })
    }

    fn pins(&self, of: u64) -> Vec<Pin> {
        self.state.room(OPS).unwrap().pins(self.member(OPS, of)).collect()
    }

    pub(super) fn mentioned(&self, of: u64) -> Vec<Seq> {
        self.state.room(OPS).unwrap().mentioned(self.member(OPS, of))
    }

    /// Bypasses the model, which knows neither large rooms nor cuts nor resolved deletions.
    pub(super) fn unchecked(&mut self, command: Command) -> Vec<Event> {
        let events = self.state.apply(0, &[command]).events;
        assert_eq!(self.state.check(), Ok(()));
        events
    }

    pub(super) fn cut(&mut self, upto: Seq) -> Vec<Event> {
        let cut = HistoryAdjustment { conversation: OPS, bytes: 0, remove_upto: upto, notes: 0 };
        let version = self.state.meta().space.version;
        let cut = Adjustment { version, histories: vec![cut], ..Adjustment::default() };
        self.unchecked(Command::Space(SpaceCommand::Adjust(cut)))
    }
}

/// `#ops` with one member more than those in which everybody may use `@all`.
pub(super) fn large() -> World {
    let mut world = ops(false);
    for number in 6..6 + limits::ROOM_SHARED_MARKERS as u8 {
        world.apply(&register(&format!("user{number}"), number));
        assert_eq!(world.role(number.into(), OPS, number.into(), Member), Ok(()));
    }
    world
}

/// Whether an `@all` of this user mentions the others. Its writer is told exactly if it does not.
fn reaches_all(world: &mut World, number: u8) -> bool {
    let before = world.mentioned(7).len();
    let all = super::send(&world.state, number, OPS, vec![Body::text("@all lunch")]);
    let is_told = world.unchecked(all).contains(&Event::AllIgnored { device: device(number) });
    let reaches = world.mentioned(7).len() > before;
    assert_ne!(reaches, is_told);
    reaches
}

#[test]
fn in_large_rooms_moderators_mention_everybody_and_members_if_an_owner_allows_it() {
    let mut world = large();
    assert!(!reaches_all(&mut world, 6) && reaches_all(&mut world, 1));
    for (by, on, reaches) in [(6, true, false), (ALICE, true, true), (ADMIN, false, false)] {
        let version = world.state.room(OPS).unwrap().row.version;
        let setting = RoomSetting::Switch(Switch::MentionAll, on);
        let request = world.order(by, OPS, RoomAction::Set { setting, version });
        world.unchecked(request);
        assert_eq!(reaches_all(&mut world, 6), reaches, "set by {by}");
    }
}

#[test]
fn a_webhook_mentions_everybody_in_a_large_room() {
    let mut world = large();
    let after = world.state.meta().last_user;
    world.apply(&Command::Account(AccountCommand::AddBot { name: "alerts".to_owned(), after }));
    let hook = device(99);
    let token_hash = [1; 32];
    world.apply(&Command::Account(AccountCommand::AddToken(AddToken {
        by: Requester::Operator,
        change: ChangeId::default(),
        user: user(after + 1),
        device: hook,
        token_hash,
        label: String::new(),
        no_replay: false,
        calls: Default::default(),
        hook: Some(OPS),
        code: None,
        operator_device: None,
    })));
    let bodies = vec![Body::text("@all the database is down")];
    let post = HookPost {
        device: hook,
        token_hash,
        id: 1,
        subject: 1,
        key: 1,
        window_ms: 0,
        only_if_first: false,
        alert: None,
        report: None,
        bodies,
    };
    world.unchecked(Command::Account(AccountCommand::HookPost(post)));
    assert_eq!(world.unread(OPS, 7), (1, 1));
}

#[test]
fn a_reply_mentions_the_author_once_and_stays_listed_after_it_is_read() {
    let mut world = three();
    let question = world.post(BOB, Body::text("shall I fail over?"));
    world.post(BOB, Body::reply("anybody?", question.message));
    world.post(CAROL, Body::reaction("👀", question.message));
    let answer = world.post(ALICE, Body::reply("yes", question.message));
    let both = world.post(CAROL, Body::reply("@bob now", question.message));
    // Alice has written in the thread, so she follows it.
    assert_eq!((world.unread(OPS, BOB), world.mentioned(ALICE)), ((2, 2), vec![both.seq]));
    world.reads(BOB, OPS, both.seq);
    assert_eq!(
        (world.unread(OPS, BOB), world.mentioned(BOB)),
        ((0, 0), vec![answer.seq, both.seq])
    );
}

#[test]
fn an_invitation_counts_as_a_mention_until_it_is_answered() {
    let mut world = three();
    for (by, role, mentions) in [(ALICE, Invited, 1), (DAVE, RoomRole::None, 0)] {
        assert_eq!(world.role(by, OPS, DAVE, role), Ok(()));
        assert_eq!(world.unread(OPS, DAVE).1, mentions);
    }
}

#[test]
fn deleted_messages_do_not_count_once_their_seqs_are_known() {
    let mut world = three();
    let wrong = [(); 3].map(|()| world.post(ALICE, Body::text("@bob sorry")));
    let deletions = [0, 2].map(|at| world.post(ALICE, Body::deletion(wrong[at].message)).seq);
    let open = |world: &World| world.state.unresolved_deletions().collect::<Vec<_>>();
    assert_eq!(open(&world), [(OPS, SeqRange::new(deletions[0], deletions[1]))]);
    let resolve = |upto, pin: Pin| {
        let deleted = vec![SeqRange::new(pin.seq, pin.seq)];
        Command::ResolveDeletions(ResolveDeletions { room: OPS, upto, deleted })
    };
    let events = world.unchecked(resolve(deletions[0], wrong[0]));
    assert_eq!((world.unread(OPS, BOB), events), ((2, 2), vec![Event::RoomChanged { room: OPS }]));
    assert_eq!(world.unchecked(resolve(deletions[0], wrong[0])), [], "a repeat");
    world.unchecked(resolve(deletions[1], wrong[2]));
    assert_eq!((world.unread(OPS, BOB), open(&world)), ((1, 1), vec![]));
    assert_eq!(world.mentioned(BOB), [wrong[1].seq]);
}

#[test]
fn those_who_may_set_the_topic_pin_until_a_deletion_or_retention() {
    let mut world = three();
    let [old, deleted, kept] = [(); 3].map(|()| world.post(BOB, Body::text("the runbook")));
    assert_eq!(world.pin(BOB, old, true), Err(Refusal::NotAllowed));
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::OpenTopic, true)), Ok(()));
    for pin in [kept, old, deleted, old] {
        assert_eq!(world.pin(BOB, pin, true), Ok(()));
    }
    assert_eq!(world.pins(CAROL), [kept, old, deleted]);
    assert_eq!(world.pin(BOB, Pin { seq: Seq(99), ..old }, true), Err(Refusal::NoSuchMessage));
    world.post(BOB, Body::deletion(deleted.message));
    assert_eq!(world.pins(CAROL), [kept, old]);
    assert!(world.cut(old.seq).contains(&Event::RoomChanged { room: OPS }));
    assert_eq!(world.pins(CAROL), [kept]);
}

#[test]
fn the_newest_pin_replaces_the_oldest_and_later_members_of_a_private_room_see_no_earlier_one() {
    let mut world = ops(true);
    let all: Vec<Pin> =
        (0..=limits::ROOM_PINS).map(|_| world.post(ALICE, Body::text("x"))).collect();
    assert_eq!(world.role(ADMIN, OPS, BOB, Member), Ok(()));
    all.iter().for_each(|pin| assert_eq!(world.pin(ALICE, *pin, true), Ok(())));
    assert_eq!((world.pins(ALICE), world.pins(BOB)), (all[1..].to_vec(), vec![]));
    assert_eq!(world.pin(CAROL, all[1], false), Err(Refusal::NoSuchConversation));
    assert_eq!(world.pin(ALICE, all[1], false), Ok(()));
    assert_eq!(world.pins(ALICE), all[2..]);
}

#[test]
fn an_unread_mark_is_of_messages_that_the_user_can_read() {
    let mut world = three();
    let first = world.post(ALICE, Body::text("later")).seq;
    let mark = |count| UnreadMark { conversation: OPS, first, count };
    assert_eq!(world.attribute(DAVE, Attribute::UnreadMark(mark(1))), Err(Refusal::NotMember));
    assert_eq!(world.attribute(BOB, Attribute::UnreadMark(mark(2))), Err(Refusal::NoSuchMessage));
    for count in [1, 0, 1] {
        assert_eq!(world.attribute(BOB, Attribute::UnreadMark(mark(count))), Ok(()));
        assert_eq!(world.state.unread_mark(user(BOB), OPS), (count > 0).then_some(mark(count)));
    }
    world.cut(first);
    assert_eq!(world.state.unread_mark(user(BOB), OPS), None);
}

#[test]
fn a_favourite_is_private_and_needs_a_member_and_upgraded_servers() {
    let mut world = three();
    assert_eq!(world.favourite(DAVE, OPS, true), Err(Refusal::NotMember));
    for on in [true, false] {
        let request = world.request(BOB, Attribute::Favourite { conversation: OPS, on });
        let told = Event::DetailsChanged { conversation: OPS, user: Some(user(BOB)) };
        assert!(world.apply(&request).contains(&told));
        assert_eq!(world.favourite(BOB, OPS, on), Ok(()));
        assert_eq!(world.state.user(user(BOB)).unwrap().profile.favourites.len(), usize::from(on));
        assert!(!world.state.is_favourite(user(ALICE), OPS));
    }
    let mut old = World::of_format(Feature::Attributes.since());
    assert_eq!(old.favourite(BOB, OPS, true), Err(Refusal::OldServers));
}

#[test]
fn a_favourite_ends_with_leaving_removal_and_the_deletion_of_its_room() {
    let mut world = three();
    let all = [ALICE, BOB, CAROL];
    let kept = |world: &World| all.map(|who| world.state.is_favourite(user(who), OPS));
    all.into_iter().for_each(|who| world.favourite(who, OPS, true).unwrap());
    for (by, whom, role) in
        [(BOB, BOB, RoomRole::None), (BOB, BOB, Member), (ALICE, CAROL, RoomRole::Banned)]
    {
        world.change(by, OPS, RoomAction::SetRole { user: user(whom), role }).unwrap();
    }
    assert_eq!(kept(&world), [true, false, false]);
    let created_by = world.state.room(OPS).unwrap().row.created_by;
    world.apply(&Command::DeleteRoom { room: OPS, created_by });
    assert_eq!(kept(&world), [false; 3]);
}

#[test]
fn a_favourite_beyond_the_limit_is_refused_and_replaces_none() {
    let mut world = World::new();
    let rooms: Vec<_> = (0..=limits::FAVOURITES)
        .map(|number| {
            let name = format!("r{number}");
            world.create(BOB, &name, false).unwrap();
            world.state.room_named(&RoomName::exact(&name).unwrap()).unwrap().row.id
        })
        .collect();
    rooms[1..].iter().for_each(|room| world.favourite(BOB, *room, true).unwrap());
    assert_eq!(world.favourite(BOB, rooms[0], true), Err(Refusal::RoomFull));
    assert_eq!(world.favourite(BOB, rooms[1], true), Ok(()));
    assert_eq!(world.favourite(BOB, rooms[1], false), Ok(()));
    assert_eq!(world.favourite(BOB, rooms[0], true), Ok(()));
}

#[test]
fn a_late_duplicate_undoes_no_later_attribute_and_deleting_the_user_erases_all() {
    let mut world = World::new();
    let away = world.request(BOB, Attribute::Away("at lunch".to_owned()));
    assert!(world.apply(&away).contains(&Event::PersonChanged { user: user(BOB) }));
    assert_eq!(world.attribute(BOB, Attribute::Away(String::new())), Ok(()));
    assert_eq!(super::result_of(&world.apply(&away)), Ok(()));
    assert_eq!(world.state.user(user(BOB)).unwrap().profile.away, "");

    let named = |number| Attribute::DeviceName { device: device(number), name: "x1".to_owned() };
    assert_eq!(world.attribute(BOB, named(1)), Err(Refusal::NoSuchDevice));
    assert_eq!(world.attribute(BOB, named(2)), Ok(()));
    assert_eq!(
        world.attribute(BOB, Attribute::FullName("B\nob".into())),
        Err(Refusal::LabelInvalid)
    );
    assert_eq!(world.attribute(BOB, Attribute::FullName("Bob Ng".into())), Ok(()));
    let delete = ChangeUser { user: user(BOB), version: 0, action: UserAction::Delete };
    world.apply(&Command::Account(AccountCommand::ChangeUser(delete)));
    let changed_at_ms = world.state.meta().last_at_ms;
    let erased = Profile { changed_at_ms, ..Profile::default() };
    assert_eq!(world.state.user(user(BOB)).unwrap().profile, erased);
    assert_eq!(world.state.device(device(2)).unwrap().row.name, "");
}

#[test]
fn mention_all_is_refused_like_an_attribute_even_before_there_are_rooms() {
    let mut world = World::of_format(crate::ids::Format::FIRST);
    let setting = RoomSetting::Switch(Switch::MentionAll, true);
    let action = RoomAction::Set { setting, version: 0 };
    assert_eq!(world.change(BOB, OPS, action), Err(Refusal::OldServers));
}

#[test]
fn an_earlier_format_has_no_attributes_and_still_gives_out_the_name_all() {
    let mut world = World::of_format(Feature::Shards.since());
    assert_eq!(world.attribute(BOB, Attribute::Away("out".to_owned())), Err(Refusal::OldServers));
    assert!(world.state.free_name("all").is_ok());
    for name in ["all", "here", "channel", "everyone"] {
        assert_eq!(World::new().state.free_name(name), Err(Refusal::NameTaken));
    }
}
