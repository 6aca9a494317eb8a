//! Keeps the secrets in database and proxy URLs out of errors, logs and listings. A URL is shown
//! only as far as it is certain which of its parts are secret.

/// Stands for what is left out.
pub const HIDDEN: &str = "…";

/// MongoDB's options whose values are secret.
const SECRET_OPTIONS: &str = "authmechanismproperties proxypassword tlscertificatekeyfilepassword";
/// Its options whose values are names or paths, which may contain `@`.
const TEXT_OPTIONS: &str = "appname authsource proxyusername readpreferencetags replicaset \
    srvservicename tlscafile tlscertificatekeyfile";
/// Its other options.
const PLAIN_OPTIONS: &str = "authmechanism compressors connecttimeoutms directconnection \
    enableoverloadretargeting heartbeatfrequencyms journal loadbalanced localthresholdms \
    maxadaptiveretries maxconnecting maxidletimems maxpoolsize maxstalenessseconds minpoolsize \
    proxyhost proxyport readconcernlevel readpreference retryreads retrywrites \
    servermonitoringmode serverselectiontimeoutms sockettimeoutms srvmaxhosts ssl tls \
    tlsallowinvalidcertificates tlsinsecure uuidrepresentation w waitqueuetimeoutms wtimeoutms \
    zlibcompressionlevel";

/// The URL without its secrets. `None` if their bounds are uncertain, as when a password has a `?`
/// that is not percent-encoded. The driver would take parts of such a password for a port or an
/// option, and quote them in its errors.
pub fn masked(url: &str) -> Option<String> {
    let (scheme, rest) = split_scheme(url)?;
    let (location, options) = rest.split_once('?').map_or((rest, None), |(l, o)| (l, Some(o)));
    let (login, address) = match location.rsplit_once('@') {
        Some((_, address)) => (format!("{HIDDEN}@"), address),
        None => (String::new(), location),
    };
    let (hosts, database) = address.split_once('/').unwrap_or((address, ""));
    if !hosts.split(',').all(is_host) || (database.contains('&') && database.contains('=')) {
        return None;
    }
    let options = match options {
        Some(options) => format!("?{}", masked_options(options)?),
        None => String::new(),
    };
    Some(format!("{scheme}://{login}{address}{options}"))
}

/// Whether this is a URL as it is printed, with a secret left out.
pub(crate) fn is_masked(url: &str) -> bool {
    url.contains(HIDDEN) && masked(url).as_deref() == Some(url)
}

fn split_scheme(url: &str) -> Option<(&str, &str)> {
    let is_of_scheme = |c: char| c.is_ascii_alphanumeric() || c == '+';
    url.split_once("://").filter(|(scheme, _)| scheme.chars().all(is_of_scheme))
}

/// Whether the text is a name or an IP address, with or without a port.
fn is_host(text: &str) -> bool {
    let after_ipv6 = text.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    let rest = after_ipv6.map_or(text, |(_, rest)| rest);
    rest.split_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_ok())
}

fn masked_options(options: &str) -> Option<String> {
    let mut shown = Vec::new();
    let mut follows_secret = false;
    for option in options.split('&') {
        let (key, value) = option.split_once('=').unwrap_or((option, ""));
        let is_in = |names: &str| names.split(' ').any(|name| name.eq_ignore_ascii_case(key));
        let is_secret = is_in(SECRET_OPTIONS);
        let is_text = is_in(TEXT_OPTIONS);
        let is_public = is_text || is_in(PLAIN_OPTIONS);
        let is_known = option.is_empty() || (option.contains('=') && (is_public || is_secret));
        let may_end_password = option.contains('@') && !(is_text || is_secret);
        let may_continue_secret = follows_secret && !is_known;
        // The driver quotes a property that has no name.
        let is_quoted = is_in("authmechanismproperties")
            && value != HIDDEN
            && !value.split(',').all(|property| property.contains(':'));
        if may_end_password || may_continue_secret || is_quoted {
            return None;
        }
        follows_secret |= is_secret;
        // An unknown option may be a secret one that is misspelled.
        let is_shown = is_public || value.is_empty();
        shown.push(if is_shown { option.to_owned() } else { format!("{key}={HIDDEN}") });
    }
    Some(shown.join("&"))
}

/// As much as can be shown of a text that was given as a URL, valid or not.
pub fn shown(url: &str) -> String {
    masked(url).unwrap_or_else(|| match split_scheme(url) {
        Some((scheme, _)) => format!("{scheme}://{HIDDEN}"),
        None if url.contains([':', '@', '=']) => HIDDEN.to_owned(),
        None => url.to_owned(),
    })
}

