//! Checks hosts before they are changed: earlier installations, ports, names and clocks.

use super::host::Host;
use super::proposal::Proposal;
use crate::probe::{self, Finding};
use crate::protocol::{HostState, Probe, Request, VERSION};
use crate::values::Values;
use futures::future::try_join_all;
use rustchat_cli_core::codes::new_code;
use rustchat_cli_core::config::Node;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::outcome::Failure;
use rustchat_os::clock::now_ms;
use rustchat_report::judge::SKEW_MS;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

/// Keys and invitations are dated by the administrator's clock, which need not be exact.
const OWN_SKEW_MS: i64 = 600_000;
const CLOCK_SAMPLES: usize = 3;

/// Refuses a host that has another server. `cluster_key` is `None` for a cluster without keys yet.
pub(super) fn identity(host: &Host, cluster_key: Option<&str>, proposal: &mut Proposal) {
    let Host { node, state, .. } = host;
    let why = if !state.has_systemd {
        "systemd does not run there: see docs/admin/install.md for other ways".to_owned()
    } else if has_another_server(state, cluster_key) {
        format!(
            "it has another server, which is not overwritten. To manage that server, use its \
             cluster directory, or get one with `rustchat setup connect {}`. To give up that server \
             and its data, stop it, and move {CONFIG_DIR} and {STATE_DIR} aside",
            node.host
        )
    } else {
        return;
    };
    proposal.refusals.push(format!("{}: {why}", node.host));
}

fn has_another_server(state: &HostState, cluster_key: Option<&str>) -> bool {
    match state.cluster_key.as_deref() {
        None => state.has_settings || state.is_running,
        key => key != cluster_key || (state.has_settings && !state.has_node_key),
    }
}

/// Refuses a host on which the program must not be replaced.
pub(super) fn program(host: &Host, proposal: &mut Proposal) {
    let name = &host.node.host;
    let installed = host.state.installed_version.as_deref().unwrap_or_default();
    if is_newer(installed) {
        let text = format!("{name} has the later version {installed}: run this with that version");
        proposal.refusals.push(text);
    } else if host.state.needs_package {
        let text = format!("{name} has rustchat as a package: name the .deb with --program FILE");
        proposal.refusals.push(text);
    }
}

pub(super) fn is_newer(version: &str) -> bool {
    let numbers = |text: &str| -> Vec<u32> {
        text.split(['.', '-']).map_while(|part| part.parse().ok()).collect()
    };
    numbers(version) > numbers(VERSION)
}

/// Checks a host that has no server yet.
pub(super) async fn empty(
    host: &mut Host,
    data: &Path,
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    program(host, proposal);
    if host.ask(Request::HasData(data.to_owned())).await? {
        let advice = "which is not overwritten: move it aside";
        proposal.refusals.push(format!(
            "{} has data in {}, {advice}",
            host.node.host,
            data.display()
        ));
    }
    Ok(())
}

/// Checks ports, names and clocks. `settings` are those of the first hosts, which get a server.
pub(super) async fn network(
    hosts: &mut [Host],
    settings: &[Values],
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    let mut ports = Vec::new();
    let mut network_ids = Vec::new();
    for (index, host) in hosts.iter_mut().enumerate() {
        ports.push(open_ports(host, settings.get(index), proposal).await);
        network_ids.push(host.ask::<Option<String>>(Request::NetworkId).await?);
    }
    // No machine probes itself: behind NAT, its own name may not lead back to it.
    let own_id = probe::network_id();
    let is_here = |index: usize| own_id.is_some() && network_ids[index] == own_id;
    let probes = |is_needed: &dyn Fn(usize, Users) -> bool| -> Vec<Probe> {
        let all = ports.iter().enumerate().flat_map(|(at, of)| of.iter().map(move |it| (at, it)));
        all.filter(|(at, it)| is_needed(*at, it.users)).map(|(_, it)| it.probe.clone()).collect()
    };
    let names: Vec<_> = hosts.iter().map(|host| host.node.host.clone()).collect();
    let from_hosts = try_join_all(hosts.iter_mut().map(|host| {
        let probes = probes(&|to, users| {
            let is_needed = matches!(users, Users::Servers | Users::All)
                || (users == Users::Authority && is_here(to));
            is_needed && names[to] != host.node.host
        });
        host.ask::<Vec<Finding>>(Request::Probe(probes))
    }));
    let of_people =
        probes(&|to, users| matches!(users, Users::All | Users::People) && !is_here(to));
    let of_authority = probes(&|to, users| users == Users::Authority && !is_here(to));
    let (from_hosts, of_people, of_authority) =
        tokio::join!(from_hosts, probe::findings(&of_people), probe::findings(&of_authority));
    let mut sources = BTreeMap::<Finding, Vec<&str>>::new();
    for (name, findings) in names.iter().zip(from_hosts?) {
        findings.into_iter().for_each(|found| sources.entry(found).or_default().push(name));
    }
    // People may be in another network than this machine.
    let of_people = of_people.into_iter().map(|found| Finding { is_failure: false, ..found });
    for found in of_people.chain(of_authority) {
        sources.entry(found).or_default().push("this machine");
    }
    for (Finding { text, is_failure }, sources) in sources {
        let list = if is_failure { &mut proposal.failed_checks } else { &mut proposal.warnings };
        list.push(format!("from {}, {text}", sources.join(" and ")));
    }
    for host in &mut *hosts {
        host.execute(Request::StopListening).await?;
    }
    let mut clocks = Vec::new();
    for host in hosts {
        clocks.push(read_clock(host).await?);
    }
    proposal.failed_checks.extend(wrong_clocks(&clocks));
    Ok(())
}

