//! A user's operations on the client. Users know all rooms and messages here, also those that are
//! hidden from them, and often try what they may not do.

use super::arguments::{
    PASSWORD, WORDS, anybody, choose_privacy, name_at, new_room_name, other_name, text,
};
use crate::chance::{in_range, one_in, pick, random, scoped, weighted};
use crate::device::Device;
use crate::model::{Conversation, Destination, Kind, Message, Token};
use crate::observer::{self, message_id};
use crate::plan::UserOp;
use crate::reader::Reader;
use crate::world::World;
use rustchat_chat::command::{Attribute, RoomAction, RoomSetting, Target};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Notify, Pin, RoomRole, UnreadMark};
use rustchat_client_core::{
    Client, ClientError, FileError, NewPassword, Recipient, WaitingMessage, WaitingState,
    Withdrawal,
};
use std::fmt::Debug;

/// More rooms would leave too few messages in each.
const ROOMS: usize = 5;
/// In a seed with files, one of this many operations is about them.
const PER_FILE_OP: u32 = 6;

pub(super) struct User {
    pub world: &'static World,
    pub device: &'static Device,
    pub client: Client,
    pub reader: Reader,
}

/// Sends this many bytes at once to the user's own conversation, like a log piped to `--send`.
pub(crate) async fn pipe_log(
    world: &'static World,
    device: &'static Device,
    client: Client,
    bytes: usize,
) -> Option<()> {
    const LINE_BYTES: usize = 4096;
    let user = User { world, device, client, reader: device.reader(world) };
    let token = |_| user.token(Destination::Person(device.person));
    let tokens = Vec::from_iter((0..bytes / LINE_BYTES).map(token));
    let line = |token| Body::text(format!("{token} {} {}", WORDS[0], "x".repeat(LINE_BYTES)));
    let to = Recipient::Named(name_at(world, user.reader.site, device.person));
    user.client.write_many(to, tokens.iter().map(line).collect()).await.ok()?;
    device.unsent.borrow_mut().extend(tokens);
    Some(())
}

pub(super) async fn operate(world: &'static World, device: &'static Device, client: Client) {
    let user = User { world, device, client, reader: device.reader(world) };
    let name = |kind, op: &dyn Debug| format!("{} {kind}:{op:?}", device.label());
    let (op, result) = match weighted(&world.plan.file_ops) {
        Some(op) if one_in(if user.owes_bulk() { 2 } else { PER_FILE_OP }) => {
            (format!("{op:?}"), scoped(&name("file", &op), user.on_files(op)).await)
        }
        _ if world.push_service.is_some() && one_in(2) => {
            let op = weighted(&world.plan.push_ops).unwrap();
            let result = scoped(&name("push", &op), user.on_push(op)).await;
            (format!("{op:?}"), result.map(|result| Ok(result?)))
        }
        _ => {
            let op = weighted(&world.plan.user_ops).unwrap();
            let result = scoped(&name("user", &op), user.perform(op)).await;
            (format!("{op:?}"), result.map(|result| Ok(result?)))
        }
    };
    if let Some(Err(error)) = result {
        note!("{}: {op}: {error}", device.label());
        let breach = FileError::Client(ClientError::Refused(Refusal::Protocol));
        ensure!(error != breach, "{op} breaks the protocol");
    }
}

