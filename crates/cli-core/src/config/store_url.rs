//! The setting `store`: the embedded store, or the URL of a database.

use super::secrets;

const UNCLEAR_URL: &str = "the store's URL is not valid, and is not shown because it may hold a \
    password. Check its host and port, and percent-encode special characters in passwords: ? as \
    %3F, @ as %40, / as %2F, : as %3A, & as %26, % as %25";

/// The store of a server.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum StoreUrl {
    /// In its data directory.
    #[default]
    Embedded,
    /// In the MongoDB database with this URL.
    Mongo(String),
}

impl StoreUrl {
    /// Parses `embedded` or `mongodb://…`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let rest = ["mongodb://", "mongodb+srv://"].iter().find_map(|p| text.strip_prefix(p));
        match rest {
            _ if text == "embedded" => Ok(Self::Embedded),
            Some(_) if secrets::masked(text).is_none() => Err(UNCLEAR_URL.to_owned()),
            Some(_) if secrets::is_masked(text) => Err(format!(
                "{text:?} was printed without its secrets: put the whole URL into a file, and name \
                 that with --store-file"
            )),
            Some(rest) if !rest.trim_start_matches('/').is_empty() => Ok(Self::Mongo(text.into())),
            _ => Err(format!(
                "{:?} is not a store; write \"embedded\" or \"mongodb://HOST:PORT/DATABASE\"",
                secrets::shown(text)
            )),
        }
    }

    /// The same MongoDB server with the given database. Fails if the URL names a database already.
    pub fn with_database(&self, name: &str) -> Result<Self, String> {
        let Self::Mongo(url) = self else { return Ok(Self::Embedded) };
        let (base, options) =
            url.split_once('?').map_or((url.as_str(), None), |(b, o)| (b, Some(o)));
        let base = base.trim_end_matches('/');
        let after_scheme = base.split_once("://").map_or(base, |(_, rest)| rest);
        if after_scheme.contains('/') {
            return Err(format!(
                "{:?} names a database; leave it out, each server gets one of its own",
                secrets::shown(url)
            ));
        }
        let options = options.map(|options| format!("?{options}")).unwrap_or_default();
        Ok(Self::Mongo(format!("{base}/{name}{options}")))
    }
}

impl std::fmt::Display for StoreUrl {
    /// Leaves out passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Embedded => f.write_str("embedded"),
            Self::Mongo(url) => f.write_str(&secrets::shown(url)),
        }
    }
}

impl std::fmt::Debug for StoreUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_embedded_or_a_database() {
        assert_eq!(StoreUrl::parse("embedded"), Ok(StoreUrl::Embedded));
        assert!(matches!(StoreUrl::parse("mongodb://h:1/d"), Ok(StoreUrl::Mongo(_))));
        for bad in ["", "disk", "mongodb://", "mongodb:///", "http://h/", "Embedded"] {
            assert!(StoreUrl::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_database_is_put_into_a_url_that_names_none() {
        let mongo = |url: &str| StoreUrl::Mongo(url.to_owned());
        for (url, with) in [
            ("mongodb://h:1", "mongodb://h:1/d"),
            ("mongodb://u:p@h:1,i:2/?replicaSet=r", "mongodb://u:p@h:1,i:2/d?replicaSet=r"),
        ] {
            assert_eq!(mongo(url).with_database("d"), Ok(mongo(with)));
        }
        assert_eq!(StoreUrl::Embedded.with_database("d"), Ok(StoreUrl::Embedded));
        let error = mongo("mongodb://u:secret@h:1/taken").with_database("d").unwrap_err();
        assert!(!error.contains("secret"), "{error}");
    }

    #[test]
    fn no_error_shows_a_password() {
        let error = StoreUrl::parse("postgres://alice:secret@db.example/chat").unwrap_err();
        assert!(!error.contains("secret") && error.contains("db.example"), "{error}");
    }
}
