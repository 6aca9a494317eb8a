//! Checks and shortens what an unknown cluster announces about itself, before it may enter the log.

use rustchat_chat::command::ObserveCluster;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::text::printable;
use rustchat_net::tls::Fingerprint;

/// The announcement of a cluster; `None` if the ID or the address is not valid.
pub fn announcement(
    cluster: ClusterId,
    name: &str,
    key: Fingerprint,
    address: &str,
) -> Option<ObserveCluster> {
    if cluster == ClusterId::default() || !is_address(address) {
        return None;
    }
    Some(ObserveCluster {
        cluster,
        name: clean_name(name),
        key: key.into(),
        address: address.to_owned(),
    })
}

/// Whether this is a `host:port` that may be connected to.
pub fn is_address(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    let digits = port.bytes().all(|b| b.is_ascii_digit());
    let is_port = digits && port.parse::<u16>().is_ok_and(|port| port > 0);
    let allowed = |b: u8| b.is_ascii_alphanumeric() || b"-._[]:%".contains(&b);
    let is_host = !host.is_empty() && host.len() <= limits::HOST_NAME && host.bytes().all(allowed);
    is_port && is_host
}

/// Makes a name safe for the log and for terminals, and shortens it.
fn clean_name(name: &str) -> String {
    let name = printable(name);
    let fits = |end: &usize| *end <= limits::ANNOUNCED_NAME;
    let ends = name.char_indices().map(|(at, c)| at + c.len_utf8());
    let end = ends.take_while(fits).last().unwrap_or(0);
    name.get(..end).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::scripts::seeds;
    use rustchat_wire::random;

    const KEY: [u8; 32] = [7; 32];

    #[test]
    fn an_address_is_a_host_and_a_port() {
        for good in ["10.0.0.1:7101", "chat.example:1", "[::1]:65535", "a-b.c:7101"] {
            assert!(is_address(good), "{good}");
        }
        let long = format!("{}:7101", "a".repeat(limits::HOST_NAME + 1));
        for bad in ["", "host", ":7101", "host:", "host:0", "host:65536", "host:+1", "a b:1", &long]
        {
            assert!(!is_address(bad), "{bad}");
        }
        assert!(!is_address("a\u{1b}[2J:7101") && !is_address("user@host:7101"));
    }

    #[test]
    fn untrusted_announcements_are_bounded() {
        seeds(300, |rng| {
            let name = random::text(rng).repeat(9);
            let address = random::text(rng);
            let address = format!("{address}:7101");
            let cluster = random::cluster(rng);
            let Some(observed) = announcement(cluster, &name, KEY.into(), &address) else {
                assert!(!is_address(&address) || cluster == ClusterId::default());
                return;
            };
            assert!(observed.name.len() <= limits::ANNOUNCED_NAME && observed.address == address);
        });
        let id = ClusterId([1; 16]);
        let observed = |name: &str| announcement(id, name, KEY.into(), "a:1").unwrap().name;
        assert_eq!(observed("east"), "east");
        assert_eq!(observed(&"é".repeat(100)).chars().count(), limits::ANNOUNCED_NAME / 2);
        assert!(!observed("a\u{1b}[2Jb\n").contains(['\u{1b}', '\n']));
        assert_eq!(
            announcement(ClusterId::default(), "east", KEY.into(), "a:1"),
            None,
            "no cluster yet"
        );
    }
}
