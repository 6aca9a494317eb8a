//! A session's uploads.

use super::phase::Account;
use super::{Output, Query, Session};
use rustchat_chat::command::Command;
use rustchat_chat::files::{FileCommand, UploadId};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::UploadPart;

impl Session {
    pub(super) fn on_upload(&mut self, own: Account, part: UploadPart) {
        let request = part.request;
        if self.is_read_only {
            return self.refuse(request, Refusal::NoMajority, self.waiting_for());
        }
        let query = Query::Upload { user: own.user, by: own.session(), part: Box::new(part) };
        self.request(request, query);
    }

    pub(super) fn on_cancel_upload(&mut self, own: Account, upload: UploadId) {
        if self.context.state.read(|r| r.state.uploaded(own.device, upload)).is_some() {
            let cancel = FileCommand::Cancel { by: own.session(), upload };
            self.out.push(Output::Submit(Command::Files(cancel)));
        }
    }
}
