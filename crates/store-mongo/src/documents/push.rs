//! The parts of documents that hold subscriptions and urgent messages.

use super::forms::{Date, Form, Sparse};
use super::layout::document;
use super::values::{BadField, Value, value, words};
use bytes::Bytes;
use mongodb::bson::Bson;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::push::{
    AlertDetails, AlertFields, Cause, ClusterPush, DrillResult, Endpoint, FiringAlert, HookCalls,
    PushKey, PushKind, Pushed, QueuedKind, QueuedPush, Reach, Recipient, Secret, Severity,
    Subscription, Tally, Team, Teams, Unreached, Urgent,
};

document!(ClusterPush {
    key,
    is_paused as "paused",
    since_ms as "since": Sparse<Date>,
    key_number: Sparse,
    old_keys: Sparse,
});

document!(PushKey { number, key });

document!(Subscription {
    endpoint,
    since_ms as "since": Date,
    pushed,
    rung,
    test_ms as "test_at": Sparse<Date>,
    accepted_ms as "accepted_at": Sparse<Date>,
    shown_ms as "shown_at": Sparse<Date>,
    rejection,
    is_delayed as "delayed": Sparse,
    queued: Sparse,
    key_number: Sparse,
});

document!(Endpoint { kind, url, public_key: Hex, auth, page, with_text });

document!(Pushed { conversation, upto, at_ms as "at": Date, count });

document!((ConversationId, Seq, u32) as (conversation, seq, round) { conversation, seq, round });

document!(Urgent {
    conversation,
    seq,
    message,
    is_drill as "drill",
    cause,
    at_ms as "at": Date,
    round,
    rounds,
    round_ms as "round_at": Date,
    ended_ms as "ended_at": Sparse<Date>,
    is_deleted as "deleted",
    recipients,
    excluded: Sparse,
    replied_to: Sparse,
    taken_by: Sparse,
    merged: Sparse,
    has_untracked as "untracked": Sparse,
});

document!(Recipient {
    user,
    round,
    accepted_ms as "accepted_at": Sparse<Date>,
    shown_ms as "shown_at": Sparse<Date>,
    acknowledged_ms as "acknowledged_at": Sparse<Date>,
    is_unlogged as "unlogged": Sparse,
    proof: Sparse,
});

document!(DrillResult { at_ms as "at": Date, reach, was_pushed as "pushed" });

document!(HookCalls { people, all, urgent, teams: Sparse, fields: Sparse });
document!(AlertFields { id, state, title, resolved });
document!(FiringAlert {
    id,
    group,
    seq,
    number,
    page,
    details: Sparse,
    tally: Sparse,
    has_varied: Sparse
});
document!(AlertDetails {
    digest: Sparse,
    names: Sparse,
    words: Sparse,
    measurements: Sparse,
    has_specific_id: Sparse,
    severity: Sparse,
    at_ms: Sparse,
});
document!(Tally { count, paged_ms });
document!(Unreached { name, cause, until_ms: Sparse });
document!(Teams { +_id = "teams", version, teams });
document!(Team { name, members, managers });

document!(QueuedPush { kind, conversation, seq });

words!(QueuedKind { "unanswered": Unanswered, "withdrawn": Withdrawn, "caution": Caution });

words!(Severity { "warning": Warning, "normal": Normal, "critical": Critical });

words!(Cause {
    "no_subscription": NoSubscription,
    "push_rejected": PushRejected,
    "push_delayed": PushDelayed,
    "push_paused": PushPaused,
    "away": Away,
    "not_in_room": NotInRoom,
    "disabled": Disabled,
    "no_such_user": NoSuchUser,
    "bot": Bot,
    "other_cluster": OtherCluster,
    "empty_team": EmptyTeam,
    "too_many": TooMany,
    "ended": Ended,
});

words!(PushKind { "web": Web, "ntfy": Ntfy, "irc": Irc });
words!(Reach {
    "no_subscription": NoSubscription,
    "not_accepted": NotAccepted,
    "accepted": Accepted,
    "shown": Shown,
    "acknowledged": Acknowledged,
});
value!(Secret<String> as text, |url| url.0.clone(), |url| Some(Self(url.to_owned())));
value!(Secret<Vec<u8>>, |key| hex::encode(&key.0), |bson| Hex::read(bson).ok().map(Self));

struct Hex;

impl Form<Vec<u8>> for Hex {
    fn write(bytes: &Vec<u8>) -> Option<Bson> {
        Some(hex::encode(bytes).into())
    }

    fn read(bson: &Bson) -> Result<Vec<u8>, BadField> {
        Bytes::from_bson(bson).map(Vec::from)
    }
}
