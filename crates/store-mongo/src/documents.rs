//! Documents of the small state, which people can read and query: one for each user, device,
//! conversation, cursor, room and member. `entry` is the log index that changed the document last.

use super::directory::Directory;
use super::fields::{self, FieldReader, date, int};
use super::{accounts, files, links, rooms, shards, space};
use bytes::Bytes;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LogIndex, LoginId, UserId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{
    Conversation, Device, Invitation, Mark, Meta, Registration, Sent, Unplaced, User, Write,
};
use rustchat_store::StoreError;

/// `_id` of the only document in its collection.
const ONLY: &str = "cluster";
/// The kind of every conversation that is not a room.
const DIRECT: &str = "direct";

/// The collection and the document of a small-state row; `None` for history.
pub(super) fn document(
    write: &Write,
    entry: LogIndex,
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
        Write::Shelf(shelf) => (fields::FILES, files::document(shelf)),
        Write::History { .. } | Write::SentIndex(_) | Write::Exports { .. } => return None,
    };
    space::put(&mut document, write);
    document.insert("entry", int(entry.0));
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
        "code_hash": hex::encode(invitation.code_hash),
        "expires_at": date(invitation.expires_at_ms),
        "used": invitation.used,
        "label": &invitation.label,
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
        "profile": accounts::profile(&user.profile),
    }
}

fn device(device: &Device, names: &Directory) -> Document {
    doc! {
        "_id": device.id.to_string(),
        "user": device.user.to_string(),
        "user_name": names.name(device.user),
        "token_hash": hex::encode(device.token_hash),
        "key": hex::encode(&device.key),
        "added_at": date(device.added_at_ms),
        "epoch": int(device.epoch),
        "session": device.session.to_string(),
        "seen_at": date(device.seen_at_ms),
        "revoked": device.revoked,
        "replayed": int(device.replayed.0),
        "irc": accounts::irc_device(&device.irc),
        "token": device.token.as_deref().map(accounts::token),
        "name": (!device.name.is_empty()).then_some(&device.name),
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
        "last_seq": int(direct.last_seq.0),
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
        "delivered": int(mark.delivered.0),
        "read": int(mark.read.0),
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
            profile: accounts::read_profile(&read)?,
        })),
        fields::DEVICES => read_device(&read),
        fields::CONVERSATIONS => read_conversation(&read),
        fields::CURSORS => Ok(Write::Mark(Mark {
            conversation: read.id("conversation", ConversationId::parse)?,
            user: read.id("user", UserId::parse)?,
            delivered: read.seq("delivered")?,
            read: read.seq("read")?,
        })),
        fields::LINKS => links::read_link(&read).map(Write::Link),
        fields::ROOMS => rooms::read_room(&read).map(Write::Room),
        fields::MEMBERS => rooms::read_member(&read).map(Write::RoomMember),
        fields::SHARDS => shards::read(&read).map(Write::Shards),
        fields::FILES => files::read(&read).map(Write::Shelf),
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
        let label = read.text_or_empty("label")?;
        Ok(Invitation { code_hash, expires_at_ms: read.date("expires_at")?, used, label })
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
        key: read.id("key", |text| hex::decode(text).ok()).map(Bytes::from)?,
        added_at_ms: read.date("added_at")?,
        epoch: if attached { read.number("epoch")? } else { 0 },
        session: if attached { read.id("session", LoginId::parse)? } else { LoginId::default() },
        seen_at_ms: if attached { read.date("seen_at")? } else { 0 },
        revoked: fields::flag(read.document, "revoked"),
        replayed: if read.has("replayed") { read.log_index("replayed")? } else { LogIndex::ZERO },
        irc: accounts::read_irc_device(read)?,
        token: accounts::read_token(read)?,
        name: read.text_or_empty("name")?,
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
        last_seq: read.seq("last_seq")?,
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
                let (collection, document) = document(&row, LogIndex(7), &names).unwrap();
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
