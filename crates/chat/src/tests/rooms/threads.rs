//! Tests the notifications for replies in threads.

use super::World;
use super::rules::{ALICE, BOB, CAROL, OPS, three};
use super::urgent::warnings;
use crate::command::{Attribute, Command};
use crate::ids::{MessageId, Seq};
use crate::limits;
use crate::messages::Body;
use crate::push::PagingWarning;
use crate::rows::Write;
use crate::scripts::user;

impl World {
    /// Posts a reply as a server does that has found its root, and these earlier writers.
    fn reply(&mut self, by: u64, body: Body, root: MessageId, writers: &[u64]) -> Seq {
        let has_unknown_writers = body.metadata().has_unknown_writers;
        let Command::Send(mut send) = super::send(&self.state, by as u8, OPS, vec![body]) else {
            unreachable!()
        };
        send.bodies[0].edit_metadata(|metadata| {
            metadata.thread = Some(root);
            metadata.thread_writers = writers.iter().copied().map(user).collect();
            metadata.has_unknown_writers = has_unknown_writers;
        });
        for write in self.state.apply(0, &[Command::Send(send)]).writes {
            if let Write::History { runs, .. } = write {
                let stored = runs[0].bodies[0].metadata();
                assert_eq!((stored.thread, stored.thread_writers.len()), (Some(root), 0));
                assert!(!stored.has_unknown_writers);
            }
        }
        self.state.last_seq(OPS).unwrap()
    }

    fn in_thread(&mut self, by: u64, root: MessageId) -> Seq {
        self.reply(by, Body::text("yes").in_thread(root), root, &[])
    }

    fn follow(&mut self, by: u64, root: MessageId, on: bool) {
        assert_eq!(self.ask(by, Attribute::FollowThread { conversation: OPS, root, on }), Ok(()));
    }

    fn is_warned_of_following(&mut self, root: MessageId) -> bool {
        let follow = Attribute::FollowThread { conversation: OPS, root, on: true };
        let request = self.request(BOB, follow);
        warnings(&self.unchecked(request)) == [PagingWarning::OldestThreadUnfollowed]
    }

    fn told_of(&self, seq: Seq) -> Vec<u64> {
        let members = [ALICE, BOB, CAROL].into_iter();
        members.filter(|number| self.mentioned(*number).contains(&seq)).collect()
    }
}

fn with_root() -> (World, MessageId) {
    let mut world = three();
    let root = world.post(ALICE, Body::text("Shall I drop the table?")).message;
    world.has_no_model = true;
    (world, root)
}

#[test]
fn everyone_who_wrote_in_a_thread_is_notified_until_they_unfollow_it() {
    let (mut world, root) = with_root();
    let seq = world.in_thread(BOB, root);
    assert_eq!(world.told_of(seq), [ALICE]);
    let seq = world.in_thread(CAROL, root);
    assert_eq!(world.told_of(seq), [ALICE, BOB]);

    world.follow(ALICE, root, false);
    world.follow(BOB, root, false);
    let seq = world.reply(CAROL, Body::text("more").in_thread(root), root, &[BOB]);
    assert!(world.told_of(seq).is_empty());
    let seq = world.reply(CAROL, Body::reply("a quote still notifies", root), root, &[]);
    assert_eq!(world.told_of(seq), [ALICE]);

    world.in_thread(BOB, root);
    world.follow(ALICE, root, true);
    let seq = world.in_thread(CAROL, root);
    assert_eq!(world.told_of(seq), [ALICE, BOB]);
}

#[test]
fn a_reply_with_unknown_writers_notifies_every_reader() {
    let (mut world, root) = with_root();
    let mut reply = Body::text("news").in_thread(root);
    reply.edit_metadata(|metadata| metadata.has_unknown_writers = true);
    let seq = world.reply(CAROL, reply, root, &[]);
    assert_eq!(world.told_of(seq), [ALICE, BOB]);
}

#[test]
fn a_writer_whose_row_has_forgotten_the_thread_is_notified() {
    let (mut world, root) = with_root();
    world.in_thread(BOB, root);
    for _ in 0..limits::FOLLOWED_THREADS {
        let other = world.post(BOB, Body::text("another topic")).message;
        world.in_thread(BOB, other);
    }
    assert!(!world.member(OPS, BOB).follows(root, false));
    let seq = world.reply(CAROL, Body::text("news").in_thread(root), root, &[BOB]);
    assert_eq!(world.told_of(seq), [ALICE, BOB]);
}

#[test]
fn other_threads_displace_a_chosen_one_only_with_a_warning() {
    let (mut world, root) = with_root();
    world.follow(BOB, root, true);
    let mut others = Vec::new();
    for _ in 0..limits::FOLLOWED_THREADS {
        others.push(world.post(CAROL, Body::text("another topic")).message);
        world.in_thread(BOB, others[others.len() - 1]);
    }
    let seq = world.in_thread(CAROL, root);
    assert_eq!(world.told_of(seq), [ALICE, BOB]);

    let warned: Vec<bool> =
        others.into_iter().map(|root| world.is_warned_of_following(root)).collect();
    assert_eq!(warned.iter().position(|it| *it), Some(limits::FOLLOWED_THREADS - 1));
    assert!(!world.member(OPS, BOB).follows(root, false));
}

#[test]
fn unread_replies_stay_listed_and_an_overflow_is_reported() {
    let (mut world, root) = with_root();
    let has_unlisted = |world: &World| {
        world.state.room(OPS).unwrap().has_unlisted_mentions(world.member(OPS, ALICE))
    };
    let first = world.in_thread(BOB, root);
    for _ in 2..limits::UNREAD_MENTIONS {
        world.in_thread(BOB, root);
    }
    assert_eq!((world.mentioned(ALICE)[0], has_unlisted(&world)), (first, false));
    world.in_thread(BOB, root);
    world.in_thread(BOB, root);
    world.reads(ALICE, OPS, first);
    assert_eq!((world.mentioned(ALICE)[0], has_unlisted(&world)), (first.next(), true));
    world.reads(ALICE, OPS, first.next());
    assert!(!has_unlisted(&world));

    world.reads(ALICE, OPS, Seq::MAX);
    assert_eq!(world.send(BOB, OPS, vec![Body::text("@all"); limits::KEPT_MENTIONS + 1]), Ok(()));
    assert!(has_unlisted(&world));
}

#[test]
fn a_busy_thread_displaces_no_mention() {
    let (mut world, root) = with_root();
    let mention = world.post(BOB, Body::text("@alice do not deploy")).seq;
    for _ in 0..=limits::KEPT_MENTIONS {
        world.in_thread(BOB, root);
    }
    assert_eq!(world.mentioned(ALICE).first(), Some(&mention));
}