impl User {
    /// `None` if there is nothing to do it to.
    async fn perform(&self, op: UserOp) -> Option<Result<(), ClientError>> {
        let Self { world, device, client, reader } = self;
        match op {
            UserOp::Write => return Some(self.write(1).await),
            UserOp::WriteMany => return Some(self.write(in_range(2..30)).await),
            UserOp::Reply | UserOp::Edit | UserOp::Delete | UserOp::React => {
                return self.refer(op, |message| message.kind == Kind::Text).await;
            }
            UserOp::Withdraw => self.withdraw(pick(client.waiting())?).await?,
            UserOp::Retry => {
                let failed = client
                    .waiting()
                    .into_iter()
                    .filter(|it| matches!(it.state, WaitingState::Failed(_)));
                let message = pick(failed)?;
                let token = observer::token_of(&message.body);
                // After a restore, a message that has failed may have arrived all the same.
                if token.is_some_and(|token| world.model.borrow().is_accounted_for(token)) {
                    return None;
                }
                world.model.borrow_mut().retried.extend(token);
                return Some(client.retry(message.id).await.map(drop));
            }
            UserOp::Mark => {
                let message = self.message(|_| true)?;
                let seq = Seq(message.seq);
                client.mark(ConversationId(message.conversation), seq, seq);
            }
            UserOp::OpenMentions => return self.switch_mention_all().await,
            UserOp::MarkUnread | UserOp::Favourite | UserOp::Pin | UserOp::Profile => {
                let attribute = self.attribute(op)?;
                note!("{} sets {attribute:?}", device.label());
                return Some(client.set_attribute(attribute).await);
            }
            UserOp::CatchUp => {
                let message = self.message(|message| message.kind == Kind::Text)?;
                let id = ConversationId(message.conversation);
                let runs = match in_range(0..3) {
                    0 => client.mentions(20).await,
                    1 => client.pins(id).await,
                    _ => client.thread(id, message_id(message.id)).await.map(|it| it.runs),
                };
                self.check_texts("catching up", &runs.ok()?);
            }
            UserOp::Typing => client.writing(ConversationId(self.conversation(|_| true)?)),
            UserOp::History => {
                let Message { conversation, seq, .. } = self.message(|_| true)?;
                let from = seq.saturating_sub(in_range(0..40)).max(1);
                return Some(
                    reader.history(client, conversation, from, seq, one_in(2)).await.map(drop),
                );
            }
            UserOp::Quote => {
                let message = self.message(|message| message.kind == Kind::Text)?;
                let id = ConversationId(message.conversation);
                let runs = client.message_with_changes(id, message_id(message.id)).await.ok()?;
                self.check_texts("quote", &runs);
            }
            UserOp::Search => drop(reader.search(client, pick(WORDS)?).await),
            UserOp::Export => drop(reader.export(client, self.named().0).await),
            UserOp::CreateRoom => {
                if world.model.borrow().at(reader.site).rooms().count() >= ROOMS && !one_in(10) {
                    return None;
                }
                let name = new_room_name(world, reader.site);
                return Some(client.create_room(&name, "", one_in(2)).await);
            }
            UserOp::Join => {
                let (_, name) =
                    self.room(|it| !it.has_member(device.person) || it.is_copy(), true)?;
                return Some(client.join_room(&format!("#{name}")).await.map(drop));
            }
            UserOp::Leave
            | UserOp::Invite
            | UserOp::InviteCluster
            | UserOp::SetRole
            | UserOp::Kick
            | UserOp::Voice
            | UserOp::Notify
            | UserOp::Privacy
            | UserOp::RenameRoom
            | UserOp::SetRoom => {
                let moderates =
                    |it: &Conversation| it.room.iter().any(|it| it.may_moderate(device.person));
                let (id, name) = self.room(|it| op == UserOp::Leave || moderates(it), false)?;
                let action = self.room_action(op, &name).await?;
                note!("{} asks in #{name}: {action:?}", device.label());
                return Some(client.change_room(ConversationId(id), action).await);
            }
            UserOp::Reconnect => client.reconnect().await,
            UserOp::Restart => device.restart.notify_one(),
            UserOp::RevokeDevice if one_in(4) => {
                let revoked = pick(client.devices().await.ok()?)?.id;
                world.model.borrow_mut().disturbed.insert(device.person);
                return Some(client.revoke(revoked).await);
            }
            UserOp::ChangePassword if one_in(4) => {
                world.model.borrow_mut().disturbed.insert(device.person);
                let password = || PASSWORD.to_owned();
                let change =
                    NewPassword { old: password(), new: password(), keep_devices: one_in(2) };
                return Some(client.change_password(change).await);
            }
            // They are rare, because they excuse a client that gives up.
            UserOp::RevokeDevice | UserOp::ChangePassword => {}
        }
        None
    }

    pub(super) async fn withdraw(&self, message: WaitingMessage) -> Option<()> {
        let unsent = &self.device.unsent;
        let token = observer::token_of(&message.body)?;
        // The process may end before it has the answer.
        let was_unsent = unsent.borrow_mut().remove(&token);
        match self.client.withdraw(message.id).await.ok()? {
            Withdrawal::Withdrawn(_) => note!("{} withdraws {token}", self.device.label()),
            Withdrawal::TooLate => unsent.borrow_mut().extend(was_unsent.then_some(token)),
        }
        Some(())
    }

