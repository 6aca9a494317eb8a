//! A session's side of the frames that released clients do not know: attributes, the details of
//! conversations, the directory, and files.

use super::phase::{Account, Phase};
use super::{Output, Query, Session};
use rustchat_chat::command::{Attribute, Command, Requester, SessionRef, SetAttribute};
use rustchat_chat::files::{FileCommand, UploadId};
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_chat::state::{Device, SAFEGUARDS_FORMAT};
use rustchat_wire::additions::{Details, Notice, Person, Request};
use rustchat_wire::client::encode_notice;
use rustchat_wire::files::UploadPart;
use rustchat_wire::message::{ConversationInfo, PresenceNews, ServerMsg};
use std::collections::BTreeSet;
use std::ops::Bound;
use tokio::time::Instant;

/// What a client has subscribed to.
#[derive(Debug, Default)]
pub(super) struct Feeds {
    /// The conversations whose last sent details were not empty; `None` if the client wants none.
    pub detailed: Option<BTreeSet<ConversationId>>,
    directory: Option<DirectoryFeed>,
    has_suggested_name: bool,
}

#[derive(Clone, Copy, Debug)]
struct DirectoryFeed {
    /// The client has all changes up to this log time.
    since_ms: u64,
    scan: Option<Scan>,
}

/// A pass over the users, a frame at a time. Changes during it arrive as events.
#[derive(Clone, Copy, Debug)]
struct Scan {
    after: Bound<UserId>,
    /// Log time at its start; 0 in a format that does not record when entries change.
    began_ms: u64,
}

impl Session {
    pub(crate) fn on_request(&mut self, request: Request, now: Instant) {
        let own = match (&self.phase, &request) {
            (_, Request::Pair(pairing)) => return self.on_pair(pairing.clone()),
            (Phase::Live(live), _) => live.account,
            _ => return self.reject("this message is not allowed at this point"),
        };
        match request {
            Request::SetAttribute { request, attribute } => {
                self.on_set_attribute(own, request, attribute, now);
            }
            Request::SuggestDeviceName(name) => self.on_suggested_name(own, name),
            Request::DeviceNames { request } => self.on_device_names(own, request),
            Request::IrcServers { request } => self.request(request, Query::IrcServers { request }),
            Request::WebUrls { request } => self.request(request, Query::WebUrls { request }),
            Request::Pair(_) => {}
            Request::Upload(part) => self.on_upload(own, part),
            Request::CancelUpload(upload) => self.on_cancel_upload(own, upload),
            Request::File { request, range } => {
                self.request(request, Query::File { request, user: own.user, range });
            }
            Request::WatchPeople { since_ms } => {
                self.feeds.directory = Some(DirectoryFeed { since_ms, scan: None });
                self.out.push(Output::WatchPeople);
                self.scan_directory();
            }
        }
    }

    fn attribute_command(&mut self, own: Account, attribute: Attribute) -> SetAttribute {
        let by = Requester::User { user: own.user, by: session_of(own) };
        SetAttribute { by, change: ChangeId(self.unique()), attribute }
    }

    fn on_upload(&mut self, own: Account, part: UploadPart) {
        let request = part.request;
        if self.is_read_only {
            return self.refuse(request, Refusal::Overloaded, self.waiting_for());
        }
        let query = Query::Upload { user: own.user, by: session_of(own), part: Box::new(part) };
        self.request(request, query);
    }

    fn on_cancel_upload(&mut self, own: Account, upload: UploadId) {
        if self.context.state.read(|r| r.state.uploaded(own.device, upload)).is_some() {
            let cancel = FileCommand::Cancel { by: session_of(own), upload };
            self.out.push(Output::Submit(Command::Files(cancel)));
        }
    }

    fn on_set_attribute(&mut self, own: Account, request: u32, attribute: Attribute, now: Instant) {
        let is_known = self.context.state.read(|r| r.state.check_safeguards_format());
        if let Err(refusal) = is_known.and_then(|()| attribute.check()) {
            return self.refuse(request, refusal, "");
        }
        if self.admit(request) {
            let command = self.attribute_command(own, attribute);
            self.propose_change(request, command.change, Command::SetAttribute(command), now);
        }
    }

