//! Prints a stopped server's data, one line for each item.

use super::{Decode, Report};
use crate::record::{LogBounds, LogEntry, LogId};
use crate::{Identity, StoreError};
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::links::{Imported, Link, Stop, Trust};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rooms::note::{Note, role_word};
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::{Room, RoomRole, Write};
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_chat::text::literal;
use std::collections::BTreeMap;
use std::io::{self, Write as Out};

/// Prints the identity, the log's bounds, the vote and the checkpoint.
pub(super) fn head(out: &mut dyn Out, report: &Report) -> io::Result<()> {
    let id = |id: Option<LogId>| {
        id.map_or_else(|| "-".to_owned(), |id| format!("{} term {}", id.index, id.term))
    };
    let Identity { cluster, generation, node_id, raft_id, .. } = &report.identity;
    let cluster = cluster.map_or_else(|| "-".to_owned(), |cluster| cluster.to_string());
    writeln!(
        out,
        "identity cluster {cluster} generation {generation} seat {node_id} raft-id {raft_id}"
    )?;
    let LogBounds { purged, last } = report.bounds;
    writeln!(
        out,
        "log purged {} last {} committed {}",
        id(purged),
        id(last),
        id(report.committed)
    )?;
    match report.vote {
        Some(vote) => writeln!(
            out,
            "vote term {} for raft-id {}{}",
            vote.term,
            vote.node,
            if vote.committed { " which led" } else { "" }
        )?,
        None => writeln!(out, "vote -")?,
    }
    let hash = hex::encode(report.checkpoint.hash);
    writeln!(out, "state applied {} hash {hash}", id(report.checkpoint.applied))
}

/// Prints the last line: whether the data is consistent.
pub(super) fn end(out: &mut dyn Out, report: &Report) -> io::Result<()> {
    match &report.broken {
        Some(what) => writeln!(out, "broken {}", literal(what)),
        None => writeln!(out, "whole"),
    }
}

/// Prints users, conversations, rooms, files, other clusters and slots; counts the first four.
pub(super) fn state(out: &mut dyn Out, report: &mut Report, state: &State) -> io::Result<()> {
    for row in state.rows() {
        match row {
            Write::User(user) => {
                report.users += 1;
                writeln!(out, "user {} name {}", user.id, user.name.as_str())?;
            }
            Write::Conversation(direct) => {
                report.conversations += 1;
                let members: Vec<_> = direct.members.iter().map(|id| name(state, *id)).collect();
                let id = direct.id;
                let last = direct.last_seq;
                let members = members.join(",");
                writeln!(out, "conversation {id} direct last-seq {last} members {members}")?;
            }
            Write::Room(row) => {
                report.rooms += 1;
                room(out, state, &row)?;
            }
            Write::Shelf(shelf) => {
                report.files += u64::from(shelf.file.is_some());
                file(out, state, &shelf)?;
            }
            Write::Link(row) if !row.is_free() => link(out, &row)?,
            Write::Shards(map) => {
                let slots =
                    |slots: Slots| list(slots.iter().map(|slot| slot.to_string()).collect());
                let held = slots(report.held_slots());
                let incomplete = slots(map.incomplete);
                writeln!(
                    out,
                    "shards version {} held {held} incomplete {incomplete}",
                    map.version
                )?;
            }
            _ => (),
        }
    }
    Ok(())
}

/// Prints a room, and everybody with a role in it.
fn room(out: &mut dyn Out, state: &State, room: &Room) -> io::Result<()> {
    let shown = [Switch::Private, Switch::Moderated, Switch::Default, Switch::Archived];
    let settings = shown.into_iter().filter(|switch| room.is(*switch)).map(Switch::word);
    let members = state.room(room.id).map(RoomState::members).unwrap_or_default().iter();
    let members = members.filter(|member| member.role != RoomRole::None);
    let members = members.map(|m| format!("{}:{}", name(state, m.user), role_word(m.role)));
    writeln!(
        out,
        "room {} name {} settings {} last-seq {} members {} topic {}",
        room.id,
        room.name.as_ref().map_or_else(|| "-".to_owned(), ToString::to_string),
        list(settings.map(ToOwned::to_owned).collect()),
        room.last_seq,
        list(members.collect()),
        literal(&room.topic)
    )
}