    fn check_texts(&self, path: &str, runs: &[Run]) {
        if !self.reader.is_outdated() {
            let messages = runs.iter().flat_map(observer::messages);
            messages.for_each(|message| self.reader.check_text(path, &message.text));
        }
    }

    fn attribute(&self, op: UserOp) -> Option<Attribute> {
        if op == UserOp::Profile {
            let text = if one_in(3) { String::new() } else { random::<u16>().to_string() };
            let name = Attribute::DeviceName { device: self.client.device(), name: text.clone() };
            return pick([Attribute::FullName(text.clone()), Attribute::Away(text), name]);
        }
        let message = self.message(|message| message.kind == Kind::Text)?;
        let room = ConversationId(message.conversation);
        let seq = Seq(message.seq);
        let on = !one_in(4);
        Some(match op {
            UserOp::Pin => {
                Attribute::Pin { room, pin: Pin { message: message_id(message.id), seq }, on }
            }
            UserOp::Favourite => Attribute::Favourite { conversation: room, on },
            _ => Attribute::UnreadMark(UnreadMark {
                conversation: room,
                first: seq,
                count: on.into(),
            }),
        })
    }

    async fn switch_mention_all(&self) -> Option<Result<(), ClientError>> {
        let room = ConversationId(self.message(|message| message.kind == Kind::Text)?.conversation);
        let setting = RoomSetting::Switch(Switch::MentionAll, !one_in(4));
        let listed = self.client.rooms("").await.ok()?.into_iter().find(|it| it.id == room)?;
        let action = RoomAction::Set { setting, version: listed.room?.version };
        note!("{} asks in c{}: {action:?}", self.device.label(), room.0);
        Some(self.client.change_room(room, action).await)
    }

    async fn room_action(&self, op: UserOp, room: &str) -> Option<RoomAction> {
        let site = self.reader.site;
        let look_up = async |name: String| Some(self.client.lookup(&name).await.ok()?.user);
        let other = || look_up(name_at(self.world, site, anybody(self.world, site)));
        let setting = match op {
            UserOp::Leave => {
                return Some(RoomAction::SetRole { user: UserId::default(), role: RoomRole::None });
            }
            UserOp::Invite => {
                return Some(RoomAction::SetRole { user: other().await?, role: RoomRole::Invited });
            }
            UserOp::InviteCluster if self.world.is_linked.get() => {
                let role = if one_in(4) { RoomRole::None } else { RoomRole::Invited };
                return Some(RoomAction::SetRole {
                    user: look_up(format!("*@{}", pick(self.world.clusters_besides(site))?.site))
                        .await?,
                    role,
                });
            }
            UserOp::SetRole => {
                use RoomRole::{Banned, Member, Moderator, Owner};
                let role = pick([Banned, RoomRole::None, Member, Moderator, Owner])?;
                return Some(RoomAction::SetRole { user: other().await?, role });
            }
            UserOp::Kick => {
                return Some(RoomAction::Remove { user: other().await?, reason: "bye".to_owned() });
            }
            UserOp::Voice => {
                return Some(RoomAction::SetVoice { user: other().await?, on: one_in(2) });
            }
            UserOp::Notify => {
                return Some(RoomAction::SetNotify(pick([Notify::All, Notify::Nothing])?));
            }
            UserOp::Privacy if one_in(3) => RoomSetting::Switch(Switch::SharedHistory, one_in(2)),
            UserOp::Privacy => {
                RoomSetting::Switch(Switch::Private, choose_privacy(self.world, room))
            }
            UserOp::RenameRoom => RoomSetting::Name(other_name(self.world, room)),
            UserOp::SetRoom => pick([
                RoomSetting::Topic(format!("topic {}", random::<u8>())),
                RoomSetting::Switch(Switch::Moderated, one_in(3)),
                RoomSetting::Switch(Switch::OpenTopic, one_in(2)),
            ])?,
            _ => return None,
        };
        let listed = self.client.rooms(room).await.ok()?.into_iter().find(|it| it.title == room)?;
        Some(RoomAction::Set { setting, version: listed.room?.version })
    }

