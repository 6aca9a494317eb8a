//! Deletes a room with its messages.

use super::names::{named, room_name};
use crate::propose::commit;
use crate::reply::AdminError;
use crate::users::changes::refused;
use rustchat_admin_api::rooms::DeleteRequest;
use rustchat_chat::command::Command;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;

pub(crate) async fn delete(
    server: &ServerHandle,
    request: &DeleteRequest,
) -> Result<String, AdminError> {
    let name = room_name(&request.room)?;
    let before = server.state.read(|r| named(&r.state, &name).cloned())?;
    let room = before.row.id;
    let created_by = before.row.created_by;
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
    Ok(format!("{name} {verb} deleted ({content}){copies}"))
}
