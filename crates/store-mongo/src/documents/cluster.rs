//! The document of the cluster, which is the only one in its collection.

use super::forms::{Date, Optional, Sparse};
use super::layout::document;
use super::values::{value, words};
use crate::fields::flag;
use rustchat_chat::ids::Format;
use rustchat_chat::rows::{Invitation, Meta, Registration};

document!(Meta {
    +_id = "cluster",
    cluster,
    name,
    generation,
    format,
    format_since_ms as "format_since": Optional<Date>,
    last_user,
    last_conversation,
    last_at_ms as "last_at": Date,
    began_ms as "began_at": Optional<Date>,
    former: Optional,
    registration: Optional,
    invitations: Optional,
    space: Sparse,
    push: Sparse,
    upgraded_from_0_3: Sparse,
    backup_recipients: Sparse,
    backup_copiers: Sparse,
    login_policy: Sparse,
});

document!(Invitation {
    code_hash,
    expires_at_ms as "expires_at": Date,
    used [if flag("used")],
    label: Optional,
});

value!(Format wraps u32);
words!(Registration { "open": Open, "invite": Invite, "closed": Closed });
