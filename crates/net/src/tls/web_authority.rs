//! A second authority, for browsers, which accept no Ed25519. People import it, so it is
//! constrained to the cluster's hosts: whoever steals its key cannot pose as any other site.

use super::authority::{AUTHORITY_DAYS, CERTIFICATE_TAG, KEY_TAG, failed, named};
use super::{KeysError, date, file};
use crate::keygen::new_web_key;
use pem::Pem;
use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, NameConstraints, SanType,
};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;
use std::time::SystemTime;
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::prelude::{FromDer, X509Certificate};

/// The certificate that people import.
pub const AUTHORITY_FILE: &str = "web-authority.crt";
/// The authority's key, which no server needs.
pub const KEY_FILE: &str = "web-authority.key";
/// Apple's systems refuse more than 825 days, the backdated one included.
const VALID_DAYS: u64 = 820;

/// A host name in lower case, or an IP address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Host {
    Name(String),
    Address(IpAddr),
}

/// The result of [`issue`].
#[derive(Debug)]
pub struct Issued {
    pub has_new_authority: bool,
    /// SHA-256 of the authority's certificate, as browsers show it.
    pub fingerprint: String,
    pub hosts: BTreeSet<Host>,
    /// Hosts that the authority is not allowed to certify.
    pub left_out: BTreeSet<Host>,
    pub last_valid_day: String,
}

impl Host {
    /// `None` if it is neither, or a name that begins with a wildcard or a dot.
    pub fn parse(text: &str) -> Option<Self> {
        if let Ok(address) = text.trim_matches(['[', ']']).parse() {
            return Some(Self::Address(address));
        }
        let name = text.trim_end_matches('.').to_ascii_lowercase();
        rustls::pki_types::DnsName::try_from(name.as_str()).is_ok().then_some(Self::Name(name))
    }

    fn of(name: &GeneralName<'_>) -> Option<Self> {
        match *name {
            GeneralName::DNSName(name) => Some(Self::Name(name.to_owned())),
            // In a constraint, the address is followed by its mask.
            GeneralName::IPAddress(bytes) if bytes.len() <= 8 => {
                Some(Self::Address((*bytes.first_chunk::<4>()?).into()))
            }
            GeneralName::IPAddress(bytes) => {
                Some(Self::Address((*bytes.first_chunk::<16>()?).into()))
            }
            _ => None,
        }
    }

    /// A constraint to a name also allows the names below it.
    fn allows(&self, host: &Self) -> bool {
        match (self, host) {
            (Self::Name(domain), Self::Name(name)) if name.ends_with(&format!(".{domain}")) => true,
            _ => self == host,
        }
    }
}

impl std::fmt::Display for Host {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Name(name) => name.fmt(f),
            Self::Address(address) => address.fmt(f),
        }
    }
}

/// Writes a new certificate for these hosts and those of the present one into `dir`. Makes the
/// authority if there is none, or with `replace`.
///
/// # Errors
/// [`KeysError::Missing`] if the authority's key was moved elsewhere; or a file cannot be used.
pub fn issue(
    dir: &Path,
    cluster: &str,
    mut hosts: BTreeSet<Host>,
    replace: bool,
    now: SystemTime,
) -> Result<Issued, KeysError> {
    file::make_dir(dir)?;
    let server_file = dir.join(file::WEB_FILE);
    let has_new_authority = replace || !(server_file.exists() || dir.join(AUTHORITY_FILE).exists());
    if let Ok(present) = file::part(&server_file, CERTIFICATE_TAG) {
        hosts.extend(hosts_in(&present));
    }
    if has_new_authority {
        make_authority(dir, cluster, &hosts, now)?;
    }
    let key = KeyPair::try_from(file::part(&dir.join(KEY_FILE), KEY_TAG)?).map_err(failed)?;
    let authority = file::part(&dir.join(AUTHORITY_FILE), CERTIFICATE_TAG)?;
    let allowed = hosts_in(&authority);
    let (hosts, left_out): (BTreeSet<_>, _) =
        hosts.into_iter().partition(|host| allowed.iter().any(|one| one.allows(host)));

    let issuer = Issuer::from_ca_cert_der(&authority.as_slice().into(), key).map_err(failed)?;
    let params = server_params(cluster, &hosts, now)?;
    let pair = new_web_key().map_err(failed)?;
    let certificate = params.signed_by(&pair, &issuer).map_err(failed)?;
    let digest = ring::digest::digest(&ring::digest::SHA256, &authority);
    let octets: Vec<_> = digest.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
    let chain = certificate.pem() + &pem::encode(&Pem::new(CERTIFICATE_TAG, authority));
    file::replace(&server_file, &(pair.serialize_pem() + &chain))?;
    let last_valid_day = date(params.not_after.unix_timestamp().unsigned_abs());
    Ok(Issued { has_new_authority, fingerprint: octets.join(":"), hosts, left_out, last_valid_day })
}

