//! The settings for common IRC clients, ready to paste.

use rustchat_wire::message::{IrcAccess, host_port};

const PINNED: &str = "This server shows its own certificate. The settings pin it, and stop working \
when it is renewed.\nHalloy and Goguma need a public one: an administrator can set tls_cert and tls_key.";

pub(super) struct Settings<'a> {
    pub access: &'a IrcAccess,
    pub user: &'a str,
    pub token: &'a str,
}

impl Settings<'_> {
    pub(super) fn text(&self) -> String {
        let mut parts = vec![self.weechat(), self.irssi(), self.halloy(), self.others()];
        parts.extend(self.fingerprint("").map(|_| PINNED.to_owned()));
        parts.join("\n\n")
    }

    /// The hash of the certificate to pin, in hexadecimal.
    pub(super) fn fingerprint(&self, separator: &str) -> Option<String> {
        let bytes: Vec<_> =
            self.access.fingerprint.iter().map(|byte| hex::encode_upper([*byte])).collect();
        (!bytes.is_empty()).then(|| bytes.join(separator))
    }

    fn host(&self) -> &str {
        self.access.hosts.first().map_or("", String::as_str)
    }

    fn weechat(&self) -> String {
        let Self { access: IrcAccess { hosts, port, tls, .. }, user, token } = self;
        let addresses: Vec<_> = hosts.iter().map(|host| format!("{host}/{port}")).collect();
        let pin = self.fingerprint("").map(|hash| format!(" -tls_fingerprint={hash}"));
        format!(
            "WeeChat (before version 4, write ssl for tls):\n  \
             /server add rustchat {} {}{} -autoconnect -nicks={user} -sasl_mechanism=plain \
             -sasl_username={user} -sasl_password={token}\n  /connect rustchat",
            addresses.join(","),
            if *tls { "-tls" } else { "-notls" },
            pin.unwrap_or_default(),
        )
    }

    fn irssi(&self) -> String {
        let Self { access: IrcAccess { hosts, port, tls, .. }, user, token } = self;
        let tls = match self.fingerprint(":") {
            Some(hash) => format!("-tls -notls_verify -tls_pinned_cert {hash}"),
            None => (if *tls { "-tls -tls_verify" } else { "-notls" }).to_owned(),
        };
        let server =
            |host: &String| format!("  /server add -network rustchat {tls} {host} {port}\n");
        format!(
            "Irssi:\n  /network add -nick {user} -sasl_mechanism PLAIN -sasl_username {user} \
             -sasl_password {token} rustchat\n{}  /connect rustchat",
            hosts.iter().map(server).collect::<String>(),
        )
    }

    fn halloy(&self) -> String {
        let Self { access: IrcAccess { port, tls, .. }, user, token } = self;
        format!(
            "Halloy, in config.toml:\n  [servers.rustchat]\n  nickname = {user:?}\n  server = {:?}\n  \
             port = {port}\n  use_tls = {tls}\n  sasl.plain.username = {user:?}\n  \
             sasl.plain.password = {token:?}",
            self.host(),
        )
    }

    fn others(&self) -> String {
        let Self { access: IrcAccess { port, tls, .. }, user, token } = self;
        format!(
            "Goguma, and any other client (SASL PLAIN, or as the server password):\n  \
             Server    {}://{}\n  Nickname  {user}\n  Password  {token}",
            if *tls { "ircs" } else { "irc+insecure" },
            host_port(self.host(), *port),
        )
    }
}
