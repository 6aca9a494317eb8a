//! Deletes a room with its messages.

use super::names::{named, room_name};
use crate::propose::commit;
use crate::reply::AdminError;
use crate::users::changes::refused;
use rustchat_admin_api::Answer;
use rustchat_admin_api::rooms::DeleteRequest;
use rustchat_chat::command::Command;
use rustchat_chat::links::{Link, LinkFeatures};
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;

pub(crate) async fn delete(
    server: &ServerHandle,
    request: &DeleteRequest,
) -> Result<Answer, AdminError> {
    let name = room_name(&request.room)?;
    let before = server.state.read(|r| named(&r.state, &name).cloned())?;
    let room = before.row.id;
    let created_by = before.row.created_by;
    let guests: Vec<Link> =
        server.state.read(|r| r.state.clusters_with_copy(room).cloned().collect());
    let outcome = |chat: &Chat| match chat.room_deletion_outcome(room, created_by) {
        None if request.dry_run => Some(Ok(())),
        Some(Err(Refusal::LocalOnly)) => Some(Err(AdminError::refused(format!(
            "only the cluster that owns {name} can delete it; `rustchat retention set --room {}` \
             removes the messages here",
            name.as_str()
        )))),
        outcome => outcome.map(|result| result.map_err(|refusal| refused(chat, refusal))),
    };
    commit(server, &[Command::DeleteRoom { room, created_by }], outcome).await?;
    let verb = if request.dry_run { "would be" } else { "is" };
    let content = format!("members: {}, messages: {}", before.size(), before.messages());
    let copies = match before.row.shared.as_slice() {
        [] => "",
        _ => "; linked clusters keep their copies of the messages, hidden from their users",
    };
    let mut answer = Answer::done(format!("{name} {verb} deleted ({content}){copies}"));
    warn_of_remnants(&mut answer, &name, &guests);
    Ok(answer)
}

/// `guests` are the clusters with which the room is or was shared.
fn warn_of_remnants(answer: &mut Answer, room: &RoomName, guests: &[Link]) {
    if guests.is_empty() {
        return;
    }
    answer.warn(format!(
        "the deletion does not erase the names of {room}, or its topics from before version 0.5.0, \
         from this cluster's federation events and backups"
    ));
    let is_reached = |link: &&Link| link.is_open() && link.knows(LinkFeatures::ALL_DELETIONS);
    for link in guests.iter().filter(|link| !is_reached(link)) {
        answer.warn(format!(
            "the deletion does not reach {}, which keeps the messages that it got while the room \
             was shared with it",
            link.alias
        ));
    }
}
