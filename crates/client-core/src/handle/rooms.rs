//! Rooms: finding, creating, joining and changing them.

use super::{Client, QuestionSender};
use crate::ClientError;
use crate::requests::{Answer, Question};
use rustchat_chat::command::{RoomAction, Target};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{ConversationInfo, Member, RoomPreview};

impl QuestionSender {
    /// Finds the recipient of a message by name: `bob`, `bob@east` or `#room`. Joins the room if
    /// the user is not in it yet, unless it is the `previous` recipient: then they were removed.
    pub(super) async fn recipient(
        &self,
        name: &str,
        previous: Option<Target>,
    ) -> Result<Target, ClientError> {
        if name.starts_with('#') {
            return Ok(Target::Conversation(self.join_room(name, previous).await?));
        }
        Ok(Target::User(self.lookup(name).await?.user))
    }

    async fn join_room(
        &self,
        name: &str,
        except: Option<Target>,
    ) -> Result<ConversationId, ClientError> {
        let invalid = |_| ClientError::Refused(Refusal::RoomNameInvalid);
        let name = RoomName::fold(name).map_err(invalid)?;
        let room = self.room_named(&name).await?;
        let role = room.room.map_or(RoomRole::None, |room| room.role);
        if !role.is_present() && except != Some(Target::Conversation(room.id)) {
            let join = RoomAction::SetRole { user: UserId::default(), role: RoomRole::Member };
            match self.change_room(room.id, join).await {
                // Another client of this user has just joined the empty room, and owns it.
                Ok(()) | Err(ClientError::Refused(Refusal::NotAllowed)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(room.id)
    }

    async fn room_named(&self, name: &RoomName) -> Result<ConversationInfo, ClientError> {
        let mut after = String::new();
        loop {
            let (rooms, more) = self.rooms(name.as_str().to_owned(), after).await?;
            after = rooms.last().map_or_else(String::new, |room| room.title.clone());
            if let Some(room) = rooms.into_iter().find(|room| room.title == name.as_str()) {
                return Ok(room);
            }
            if !more {
                return Err(ClientError::Refused(Refusal::NoSuchConversation));
            }
        }
    }

    async fn rooms(
        &self,
        search: String,
        after: String,
    ) -> Result<(Vec<ConversationInfo>, bool), ClientError> {
        match self.ask(Question::Rooms { search, after }).await? {
            Answer::Rooms { rooms, more } => Ok((rooms, more)),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    async fn change_room(
        &self,
        room: ConversationId,
        action: RoomAction,
    ) -> Result<(), ClientError> {
        self.ask(Question::ChangeRoom { room, action }).await.map(drop)
    }
}

impl Client {
    /// Lists the rooms whose name contains `search` and that the user may join or is in, sorted by
    /// name.
    ///
    /// # Errors
    /// No answer in time, the servers have no rooms yet, or the client has ended.
    pub async fn rooms(&self, search: &str) -> Result<Vec<ConversationInfo>, ClientError> {
        let mut all = Vec::<ConversationInfo>::new();
        let mut more = true;
        while more {
            let after = all.last().map_or_else(String::new, |room| room.title.clone());
            let (mut page, is_followed) = self.questions.rooms(search.to_owned(), after).await?;
            more = is_followed && !page.is_empty();
            all.append(&mut page);
        }
        Ok(all)
    }

    /// Describes a room, so that it can be read without joining it. Needs
    /// [`StartOptions::read_public_rooms`](crate::StartOptions::read_public_rooms).
    ///
    /// # Errors
    /// The user may not read the room, the server is older than version 0.5.0, no answer in time, or
    /// the client has ended.
    pub async fn preview_room(&self, room: ConversationId) -> Result<RoomPreview, ClientError> {
        match self.questions.ask(Question::PreviewRoom(room)).await? {
            Answer::RoomPreview(preview) => Ok(*preview),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Lists the members of a room, and who is invited.
    ///
    /// # Errors
    /// There is no such room for this user, no answer in time, or the client has ended.
    pub async fn room_members(&self, room: ConversationId) -> Result<Vec<Member>, ClientError> {
        let mut all = Vec::<Member>::new();
        let mut more = true;
        while more {
            let after = all.last().map(|member| member.user);
            match self.questions.ask(Question::Members { room, after }).await? {
                Answer::Members { mut members, more: is_followed } => {
                    more = is_followed && !members.is_empty();
                    all.append(&mut members);
                }
                _ => return Err(ClientError::Refused(Refusal::Protocol)),
            }
        }
        Ok(all)
    }

    /// Creates a room with this user as its owner. The room then appears as an event.
    ///
    /// # Errors
    /// The name or the topic is invalid, the name is taken, no answer in time, or the client has
    /// ended.
    pub async fn create_room(
        &self,
        name: &str,
        topic: &str,
        private: bool,
    ) -> Result<(), ClientError> {
        let action = RoomAction::Create { name: name.to_owned(), topic: topic.to_owned(), private };
        self.questions.change_room(ConversationId::default(), action).await
    }

    /// Joins a room by name, unless the user is in it already.
    ///
    /// # Errors
    /// There is no such room, it is private and the user was not invited, no answer in time, or the
    /// client has ended.
    pub async fn join_room(&self, name: &str) -> Result<ConversationId, ClientError> {
        if let Ok(name) = RoomName::fold(name) {
            // Messages to a room that the user has left must not overtake this join.
            self.shared.queue().forget(&name.to_string());
        }
        self.questions.join_room(name, None).await
    }

    /// Changes a room's settings or somebody's role. In [`RoomAction::SetRole`], the default
    /// [`UserId`] stands for this user.
    ///
    /// # Errors
    /// The user may not do that, no answer in time, or the client has ended.
    pub async fn change_room(
        &self,
        room: ConversationId,
        action: RoomAction,
    ) -> Result<(), ClientError> {
        self.questions.change_room(room, action).await
    }
}
