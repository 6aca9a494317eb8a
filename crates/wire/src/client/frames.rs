//! The payloads of frames. Decoded bodies share the payload, and a message of a newer protocol is
//! [`WireError::Unknown`].

use super::bounds::{CLIENT_BOUNDS, SERVER_BOUNDS};
use crate::message::{DeviceCertificate, NO_REQUEST, Reply, Request};
use crate::{WireError, convert, pb, value_limits};
use bytes::Bytes;
use rustchat_chat::files::FileRefusal;

pub fn encode_request(request: &Request) -> Bytes {
    convert::encode::<pb::ClientFrame>(request)
}

pub fn decode_request(payload: Bytes) -> Result<Request, WireError> {
    value_limits::check(&payload, CLIENT_BOUNDS)?;
    convert::decode::<pb::ClientFrame, _>(payload)
}

pub fn encode_reply(reply: &Reply) -> Bytes {
    convert::encode::<pb::ServerFrame>(reply)
}

pub fn decode_reply(payload: Bytes) -> Result<Reply, WireError> {
    value_limits::check(&payload, SERVER_BOUNDS)?;
    convert::decode::<pb::ServerFrame, _>(payload)
}

/// As a device stores it: in the reply that brought it.
pub fn encode_file_refusal(refusal: FileRefusal) -> Bytes {
    encode_reply(&Reply::UploadRefused { request: NO_REQUEST, refusal })
}

pub fn decode_file_refusal(stored: Bytes) -> Result<FileRefusal, WireError> {
    match decode_reply(stored)? {
        Reply::UploadRefused { refusal, .. } => Ok(refusal),
        _ => Err(WireError::Field("refusal")),
    }
}

impl DeviceCertificate {
    /// As a device stores it: in the reply that brought it.
    pub fn encode(&self) -> Bytes {
        encode_reply(&Reply::Certified { request: NO_REQUEST, certificate: self.clone() })
    }

    pub fn decode(stored: Bytes) -> Result<Self, WireError> {
        match decode_reply(stored)? {
            Reply::Certified { certificate, .. } => Ok(certificate),
            _ => Err(WireError::Field("certificate")),
        }
    }
}
