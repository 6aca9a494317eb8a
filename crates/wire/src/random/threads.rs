//! Random threads and mentions: metadata, requests and replies.

use super::{conversation, list, parts, run, seq, small, some, text, user};
use crate::message::{CountReplies, FetchThread, Reply, ReplyCount, ReplyCounts, Request, Thread};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::{MentionOutcome, MentionSpan};
use rustchat_chat::name::UserName;

pub(super) fn root(rng: &mut StdRng) -> MessageId {
    parts::pin(rng).message
}

pub(super) fn mention(rng: &mut StdRng) -> MentionSpan {
    use MentionOutcome::{
        Absent, AddedInEdit, Ambiguous, Disabled, Ignored, Notified, Shadowed, Unknown, Unverified,
    };
    let outcomes = [
        Notified,
        Unknown,
        Ambiguous,
        Absent,
        Disabled,
        Ignored,
        Unverified,
        Shadowed,
        AddedInEdit,
    ];
    MentionSpan {
        range: rng.random_range(0..40)..rng.random_range(0..40),
        name: some(rng, |_| UserName::exact("jurgen").unwrap()),
        outcome: outcomes[rng.random_range(0..outcomes.len())],
    }
}

pub(super) fn request(rng: &mut StdRng) -> Request {
    let request = small(rng);
    let conversation = conversation(rng);
    if rng.random() {
        Request::FetchThread(FetchThread {
            request,
            conversation,
            message: root(rng),
            after: seq(rng),
        })
    } else {
        Request::CountReplies(CountReplies { request, conversation, from: seq(rng), to: seq(rng) })
    }
}

pub(super) fn reply(rng: &mut StdRng) -> Reply {
    let count = |rng: &mut StdRng| ReplyCount {
        seq: seq(rng),
        root: root(rng),
        replies: rng.random(),
        last_at_ms: rng.random(),
        writers: list(rng, 0, user),
    };
    match rng.random_range(0..3) {
        0 => Reply::Thread(Thread {
            request: small(rng),
            root: root(rng),
            runs: list(rng, 0, run),
            more_after: some(rng, seq),
            upto: seq(rng),
            is_following: rng.random(),
            is_incomplete: rng.random(),
        }),
        1 => Reply::ReplyCounts(ReplyCounts {
            request: small(rng),
            threads: list(rng, 0, count),
            upto: seq(rng),
            is_incomplete: rng.random(),
        }),
        _ => Reply::Unnotified {
            conversation: conversation(rng),
            text: text(rng),
            invitees: list(rng, 0, text),
        },
    }
}