    /// Submitted once in a session. If it is lost, the next login repeats it.
    fn on_suggested_name(&mut self, own: Account, name: String) {
        let is_unnamed = self.context.state.read(|r| {
            r.state.check_safeguards_format().is_ok()
                && r.state.device(own.device).is_some_and(|known| name_of(known).is_empty())
        });
        let attribute = Attribute::DeviceName { device: own.device, name };
        let is_valid = attribute.check().is_ok();
        if is_unnamed && is_valid && !std::mem::replace(&mut self.feeds.has_suggested_name, true) {
            let command = self.attribute_command(own, attribute);
            self.out.push(Output::Submit(Command::SetAttribute(command)));
        }
    }

    fn on_device_names(&mut self, own: Account, request: u32) {
        if request == 0 {
            return self.reject("request numbers start at 1");
        }
        let devices = self.context.state.read(|r| {
            let listed = super::account::listed_devices(&r.state, own.user).into_iter();
            let named = listed.filter(|known| !name_of(known).is_empty());
            named.map(|known| (known.row.id, name_of(known).to_owned())).collect()
        });
        self.notify(&Notice::DeviceNames { request, devices });
    }

    /// Describes conversations, each after its details.
    pub(super) fn send_conversations(&mut self, infos: Vec<ConversationInfo>) {
        self.add_presence_of_members(&infos);
        infos.iter().for_each(|info| self.send_details(info.id));
        self.send(ServerMsg::Conversations(infos));
    }

    pub(super) fn send_details(&mut self, id: ConversationId) {
        let (Some(own), Some(detailed)) = (self.phase.account(), &mut self.feeds.detailed) else {
            return;
        };
        let details = self.context.state.read(|r| Details::of(&r.state, own.user, id));
        if details.is_empty() {
            if !detailed.remove(&id) {
                return;
            }
        } else {
            detailed.insert(id);
        }
        self.notify(&Notice::Details(details));
    }

    pub(super) fn on_person_changed(&mut self, user: UserId) {
        // An IRC connection gets these events without the directory.
        if self.feeds.directory.is_none() {
            return;
        }
        let people = self.context.state.read(|r| r.state.user(user).map(Person::of));
        self.notify(&Notice::People { people: people.into_iter().collect(), complete_ms: None });
    }

    /// Begins a pass over the directory, if the client has subscribed to it.
    pub(super) fn scan_directory(&mut self) {
        let Some(feed) = &mut self.feeds.directory else { return };
        let began_ms = self.context.state.read(|r| {
            let meta = r.state.meta();
            if meta.format >= SAFEGUARDS_FORMAT { meta.last_at_ms } else { 0 }
        });
        feed.scan = Some(Scan { after: Bound::Unbounded, began_ms });
    }

    /// Sends the next part of the directory, and who in it is online. Returns false if none is due.
    pub(super) fn advance_directory(&mut self) -> bool {
        let Some(feed) = &mut self.feeds.directory else { return false };
        let Some(scan) = feed.scan else { return false };
        let (users, people, last) = self.context.state.read(|r| {
            let page: Vec<&User> =
                r.state.users_after(scan.after).take(limits::DIRECTORY_PAGE).collect();
            let local = || page.iter().filter(|user| r.state.is_local(user.id));
            let is_new =
                |user: &&&User| feed.since_ms == 0 || user.profile.changed_at_ms > feed.since_ms;
            let users: Vec<UserId> = local().map(|user| user.id).collect();
            let people: Vec<Person> = local().filter(is_new).map(|user| Person::of(user)).collect();
            (users, people, page.get(limits::DIRECTORY_PAGE - 1).map(|user| user.id))
        });
        feed.scan = last.map(|last| Scan { after: Bound::Excluded(last), ..scan });
        let complete_ms = last.is_none().then_some(scan.began_ms);
        feed.since_ms = complete_ms.unwrap_or(feed.since_ms);
        if complete_ms.is_some() || !people.is_empty() {
            self.notify(&Notice::People { people, complete_ms });
        }
        let own = self.phase.account().map(|own| own.user);
        let mut users = self.context.presence.look_up(users.into_iter());
        users.retain(|user, online| *online && Some(*user) != own);
        self.presence.add(PresenceNews { users, ..PresenceNews::default() });
        true
    }

    fn notify(&mut self, notice: &Notice) {
        self.out.push(Output::Encoded(encode_notice(notice)));
    }
}

const fn session_of(own: Account) -> SessionRef {
    SessionRef { device: own.device, epoch: own.epoch }
}

/// The name of a device, or else the label of its token.
fn name_of(device: &Device) -> &str {
    if device.row.name.is_empty() { device.row.label() } else { &device.row.name }
}
