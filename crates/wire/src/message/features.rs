//! The features that clients and servers announce to each other. Unknown bits are kept.

bitflags::bitflags! {
    /// The features in a client's hello.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct ClientFeatures: u64 {
        const ROOMS = 2;
        /// Edits, deletions and reactions. Other clients get them as texts.
        const EDITS = 4;
        /// It wants presence updates.
        const PRESENCE = 8;
        /// It knows the refusals about disabled accounts, quotas and missing history.
        const ACCOUNTS = 16;
        const WARNINGS = 32;
        /// It asks for a read-only session if the server has no leader.
        const READ_ONLY = 64;
        /// It wants the details of its conversations.
        const DETAILS = 128;
        /// Another cluster wants all former IDs in the welcome.
        const ALL_FORMER_IDS = 256;
        /// It wants urgent messages in the details, and knows their refusals and those of push.
        const PUSH = 512;
        /// It sets `must_page` on explicitly urgent messages.
        const MUST_PAGE = 1024;
        /// It reads the rooms to which the user is invited, and offers to invite those whom a
        /// mention did not reach.
        const INVITATIONS = 2048;
        /// It wants the newest messages first, so the server may skip a backlog.
        const NEWEST_FIRST = 4096;
        /// It reads public rooms without joining them.
        const PUBLIC_ROOMS = 8192;
        /// It knows the refusals about second factors, and can enrol during a login.
        const SECOND_FACTOR = 16384;
        /// It wants to be told of new devices and of changes to the second factor.
        const SECURITY_FEED = 32768;
    }

    /// The features in a server's welcome.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct ServerFeatures: u64 {
        /// It issues certificates for devices.
        const CERTIFIES = 1;
        /// The cluster was restored from a backup and replaces its former clusters, as its
        /// administrator decided.
        const SUCCEEDS = 2;
        /// The cluster is a copy of the one that was backed up. Clients stay with the original.
        const COPIES = 4;
        /// It knows the requests about rooms, but refuses them until all servers are upgraded.
        const ROOMS = 8;
        /// The cluster accepts edits, deletions and reactions, because all servers are upgraded.
        const EDITS = 16;
        const SEARCH = 32;
        const PRESENCE = 64;
        /// Tokens for IRC.
        const TOKENS = 128;
        /// This session is read-only, and the server's state may be behind.
        const READ_ONLY = 256;
        /// Also details, the directory, the names of devices and the list of IRC servers.
        const ATTRIBUTES = 512;
        const FILES = 1024;
        /// It names the URLs of the page, and accepts device links.
        const WEB = 2048;
        /// Parts of files may be smaller than a chunk, and those of an upload may be pipelined.
        const FILE_PIECES = 4096;
        /// The servers are at several sites, so a client should look for a near one.
        const FAR_APART = 8192;
        /// `Resume` and requests may follow a login without waiting for its answer.
        const EARLY_RESUME = 16384;
        /// It also makes device links.
        const FAVOURITES = 32768;
        /// The cluster supports urgent messages and subscriptions. Push itself may be off.
        const PUSH = 65536;
        /// The cluster supports metadata, teams, taking, drill codes, mute and "away until".
        const PAGING = 131_072;
        /// The cluster supports threads, groups, seen and resolved mentions, and reading invitees.
        const THREADS = 262_144;
        /// Searches for whole words, with exclusions and in public rooms, and previews of rooms.
        const FULL_SEARCH = 524_288;
        /// The cluster supports second factors, and records which device added which.
        const SECOND_FACTOR = 1_048_576;
    }
}
