//! The frames of a session that are newer than version 0.2.0.

use super::{Output, Session};
use crate::feeds::{FeedTracker, Feeds};
use crate::requests::{Answer, Reply};
use rustchat_wire::additions::Notice;

impl Session {
    /// Asks servers for details and the directory, and puts them into `feeds`.
    #[must_use]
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
            Notice::Uploaded { .. } | Notice::UploadRefused { .. } | Notice::File { .. } => {}
        }
    }

    fn on_added_answer(&mut self, request: u32, answer: Answer) {
        if let Some(Reply::To(handle, result)) = self.requests.answered(request, answer) {
            self.out.push_back(Output::Reply(handle, result));
        }
    }

    /// Sends what the feeds need on this connection.
    pub(super) fn subscribe(&mut self) {
        if let Some(feeds) = &mut self.feeds {
            self.requests.added.extend(feeds.requests(self.features));
        }
    }
}
