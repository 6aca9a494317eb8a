//! Documents of the small state, which people can read and query: one for each user, device,
//! conversation, cursor, room and member. `entry` is the log index that changed the document last.

use super::fields::{self, FieldReader, date, hex, int};
use super::{accounts, links, rooms, shards, space};
use bytes::Bytes;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LoginId, UserId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::write::{
    Conversation, Device, Invitation, Mark, Meta, Registration, Room, Sent, Unplaced, User, Write,
};
use rustchat_store::StoreError;
use std::collections::{BTreeMap, BTreeSet};

/// `_id` of the only document in its collection.
const ONLY: &str = "cluster";
/// The kind of every conversation that is not a room.
const DIRECT: &str = "direct";

/// Names that documents show beside IDs. Grows with users and conversations.
#[derive(Debug, Default)]
pub(super) struct Directory {
    users: BTreeMap<UserId, String>,
    /// The members of direct conversations.
    direct: BTreeMap<ConversationId, Vec<UserId>>,
    /// The names of rooms, with the `#`. A room that has ended keeps its last one.
    rooms: BTreeMap<ConversationId, String>,
    /// Rooms whose members' documents still have the old room name.
    renamed: BTreeSet<ConversationId>,
    /// The names of clusters, by each of their current and former IDs.
    clusters: BTreeMap<ClusterId, String>,
    /// The seq up to which messages are known to be marked as read, by conversation and reader.
    marked: BTreeMap<(ConversationId, UserId), u64>,
}

impl Directory {
    /// Records the names and members in a row.
    pub(super) fn learn(&mut self, write: &Write) {
        match write {
            Write::User(user) => {
                self.users.insert(user.id, user.name.as_str().to_owned());
            }
            Write::Conversation(direct) => {
                self.direct.insert(direct.id, direct.members.clone());
            }
            Write::Room(room) => self.learn_room(room),
            Write::Link(link) => {
                for id in std::iter::once(&link.cluster).chain(&link.former) {
                    self.clusters.insert(*id, link.alias.clone());
                }
            }
            _ => {}
        }
    }

    fn learn_room(&mut self, room: &Room) {
        let Some(name) = room.name.as_ref().map(ToString::to_string) else { return };
        let before = self.rooms.insert(room.id, name.clone());
        if before.is_some_and(|before| before != name) {
            self.renamed.insert(room.id);
        }
    }

    /// Returns each renamed room once, with its new name.
    pub(super) fn take_renamed(&mut self) -> Vec<(ConversationId, String)> {
        let renamed = std::mem::take(&mut self.renamed).into_iter();
        renamed.filter_map(|id| Some((id, self.rooms.get(&id)?.clone()))).collect()
    }

    /// The seq up to which messages to the cursor's user are marked as read.
    pub(super) fn marked(&self, cursor: &Mark) -> u64 {
        self.marked.get(&(cursor.conversation, cursor.user)).copied().unwrap_or(0)
    }

    /// Whether a message in a direct conversation is among those marked as read.
    pub(super) fn is_read(&self, direct: ConversationId, sender: UserId, seq: u64) -> bool {
        let reader = self.other(direct, sender);
        reader.and_then(|user| self.marked.get(&(direct, user))).is_some_and(|read| seq <= *read)
    }

    /// Records that messages are marked as read up to the cursor.
    pub(super) fn set_marked(&mut self, cursor: &Mark) {
        self.marked.insert((cursor.conversation, cursor.user), cursor.read);
    }

    /// Forgets which messages to the cursor's user are marked as read.
    pub(super) fn forget_marked_of(&mut self, cursor: &Mark) {
        self.marked.remove(&(cursor.conversation, cursor.user));
    }

    /// Forgets which messages are marked as read, because messages were imported.
    pub(super) fn forget_marked(&mut self) {
        self.marked.clear();
    }

    /// A user's name, with `@cluster` for users of other clusters; the ID if the user is unknown.
    pub(super) fn name(&self, user: UserId) -> String {
        let Some(name) = self.users.get(&user) else { return user.to_string() };
        match self.clusters.get(&user.cluster) {
            Some(cluster) => format!("{name}@{cluster}"),
            None => name.clone(),
        }
    }

    /// A room's name, with the `#`.
    pub(super) fn room(&self, id: ConversationId) -> Option<&str> {
        self.rooms.get(&id).map(String::as_str)
    }