/// A line without the secrets of the MongoDB and proxy URLs in it, for texts that may quote one by
/// accident: it was given in the wrong place, or an earlier release logged it.
pub fn hidden_in(line: &str) -> String {
    without_proxy_logins(&without_database_secrets(line))
}

fn without_proxy_logins(line: &str) -> String {
    let Some((before, rest)) = line.split_once("http://") else { return line.to_owned() };
    let (url, after) = rest.split_at(rest.find(' ').unwrap_or(rest.len()));
    let url = url.rsplit_once('@').map_or(url.to_owned(), |(_, host)| format!("{HIDDEN}@{host}"));
    format!("{before}http://{url}{}", without_proxy_logins(after))
}

fn without_database_secrets(line: &str) -> String {
    let Some(start) = ["mongodb://", "mongodb+srv://"].iter().filter_map(|s| line.find(s)).min()
    else {
        return line.to_owned();
    };
    let (before, rest) = line.split_at(start);
    // A password may contain spaces and quotes, so the URL reaches at least to the last `@`.
    let (login, address) = rest.split_at(rest.rfind('@').unwrap_or(0));
    let address = address.split([' ', '"', '\'']).next().unwrap_or_default();
    let (url, after) = rest.split_at(login.len() + address.trim_end_matches([':', ',', ';']).len());
    let url = if url.contains(['@', '?']) { shown(url) } else { url.to_owned() };
    format!("{before}{url}{}", without_database_secrets(after))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::StoreUrl;

    #[test]
    fn only_secrets_are_masked() {
        for url in [
            "mongodb://h",
            "mongodb://h:1,[::1]:2/chat?replicaSet=rs0&tls=true&tlsCAFile=/etc/ca.pem",
            "mongodb://%2Ftmp%2Fm.sock/?",
            "mongodb+srv://db.example?appName=@chat@",
        ] {
            assert_eq!(masked(url).as_deref(), Some(url));
            assert_eq!(hidden_in(&format!("at {url}: no")), format!("at {url}: no"));
        }
        let url = "mongodb://u:p@h/d?tlsCertificateKeyFilePassword=a@b&w=1";
        assert_eq!(shown(url), "mongodb://…@h/d?tlsCertificateKeyFilePassword=…&w=1");
        assert_eq!(shown("mongodb://h/?passwd=a"), "mongodb://h/?passwd=…");
        let advice = "write \"mongodb://HOST:PORT/DATABASE\"";
        assert_eq!(hidden_in(advice), advice);
    }

    #[test]
    fn the_login_of_a_proxy_is_hidden() {
        let line = "http://a:1 for bob@east, --https-proxy 'http://bob:p@/ss@proxy:3128'";
        assert_eq!(hidden_in(line), "http://a:1 for bob@east, --https-proxy 'http://…@proxy:3128'");
    }

    #[test]
    fn no_character_of_a_password_reveals_it() {
        let marks = ["?", "@", "/", ":", "#", "&", "=", "%", " ", "\"", ",", "[", "]", "é", "?w="];
        let pairs = marks.iter().flat_map(|a| marks.map(|b| (*a, b)));
        for (a, b) in pairs {
            for password in [format!("Xq{a}Xq{b}Xq"), format!("4711{a}{b}Xq")] {
                for url in [
                    format!("mongodb://chat:{password}@db:27017/chat"),
                    format!("mongodb+srv://chat:{password}@db/?replicaSet=rs0"),
                    format!("mongo://chat:{password}@db"),
                    format!("chat:{password}@db"),
                ] {
                    let mut output = StoreUrl::parse(&url)
                        .map_or_else(|why| why, |store| format!("{store} {store:?}"));
                    if url.starts_with("mongodb") {
                        output += &hidden_in(&format!("cannot read {url:?}: no such file"));
                    }
                    assert!(!output.contains("Xq") && !output.contains("4711"), "{url}: {output}");
                }
            }
        }
    }

    #[test]
    fn urls_whose_secrets_the_driver_would_quote_are_refused() {
        for url in [
            "mongodb://chat:Xq",
            "mongodb://chat:a@Xq?w=Xq@db",
            "mongodb://db/?tlsCertificateKeyFilePassword=a&Xq",
            "mongodb://db/?tlsCertificateKeyFilePassword=a&Xq=b",
            "mongodb://db/?authMechanismProperties=AWS_SESSION_TOKEN:a,Xq",
            "mongodb://db/chat&tlsCertificateKeyFilePassword=Xq",
        ] {
            let why = StoreUrl::parse(url).unwrap_err();
            assert!(why.contains("percent") && !why.contains("Xq"), "{url}: {why}");
        }
    }
}
