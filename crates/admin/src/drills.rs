//! Starts and ends drills, and reports how far they have got. All of that is in the replicated
//! state, so the caller may change servers between its requests.

use crate::caller::Operator;
use crate::drill_report::describe;
use crate::hook_calls::member;
use crate::propose::{commit, current_node};
use crate::push::require_format;
use crate::reply::{AdminError, Reply};
use crate::rooms::names::{named, room_name};
use crate::users::changes::ensure_bot;
use axum::Json;
use axum::extract::{Query, State};
use rustchat_admin_api::Answer;
use rustchat_admin_api::push::{DrillId, DrillReport, DrillRequest, NewDrill};
use rustchat_chat::command::Command;
use rustchat_chat::ids::{ConversationId, DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::push::{Drill, PushCommand, Urgent};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::units::show_duration;
use rustchat_server::ServerHandle;
use rustchat_server::administration::{AdminServices, AdminState};
use std::collections::BTreeSet;
use std::time::Duration;

pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<DrillRequest>,
) -> Reply<DrillReport> {
    let admin = current_node(&state).await?;
    let (id, text) = match request {
        DrillRequest::Start(new) => (new.id, start(&admin, &new).await?),
        DrillRequest::End(DrillId { id }) => {
            end(&admin.server, id).await?;
            (id, "the drill has ended".to_owned())
        }
    };
    Ok(Answer::done(text).with(admin.server.state.read(|r| report(&r.state, id))?))
}

/// Needs a majority, since a server that is cut off would report everybody as missing.
pub(crate) async fn progress(
    State(state): State<AdminState>,
    Query(DrillId { id }): Query<DrillId>,
) -> Reply<DrillReport> {
    Ok(Answer::of(current_node(&state).await?.server.state.read(|r| report(&r.state, id))?))
}

async fn start(admin: &AdminServices, new: &NewDrill) -> Result<String, AdminError> {
    let server = &admin.server;
    server.state.read(|r| require_format(&r.state))?;
    require_push(admin).await?;
    let (room, people) = server.state.read(|r| audience(&r.state, new))?;
    let interval = admin.push.config.urgent_interval;
    let within = Duration::from_secs(new.within_s).min(interval * limits::URGENT_ROUNDS);
    // The rounds end the drill even if its caller is killed.
    let rounds = (1..limits::URGENT_ROUNDS).find(|rounds| interval * *rounds >= within);
    let drill = Drill {
        id: new.id.into(),
        bot: ensure_bot(server, &new.name).await?,
        device: DeviceId(rand::random()),
        room,
        people,
        rounds: rounds.unwrap_or(limits::URGENT_ROUNDS),
    };
    commit(server, &[Command::Push(PushCommand::Drill(drill.clone()))], |chat| {
        Some(chat.drill_outcome(&drill)?.map(drop).map_err(|refusal| explain(chat, refusal, new)))
    })
    .await?;
    Ok(format!("the drill in {} runs for up to {}", new.room, show_duration(within)))
}

/// Without push, a drill would disturb people only to find all of them missing.
async fn require_push(admin: &AdminServices) -> Result<(), AdminError> {
    let statuses = admin.member_statuses().await;
    if !statuses.iter().filter_map(|status| status.push.as_ref()).any(|push| push.is_on) {
        return Err(AdminError::refused(
            "push is off: set push = true on every server, and restart them",
        ));
    }
    if admin.server.state.read(|r| r.state.meta().push.is_paused) {
        return Err(AdminError::refused("push is paused: run `rustchat push resume` first"));
    }
    Ok(())
}

/// Rejects a named user who cannot be paged in the room. Such a member of a team counts as missing.
fn audience(chat: &Chat, new: &NewDrill) -> Result<(ConversationId, Vec<UserId>), AdminError> {
    let room = named(chat, &room_name(&new.room)?)?.row.id;
    let mut people = Vec::new();
    for name in &new.people {
        match chat.team(name) {
            // An empty list would page the whole room.
            Some(team) if team.members.is_empty() => {
                let text = format!("the team {name} has no members: run `rustchat team set` first");
                return Err(AdminError::refused(text));
            }
            Some(team) => people.extend(&team.members),
            None => people.push(member(chat, room, &new.room, name)?),
        }
    }
    if !people.is_empty() && !people.iter().any(|user| chat.can_be_called(*user, room)) {
        return Err(AdminError::refused(format!(
            "no active member of {} is in {}: add them with `rustchat rooms join`",
            new.people.join(", "),
            new.room
        )));
    }
    let mut seen = BTreeSet::new();
    people.retain(|user| seen.insert(*user));
    Ok((room, people))
}

fn explain(chat: &Chat, refusal: Refusal, NewDrill { room, name, .. }: &NewDrill) -> AdminError {
    AdminError::refused(match refusal {
        Refusal::UrgentRecipients => format!(
            "a drill pages 1 to {} people of this cluster: name some of those in {room}, or choose \
             another room",
            chat.recipient_limit()
        ),
        Refusal::TooManyUrgent => format!(
            "too many drills or urgent messages: a bot may have {} open and {} a day. Wait, or \
             choose another one with --name",
            limits::OPEN_URGENT,
            limits::DAILY_URGENT
        ),
        Refusal::Disabled | Refusal::Banned => {
            format!("the bot {name} is disabled, or banned from {room}: choose another with --name")
        }
        _ => format!("{room}: {refusal}"),
    })
}

async fn end(server: &ServerHandle, id: u32) -> Result<(), AdminError> {
    let Urgent { conversation, seq, rounds, .. } =
        server.state.read(|r| find(&r.state, id).cloned())?;
    // If the last round has begun, the room learns who has not answered, as if it had run out.
    let commands = [
        PushCommand::NextRound { conversation, seq, round: rounds },
        PushCommand::End { conversation, seq },
    ];
    let has_ended = |chat: &Chat| !find(chat, id).is_ok_and(Urgent::is_open);
    commit(server, &commands.map(Command::Push), |chat| has_ended(chat).then_some(Ok(()))).await
}

fn find(chat: &Chat, id: u32) -> Result<&Urgent, AdminError> {
    let mut all = chat.local_users().flat_map(|user| &user.urgent);
    all.find(|urgent| urgent.is_drill && urgent.cause == u64::from(id))
        .ok_or_else(|| AdminError::missing("there is no such drill, or its bot was deleted"))
}

fn report(chat: &Chat, id: u32) -> Result<DrillReport, AdminError> {
    Ok(describe(chat, find(chat, id)?))
}
