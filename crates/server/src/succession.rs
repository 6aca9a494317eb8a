//! Distinguishes the two kinds of restored clusters: a successor replaces the original cluster, a
//! copy runs beside it. The administrator decides at the restore. The cluster ID records the
//! decision, so that every server knows it without an entry in the state or log.
//!
//! The second half of a copy's ID is a hash of its first half. All other IDs are random.

use rustchat_chat::ids::ClusterId;
use rustchat_wire::message::ServerFeatures;

const HALF: usize = 8;

/// The ID of a cluster that replaces the original one.
pub fn successor() -> ClusterId {
    ClusterId(rand::random())
}

/// The ID of a copy.
pub fn copy() -> ClusterId {
    let mut id: [u8; 16] = rand::random();
    let (first, second) = id.split_at_mut(HALF);
    second.copy_from_slice(&mark(first));
    ClusterId(id)
}

/// Whether the cluster is a copy. A copy never offers itself to clients or other clusters.
pub fn is_copy(cluster: ClusterId) -> bool {
    let (first, second) = cluster.0.split_at(HALF);
    second == mark(first)
}

/// The feature flags that a restored cluster sends in its welcome. `former` are its earlier IDs.
pub(crate) fn features(cluster: ClusterId, former: &[ClusterId]) -> ServerFeatures {
    match (former, is_copy(cluster)) {
        (_, true) => ServerFeatures::COPIES,
        ([], false) => ServerFeatures::empty(),
        (_, false) => ServerFeatures::SUCCEEDS,
    }
}

fn mark(first: &[u8]) -> [u8; HALF] {
    let mut mark = [0; HALF];
    let hash = blake3::derive_key("rustchat 2026 copy of a cluster", first);
    mark.iter_mut().zip(hash).for_each(|(to, from)| *to = from);
    mark
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_copies_are_copies() {
        let old = ClusterId([7; 16]);
        for _ in 0..1000 {
            assert!(is_copy(copy()) && !is_copy(successor()));
        }
        assert_ne!(copy(), copy());
        assert_eq!(features(copy(), &[old]), ServerFeatures::COPIES);
        assert_eq!(features(successor(), &[old]), ServerFeatures::SUCCEEDS);
        assert_eq!(features(old, &[]), ServerFeatures::empty(), "founded, not restored");
    }
}