    /// Mostly one that is wanted and that the user is in, sometimes any.
    fn conversation(&self, is_wanted: impl Fn(&Conversation) -> bool) -> Option<u64> {
        let model = self.world.model.borrow();
        let is_any = one_in(8);
        let all = model.at(self.reader.site).conversations.iter();
        let is_own = |it: &Conversation| it.has_member(self.device.person);
        pick(all.filter(|(_, it)| is_any || (is_own(it) && is_wanted(it)))).map(|(id, _)| *id)
    }

    /// The ID and name of a room that is mostly wanted. The user need not be in a `foreign` one.
    fn room(
        &self,
        is_wanted: impl Fn(&Conversation) -> bool,
        is_foreign: bool,
    ) -> Option<(u64, String)> {
        let model = self.world.model.borrow();
        let history = model.at(self.reader.site);
        let rooms = history.rooms().filter(|(id, room)| {
            let is_near = is_foreign || room.has(self.device.person);
            one_in(10) || (is_near && is_wanted(&history.conversations[id]))
        });
        pick(rooms).map(|(id, room)| (id, room.name.clone()))
    }

    pub(super) fn message(&self, is_wanted: impl Fn(&Message) -> bool) -> Option<Message> {
        let id = self.conversation(|it| it.messages.iter().any(&is_wanted))?;
        let model = self.world.model.borrow();
        let messages = model.at(self.reader.site).conversations[&id].messages.iter();
        let recent = if one_in(2) { 3 } else { usize::MAX };
        pick(messages.rev().filter(|message| is_wanted(message)).take(recent)).cloned()
    }

    /// A room or a person, by name.
    fn named(&self) -> (String, Destination) {
        let site = self.reader.site;
        if !one_in(3)
            && let Some((_, name)) = self.room(|_| true, false)
            && let Some(number) = crate::model::room_number(&name)
        {
            return (format!("#{name}"), Destination::Room(number));
        }
        let person = anybody(self.world, site);
        (name_at(self.world, site, person), Destination::Person(person))
    }

    /// Mostly one of the user's conversations.
    pub(super) fn recipient(&self) -> (Recipient, Destination) {
        match self.conversation(|_| true) {
            Some(id) if !one_in(3) => (by_id(id), Destination::Conversation(id)),
            _ => {
                let (name, destination) = self.named();
                (Recipient::Named(name), destination)
            }
        }
    }

    async fn write(&self, count: usize) -> Result<(), ClientError> {
        let (to, destination) = self.recipient();
        let tokens: Vec<Token> = (0..count).map(|_| self.token(destination)).collect();
        let bodies =
            tokens.iter().map(|token| Body::text(text(self.world, self.reader.site, *token)));
        note!("{} writes {} and {} more to {to:?}", self.device.label(), tokens[0], count - 1);
        self.client.write_many(to, bodies.collect()).await?;
        self.device.unsent.borrow_mut().extend(tokens);
        Ok(())
    }

    pub(super) async fn refer(
        &self,
        op: UserOp,
        is_wanted: impl Fn(&Message) -> bool,
    ) -> Option<Result<(), ClientError>> {
        let is_any = one_in(6);
        let needs_own = matches!(op, UserOp::Edit | UserOp::Delete);
        let is_usual =
            |it: &Message| is_wanted(it) && (!needs_own || it.sender == Some(self.device.person));
        let target = self.message(|message| is_any || is_usual(message))?;
        let conversation =
            if one_in(20) { self.conversation(|_| true)? } else { target.conversation };
        let token = self.token(Destination::Conversation(conversation));
        let text = text(self.world, self.reader.site, token);
        let id = message_id(target.id);
        let body = match op {
            UserOp::Reply => Body::reply(text, id),
            UserOp::Edit => Body::edit(text, id),
            UserOp::React => Body::reaction(token.to_string(), id),
            _ => Body::deletion(id),
        };
        note!("{}: {op:?} {token} in c{conversation} of {target:?}", self.device.label());
        Some(self.client.write(by_id(conversation), body).await.map(drop))
    }

    pub(super) fn token(&self, to: Destination) -> Token {
        let Reader { site, person, floor, .. } = self.reader;
        self.world.model.borrow_mut().write(site, Some(person), to, floor)
    }
}

pub(super) const fn by_id(conversation: u64) -> Recipient {
    Recipient::Known(Target::Conversation(ConversationId(conversation)))
}
