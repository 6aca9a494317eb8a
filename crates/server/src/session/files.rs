//! A session's uploads.

use super::phase::Account;
use super::{Output, Query, Session};
use rustchat_chat::command::Command;
use rustchat_chat::files::{FileCommand, UploadId};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::UploadPart;
use rustchat_wire::message::Reply;

impl Session {
    pub(super) fn on_upload(&mut self, own: Account, mut part: UploadPart) {
        let request = part.request;
        if self.is_read_only {
            return self.refuse(request, Refusal::NoMajority, self.waiting_for());
        }
        // A part without bytes always begins the upload.
        part.pipelined &= !part.data.is_empty();
        if part.pipelined
            && let Err(refusal) = self.pieces.collect(&mut part)
        {
            return self.send(Reply::UploadRefused { request, refusal: refusal.into() });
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
