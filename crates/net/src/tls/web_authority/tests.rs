//! Certificates for browsers, as a verifier judges them.

use super::*;
use crate::tls::PROVIDER;
use rustchat_os::clock::system_time;
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::UnixTime;

fn hosts(all: &[&str]) -> BTreeSet<Host> {
    all.iter().map(|host| Host::parse(host).unwrap()).collect()
}

fn authority(dir: &Path) -> Vec<u8> {
    file::part(&dir.join(AUTHORITY_FILE), CERTIFICATE_TAG).unwrap()
}

fn is_trusted(dir: &Path, certificate: &[u8], host: &str) -> bool {
    let mut roots = RootCertStore::empty();
    roots.add(authority(dir).into()).unwrap();
    let verifier = WebPkiServerVerifier::builder_with_provider(roots.into(), PROVIDER.clone());
    let now = system_time().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    let now = UnixTime::since_unix_epoch(now);
    let host = host.try_into().unwrap();
    verifier.build().unwrap().verify_server_cert(&certificate.into(), &[], &host, &[], now).is_ok()
}

#[test]
fn a_stolen_key_certifies_no_other_host() {
    for own in ["chat.example", "10.0.0.1", "fd00::1"] {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        issue(dir, "west", hosts(&[own]), false, system_time()).unwrap();
        let key = KeyPair::try_from(file::part(&dir.join(KEY_FILE), KEY_TAG).unwrap()).unwrap();
        let issuer = Issuer::from_ca_cert_der(&authority(dir).into(), key).unwrap();
        for host in [own, "bank.example", "mychat.example", "10.0.0.2", "fd00::2"] {
            let params = server_params("west", &hosts(&[host]), system_time()).unwrap();
            let forged = params.signed_by(&new_web_key().unwrap(), &issuer).unwrap();
            assert_eq!(is_trusted(dir, forged.der(), host), host == own, "{host} by {own}");
        }
    }
}

#[test]
fn a_renewal_keeps_the_authority_and_the_hosts() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    let issue = |all, replace| issue(dir, "west", hosts(all), replace, system_time());
    let first = issue(&["Chat.Example", "10.0.0.1"], false).unwrap();
    let second = issue(&["four.chat.example", "10.0.0.4"], false).unwrap();
    assert!(first.has_new_authority && !second.has_new_authority);
    assert_eq!(second.fingerprint, first.fingerprint);
    assert_eq!(second.left_out, hosts(&["10.0.0.4"]));
    let certificate = file::part(&dir.join(file::WEB_FILE), CERTIFICATE_TAG).unwrap();
    for host in ["chat.example", "four.chat.example", "10.0.0.1"] {
        assert!(is_trusted(dir, &certificate, host), "{host}");
    }

    std::fs::remove_file(dir.join(KEY_FILE)).unwrap();
    assert!(matches!(issue(&["10.0.0.1"], false), Err(KeysError::Missing(_))));
    let third = issue(&["10.0.0.4"], true).unwrap();
    assert!(third.fingerprint != first.fingerprint && third.left_out.is_empty());
    assert_eq!(third.hosts.len(), 4);
}

#[test]
fn only_names_and_addresses_are_hosts() {
    for text in ["", "*.example", ".example", "https://chat.example", "chat.example:443", "a b"] {
        assert_eq!(Host::parse(text), None, "{text}");
    }
}
