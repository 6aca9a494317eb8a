//! Where the servers of a cluster store their data. The same scenarios run over every store.

use super::cluster::{Cluster, Setup};
use crate::support::mongod::fresh_database;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stores {
    /// Each server has a data directory.
    #[default]
    Embedded,
    /// Each server has a database of its own.
    Mongo,
    /// The first server has a database, the others have data directories.
    Mixed,
}

impl Stores {
    pub fn setup(self) -> Setup {
        Cluster::setup().kept_in(self)
    }

    /// Creates `n` servers, but starts none.
    pub fn of(self, n: u32) -> Cluster {
        self.setup().of(n)
    }

    /// Creates and starts `n` servers. They may not have a leader yet.
    pub fn start(self, n: u32) -> Cluster {
        self.setup().start(n)
    }

    /// An empty database for this server, if it is to have one.
    pub fn fresh(self, node_id: u32) -> Option<String> {
        let has_database = match self {
            Self::Embedded => false,
            Self::Mongo => true,
            Self::Mixed => node_id == 1,
        };
        has_database.then(|| fresh_database(&format!("it_{node_id}")))
    }
}

/// Turns each scenario into one test per store. Its attributes are for the embedded store.
macro_rules! over_every_store {
    ($($(#[$mark:meta])* $scenario:ident),* $(,)?) => {
        mod embedded {
            $(#[test]
            $(#[$mark])*
            fn $scenario() { super::$scenario(crate::harness::Stores::Embedded) })*
        }
        #[cfg(feature = "mongodb")]
        mod mongodb {
            $(#[test]
            #[ignore = "needs a MongoDB server: tests/all"]
            fn $scenario() { super::$scenario(crate::harness::Stores::Mongo) })*
        }
    };
}
pub(crate) use over_every_store;