    /// The other member of a direct conversation, which is the same user where people write to
    /// themselves. `None` for rooms.
    pub(super) fn other(&self, direct: ConversationId, user: UserId) -> Option<UserId> {
        let members = self.direct.get(&direct)?;
        Some(members.iter().find(|member| **member != user).copied().unwrap_or(user))
    }
}

/// The collection and the document of a small-state row; `None` for history.
pub(super) fn document(
    write: &Write,
    entry: u64,
    names: &Directory,
) -> Option<(&'static str, Document)> {
    let (collection, mut document) = match write {
        Write::Meta(meta) => (fields::CLUSTER, cluster(meta)),
        Write::User(user) => (fields::USERS, self::user(user)),
        Write::Device(device) => (fields::DEVICES, self::device(device, names)),
        Write::Conversation(direct) => (fields::CONVERSATIONS, conversation(direct, names)),
        Write::Mark(mark) => (fields::CURSORS, cursor(mark, names)),
        Write::Sent(sent) => (fields::SENDS, sends(sent)),
        Write::Link(link) => (fields::LINKS, links::link(link)),
        Write::Room(room) => (fields::ROOMS, rooms::room(room)),
        Write::RoomMember(member) => (fields::MEMBERS, rooms::member(member, names)),
        Write::Shards(map) => (fields::SHARDS, shards::document(map)),
        Write::History { .. } | Write::SentIndex(_) | Write::Exports { .. } => return None,
    };
    space::put(&mut document, write);
    document.insert("entry", int(entry));
    Some((collection, document))
}

fn cluster(meta: &Meta) -> Document {
    doc! {
        "_id": ONLY,
        "cluster": meta.cluster.to_string(),
        "name": &meta.name,
        "generation": int(meta.generation),
        "format": int(meta.format.into()),
        "format_since": date(meta.format_since_ms),
        "last_user": int(meta.last_user),
        "last_conversation": int(meta.last_conversation),
        "last_at": date(meta.last_at_ms),
        "began_at": date(meta.began_ms),
        "former": meta.former.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "registration": registration(meta.registration),
        "invitations": meta.invitations.iter().map(invitation).collect::<Vec<_>>(),
    }
}

const fn registration(registration: Registration) -> &'static str {
    match registration {
        Registration::Open => "open",
        Registration::Invite => "invite",
        Registration::Closed => "closed",
    }
}

fn invitation(invitation: &Invitation) -> Document {
    doc! {
        "code_hash": hex(&invitation.code_hash),
        "expires_at": date(invitation.expires_at_ms),
        "used": invitation.used,
    }
}

fn user(user: &User) -> Document {
    doc! {
        "_id": user.id.to_string(),
        "name": user.name.as_str(),
        "password_hash": &user.password_hash,
        "registered_at": date(user.registered_at_ms),
        "passwords": int(user.passwords),
        "account": accounts::account(&user.account),
    }
}

fn device(device: &Device, names: &Directory) -> Document {
    doc! {
        "_id": device.id.to_string(),
        "user": device.user.to_string(),
        "user_name": names.name(device.user),
        "token_hash": hex(&device.token_hash),
        "key": hex(&device.key),
        "added_at": date(device.added_at_ms),
        "epoch": int(device.epoch),
        "session": device.session.to_string(),
        "seen_at": date(device.seen_at_ms),
        "revoked": device.revoked,
        "replayed": int(device.replayed),
        "token": device.token.as_deref().map(accounts::token),
    }
}

fn conversation(direct: &Conversation, names: &Directory) -> Document {
    let members: Vec<String> = direct.members.iter().map(ToString::to_string).collect();
    let member_names: Vec<String> = direct.members.iter().map(|id| names.name(*id)).collect();
    // Version 0.1.0 needs kind and title.
    let mut document = doc! {
        "_id": direct.id.to_string(),
        "kind": DIRECT,
        "members": members,
        "member_names": member_names,
        "last_seq": int(direct.last_seq),
        "title": "",
        "trail": links::trail(&direct.trail),
    };
    if direct.last_at_ms != 0 {
        document.insert("last_at", date(direct.last_at_ms));
    }
    document
}

fn cursor(mark: &Mark, names: &Directory) -> Document {
    doc! {
        "_id": format!("{}:{}", mark.conversation, mark.user),
        "conversation": mark.conversation.to_string(),
        "user": mark.user.to_string(),
        "user_name": names.name(mark.user),
        "delivered": int(mark.delivered),
        "read": int(mark.read),
    }
}