/// Those who must reach a port.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Users {
    Nobody,
    Servers,
    People,
    All,
    /// The certificate authority, for which this machine stands in.
    Authority,
}

struct OpenPort {
    probe: Probe,
    users: Users,
}

/// Lets the agent listen on the server's ports, unless the server runs.
async fn open_ports(
    host: &mut Host,
    settings: Option<&Values>,
    proposal: &mut Proposal,
) -> Vec<OpenPort> {
    let Node { host: name, listen, client, peer, admin, .. } = host.node.clone();
    let setting = |key: &str| settings?.get(key)?.as_str();
    let mut ports = vec![
        ("listen", listen.clone(), client, Users::All),
        ("listen", listen, peer, Users::Servers),
    ];
    if setting("admin").is_none() {
        ports.extend(admin.map(|port| ("admin", "127.0.0.1".to_owned(), port, Users::Nobody)));
    }
    for key in ["web", "hooks", "irc", "admin"] {
        let Some(Ok(address)) = setting(key).map(str::parse::<SocketAddr>) else { continue };
        let users = match key {
            _ if key == "admin" || !address.ip().is_unspecified() => Users::Nobody,
            "web" if setting("acme").is_some_and(|acme| acme != "off") => Users::Authority,
            _ => Users::People,
        };
        ports.push((key, address.ip().to_string(), address.port(), users));
    }
    // Webhooks may share the port of the page.
    ports.dedup_by_key(|(_, _, port, _)| *port);
    let greeting = (!host.state.is_running).then(new_code);
    let mut open = Vec::new();
    for (key, address, port, users) in ports {
        let ipv6_setting = (address.parse() == Ok(Ipv4Addr::UNSPECIFIED)).then(|| match key {
            "listen" => "listen = \"::\" in its nodes.conf".to_owned(),
            _ => format!("{key} = \"[::]:{port}\""),
        });
        if let Some(greeting) = greeting.clone()
            && let Err(why) = host.execute(Request::Listen { host: address, port, greeting }).await
        {
            proposal.failed_checks.push(why.to_string());
            continue;
        }
        let probe = Probe {
            host: name.clone(),
            port,
            greeting: greeting.clone(),
            // A CA may try only one address. A server that runs reports its own failed orders.
            needs_every_address: users == Users::Authority && !host.state.is_running,
            ipv6_setting,
        };
        open.push(OpenPort { probe, users });
    }
    open
}

/// Lets the gateways of a new server accept IPv6 if its name has such an address. It may have got
/// its settings from servers that have none. `chosen` are the administrator's, which stay.
pub(super) async fn listen_on_ipv6(host: &str, settings: &mut Values, chosen: &Values) {
    if !addresses(host).await.is_ok_and(|all| all.iter().any(IpAddr::is_ipv6)) {
        return;
    }
    for key in ["web", "hooks", "irc"].into_iter().filter(|key| !chosen.contains_key(*key)) {
        if let Some(value) = settings.get_mut(key)
            && let Some(Ok(address)) = value.as_str().map(str::parse::<SocketAddr>)
            && address.ip() == Ipv4Addr::UNSPECIFIED
        {
            *value = SocketAddr::from((Ipv6Addr::UNSPECIFIED, address.port())).to_string().into();
        }
    }
}

/// The differences between the addresses of the page's shared name and those of the servers.
pub(super) async fn shared_name(name: &str, nodes: &[Node]) -> Vec<String> {
    let shared = match addresses(name).await {
        Ok(shared) => shared,
        Err(why) => return vec![format!("{why}, with the addresses of all servers")],
    };
    let mut problems = Vec::new();
    let mut foreign = shared.clone();
    for node in nodes {
        let own = addresses(&node.host).await.unwrap_or_default();
        let is_local = !own.is_empty() && own.iter().all(IpAddr::is_loopback);
        if is_local && own.is_disjoint(&shared) {
            // This is that server's host, whose /etc/hosts hides its real addresses.
            foreign.clear();
        } else if own.is_disjoint(&shared) {
            problems.push(format!("{name} lacks the address of {}: add it in DNS", node.host));
        }
        foreign.retain(|address| !own.contains(address));
    }
    let remove = |address| format!("{name} has {address}, which is no server: remove it in DNS");
    problems.extend(foreign.into_iter().map(remove));
    problems
}

