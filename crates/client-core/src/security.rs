//! Which clusters a client trusts. The client remembers the keys of clusters, as ssh remembers host
//! keys.
//!
//! `<state>/clusters.json` has one entry for each cluster that was ever used from this machine.

use super::ClientError;
use rustchat_chat::ids::ClusterId;
use rustchat_net::tls::Fingerprint;
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// A cluster whose key is remembered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyPin {
    /// ID of the cluster, in hexadecimal.
    pub cluster: String,
    pub name: String,
    /// Fingerprint of the cluster's certificate authority.
    pub key: Fingerprint,
}

/// The clusters whose keys are remembered.
#[derive(Clone, Debug, Default)]
pub struct Pins {
    file: Option<PathBuf>,
    pins: Vec<KeyPin>,
}

impl Pins {
    /// Loads the keys from a state directory. Without one, keys are forgotten when the process
    /// ends.
    ///
    /// # Errors
    /// The file exists but cannot be read. No cluster is trusted then.
    pub fn load(state: Option<&Path>) -> Result<Self, ClientError> {
        let Some(state) = state else { return Ok(Self::default()) };
        let file = state.join("clusters.json");
        let wrong = |why: String| ClientError::State(format!("{}: {why}", file.display()));
        let pins = match fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|why| wrong(why.to_string()))?,
            Err(why) if why.kind() == ErrorKind::NotFound => Vec::new(),
            Err(why) => return Err(wrong(why.to_string())),
        };
        Ok(Self { file: Some(file), pins })
    }

    /// All remembered clusters.
    pub fn all(&self) -> &[KeyPin] {
        &self.pins
    }

    /// The remembered key of this cluster.
    pub fn of(&self, cluster: ClusterId) -> Option<Fingerprint> {
        let id = cluster.to_string();
        self.pins.iter().find(|pin| pin.cluster == id).map(|pin| pin.key)
    }

    /// Returns the remembered key of a cluster with this ID or name if `key` is a different one.
    /// `None` if `key` is right, or if no such cluster is known.
    pub fn instead_of(
        &self,
        cluster: ClusterId,
        name: &str,
        key: Option<Fingerprint>,
    ) -> Option<Fingerprint> {
        if let Some(pinned) = self.of(cluster) {
            return Some(pinned).filter(|pinned| Some(*pinned) != key);
        }
        let mut named = self.named(name);
        let first = named.next()?;
        let right = Some(first) == key || named.any(|other| Some(other) == key);
        (!right).then_some(first)
    }

    /// The keys of all clusters with this name.
    pub fn named(&self, name: &str) -> impl Iterator<Item = Fingerprint> {
        self.pins.iter().filter(move |pin| pin.name == name).map(|pin| pin.key)
    }

    /// True if some cluster has this key.
    pub fn has(&self, key: Fingerprint) -> bool {
        self.pins.iter().any(|pin| pin.key == key)
    }

    /// Remembers the key of a cluster. A key that is already known does not change.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn add(&mut self, cluster: ClusterId, name: &str, key: Fingerprint) -> io::Result<()> {
        let pin = KeyPin { cluster: cluster.to_string(), name: name.to_owned(), key };
        let Some(file) = &self.file else {
            if self.of(cluster).is_none() {
                self.pins.push(pin);
            }
            return Ok(());
        };
        // Another process may have changed the file.
        let state = file.parent().unwrap_or(Path::new("."));
        self.pins = Self::load(Some(state)).map_err(io::Error::other)?.pins;
        match self.pins.iter_mut().find(|saved| saved.cluster == pin.cluster) {
            Some(saved) if saved.name == pin.name => return Ok(()),
            Some(saved) => saved.name = pin.name,
            None => self.pins.push(pin),
        }
        self.save()
    }

    /// Forgets the clusters with this name, ID or key, and returns how many there were.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget(&mut self, which: &str) -> io::Result<usize> {
        let before = self.pins.len();
        self.pins.retain(|pin| {
            pin.name != which && pin.cluster != which && pin.key.to_string() != which
        });
        self.save()?;
        Ok(before - self.pins.len())
    }

    fn save(&self) -> io::Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        super::device::write_json(file, &self.pins)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(n: u8) -> Fingerprint {
        Fingerprint::of_key(&[n; 32])
    }

    #[test]
    fn a_key_once_remembered_stays_until_it_is_forgotten() {
        let dir = tempfile::tempdir().unwrap();
        let west = ClusterId([1; 16]);
        let east = ClusterId([2; 16]);
        let mut pins = Pins::load(Some(dir.path())).unwrap();
        pins.add(west, "west", key(1)).unwrap();
        let mut other = Pins::load(Some(dir.path())).unwrap();
        other.add(east, "east", key(2)).unwrap();
        pins.add(west, "west", key(3)).unwrap();
        let mut pins = Pins::load(Some(dir.path())).unwrap();
        assert_eq!((pins.of(west), pins.of(east)), (Some(key(1)), Some(key(2))));
        let new = ClusterId([3; 16]);
        for (id, name, shown, expected) in [
            (west, "west", Some(1), None),
            (west, "other", Some(3), Some(1)),
            (west, "west", None, Some(1)),
            // A known name under another ID still needs the known key.
            (new, "west", Some(3), Some(1)),
            (new, "west", None, Some(1)),
            (new, "west", Some(1), None),
            (new, "north", Some(3), None),
        ] {
            let instead = pins.instead_of(id, name, shown.map(key));
            assert_eq!(instead, expected.map(key), "{name} {shown:?}");
        }
        assert!(pins.has(key(2)) && !pins.has(key(3)));
        assert_eq!(pins.forget("west").unwrap(), 1);
        assert_eq!(Pins::load(Some(dir.path())).unwrap().of(west), None);
        std::fs::write(dir.path().join("clusters.json"), "[{").unwrap();
        assert!(Pins::load(Some(dir.path())).is_err(), "a damaged file trusts nobody");
    }
}