fn sends(sent: &Sent) -> Document {
    let refusals: Vec<Document> = sent
        .refusals
        .iter()
        .map(|(number, refusal)| {
            let code = int(refusal.code().into());
            doc! { "number": int(*number), "code": code, "reason": refusal.to_string() }
        })
        .collect();
    doc! {
        "_id": format!("{}:{:x}", sent.device, sent.group),
        "device": sent.device.to_string(),
        "group": int(sent.group.into()),
        "last_number": int(sent.last_number),
        "refusals": refusals,
        "unplaced": sent.unplaced.iter().map(unplaced).collect::<Vec<_>>(),
    }
}

fn unplaced(unplaced: &Unplaced) -> Document {
    doc! {
        "room": unplaced.room.to_string(),
        "first_number": int(unplaced.first_number),
        "count": int(unplaced.count),
        "at": date(unplaced.at_ms),
        "code": int(unplaced.refusal.map_or(0, Refusal::code).into()),
    }
}

fn read_unplaced(read: &FieldReader<'_>) -> Result<Vec<Unplaced>, StoreError> {
    // Version 0.1.0 did not write this.
    if !read.has("unplaced") {
        return Ok(Vec::new());
    }
    let one = |unplaced: &Bson| {
        let document = unplaced.as_document().ok_or_else(|| read.bad("unplaced"))?;
        let read = FieldReader { collection: read.collection, document };
        Ok(Unplaced {
            room: read.id("room", ConversationId::parse)?,
            first_number: read.number("first_number")?,
            count: read.number("count")?,
            at_ms: read.date("at")?,
            refusal: Refusal::from_code(read.small("code")?),
        })
    };
    read.list("unplaced")?.iter().map(one).collect()
}

/// Converts a document of the small state to its row.
///
/// # Errors
/// `Corrupt` if a field is missing or invalid.
pub(super) fn write_of(collection: &'static str, document: &Document) -> Result<Write, StoreError> {
    let read = FieldReader { collection, document };
    match collection {
        fields::CLUSTER => read_cluster(&read),
        fields::USERS => Ok(Write::User(User {
            id: read.id("_id", UserId::parse)?,
            name: UserName::exact(read.text("name")?).map_err(|_| read.bad("name"))?,
            password_hash: read.text("password_hash")?.to_owned(),
            registered_at_ms: read.date("registered_at")?,
            space: space::read_user(&read)?,
            passwords: if read.has("passwords") { read.number("passwords")? } else { 0 },
            account: accounts::read_account(&read)?,
        })),
        fields::DEVICES => read_device(&read),
        fields::CONVERSATIONS => read_conversation(&read),
        fields::CURSORS => Ok(Write::Mark(Mark {
            conversation: read.id("conversation", ConversationId::parse)?,
            user: read.id("user", UserId::parse)?,
            delivered: read.number("delivered")?,
            read: read.number("read")?,
        })),
        fields::LINKS => links::read_link(&read).map(Write::Link),
        fields::ROOMS => rooms::read_room(&read).map(Write::Room),
        fields::MEMBERS => rooms::read_member(&read).map(Write::RoomMember),
        fields::SHARDS => shards::read(&read).map(Write::Shards),
        _ => read_sends(&read),
    }
}

fn read_cluster(read: &FieldReader<'_>) -> Result<Write, StoreError> {
    Ok(Write::Meta(Meta {
        cluster: read.id("cluster", ClusterId::parse)?,
        name: read.text("name")?.to_owned(),
        generation: read.number("generation")?,
        format: read.small("format")?,
        format_since_ms: if read.has("format_since") { read.date("format_since")? } else { 0 },
        last_user: read.number("last_user")?,
        last_conversation: read.number("last_conversation")?,
        last_at_ms: read.date("last_at")?,
        began_ms: if read.has("began_at") { read.date("began_at")? } else { 0 },
        former: if read.has("former") { former(read)? } else { Vec::new() },
        space: space::read_cluster(read)?,
        registration: read_registration(read)?,
        invitations: if read.has("invitations") { invitations(read)? } else { Vec::new() },
    }))
}

