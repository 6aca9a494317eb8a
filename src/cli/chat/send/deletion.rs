//! `--delete` in a conversation with another cluster. The owner of a room can still refuse what this
//! cluster has committed, and a file can be removed even if its message is out of reach.

use super::earlier::earlier_first;
use super::progress::Progress;
use super::texts::TextSender;
use crate::cli::chat::lines::{Batch, Piece};
use crate::cli::chat::recipient::recipient;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::limits::OWNER_ANSWER_TIME;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::{Client, ClientEvent, LocalId, WaitingState};
use tokio::time::timeout;

pub(super) fn unconfirmed(room: &str) -> Failure {
    let text = format!(
        "the message is not deleted yet: the cluster that owns {room} has not answered. It gets \
         the deletion once the link works"
    );
    Failure::text(Kind::Again, text)
}

impl TextSender {
    pub(super) async fn delete_across_link(&mut self, message: MessageId) -> Outcome {
        let client = self.session.client.clone();
        let to = self.to.clone();
        let target = match self.while_listening(recipient(&client, &to)).await? {
            Ok(target) => target,
            Err(failure) if matches!(failure.kind, Kind::Usage | Kind::Refused) => {
                let anywhere = Target::Conversation(ConversationId::default());
                if self.delete(anywhere, message).await? != Err(Refusal::NotShared) {
                    return Err(failure);
                }
                let text = format!("the file is removed, but its message stays: {failure}");
                return Err(Failure::text(failure.kind, text));
            }
            Err(failure) => return Err(failure),
        };
        self.while_listening(earlier_first(&client, &to, target)).await?;
        self.delete(target, message).await?.map(|()| End::Done).map_err(|refusal| {
            Failure::text(Kind::Refused, format!("the message in {to} stays: {refusal}"))
        })
    }

    /// Sends a deletion, and returns its final outcome.
    async fn delete(
        &mut self,
        to: Target,
        message: MessageId,
    ) -> Result<Result<(), Refusal>, Failure> {
        let client = self.session.client.clone();
        let piece = Piece { text: String::new(), line: 1, continues: false, invalid: false };
        let input = Batch { pieces: vec![piece], lines: 1, last: true };
        self.reading = true;
        self.progress.record_unnumbered(&input);
        // The outbox follows a written message until the owner of its room has answered.
        let id = client.write(to, Body::deletion(message)).await?;
        self.last = u64::MAX;
        while self.settled < self.last
            && !matches!(state_of(&client, id), Some(WaitingState::Failed(_)))
        {
            let event = self.session.next().await?;
            if let ClientEvent::Queued(queued) = &event
                && client.local_id(queued.number) == id
            {
                self.last = queued.number;
                self.progress = Progress::new(true);
                self.progress.record_queued(queued.number, &input.pieces, input.lines);
            }
            self.on_event(event)?;
        }
        self.awaits_owner = true;
        let answer = timeout(OWNER_ANSWER_TIME, self.final_outcome(id)).await;
        answer.map_err(|_| unconfirmed(&self.to))?
    }

    async fn final_outcome(&mut self, id: LocalId) -> Result<Result<(), Refusal>, Failure> {
        let client = self.session.client.clone();
        while let Some(state) = state_of(&client, id) {
            if let WaitingState::Failed(refusal) = state {
                // If this fails, the chat shows the deletion among the failed messages.
                drop(self.while_listening(client.withdraw(id)).await?);
                return Ok(Err(refusal));
            }
            // Each change of the outbox is followed by an event.
            let event = self.session.next().await?;
            self.on_event(event)?;
        }
        Ok(Ok(()))
    }
}

fn state_of(client: &Client, id: LocalId) -> Option<WaitingState> {
    client.waiting().iter().find(|message| message.id == id).map(|message| message.state)
}