async fn addresses(name: &str) -> Result<BTreeSet<IpAddr>, String> {
    Ok(probe::look_up(name, 0).await?.iter().map(SocketAddr::ip).collect())
}

/// The bounds, in milliseconds, of how far a host's clock is ahead of this machine's.
struct Clock {
    host: String,
    least: i64,
    most: i64,
}

async fn read_clock(host: &mut Host) -> Result<Clock, Failure> {
    let mut clock = Clock { host: host.node.host.clone(), least: i64::MIN, most: i64::MAX };
    for _ in 0..CLOCK_SAMPLES {
        let before = now_ms().cast_signed();
        let theirs: i64 = host.ask(Request::Clock).await?;
        clock.least = clock.least.max(theirs - now_ms().cast_signed());
        clock.most = clock.most.min(theirs - before);
    }
    Ok(clock)
}

/// Like `status`, this takes the median for the right time.
fn wrong_clocks(clocks: &[Clock]) -> Vec<String> {
    let mut sorted: Vec<_> = clocks.iter().collect();
    sorted.sort_by_key(|clock| clock.least);
    let Some(median) = sorted.get(sorted.len() / 2) else { return Vec::new() };
    let own = Clock { host: "this machine".to_owned(), least: 0, most: 0 };
    let limits = clocks.iter().map(|clock| (clock, SKEW_MS)).chain([(&own, OWN_SKEW_MS)]);
    let problem = |(clock, limit): (&Clock, i64)| {
        let gap = (clock.least - median.most).max(median.least - clock.most);
        (gap > limit).then(|| {
            format!(
                "the clock of {} differs by {} s from that of {}: `timedatectl set-ntp on` sets it",
                clock.host,
                gap / 1000,
                median.host
            )
        })
    };
    limits.filter_map(problem).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_wrong_only_beyond_the_doubt_of_a_slow_line() {
        let wrong = |bounds: [(i64, i64); 3]| {
            let clock = |(host, (least, most)): (char, _)| Clock { host: host.into(), least, most };
            wrong_clocks(&('a'..).zip(bounds).map(clock).collect::<Vec<_>>()).join("\n")
        };
        assert_eq!(wrong([(-5, 5), (-3000, 100), (900, 4000)]), "");
        assert_eq!(wrong([(30_000, 30_010); 3]), "");
        assert!(
            wrong([(0, 5), (-9010, -9000), (0, 5)]).starts_with("the clock of b differs by 9 s")
        );
        assert!(wrong([(3_600_000, 3_600_010); 3]).starts_with("the clock of this machine"));
    }

    #[test]
    fn only_an_empty_host_or_this_very_server_is_accepted() {
        let begun = HostState { cluster_key: Some("ours".into()), ..HostState::default() };
        let whole = HostState { has_settings: true, has_node_key: true, ..begun.clone() };
        for state in [&HostState::default(), &begun, &whole] {
            assert!(!has_another_server(state, Some("ours")), "{state:?}");
        }
        assert!(has_another_server(&whole, None) && has_another_server(&begun, Some("other")));
        let other_node = HostState { has_node_key: false, ..whole.clone() };
        for state in [other_node, HostState { cluster_key: None, ..whole }] {
            assert!(has_another_server(&state, Some("ours")), "{state:?}");
        }
    }

    #[tokio::test]
    async fn only_a_host_with_an_ipv6_address_gets_gateways_for_ipv6() {
        let values = |text: &str| crate::values::dotted(text.parse().unwrap());
        let inherited = values("web = '0.0.0.0:443'\nirc = '0.0.0.0:1'\nhooks = '127.0.0.1:2'");
        let chosen = values("irc = '0.0.0.0:1'");
        let mut settings = inherited.clone();
        listen_on_ipv6("192.0.2.1", &mut settings, &chosen).await;
        assert_eq!(settings, inherited);
        listen_on_ipv6("2001:db8::1", &mut settings, &chosen).await;
        assert_eq!(settings, values("web = '[::]:443'\nirc = '0.0.0.0:1'\nhooks = '127.0.0.1:2'"));
    }

    #[test]
    fn versions_are_compared_as_numbers() {
        assert_eq!(["", "0.3.0", VERSION, "0.100.0"].map(is_newer), [false, false, false, true]);
    }
}
