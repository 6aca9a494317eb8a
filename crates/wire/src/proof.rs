//! The bytes that devices and servers sign. A device proves that it holds its key, so that a stolen
//! token is not enough. Its cluster certifies the key for other clusters.

use super::message::{Challenge, DeviceCertificate};
use rustchat_chat::ids::{ClusterId, DeviceId, NodeId};

/// No other text that is signed with a device's key starts with this.
const LOGIN: &[u8] = b"rustchat device login 1";

/// The bytes that `device` signs for a login at a server of `cluster` that sent this challenge.
pub fn login(cluster: ClusterId, device: DeviceId, challenge: &Challenge) -> Vec<u8> {
    [LOGIN, &cluster.0, &device.0, challenge].concat()
}

/// See [`LOGIN`].
const OPERATOR_LOGIN: &[u8] = b"rustchat operator login 1";

/// Like [`login`], for the login of the device's user as an operator, or on a spare device.
pub fn operator_login(cluster: ClusterId, device: DeviceId, challenge: &Challenge) -> Vec<u8> {
    [OPERATOR_LOGIN, &cluster.0, &device.0, challenge].concat()
}

/// See [`LOGIN`].
const VISIT: &[u8] = b"rustchat device visit 1";
/// No other text that is signed with a server's key starts with this.
const CERTIFICATE: &[u8] = b"rustchat device certificate 1";

/// The bytes that a device of cluster `home` signs for a visit to `cluster`, whose server sent this
/// challenge.
pub fn visit(cluster: ClusterId, challenge: &Challenge, home: ClusterId) -> Vec<u8> {
    [VISIT, &cluster.0, challenge, &home.0].concat()
}

/// The bytes that a server signs to certify a device.
pub fn certificate(certificate: &DeviceCertificate) -> Vec<u8> {
    let user = certificate.user.cluster.0;
    let number = certificate.user.number.to_be_bytes();
    let until = certificate.until_ms.to_be_bytes();
    let parts: [&[u8]; 7] = [
        CERTIFICATE,
        &certificate.cluster.0,
        &user,
        &number,
        &certificate.device.0,
        &certificate.key,
        &until,
    ];
    parts.concat()
}

/// See [`CERTIFICATE`].
const SERVER_LOGIN: &[u8] = b"rustchat server login 1";

/// The bytes that a server signs to log in at the server `to` of its cluster, which sent this
/// challenge.
pub fn server_login(cluster: ClusterId, to: NodeId, challenge: &Challenge) -> Vec<u8> {
    [SERVER_LOGIN, &cluster.0, &to.0.to_be_bytes(), challenge].concat()
}
