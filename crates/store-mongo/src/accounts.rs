//! The parts of the documents of users and devices that earlier versions did not write.

use super::fields::{FieldReader, date, int};
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{ChangeId, ConversationId};
use rustchat_chat::rows::{Account, Profile, RecentPost, Token, UnreadMark, UserStatus};
use rustchat_chat::users::irc::{IrcDevice, IrcProfile, ReplayGap};
use rustchat_store::StoreError;

pub(super) fn account(account: &Account) -> Document {
    let time = |(id, at_ms): &(ConversationId, u64)| {
        doc! { "conversation": id.to_string(), "at": date(*at_ms) }
    };
    doc! {
        "status": account.status.word(),
        "bot": account.bot,
        "operator": account.operator,
        "version": int(account.version),
        "read_times": account.read_times.iter().map(time).collect::<Vec<_>>(),
        "invitation": &account.invitation,
    }
}

pub(super) fn read_account(user: &FieldReader<'_>) -> Result<Account, StoreError> {
    let Some(account) = user.document.get("account") else { return Ok(Account::default()) };
    let read = inner(user, "account", account)?;
    let time = |time| {
        let read = inner(user, "read_times", time)?;
        Ok((read.id("conversation", ConversationId::parse)?, read.date("at")?))
    };
    let status = |word: &str| UserStatus::ALL.into_iter().find(|status| status.word() == word);
    Ok(Account {
        status: read.id("status", status)?,
        bot: read.flag("bot")?,
        operator: read.flag("operator")?,
        version: read.number("version")?,
        read_times: read.list("read_times")?.iter().map(time).collect::<Result<_, StoreError>>()?,
        invitation: read.text_or_empty("invitation")?,
    })
}

pub(super) fn profile(profile: &Profile) -> Document {
    let mark = |mark: &UnreadMark| {
        let conversation = mark.conversation.to_string();
        doc! { "conversation": conversation, "first": int(mark.first.0), "count": int(mark.count) }
    };
    doc! {
        "full_name": &profile.full_name,
        "away": &profile.away,
        "changed_at": date(profile.changed_at_ms),
        "unread_marks": profile.unread_marks.iter().map(mark).collect::<Vec<_>>(),
        "changes": profile.changes.iter().map(|change| hex::encode(change.0)).collect::<Vec<_>>(),
        "irc": (profile.irc != IrcProfile::default()).then(|| irc_profile(&profile.irc)),
    }
}

fn irc_profile(irc: &IrcProfile) -> Document {
    doc! {
        "nick": &irc.nick,
        "username": &irc.username,
        "real_name": &irc.real_name,
        "bot": irc.is_bot,
    }
}

fn read_irc_profile(profile: &FieldReader<'_>) -> Result<IrcProfile, StoreError> {
    let Some(read) = irc_part(profile)? else { return Ok(IrcProfile::default()) };
    Ok(IrcProfile {
        nick: read.text("nick")?.to_owned(),
        username: read.text("username")?.to_owned(),
        real_name: read.text("real_name")?.to_owned(),
        is_bot: read.flag("bot")?,
    })
}

pub(super) fn irc_device(irc: &IrcDevice) -> Option<Document> {
    let gap = |gap: &ReplayGap| {
        doc! { "conversation": gap.conversation.to_string(), "first": int(gap.first.0) }
    };
    let gaps: Vec<_> = irc.gaps.iter().map(gap).collect();
    let is_used = *irc != IrcDevice::default();
    is_used.then(|| doc! { "gaps": gaps, "ended_epoch": int(irc.ended_epoch) })
}

pub(super) fn read_irc_device(device: &FieldReader<'_>) -> Result<IrcDevice, StoreError> {
    let Some(read) = irc_part(device)? else { return Ok(IrcDevice::default()) };
    let gap = |gap| {
        let read = inner(device, "gaps", gap)?;
        let conversation = read.id("conversation", ConversationId::parse)?;
        Ok(ReplayGap { conversation, first: read.seq("first")? })
    };
    Ok(IrcDevice {
        gaps: read.list("gaps")?.iter().map(gap).collect::<Result<_, StoreError>>()?,
        ended_epoch: read.number("ended_epoch")?,
    })
}

fn irc_part<'a>(outer: &FieldReader<'a>) -> Result<Option<FieldReader<'a>>, StoreError> {
    match outer.document.get("irc") {
        None | Some(Bson::Null) => Ok(None),
        Some(part) => inner(outer, "irc", part).map(Some),
    }
}

pub(super) fn read_profile(user: &FieldReader<'_>) -> Result<Profile, StoreError> {
    let Some(profile) = user.document.get("profile") else { return Ok(Profile::default()) };
    let read = inner(user, "profile", profile)?;
    let mark = |mark| {
        let read = inner(user, "unread_marks", mark)?;
        let conversation = read.id("conversation", ConversationId::parse)?;
        Ok(UnreadMark { conversation, first: read.seq("first")?, count: read.number("count")? })
    };
    let change = |change: &Bson| {
        let bytes = hex::decode(change.as_str()?).ok()?;
        Some(ChangeId(bytes.try_into().ok()?))
    };
    let changes: Option<_> = read.list("changes")?.iter().map(change).collect();
    Ok(Profile {
        full_name: read.text("full_name")?.to_owned(),
        away: read.text("away")?.to_owned(),
        changed_at_ms: read.date("changed_at")?,
        unread_marks: read
            .list("unread_marks")?
            .iter()
            .map(mark)
            .collect::<Result<_, StoreError>>()?,
        changes: changes.ok_or_else(|| read.bad("changes"))?,
        irc: read_irc_profile(&read)?,
    })
}

pub(super) fn token(token: &Token) -> Document {
    let post = |post: &RecentPost| {
        doc! {
            "id": int(post.id),
            "subject": int(post.subject),
            "key": int(post.key),
            "at": date(post.at_ms),
            "until": date(post.until_ms),
        }
    };
    doc! {
        "label": &token.label,
        "no_replay": token.no_replay,
        "hook": token.hook.map(|room| room.to_string()),
        "posts": token.posts.iter().map(post).collect::<Vec<_>>(),
    }
}

pub(super) fn read_token(device: &FieldReader<'_>) -> Result<Option<Box<Token>>, StoreError> {
    let token = match device.document.get("token") {
        None | Some(Bson::Null) => return Ok(None),
        Some(token) => token,
    };
    let read = inner(device, "token", token)?;
    let post = |post| {
        let read = inner(device, "posts", post)?;
        Ok(RecentPost {
            id: read.number("id")?,
            subject: read.number("subject")?,
            key: read.number("key")?,
            at_ms: read.date("at")?,
            until_ms: read.date("until")?,
        })
    };
    Ok(Some(Box::new(Token {
        label: read.text("label")?.to_owned(),
        no_replay: read.flag("no_replay")?,
        hook: read.has("hook").then(|| read.id("hook", ConversationId::parse)).transpose()?,
        posts: read.list("posts")?.iter().map(post).collect::<Result<_, StoreError>>()?,
    })))
}

/// A reader of a document that is nested in `field` of another one.
pub(super) fn inner<'a>(
    outer: &FieldReader<'a>,
    field: &str,
    value: &'a Bson,
) -> Result<FieldReader<'a>, StoreError> {
    let document = value.as_document().ok_or_else(|| outer.bad(field))?;
    Ok(FieldReader { collection: outer.collection, document })
}
