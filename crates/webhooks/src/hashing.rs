//! The hashes from which deduplication keys are made.

/// A hash that is stable across servers and versions.
pub fn hash(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(&(part.as_ref().len() as u64).to_le_bytes()).update(part.as_ref());
    }
    let mut first = [0; 8];
    hasher.finalize_xof().fill(&mut first);
    u64::from_le_bytes(first)
}

/// A hash of hashes.
pub(super) fn combine(hashes: impl IntoIterator<Item = u64>) -> u64 {
    hash(hashes.into_iter().map(u64::to_le_bytes))
}

/// A hash of hashes whose order means nothing.
pub(super) fn combine_unordered(hashes: impl Iterator<Item = u64>) -> u64 {
    let mut hashes: Vec<_> = hashes.collect();
    hashes.sort_unstable();
    combine(hashes)
}
