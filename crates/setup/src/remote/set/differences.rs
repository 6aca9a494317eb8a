//! Reports how the configurations of the servers differ. Does no I/O.

use crate::configuration::Installation;
use crate::files::{NODES, SETTINGS};
use crate::remote::inherit::{OWN_SETTINGS, translated};
use crate::values::shown;
use rustchat_cli_core::config::Node;
use std::collections::BTreeSet;

/// One line for each setting and file. A server's own ID and host name are no difference.
pub(super) fn between(all: &[Installation], reference: &Node) -> Vec<String> {
    let mut lines = Vec::new();
    let keys: BTreeSet<_> = all.iter().flat_map(|it| it.settings.keys()).collect();
    for key in keys.into_iter().filter(|key| !OWN_SETTINGS.contains(&key.as_str())) {
        let comparable = |it: &Installation| {
            let value = it.settings.get(key)?;
            Some(translated(key, value, it, reference).unwrap_or_else(|| value.clone()))
        };
        let describe = |(first, hosts): (&Installation, String)| match first.settings.get(key) {
            Some(value) => format!("{} on {hosts}", shown(key, value)),
            None => format!("not set on {hosts}"),
        };
        let groups: Vec<_> = groups(all, comparable).into_iter().map(describe).collect();
        lines.extend((groups.len() > 1).then(|| format!("{key}: {}", groups.join("; "))));
    }
    let paths: BTreeSet<_> = all.iter().flat_map(|it| it.files.keys()).collect();
    for path in paths.into_iter().filter(|path| !path.ends_with(SETTINGS)) {
        let contents = |it: &Installation| {
            let bytes = &it.files.get(path)?.bytes;
            let parsed = path.ends_with(NODES).then(|| crate::nodes_text::parse(&it.nodes).ok());
            Some(parsed.flatten().ok_or_else(|| bytes.clone()))
        };
        let describe = |(first, hosts): (&Installation, String)| match first.files.get(path) {
            Some(_) => format!("one version on {hosts}"),
            None => format!("missing or unused on {hosts}"),
        };
        let groups: Vec<_> = groups(all, contents).into_iter().map(describe).collect();
        let line = || format!("{}: {}", path.display(), groups.join("; "));
        lines.extend((groups.len() > 1).then(line));
    }
    lines
}

/// The first server with each value, and the hosts of all that have it.
fn groups<T: PartialEq>(
    all: &[Installation],
    value: impl Fn(&Installation) -> T,
) -> Vec<(&Installation, String)> {
    let mut groups: Vec<(&Installation, String)> = Vec::new();
    for installation in all {
        match groups.iter_mut().find(|(first, _)| value(first) == value(installation)) {
            Some((_, hosts)) => *hosts += &format!(", {}", installation.host),
            None => groups.push((installation, installation.host.clone())),
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::HostFile;
    use crate::values::dotted;
    use rustchat_chat::ids::NodeId;

    #[test]
    fn only_real_differences_are_reported_and_without_secrets() {
        let mut all = [1, 2, 3].map(|id| {
            let text =
                format!("node = {id}\ndata = '/srv/{id}'\nweb_urls = ['https://c{id}.example']");
            let settings = dotted(text.parse().unwrap());
            Installation {
                node_id: NodeId(id),
                host: format!("c{id}.example"),
                settings,
                ..Installation::default()
            }
        });
        let reference = rustchat_cli_core::config::single().nodes.remove(0);
        assert_eq!(between(&all, &reference), [""; 0]);
        all[1].settings.insert("audit_days".into(), 90.into());
        all[2].settings.insert("https_proxy".into(), "http://ann:sesame@proxy:1".into());
        all[0].files.insert("/etc/x.conf".into(), HostFile::public(Vec::new()));
        let lines = between(&all, &reference);
        assert_eq!(lines[0], "audit_days: not set on c1.example, c3.example; 90 on c2.example");
        assert!(lines[1].starts_with("https_proxy") && !lines[1].contains("sesame"));
        assert_eq!(
            lines[2],
            "/etc/x.conf: one version on c1.example; missing or unused on c2.example, c3.example"
        );
    }
}
