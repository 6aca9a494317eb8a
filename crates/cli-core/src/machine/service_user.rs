//! The user of the systemd service, and programs that root runs with the service's rights.

use super::unit::Unit;
use std::process::Command;
use std::{fs, io};

/// The user in `assets/rustchat.service`.
const USER: &str = "rustchat";

#[derive(Debug, PartialEq, Eq)]
pub struct User {
    pub name: String,
    pub uid: u32,
    pub gid: u32,
    /// Supplementary groups, such as the one that may read a certificate's key.
    groups: Vec<u32>,
}

/// The service's user, if it exists and is not root.
pub fn user() -> Option<User> {
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let groups = fs::read_to_string("/etc/group").unwrap_or_default();
    User::of(&Unit::installed().unwrap_or_default(), &users, &groups).filter(|user| user.uid != 0)
}

impl User {
    fn of(unit: &Unit, users: &str, groups: &str) -> Option<Self> {
        let user = find(users, unit.user().unwrap_or(USER))?;
        let group_id = |name| find(groups, name).map(|group| group.id);
        let joined =
            entries(groups).filter(|group| group.rest.split(',').any(|name| name == user.name));
        let of_unit = unit.supplementary_groups().filter_map(group_id);
        Some(Self {
            name: user.name.to_owned(),
            uid: user.id,
            gid: unit.group().and_then(group_id).or(user.rest.parse().ok())?,
            groups: joined.map(|group| group.id).chain(of_unit).collect(),
        })
    }

    /// Calls `start`, which runs the command, with the user, groups and capability of the service.
    #[cfg(target_os = "linux")]
    pub fn run<T: Send>(
        &self,
        command: &mut Command,
        start: fn(&mut Command) -> io::Result<T>,
    ) -> io::Result<T> {
        // `Command::uid` drops groups and capabilities. Linux keeps all of these for each thread,
        // and a program inherits those of the thread that starts it.
        std::thread::scope(|scope| {
            let thread = scope.spawn(|| self.switch_thread().and_then(|()| start(command)));
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    #[cfg(not(target_os = "linux"))]
    pub fn run<T>(
        &self,
        command: &mut Command,
        start: fn(&mut Command) -> io::Result<T>,
    ) -> io::Result<T> {
        use std::os::unix::process::CommandExt;
        start(command.uid(self.uid).gid(self.gid))
    }

    #[cfg(target_os = "linux")]
    fn switch_thread(&self) -> io::Result<()> {
        use rustix::thread::{self, CapabilitySet, CapabilitySets, Gid, Uid};
        let groups: Vec<_> = self.groups.iter().copied().map(Gid::from_raw).collect();
        // Root in a container may lack it.
        let kept = thread::capabilities(None)?.permitted & CapabilitySet::NET_BIND_SERVICE;
        thread::set_keep_capabilities(true)?;
        thread::set_thread_groups(&groups)?;
        thread::set_thread_gid(Gid::from_raw(self.gid))?;
        thread::set_thread_uid(Uid::from_raw(self.uid))?;
        let sets = CapabilitySets { effective: kept, permitted: kept, inheritable: kept };
        thread::set_capabilities(None, sets)?;
        if !kept.is_empty() {
            thread::configure_capability_in_ambient_set(kept, true)?;
        }
        Ok(())
    }
}

/// A line of `/etc/passwd` or `/etc/group`.
struct Entry<'a> {
    name: &'a str,
    id: u32,
    /// A user's group, or a group's members.
    rest: &'a str,
}

fn entries(file: &str) -> impl Iterator<Item = Entry<'_>> {
    file.lines().filter_map(|line| {
        let mut fields = line.split(':');
        Some(Entry { name: fields.next()?, id: fields.nth(1)?.parse().ok()?, rest: fields.next()? })
    })
}

fn find<'a>(file: &'a str, name_or_id: &str) -> Option<Entry<'a>> {
    entries(file).find(|entry| entry.name == name_or_id || name_or_id.parse() == Ok(entry.id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_has_the_groups_of_the_system_and_of_the_unit() {
        let users = "rustchat2:x:7:8::/:/x\nrustchat:x:998:997::/:/x\n";
        let groups = "ssl-cert:x:20:www,rustchat\nother:x:21:rustchat2\nacme:x:22:\n";
        let of = |unit: &str| User::of(&Unit(unit.to_owned()), users, groups);
        let user = |gid, groups| Some(User { name: USER.to_owned(), uid: 998, gid, groups });
        assert_eq!(of(""), user(997, vec![20]));
        assert_eq!(of("Group=acme\nSupplementaryGroups=other 22"), user(22, vec![20, 21, 22]));
        assert_eq!(of("User=rust"), None);
    }
}