fn read_registration(read: &FieldReader<'_>) -> Result<Registration, StoreError> {
    if !read.has("registration") {
        return Ok(Registration::Open);
    }
    match read.text("registration")? {
        "open" => Ok(Registration::Open),
        "invite" => Ok(Registration::Invite),
        "closed" => Ok(Registration::Closed),
        _ => Err(read.bad("registration")),
    }
}

fn invitations(read: &FieldReader<'_>) -> Result<Vec<Invitation>, StoreError> {
    let one = |invitation: &Bson| {
        let document = invitation.as_document().ok_or_else(|| read.bad("invitations"))?;
        let read = FieldReader { collection: read.collection, document };
        let code_hash = read.hex("code_hash")?;
        let used = document.get_bool("used").unwrap_or(false);
        Ok(Invitation { code_hash, expires_at_ms: read.date("expires_at")?, used })
    };
    read.list("invitations")?.iter().map(one).collect()
}

fn read_device(read: &FieldReader<'_>) -> Result<Write, StoreError> {
    // Older versions did not store an epoch.
    let attached = read.has("epoch");
    Ok(Write::Device(Device {
        id: read.id("_id", DeviceId::parse)?,
        user: read.id("user", UserId::parse)?,
        token_hash: read.hex("token_hash")?,
        key: read.id("key", fields::unhex).map(Bytes::from)?,
        added_at_ms: read.date("added_at")?,
        epoch: if attached { read.number("epoch")? } else { 0 },
        session: if attached { read.id("session", LoginId::parse)? } else { LoginId::default() },
        seen_at_ms: if attached { read.date("seen_at")? } else { 0 },
        revoked: fields::flag(read.document, "revoked"),
        replayed: if read.has("replayed") { read.number("replayed")? } else { 0 },
        token: accounts::read_token(read)?,
    }))
}

fn former(read: &FieldReader<'_>) -> Result<Vec<ClusterId>, StoreError> {
    let ids = read.list("former")?.iter();
    let ids = ids.map(|id| id.as_str().and_then(ClusterId::parse)).collect::<Option<_>>();
    ids.ok_or_else(|| read.bad("former"))
}

fn read_conversation(read: &FieldReader<'_>) -> Result<Write, StoreError> {
    if read.text("kind")? != DIRECT {
        return Err(read.bad("kind"));
    }
    let members = read.list("members")?.iter();
    let members = members.map(|id| id.as_str().and_then(UserId::parse)).collect::<Option<_>>();
    Ok(Write::Conversation(Conversation {
        id: read.id("_id", ConversationId::parse)?,
        members: members.ok_or_else(|| read.bad("members"))?,
        last_seq: read.number("last_seq")?,
        last_at_ms: if read.has("last_at") { read.date("last_at")? } else { 0 },
        trail: links::read_trail(read)?,
        space: space::read_history(read)?,
    }))
}

fn read_sends(read: &FieldReader<'_>) -> Result<Write, StoreError> {
    let refusal = |refusal: &Bson| {
        let document = refusal.as_document()?;
        let code = u32::try_from(fields::number(document, "code")?).ok()?;
        Some((fields::number(document, "number")?, Refusal::from_code(code)?))
    };
    let refusals = read.list("refusals")?.iter().map(refusal).collect::<Option<_>>();
    Ok(Write::Sent(Sent {
        device: read.id("device", DeviceId::parse)?,
        group: read.small("group")?,
        last_number: read.number("last_number")?,
        refusals: refusals.ok_or_else(|| read.bad("refusals"))?,
        unplaced: read_unplaced(read)?,
        space: space::read_device(read)?,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::scripts;
    use rustchat_chat::state::State;

    #[test]
    fn every_row_comes_back_from_its_document() {
        scripts::seeds(200, |rng| {
            let mut state = State::default();
            for (at_ms, commands) in scripts::log(rng, 40) {
                state.apply(at_ms, &commands);
            }
            let mut names = Directory::default();
            state.rows().for_each(|row| names.learn(&row));
            for row in state.rows() {
                let (collection, document) = document(&row, 7, &names).unwrap();
                assert_eq!(write_of(collection, &document).unwrap(), row);
            }
        });
    }

    #[test]
    fn a_document_without_a_field_is_named() {
        let document = doc! { "_id": "x", "name": "alice" };
        let error = write_of(fields::USERS, &document).unwrap_err().to_string();
        assert!(error.contains("users") && error.contains("\"x\""), "{error}");
    }
}
