//! Documents of devices, and of their send numbers.

use super::forms::{Date, Form, Nullable, Optional, Sparse, is_set};
use super::layout::document;
use super::values::{BadField, Value, value, words};
use crate::directory::Directory;
use crate::fields::{flag, int};
use mongodb::bson::Bson;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Device, HookLayout, RecentPost, Sent, Token, Unplaced};
use rustchat_chat::users::irc::{IrcDevice, ReplayGap};

document!(Device, names: Directory {
    id as "_id",
    user,
    +user_name = names.name(*user),
    token_hash,
    key,
    added_at_ms as "added_at": Date,
    epoch: Optional,
    session [if is_set("epoch")],
    seen_at_ms as "seen_at": Date [if is_set("epoch")],
    revoked [if flag("revoked")],
    replayed: Optional,
    irc: Nullable,
    token,
    name: Nullable,
    push: Sparse,
    access: Sparse,
});

document!(IrcDevice { gaps, ended_epoch });

document!(ReplayGap { conversation, first });

document!(Token {
    label,
    no_replay,
    hook,
    posts,
    calls: Sparse,
    firing: Sparse,
    has_stable_ids: Sparse,
    layout: Sparse
});

words!(HookLayout { "headline": Headline, "list": List, "json": Json });

document!(RecentPost { id, subject, key, at_ms as "at": Date, until_ms as "until": Date });

document!(Sent {
    +_id = format!("{device}:{group:x}"),
    device,
    group,
    last_number,
    refusals,
    unplaced: Optional,
    space: Sparse,
});

document!((u64, Refusal) as (number, refusal) {
    number,
    refusal as "code",
    // Explains the code, which several refusals may share.
    +reason = Refusal::from_code(refusal.code()).unwrap_or(*refusal).to_string(),
});

document!(Unplaced {
    room,
    first_number,
    count,
    at_ms as "at": Date,
    refusal as "code": CodeOrZero,
});

value!(Refusal, |refusal| refusal.code().to_bson(), |bson| {
    Self::from_stored_code(u32::from_bson(bson).ok()?)
});

struct CodeOrZero;

impl Form<Option<Refusal>> for CodeOrZero {
    fn write(refusal: &Option<Refusal>) -> Option<Bson> {
        Some(int(refusal.map_or(0, Refusal::code).into()))
    }

    fn read(bson: &Bson) -> Result<Option<Refusal>, BadField> {
        u32::from_bson(bson).map(Refusal::from_stored_code)
    }
}
