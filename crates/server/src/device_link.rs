//! Makes the links that log one browser in, for `rustchat devices add` and for the page.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::secret::Secret;
use rustchat_wire::message::NewToken;
use rustchat_wire::web::{DeviceLink, LinkSecret, link_hash};

/// The name of the device until its link is used.
const LABEL: &str = "unused link";

pub struct NewLink {
    pub device: DeviceId,
    pub secret: LinkSecret,
}

impl NewLink {
    /// The link works once the cluster has this token.
    pub fn token(&self) -> NewToken {
        let token_hash = link_hash(&self.secret);
        NewToken {
            device: self.device,
            token_hash,
            label: LABEL.to_owned(),
            no_replay: false,
            code: Secret::default(),
        }
    }

    pub fn url(&self, page: &str) -> String {
        let code = BASE64_URL_SAFE_NO_PAD.encode([&self.device.0[..], &self.secret].concat());
        format!("{page}/#device={code}")
    }

    pub(crate) fn answer(&self, request: u32, page: &str) -> DeviceLink {
        let link = self.url(page);
        let (qr_width, qr) = crate::qr::modules(&link);
        DeviceLink {
            request,
            link,
            device: self.device,
            valid_ms: u32::try_from(limits::DEVICE_LINK_TIME.as_millis()).unwrap_or(u32::MAX),
            qr_width,
            qr,
        }
    }
}
