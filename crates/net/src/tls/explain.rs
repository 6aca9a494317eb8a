//! Explains TLS errors that people would not understand.

use rustls::AlertDescription;
use std::io;

/// The same error, in plain words if a client has connected to the port for servers.
pub fn explained(error: io::Error) -> io::Error {
    let cause = error.get_ref().and_then(|e| e.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::AlertReceived(AlertDescription::CertificateRequired)) => {
            let text = "this is the port for the other servers; clients use the one called \
                        `client` in nodes.conf, by default 7101";
            io::Error::new(error.kind(), text)
        }
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_for_servers_is_named() {
        let alert = rustls::Error::AlertReceived(AlertDescription::CertificateRequired);
        let text = explained(io::Error::other(alert)).to_string();
        assert!(text.contains("port for the other servers"), "{text}");
        assert_eq!(explained(io::Error::other("else")).to_string(), "else");
    }
}
