//! Who is notified of the replies in a thread.

use super::World;
use super::rules::{ALICE, BOB, CAROL, OPS, three};
use crate::command::{Attribute, Command};
use crate::ids::{MessageId, Seq};
use crate::limits;
use crate::messages::Body;
use crate::rows::Write;
use crate::scripts::user;

impl World {
    /// Posts a reply as a server does that has found its root, and these earlier writers.
    fn reply(&mut self, by: u64, body: Body, root: MessageId, writers: &[u64]) -> Seq {
        let Command::Send(mut send) = super::send(&self.state, by as u8, OPS, vec![body]) else {
            unreachable!()
        };
        send.bodies[0].edit_metadata(|metadata| {
            metadata.thread = Some(root);
            metadata.thread_writers = writers.iter().copied().map(user).collect();
        });
        for write in self.state.apply(0, &[Command::Send(send)]).writes {
            if let Write::History { runs, .. } = write {
                let stored = runs[0].bodies[0].metadata();
                assert_eq!((stored.thread, stored.thread_writers.len()), (Some(root), 0));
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
fn a_busy_thread_displaces_no_mention() {
    let (mut world, root) = with_root();
    let mention = world.post(BOB, Body::text("@alice do not deploy")).seq;
    for _ in 0..=limits::KEPT_MENTIONS {
        world.in_thread(BOB, root);
    }
    assert_eq!(world.mentioned(ALICE).first(), Some(&mention));
}
