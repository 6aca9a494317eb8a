//! Random codes that people type: invitations, temporary passwords and password links.

use rand::RngExt;
use rustchat_admin_api::users::LinkTarget;
use rustchat_chat::name::UserName;

/// Characters of a code, without those that look alike.
const LETTERS: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";

/// Groups of five characters: more than 100 bits in all.
const GROUPS: usize = 5;

/// Stands between the page's address and the code. Browsers send nothing after a `#` to a server.
const LINK_MARK: &str = "/join#welcome=";

pub fn new_code() -> String {
    let mut rng = rand::rng();
    let mut letter = || char::from(LETTERS[rng.random_range(0..LETTERS.len())]);
    let groups: Vec<String> = (0..GROUPS).map(|_| (0..5).map(|_| letter()).collect()).collect();
    groups.join("-")
}

/// The link with which a user chooses a password. Without a page it is only the code for
/// terminals, `NAME/SECRET/HOST:PORT/…`.
pub fn password_link(target: &LinkTarget, name: &str, secret: &str) -> String {
    let page = target.web_url.as_ref().map(|url| format!("{url}{LINK_MARK}")).unwrap_or_default();
    format!("{page}{name}/{secret}/{}", target.servers.join("/"))
}

/// A password link or its code, as a user has pasted it.
#[derive(Clone, Debug)]
pub struct PastedLink {
    pub name: UserName,
    /// `NAME/SECRET`, which servers take as an invitation.
    pub code: String,
    pub servers: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("this is not a whole link for choosing a password: copy all of it")]
pub struct IncompleteLink;

impl PastedLink {
    pub fn parse(text: &str) -> Result<Self, IncompleteLink> {
        // Mail programs wrap long lines, and put brackets around links.
        let text = text.replace(char::is_whitespace, "");
        let code = text.split_once(LINK_MARK).map_or(text.as_str(), |(_, code)| code);
        let mut parts = code.trim_matches(|c: char| !c.is_alphanumeric()).split('/');
        let name = UserName::fold(parts.next().unwrap_or_default()).map_err(|_| IncompleteLink)?;
        let secret = parts.next().unwrap_or_default();
        if secret.chars().filter(char::is_ascii_alphanumeric).count() != GROUPS * 5 {
            return Err(IncompleteLink);
        }
        let code = format!("{name}/{secret}");
        Ok(Self { name, code, servers: parts.map(str::to_owned).collect() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_password_meets_any_policy() {
        assert!(new_code().len() >= rustchat_chat::limits::MIN_PASSWORD_CHARS as usize);
    }

    #[test]
    fn a_link_is_read_as_a_mail_shows_it_unless_it_is_cut() {
        let secret = new_code();
        for web_url in [None, Some("https://chat.example".to_owned())] {
            let target = LinkTarget { web_url, servers: vec!["a:1".into(), "[::1]:7101".into()] };
            let link = password_link(&target, "ann.lee", &secret);
            let (start, end) = link.split_at(link.len() - 20);
            let pasted = PastedLink::parse(&format!(" <{start}\n{end}>.")).unwrap();
            assert_eq!(pasted.code, format!("ann.lee/{secret}"));
            assert_eq!(pasted.servers, target.servers);
            assert!(PastedLink::parse(start).is_err());
        }
        assert!(PastedLink::parse(&secret).is_err());
    }
}