fn file(out: &mut dyn Out, state: &State, shelf: &Shelf) -> io::Result<()> {
    let Some(file) = &shelf.file else { return Ok(()) };
    writeln!(
        out,
        "file {} shelf {} from {} bytes {} sha256 {} name {}",
        file.message.map_or_else(|| "-".to_owned(), |id| id.to_string()),
        shelf.id,
        name(state, file.user),
        file.info.size,
        hex::encode(file.info.sha256),
        literal(&file.info.name)
    )
}

fn list(words: Vec<String>) -> String {
    if words.is_empty() { "-".to_owned() } else { words.join(",") }
}

fn link(out: &mut dyn Out, link: &Link) -> io::Result<()> {
    let number = link.number;
    let cluster = link.cluster;
    let alias = literal(&link.alias);
    let name = literal(&link.name);
    let trust = match link.trust {
        Trust::Seen => "seen",
        Trust::Trusted => "trusted",
        Trust::Distrusted => "distrusted",
        Trust::Stopped(Stop::OtherHistory) => "stopped-other-history",
        Trust::Stopped(Stop::RolledBack) => "stopped-rolled-back",
    };
    let Imported { generation, position, .. } = link.imported;
    let exported = link.exported.position;
    let down = link.turned_down;
    let rows = link.rows;
    writeln!(
        out,
        "link {number} cluster {cluster} trust {trust} imported {position} generation {generation} \
         exported {exported} turned-down {down} rows {rows} alias {alias} name {name}"
    )
}

fn name(state: &State, user: rustchat_chat::ids::UserId) -> String {
    let name = state.name_of(user);
    if name.is_empty() { user.to_string() } else { name }
}

pub(super) fn run(out: &mut dyn Out, state: &State, run: &Run, applied: bool) -> io::Result<()> {
    // Sender 0 is an administrator, not a user.
    let from = if run.sender.number == 0 { "-".to_owned() } else { name(state, run.sender) };
    for (body, offset) in run.bodies.iter().zip(0..) {
        let seq = if applied { (run.first_seq + offset).to_string() } else { "-".to_owned() };
        write!(
            out,
            "message {} conversation {} seq {seq} from {from} ",
            run.id(offset),
            run.conversation
        )?;
        writeln!(out, "{}", content(body))?;
    }
    Ok(())
}

/// The text of a message, or its effect on another one.
fn content(body: &Body) -> String {
    let text = std::str::from_utf8(body.data()).map(literal);
    match (body.kind, text, body.refers_to) {
        (BodyKind::Text, Ok(text), None) => format!("text {text}"),
        (BodyKind::Text, Ok(text), Some(id)) => format!("reply-to {id} text {text}"),
        (BodyKind::Edit, Ok(text), Some(id)) => format!("edits {id} text {text}"),
        (BodyKind::Reaction, Ok(text), Some(id)) => format!("reacts {id} text {text}"),
        (BodyKind::Deletion, _, Some(id)) => format!("deletes {id}"),
        _ if body.is_deleted() => "deleted".to_owned(),
        _ => match Note::of(body) {
            Some(note) => format!("note {}", literal(&note.to_string())),
            None => format!("kind {} bytes {}", body.kind.code(), body.data().len()),
        },
    }
}

/// Applies the log entries that the state has not applied yet, and prints their messages.
pub(super) fn pending(
    out: &mut dyn Out,
    state: &mut State,
    entries: &BTreeMap<LogIndex, LogEntry>,
    from: LogIndex,
    decode: Decode<'_>,
) -> Result<(), StoreError> {
    for (_, entry) in entries.range(from..) {
        let (at_ms, commands) = decode(entry)?;
        let applied = state.apply(at_ms, &commands);
        for write in applied.writes {
            if let Write::History { conversation, runs } = write
                && !conversation.is_shelf()
            {
                for one in &runs {
                    run(out, state, one, false)?;
                }
            }
        }
    }
    Ok(())
}
