//! Users and rooms as IRC names them. `bob@east` is `bob/east`, because no nick has an `@`.

use rustchat_chat::ids::UserId;
use rustchat_chat::name::{FullName, RoomName, SERVICES, UserName};
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::State;

/// Maximum length of a nick, which may include the name of another cluster.
pub(super) const NICK_BYTES: usize = 2 * UserName::MAX + 1;
/// The end of every host.
const DOMAIN: &str = ".rustchat";

pub(super) fn nick(name: &str) -> String {
    name.replace('@', "/")
}

pub(super) fn full_name(nick: &str) -> Option<FullName> {
    FullName::fold(&nick.replace('/', "@")).ok()
}

/// Addresses are not disclosed. Each account has its own host, because bots and clients ignore and
/// trust by it.
pub(super) fn host(account: &str) -> String {
    [account, DOMAIN].concat()
}

pub(super) fn account_of_host(host: &str) -> Option<&str> {
    host.strip_suffix(DOMAIN)
}

pub(super) fn find_user(state: &State, nick: &str) -> Option<UserId> {
    let FullName { name, cluster } = full_name(nick)?;
    state.user_by_name(&name, cluster.as_ref().map(UserName::as_str))
}

pub(super) fn find_room<'a>(state: &'a State, channel: &str) -> Option<&'a RoomState> {
    if !channel.starts_with('#') {
        return None;
    }
    state.room_named(&RoomName::fold(channel).ok()?)
}

pub(super) fn channel(room: &RoomState) -> String {
    room.row.name.as_ref().map(RoomName::to_string).unwrap_or_default()
}

/// The service that a target names, also in the form `NickServ@services.example.org`.
pub(super) fn service(target: &str) -> Option<&'static str> {
    let name = target.split(['@', '/']).next()?.trim();
    SERVICES.into_iter().find(|service| service.eq_ignore_ascii_case(name))
}

/// Whether a name matches a mask with `*` and `?`, ignoring case.
pub(super) fn matches(mask: &str, name: &str) -> bool {
    let mask = mask.as_bytes();
    let name = name.as_bytes();
    let mut m = 0;
    let mut n = 0;
    // The offsets after the last `*` and after what it has matched so far.
    let mut star = None;
    while let Some(letter) = name.get(n) {
        match (mask.get(m), star) {
            (Some(b'*'), _) => {
                m += 1;
                star = Some((m, n));
            }
            (Some(c), _) if *c == b'?' || c.eq_ignore_ascii_case(letter) => {
                m += 1;
                n += 1;
            }
            (_, Some((after, end))) => {
                m = after;
                n = end + 1;
                star = Some((m, n));
            }
            (_, None) => return false,
        }
    }
    mask[m..].iter().all(|c| *c == b'*')
}

#[cfg(test)]
mod tests {
    #[test]
    fn masks_match_whole_names() {
        for mask in ["*", "#OPS-ops", "*ops", "#o?s*", "*p*p*s**"] {
            assert!(super::matches(mask, "#ops-ops"), "{mask}");
        }
        for mask in ["", "#ops", "*op", "ops*", "#ops-ops?"] {
            assert!(!super::matches(mask, "#ops-ops"), "{mask}");
        }
    }
}
