//! The frames of a session that are newer than version 0.2.0.

use super::{Output, Session};
use crate::feeds::{FeedTracker, Feeds};
use crate::requests::{Answer, Reply};
use rustchat_chat::files::UploadId;
use rustchat_chat::limits;
use rustchat_wire::additions::{Notice, Request};
use rustchat_wire::files::HAS_FILES;

impl Session {
    /// Asks servers for details and the directory, and puts them into `feeds`.
    pub(crate) fn feeding(mut self, feeds: Feeds, device_name: Option<String>) -> Self {
        self.feeds = Some(FeedTracker::new(feeds, device_name));
        self
    }

    pub(crate) fn on_notice(&mut self, now: u64, notice: Notice) {
        self.keepalive.heard(now);
        let Some(feeds) = &mut self.feeds else { return };
        match notice {
            Notice::Details(details) => feeds.on_details(details),
            Notice::People { people, complete_ms } => feeds.on_people(people, complete_ms),
            Notice::DeviceNames { request, devices } => {
                self.on_added_answer(request, Answer::DeviceNames(devices));
            }
            Notice::IrcServers { request, servers, unknown } => {
                self.on_added_answer(request, Answer::IrcServers { servers, unknown });
            }
            Notice::WebUrls { request, urls, .. } => {
                self.on_added_answer(request, Answer::WebUrls(urls));
            }
            Notice::Uploaded { request, stored } => {
                self.on_added_answer(request, Answer::Uploaded(Ok(stored)));
            }
            Notice::UploadRefused { request, refusal } => {
                self.on_added_answer(request, Answer::Uploaded(Err(refusal)));
            }
            Notice::File { request, part } => self.on_added_answer(request, Answer::File(part)),
        }
    }

    fn on_added_answer(&mut self, request: u32, answer: Answer) {
        if let Some(Reply::To(handle, result)) = self.requests.answered(request, answer) {
            self.out.push_back(Output::Reply(handle, result));
        }
    }

    /// Frees the space of an upload, as soon as a server can do that. If the request is lost, the
    /// upload expires.
    pub(crate) fn cancel_upload(&mut self, upload: UploadId) {
        if self.cancelled_uploads.len() < limits::DEVICE_UPLOADS {
            self.cancelled_uploads.push(upload);
        }
        self.send_cancellations();
    }

    pub(super) fn send_cancellations(&mut self) {
        if self.takes_messages() && self.features & HAS_FILES != 0 {
            self.requests.added.extend(self.cancelled_uploads.drain(..).map(Request::CancelUpload));
        }
    }

    /// Sends what the feeds need on this connection.
    pub(super) fn subscribe(&mut self) {
        if let Some(feeds) = &mut self.feeds {
            self.requests.added.extend(feeds.requests(self.features));
        }
    }
}
