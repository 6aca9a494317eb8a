//! Warns of an admin port that accepts commands from every local user.

use rustchat_admin::IDENTIFIES_LOCAL_USERS;
use rustchat_cli_core::machine::effective_config::Effective;
use std::net::SocketAddr;

pub(crate) fn warning(running: &Effective) -> Option<String> {
    warning_for(running.admin.value, IDENTIFIES_LOCAL_USERS)
}

fn warning_for(admin: Option<SocketAddr>, identifies_local_users: bool) -> Option<String> {
    if identifies_local_users {
        return None;
    }
    let address = admin?;
    Some(format!(
        "every user of this machine can run admin commands at {address}, because only Linux \
         identifies the caller: on a shared machine, set \"admin\" to \"off\" and use --operator NAME"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_admin_port_without_a_check_of_the_caller_gets_a_warning() {
        let port = "127.0.0.1:7301".parse().ok();
        assert!(warning_for(port, false).unwrap().contains("127.0.0.1:7301"));
        assert_eq!([warning_for(port, true), warning_for(None, false)], [None, None]);
    }
}
