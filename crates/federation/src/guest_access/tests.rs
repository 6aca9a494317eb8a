//! Valid and invalid credentials of guests.

use super::*;
use crate::LocalIdentity;
use async_trait::async_trait;
use bytes::Bytes;
use rand::RngExt;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{DeviceId, NodeId};
use rustchat_chat::links::{LinkFeatures, LinkNumber, Trust};
use rustchat_chat::name::UserName;
use rustchat_chat::scripts::seeds;
use rustchat_client_core::key::DeviceKey;
use rustchat_net::tls::{Authority, NodeKeys, VALID_DAYS};
use std::sync::Arc;
use tokio::sync::watch;

const WEST: ClusterId = ClusterId([1; 16]);
const EAST: ClusterId = ClusterId([2; 16]);
const BOB: UserId = UserId { cluster: EAST, number: 7 };
const CHALLENGE: Challenge = [9; 32];

/// West, which knows one other cluster.
struct West(Link);

#[async_trait]
impl LocalCluster for West {
    fn identity(&self) -> Option<LocalIdentity> {
        Some(LocalIdentity {
            cluster: WEST,
            name: "west".to_owned(),
            generation: 1,
            node_id: NodeId(1),
            features: LinkFeatures::empty(),
        })
    }
    fn keys(&self) -> Option<Arc<NodeKeys>> {
        None
    }
    fn link(&self, cluster: ClusterId) -> Option<Link> {
        Some(self.0.clone()).filter(|link| link.is(cluster))
    }
    fn user(&self, _: &UserName) -> Option<(UserId, UserName)> {
        None
    }
    fn is_user(&self, _: UserId) -> bool {
        false
    }
    async fn exports(&self, _: LinkNumber, _: u64, _: usize) -> Option<Vec<(u64, Bytes)>> {
        None
    }
    async fn catch_up(&self) -> bool {
        false
    }
    fn propose(&self, _: &Command) -> bool {
        false
    }
    fn changed(&self) -> watch::Receiver<u64> {
        watch::channel(0).1
    }
}

fn node(authority: &Authority, node_id: NodeId) -> NodeKeys {
    let text = authority.node(node_id, rustchat_os::clock::system_time(), VALID_DAYS).unwrap();
    NodeKeys::parse(&text, node_id).unwrap()
}

fn ms(time: SystemTime) -> u64 {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_millis().try_into().unwrap()
}

/// East, with a device of its user bob.
struct East {
    authority: Authority,
    own: DeviceKey,
}

impl East {
    fn new() -> Self {
        let authority = Authority::make("east", rustchat_os::clock::system_time()).unwrap();
        Self { authority, own: DeviceKey::generate().unwrap() }
    }

    fn west(&self, trust: Trust) -> West {
        let key = self.authority.fingerprint().into();
        West(Link { number: LinkNumber(1), cluster: EAST, key, trust, ..Link::default() })
    }

    fn certificate(&self) -> DeviceCertificate {
        let until_ms = ms(rustchat_os::clock::system_time() + limits::CERTIFICATE_TIME);
        self.signed(DeviceCertificate {
            cluster: EAST,
            user: BOB,
            device: DeviceId([3; 16]),
            key: self.own.public(),
            until_ms,
            node_id: NodeId(2),
            signature: Bytes::new(),
        })
    }

    fn signed(&self, certificate: DeviceCertificate) -> DeviceCertificate {
        signed_by(&self.authority, certificate)
    }
}

fn signed_by(authority: &Authority, certificate: DeviceCertificate) -> DeviceCertificate {
    let signature =
        node(authority, certificate.node_id).hint.sign(&proof::certificate(&certificate));
    DeviceCertificate { signature: Bytes::copy_from_slice(&signature), ..certificate }
}

fn judged(
    west: &West,
    certificate: &DeviceCertificate,
    signature: &[u8],
) -> Result<(), GuestError> {
    let credentials = GuestCredentials { certificate, signature };
    verify_guest(west, credentials, &CHALLENGE, rustchat_os::clock::system_time()).map(drop)
}

