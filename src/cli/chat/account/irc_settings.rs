//! The settings for common IRC clients, ready to paste.

use rustchat_wire::message::{IrcServer, host_port};

const PINNED: &str = "Each server shows its own certificate. The settings pin them, and stop \
working when they are renewed.\nHalloy and Goguma need a public one: an administrator can set \
tls_cert and tls_key.";

pub(super) struct IrcSettings<'a> {
    /// For clients that take only one server.
    pub first: &'a IrcServer,
    pub servers: &'a [IrcServer],
    pub user: &'a str,
    pub token: &'a str,
}

/// The hash of the certificate to pin, in hexadecimal.
pub(super) fn fingerprint(server: &IrcServer, separator: &str) -> Option<String> {
    let bytes: Vec<_> = server.fingerprint.iter().map(|byte| hex::encode_upper([*byte])).collect();
    (!bytes.is_empty()).then(|| bytes.join(separator))
}

impl IrcSettings<'_> {
    pub(super) fn text(&self) -> String {
        let mut parts = vec![self.weechat(), self.irssi(), self.halloy(), self.others()];
        parts.extend(fingerprint(self.first, "").map(|_| PINNED.to_owned()));
        parts.join("\n\n")
    }

    fn weechat(&self) -> String {
        let Self { first, servers, user, token } = self;
        // WeeChat has one setting for the TLS of all addresses.
        let kind = |server: &IrcServer| (server.tls, server.fingerprint.is_empty());
        let alike = || servers.iter().filter(|server| kind(server) == kind(first));
        let addresses: Vec<_> = alike().map(|it| format!("{}/{}", it.host, it.port)).collect();
        let pins: Vec<_> = alike().filter_map(|server| fingerprint(server, "")).collect();
        let tls = match (first.tls, pins.is_empty()) {
            (false, _) => "-notls".to_owned(),
            (true, true) => "-tls".to_owned(),
            (true, false) => format!("-tls -tls_fingerprint={}", pins.join(",")),
        };
        format!(
            "WeeChat (before version 4, write ssl for tls):\n  \
             /server add rustchat {} {tls} -autoconnect -nicks={user} -sasl_mechanism=plain \
             -sasl_username={user} -sasl_password={token}\n  /connect rustchat",
            addresses.join(","),
        )
    }

    fn irssi(&self) -> String {
        let Self { servers, user, token, .. } = self;
        let line = |server: &IrcServer| {
            let tls = match fingerprint(server, ":") {
                Some(hash) => format!("-tls -notls_verify -tls_pinned_cert {hash}"),
                None => (if server.tls { "-tls -tls_verify" } else { "-notls" }).to_owned(),
            };
            format!("  /server add -network rustchat {tls} {} {}\n", server.host, server.port)
        };
        format!(
            "Irssi:\n  /network add -nick {user} -sasl_mechanism PLAIN -sasl_username {user} \
             -sasl_password {token} rustchat\n{}  /connect rustchat",
            servers.iter().map(line).collect::<String>(),
        )
    }

    fn halloy(&self) -> String {
        let Self { first: IrcServer { host, port, tls, .. }, user, token, .. } = self;
        format!(
            "Halloy, in config.toml:\n  [servers.rustchat]\n  nickname = {user:?}\n  \
             server = {host:?}\n  port = {port}\n  use_tls = {tls}\n  \
             sasl.plain.username = {user:?}\n  sasl.plain.password = {token:?}"
        )
    }

    fn others(&self) -> String {
        let Self { servers, user, token, .. } = self;
        let line = |server: &IrcServer| {
            let scheme = if server.tls { "ircs" } else { "irc+insecure" };
            format!("  Server    {scheme}://{}\n", host_port(&server.host, server.port))
        };
        format!(
            "Goguma, and any other client (SASL PLAIN, or as the server password):\n\
             {}  Nickname  {user}\n  Password  {token}",
            servers.iter().map(line).collect::<String>(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_server_is_pinned_by_its_own_certificate() {
        let server = |host: &str, port, byte| IrcServer {
            host: host.to_owned(),
            port,
            tls: true,
            fingerprint: vec![byte; 2],
        };
        let servers = [server("one", 6697, 0xaa), server("two", 7000, 0xbb)];
        let text =
            IrcSettings { first: &servers[0], servers: &servers, user: "u", token: "t" }.text();
        for part in [
            " one/6697,two/7000 -tls -tls_fingerprint=AAAA,BBBB ",
            "-tls_pinned_cert AA:AA one 6697\n",
            "-tls_pinned_cert BB:BB two 7000\n",
            "ircs://two:7000\n",
        ] {
            assert!(text.contains(part), "{text}");
        }
    }
}