/// Whether the certificate in this PEM text is valid for `host`.
pub fn covers(pem: &[u8], host: &str) -> bool {
    let parts = pem::parse_many(pem).unwrap_or_default();
    let certificate = parts.iter().find(|part| part.tag() == CERTIFICATE_TAG);
    let hosts = certificate.map(|part| hosts_in(part.contents())).unwrap_or_default();
    Host::parse(host).is_some_and(|host| hosts.contains(&host))
}

fn make_authority(
    dir: &Path,
    cluster: &str,
    hosts: &BTreeSet<Host>,
    now: SystemTime,
) -> Result<(), KeysError> {
    let mut params = named(&format!("rustchat {cluster} for browsers"), now, AUTHORITY_DAYS);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.name_constraints = Some(constraints(hosts));
    let pair = new_web_key().map_err(failed)?;
    let certificate = params.self_signed(&pair).map_err(failed)?;
    // The certificate comes last, since it marks the authority as made.
    file::replace(&dir.join(KEY_FILE), &pair.serialize_pem())?;
    file::replace(&dir.join(AUTHORITY_FILE), &certificate.pem())
}

/// A kind of host that no constraint names would be allowed without limit (RFC 5280, 4.2.1.10).
fn constraints(hosts: &BTreeSet<Host>) -> NameConstraints {
    let subnet =
        |address, bits| GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, bits));
    let subtree = |host: &Host| match host {
        Host::Name(name) => GeneralSubtree::DnsName(name.clone()),
        Host::Address(address) => subnet(*address, if address.is_ipv4() { 32 } else { 128 }),
    };
    let mut permitted_subtrees: Vec<_> = hosts.iter().map(subtree).collect();
    let mut excluded_subtrees = Vec::new();
    if !hosts.iter().any(|host| matches!(host, Host::Name(_))) {
        permitted_subtrees.push(GeneralSubtree::DnsName("invalid".to_owned()));
    }
    if !hosts.iter().any(|host| matches!(host, Host::Address(_))) {
        let all = [Ipv4Addr::UNSPECIFIED.into(), Ipv6Addr::UNSPECIFIED.into()];
        excluded_subtrees.extend(all.map(|address| subnet(address, 0)));
    }
    NameConstraints { permitted_subtrees, excluded_subtrees }
}

fn server_params(
    cluster: &str,
    hosts: &BTreeSet<Host>,
    now: SystemTime,
) -> Result<CertificateParams, KeysError> {
    let mut params = named(&format!("rustchat {cluster}"), now, VALID_DAYS);
    for host in hosts {
        params.subject_alt_names.push(match host {
            Host::Name(name) => SanType::DnsName(name.as_str().try_into().map_err(failed)?),
            Host::Address(address) => SanType::IpAddress(*address),
        });
    }
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.use_authority_key_identifier_extension = true;
    Ok(params)
}

/// The hosts that a server's certificate is for, or to which an authority's is constrained.
fn hosts_in(certificate: &[u8]) -> Vec<Host> {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else { return Vec::new() };
    let mut names = Vec::new();
    for extension in certificate.extensions() {
        match extension.parsed_extension() {
            ParsedExtension::SubjectAlternativeName(all) => names.extend(&all.general_names),
            ParsedExtension::NameConstraints(all) => {
                names.extend(all.permitted_subtrees.iter().flatten().map(|tree| &tree.base));
            }
            _ => {}
        }
    }
    names.into_iter().filter_map(Host::of).collect()
}

#[cfg(test)]
mod tests;