#[test]
fn a_device_that_its_trusted_cluster_vouches_for_is_let_in() {
    let east = East::new();
    let signature = east.own.sign_visit(WEST, &CHALLENGE, EAST);
    let certificate = east.certificate();
    assert_eq!(judged(&east.west(Trust::Trusted), &certificate, &signature), Ok(()));
    for trust in [Trust::Seen, Trust::Distrusted] {
        assert_eq!(judged(&east.west(trust), &certificate, &signature), Err(GuestError::NotLinked));
    }
    let other = DeviceCertificate { cluster: ClusterId([4; 16]), ..certificate };
    let other = east.signed(other);
    assert_eq!(judged(&east.west(Trust::Trusted), &other, &signature), Err(GuestError::NotLinked));
}

#[test]
fn a_certificate_of_anybody_else_or_anything_else_lets_nobody_in() {
    let east = East::new();
    let west = east.west(Trust::Trusted);
    let signature = east.own.sign_visit(WEST, &CHALLENGE, EAST);
    let certificate = east.certificate();
    let unproven = |certificate: &DeviceCertificate, what: &str| {
        let judged = judged(&west, certificate, &signature);
        assert!(matches!(judged, Err(GuestError::Unproven(_))), "{what}: {judged:?}");
    };
    let rogue = Authority::make("east", rustchat_os::clock::system_time()).unwrap();
    unproven(&signed_by(&rogue, certificate.clone()), "signed by another cluster's node");
    let user = UserId { number: 8, ..BOB };
    unproven(&DeviceCertificate { user, ..certificate.clone() }, "for another user");
    let device = DeviceId([5; 16]);
    unproven(&DeviceCertificate { device, ..certificate.clone() }, "for another device");
    let key = DeviceKey::generate().unwrap().public();
    unproven(&DeviceCertificate { key, ..certificate.clone() }, "with another key");
    unproven(&east.signed(DeviceCertificate { key, ..certificate.clone() }), "of another device");
    unproven(&DeviceCertificate { until_ms: u64::MAX, ..certificate.clone() }, "for longer");
    unproven(&DeviceCertificate { node_id: NodeId(3), ..certificate.clone() }, "by another server");
    // East cannot vouch for a user of another cluster.
    let user = UserId { cluster: WEST, number: 1 };
    let foreign = east.signed(DeviceCertificate { user, ..certificate.clone() });
    assert_eq!(judged(&west, &foreign, &signature), Err(GuestError::NotLinked));
    let until_ms = ms(rustchat_os::clock::system_time()) - 1;
    let expired = east.signed(DeviceCertificate { until_ms, ..certificate });
    assert_eq!(judged(&west, &expired, &signature), Err(GuestError::Expired));
}

#[test]
fn a_visit_is_for_one_connection_to_one_cluster() {
    let east = East::new();
    let west = east.west(Trust::Trusted);
    let certificate = east.certificate();
    let other = DeviceKey::generate().unwrap();
    let wrong = [
        ("replayed on another connection", east.own.sign_visit(WEST, &[8; 32], EAST)),
        ("made for another cluster", east.own.sign_visit(EAST, &CHALLENGE, EAST)),
        ("of another home", east.own.sign_visit(WEST, &CHALLENGE, WEST)),
        ("a login", east.own.sign(WEST, DeviceId([3; 16]), &CHALLENGE)),
        ("by another device", other.sign_visit(WEST, &CHALLENGE, EAST)),
        ("none", Bytes::new()),
    ];
    for (what, signature) in wrong {
        let judged = judged(&west, &certificate, &signature);
        assert_eq!(
            judged,
            Err(GuestError::Unproven("it does not have the certificate's key")),
            "{what}"
        );
    }
}

#[test]
fn every_flipped_bit_of_a_proof_is_detected() {
    let east = East::new();
    let west = east.west(Trust::Trusted);
    let certificate = east.certificate();
    let signature = east.own.sign_visit(WEST, &CHALLENGE, EAST);
    seeds(300, |rng| {
        let mut of_cluster = certificate.signature.to_vec();
        let mut visit = signature.to_vec();
        let all = if rng.random() { &mut of_cluster } else { &mut visit };
        let at = rng.random_range(0..all.len());
        all[at] ^= 1 << rng.random_range(0..8);
        let certificate = DeviceCertificate { signature: of_cluster.into(), ..certificate.clone() };
        let judged = judged(&west, &certificate, &visit);
        assert!(matches!(judged, Err(GuestError::Unproven(_))), "{judged:?}");
    });
}
