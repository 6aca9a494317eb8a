//! Parses and checks `nodes.conf`.

use super::error::{ConfigError, Origin};
use super::store_url::StoreUrl;
use super::toml_table::{At, Source, Table};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::message::ServerAddress;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;
use toml::de::{DeTable, DeValue};

/// Default TCP port for clients.
pub const SINGLE_CLIENT_PORT: u16 = 7101;
/// Default TCP port for the other servers.
pub const SINGLE_PEER_PORT: u16 = 7201;
/// Default HTTP port for probes and metrics.
pub const SINGLE_ADMIN_PORT: u16 = 7301;
/// Default UDP port for discovery.
pub const DISCOVERY_PORT: u16 = 7100;
/// Name of a single-server cluster that was started without `nodes.conf`.
const SINGLE_NAME: &str = "single";

const KEYS: [&str; 5] = ["cluster", "cluster_id", "discovery", "store", "node"];
const NODE_KEYS: [&str; 7] = ["id", "host", "listen", "public", "client", "peer", "admin"];
const MAX_NAME: usize = 32;

/// The contents of `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nodes {
    /// The cluster's name, shown to users and used in `bob@name`.
    pub cluster: String,
    /// Cluster ID, if known. It keeps the servers from initializing a second cluster.
    pub cluster_id: Option<[u8; 16]>,
    /// UDP port on which clients ask for the leader.
    pub discovery: u16,
    /// The servers' store, unless their own settings say otherwise.
    pub store: StoreUrl,
    /// From 1 to 9 servers, in the order of the file.
    pub nodes: Vec<Node>,
}

/// One server in `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Node ID, 1 to 999.
    pub node_id: NodeId,
    /// Address for clients and the other servers: `public`, else `host`.
    pub host: String,
    /// Address to listen on: `listen`, else `host`.
    pub listen: String,
    /// TCP port for clients.
    pub client: u16,
    /// TCP port for the other servers.
    pub peer: u16,
    /// HTTP port for probes and metrics.
    pub admin: Option<u16>,
}

impl Node {
    pub fn address(&self) -> ServerAddress {
        let Self { node_id, client, peer, .. } = *self;
        ServerAddress { node_id, host: self.host.clone(), client, peer }
    }
}

/// Reads and checks a `nodes.conf`. Returns only the first error.
pub fn read(file: &Path) -> Result<Nodes, ConfigError> {
    let empty = || ConfigError::File { file: file.display().to_string(), text: "no reason".into() };
    read_with_all_errors(file).map_err(|all| all.into_iter().next().unwrap_or_else(empty))
}

/// Reads and checks a `nodes.conf`. Returns all errors.
pub fn read_with_all_errors(file: &Path) -> Result<Nodes, Vec<ConfigError>> {
    let name = file.display().to_string();
    let bytes = std::fs::read(file)
        .map_err(|why| vec![ConfigError::File { file: name.clone(), text: why.to_string() }])?;
    let text = decode(&name, &bytes).map_err(|why| vec![why])?;
    parse(&name, &text)
}

/// The line of a `nodes.conf` with `key` of the server with node ID `node_id`, or of the whole
/// cluster; the default if there is no such line or the file cannot be read.
pub fn nodes_origin(file: Option<&Path>, node_id: Option<NodeId>, key: &str) -> Origin {
    let find = |file: &Path| {
        let line = line_of(&decode("", &std::fs::read(file).ok()?).ok()?, node_id, key)?;
        Some(Origin::Line { file: file.display().to_string(), line })
    };
    file.and_then(find).unwrap_or(Origin::Default)
}

/// The configuration of `serve` without `nodes.conf`: a single-server cluster on this machine.
pub fn single() -> Nodes {
    let host = IpAddr::from([127, 0, 0, 1]).to_string();
    let node = Node {
        node_id: NodeId(1),
        listen: host.clone(),
        host,
        client: SINGLE_CLIENT_PORT,
        peer: SINGLE_PEER_PORT,
        admin: Some(SINGLE_ADMIN_PORT),
    };
    Nodes {
        cluster: SINGLE_NAME.into(),
        cluster_id: None,
        discovery: DISCOVERY_PORT,
        store: StoreUrl::Embedded,
        nodes: vec![node],
    }
}

/// Parses the text of a `nodes.conf`. Errors name the file as `file`, and all of them are returned.
pub fn parse(file: &str, text: &str) -> Result<Nodes, Vec<ConfigError>> {
    let source = Source { file, text };
    let mut root = source.parse().map_err(|why| vec![why])?;
    let mut errors = lift_appended(source, root.get_mut());
    let root = Table { source, title: "nodes.conf", entries: root.get_ref(), at: 0 };
    errors.extend(root.unknown(&KEYS, &[]));
    let cluster = or_record(&mut errors, cluster_name(&root));
    let cluster_id = or_record(&mut errors, cluster_id(&root));
    let discovery = or_record(&mut errors, discovery(&root));
    let store = or_record(&mut errors, store(&root));
    let nodes = nodes(&root, &mut errors);
    match (cluster, cluster_id, discovery, store) {
        (Some(cluster), Some(cluster_id), Some(discovery), Some(store)) if errors.is_empty() => {
            let discovery = discovery.map_or(DISCOVERY_PORT, |port| port.value);
            Ok(Nodes { cluster, cluster_id, discovery, store, nodes })
        }
        _ => Err(errors),
    }
}

/// Accepts the cluster's settings at the end of the file.
fn lift_appended<'a>(source: Source<'a>, root: &mut DeTable<'a>) -> Vec<ConfigError> {
    let mut keys = vec!["cluster_id", "discovery"];
    // Among the keys of a server, it may be meant for that server alone.
    if is_store_apart(source, root) == Some(true) {
        keys.push("store");
    }
    source.lift(root, "node", &keys)
}

/// Whether an empty line separates `store` from the keys of the last server.
fn is_store_apart(source: Source<'_>, root: &DeTable<'_>) -> Option<bool> {
    let last = root.get("node")?.get_ref().as_array()?.last()?.get_ref().as_table()?;
    let line_of = |key: &str| Some(source.line(last.get(key)?.span().start));
    let own_end = NODE_KEYS.into_iter().filter_map(line_of).max()?;
    let mut between = source.text.lines().take(line_of("store")?).skip(own_end);
    Some(between.any(|line| line.trim().is_empty()))
}

/// Decodes the contents of a file, which must be UTF-8. Removes a byte order mark.
pub(super) fn decode(file: &str, bytes: &[u8]) -> Result<String, ConfigError> {
    let source = Source { file, text: "" };
    let marked = [[0xff, 0xfe], [0xfe, 0xff]].iter().any(|mark| bytes.starts_with(mark));
    if marked || bytes.contains(&0) {
        return Err(source.error(0, "the file is in UTF-16; save it as UTF-8".to_owned()));
    }
    match std::str::from_utf8(bytes) {
        Ok(text) => Ok(text.strip_prefix('\u{feff}').unwrap_or(text).to_owned()),
        Err(why) => {
            let (before, rest) = bytes.split_at(why.valid_up_to());
            let byte = rest.first().copied().unwrap_or_default();
            let text = String::from_utf8_lossy(before);
            let why = format!(
                "the byte {byte:#04x} is not UTF-8; save the file as UTF-8, or write that letter \
                 without accents"
            );
            Err(Source { file, text: &text }.error(text.len(), why))
        }
    }
}

/// The line with `key` of the server with node ID `node_id`, or of the whole cluster.
pub fn line_of(text: &str, node_id: Option<NodeId>, key: &str) -> Option<usize> {
    let source = Source { file: "", text };
    let mut root = source.parse().ok()?;
    lift_appended(source, root.get_mut());
    let entries = root.get_ref();
    let root = Table { source, title: "", entries, at: 0 };
    let Some(node_id) = node_id else {
        return root.get(key).map(|(_, span)| source.line(span.start));
    };
    let (DeValue::Array(list), _) = root.get("node")? else { return None };
    let mut found = list.iter().filter_map(|item| {
        let DeValue::Table(entries) = item.get_ref() else { return None };
        let table = Table { source, title: "", entries, at: 0 };
        let own = table.number("id", 1..=limits::MAX_NODE_ID).ok()??.value == node_id.0;
        let (_, span) = own.then(|| table.get(key)).flatten()?;
        Some(source.line(span.start))
    });
    found.next()
}

/// Returns the value, or records the error.
fn or_record<T>(errors: &mut Vec<ConfigError>, read: Result<T, ConfigError>) -> Option<T> {
    read.map_err(|why| errors.push(why)).ok()
}

fn cluster_name(root: &Table<'_>) -> Result<String, ConfigError> {
    let name = root.need("cluster", root.text("cluster", "\"west\"")?, "\"west\"")?;
    check_cluster_name(&root.source, &name)?;
    Ok(name.value)
}

fn check_cluster_name(source: &Source<'_>, name: &At<String>) -> Result<(), ConfigError> {
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-".contains(c);
    let text = &name.value;
    if text.starts_with(|c: char| c.is_ascii_lowercase())
        && text.chars().all(allowed)
        && text.len() <= MAX_NAME
    {
        return Ok(());
    }
    let why = format!(
        "{text:?} is not a cluster name; write a letter a–z, then at most 31 of a–z, 0–9, '.', \
         '_', '-'"
    );
    Err(source.error(name.at, why))
}

fn cluster_id(root: &Table<'_>) -> Result<Option<[u8; 16]>, ConfigError> {
    let Some(text) = root.text("cluster_id", "\"32 hexadecimal digits\"")? else {
        return Ok(None);
    };
    let digits = &text.value;
    let valid = digits.len() == 32 && digits.chars().all(|c| c.is_ascii_hexdigit());
    match u128::from_str_radix(digits, 16) {
        Ok(number) if valid && number != 0 => Ok(Some(number.to_be_bytes())),
        _ => {
            let why = format!(
                "{digits:?} is not a cluster ID; write the 32 hexadecimal digits that `rustchat keys \
                 init` printed, or leave the line out"
            );
            Err(root.source.error(text.at, why))
        }
    }
}

/// 0 turns discovery off.
fn discovery(root: &Table<'_>) -> Result<Option<At<u16>>, ConfigError> {
    let number = root.number("discovery", 0..=u32::from(u16::MAX))?;
    Ok(number.map(|n| At { value: u16::try_from(n.value).unwrap_or(0), at: n.at }))
}

fn store(root: &Table<'_>) -> Result<StoreUrl, ConfigError> {
    match root.text("store", "\"embedded\"")? {
        None => Ok(StoreUrl::Embedded),
        Some(url) => StoreUrl::parse(&url.value).map_err(|why| root.source.error(url.at, why)),
    }
}

fn nodes(root: &Table<'_>, errors: &mut Vec<ConfigError>) -> Vec<Node> {
    let mut complain = |at: usize, text: &str| errors.push(root.source.error(at, text));
    let mut nodes = Vec::new();
    let Some((value, span)) = root.get("node") else {
        complain(root.source.text.len(), "no [[node]]; write one for each server");
        return nodes;
    };
    let DeValue::Array(list) = value else {
        complain(span.start, "a server is written [[node]], in double brackets");
        return nodes;
    };
    if list.is_empty() {
        complain(span.start, "no [[node]]; write one for each server");
    }
    let mut seen = SeenValues::default();
    for (number, item) in list.iter().enumerate() {
        let at = item.span().start;
        let DeValue::Table(entries) = item.get_ref() else {
            let text = "a server is written [[node]], with its keys in lines below";
            errors.push(root.source.error(at, text));
            continue;
        };
        if number == limits::NODES {
            let text = "a cluster has at most 9 servers; leave this [[node]] out";
            errors.push(root.source.error(at, text));
            break;
        }
        let table = Table { source: root.source, title: "[[node]]", entries, at };
        let unknown = table.unknown(&NODE_KEYS, &KEYS);
        let has_valid_keys = unknown.is_empty();
        errors.extend(unknown);
        match node(&table, &mut seen) {
            Ok(node) => nodes.push(node),
            // The missing key is probably the one with the misspelt name.
            Err(_) if !has_valid_keys => {}
            Err(why) => errors.push(why),
        }
    }
    nodes
}

/// Values that must be unique. Node IDs with their byte offsets, and ports with the keys they are
/// used for.
#[derive(Default)]
struct SeenValues {
    node_ids: BTreeMap<NodeId, usize>,
    ports: BTreeMap<(String, u16), &'static str>,
}

fn node(table: &Table<'_>, seen: &mut SeenValues) -> Result<Node, ConfigError> {
    let node_id = table.need("id", table.number("id", 1..=limits::MAX_NODE_ID)?, "1")?;
    if seen.node_ids.insert(NodeId(node_id.value), node_id.at).is_some() {
        let text = format!("id {} is used twice; give every server its own", node_id.value);
        return Err(table.source.error(node_id.at, text));
    }
    let host = table.need("host", host(table, "host")?, "\"10.0.0.1\"")?;
    let client = table.need("client", table.port("client")?, "7101")?;
    let peer = table.need("peer", table.port("peer")?, "7201")?;
    let admin = table.port("admin")?;
    let public = host_or(table, "public", &host)?;
    let named = [("client", Some(&client)), ("peer", Some(&peer)), ("admin", admin.as_ref())];
    for (key, port) in named {
        let Some(port) = port else { continue };
        let host_port = (public.to_ascii_lowercase(), port.value);
        if let Some(other) = seen.ports.insert(host_port, key) {
            let text = format!(
                "{public} port {} is used already, as {other:?}; choose a free one for {key:?}",
                port.value
            );
            return Err(table.source.error(port.at, text));
        }
    }
    Ok(Node {
        node_id: NodeId(node_id.value),
        listen: listen(table)?.unwrap_or(host.value),
        host: public,
        client: client.value,
        peer: peer.value,
        admin: admin.map(|port| port.value),
    })
}

fn host_or(table: &Table<'_>, key: &str, host: &At<String>) -> Result<String, ConfigError> {
    Ok(self::host(table, key)?.map_or_else(|| host.value.clone(), |own| own.value))
}

/// A host that other machines can reach: an address or a name.
fn host(table: &Table<'_>, key: &str) -> Result<Option<At<String>>, ConfigError> {
    let Some(host) = table.text(key, "\"10.0.0.1\"")? else {
        return Ok(None);
    };
    let text = &host.value;
    let why = if text.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified() || ip.is_multicast()) {
        format!("nobody can reach {text:?}; write the server's own address, and listen = {text:?}")
    } else if text.parse::<IpAddr>().is_ok() || is_name(text) {
        return Ok(Some(host));
    } else if let Some(bare) = without_brackets(text) {
        format!("{key} = {text:?}: write the address without brackets, {key} = \"{bare}\"")
    } else if text.parse::<std::net::SocketAddr>().is_ok() || has_port(text) {
        format!("{key} = {text:?} has a port; write it as client = and peer =")
    } else {
        format!(
            "{key} = {text:?} is neither an address nor a name; write \"10.0.0.1\" or \"chat1\""
        )
    };
    Err(table.source.error(host.at, why))
}

/// The address in brackets, as in `[fd00::1]`.
fn without_brackets(text: &str) -> Option<IpAddr> {
    text.strip_prefix('[')?.strip_suffix(']')?.parse().ok()
}

fn has_port(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| is_name(host) && port.parse::<u16>().is_ok())
}

/// A valid host name in DNS or `/etc/hosts`. Digits and dots alone are a mistyped address.
fn is_name(text: &str) -> bool {
    let label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let numeric = text.chars().all(|c| c.is_ascii_digit() || c == '.');
    !numeric && text.len() <= 253 && text.trim_end_matches('.').split('.').all(label)
}

/// The address to listen on: one of this machine's addresses, or the unspecified address for all.
fn listen(table: &Table<'_>) -> Result<Option<String>, ConfigError> {
    let Some(listen) = table.text("listen", "\"0.0.0.0\"")? else {
        return Ok(None);
    };
    if let Some(bare) = without_brackets(&listen.value) {
        let text = format!("write the address without brackets, listen = \"{bare}\"");
        return Err(table.source.error(listen.at, text));
    }
    match listen.value.parse::<IpAddr>() {
        Ok(_) => Ok(Some(listen.value)),
        Err(_) => {
            let text = format!(
                "listen = {:?} is not an address; write one of this server's, or \"0.0.0.0\" for all",
                listen.value
            );
            Err(table.source.error(listen.at, text))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(of: &str) -> Vec<(String, String)> {
        let dir = format!("{}/../../tests/it/conf/{of}", env!("CARGO_MANIFEST_DIR"));
        let mut files: Vec<_> = std::fs::read_dir(dir)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .map(|path| {
                let name = path.file_name().unwrap().to_string_lossy().into_owned();
                (name, std::fs::read_to_string(path).unwrap())
            })
            .collect();
        files.sort();
        assert!(!files.is_empty(), "no files in conf/{of}");
        files
    }

    /// The first line of each file has the expected error, as in `# 3: unknown key "clienr"`.
    fn expected(text: &str) -> (usize, String) {
        let first = text.lines().next().unwrap().trim_start_matches("# ");
        let (line, part) = first.split_once(": ").unwrap();
        (line.parse().unwrap(), part.to_owned())
    }

    #[test]
    fn every_valid_file_is_read() {
        for (name, text) in files("valid") {
            let nodes = parse(&name, &text).unwrap_or_else(|why| panic!("{why:?}"));
            let count = text.lines().filter(|line| line.starts_with("[[node]]")).count();
            assert_eq!(nodes.nodes.len(), count, "{name}");
        }
    }

    #[test]
    fn every_error_has_its_line_and_a_remedy() {
        for (name, text) in files("invalid") {
            let (line, part) = expected(&text);
            let error = parse(&name, &text).expect_err(&name)[0].to_string();
            assert!(error.starts_with(&format!("{name}:{line}: ")), "{name}: got {error}");
            assert!(error.contains(&part), "{name}: got {error}");
        }
    }

    #[test]
    fn all_errors_of_a_file_are_reported() {
        let text = "cluster = \"West\"\ndiscovery = 65536\nstor = 1\n[[node]]\nidd = 1\n\
                    [[node]]\nid = 1\nhost = \"\"\nclient = 1\npeer = 2\n";
        let all = parse("f", text).unwrap_err();
        let lines: Vec<_> = all.iter().map(|why| why.to_string()).collect();
        let begin = |n: usize| format!("f:{n}: ");
        for line in [1, 2, 3, 5, 8] {
            let reported = lines.iter().filter(|text| text.starts_with(&begin(line))).count();
            assert_eq!(reported, 1, "line {line}: {lines:#?}");
        }
        assert_eq!(lines.len(), 5, "{lines:#?}");
    }

    #[test]
    fn other_encodings_are_named_with_their_line() {
        let text = "cluster = \"west\"\n# caf\u{e9}\n";
        let marked = [b"\xef\xbb\xbf", text.as_bytes()].concat();
        assert_eq!(decode("f", &marked).unwrap(), text);
        let latin: Vec<u8> = text.chars().map(|c| u8::try_from(u32::from(c)).unwrap()).collect();
        let reported = decode("f", &latin).unwrap_err().to_string();
        assert!(reported.starts_with("f:2: ") && reported.contains("0xe9"), "{reported}");
        let wide: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let reported = decode("f", &[b"\xff\xfe", &wide[..]].concat()).unwrap_err().to_string();
        assert!(reported.starts_with("f:1: ") && reported.contains("UTF-16"), "{reported}");
    }

    #[test]
    fn the_line_of_a_key_is_found() {
        let text = include_str!("../../../../nodes.conf");
        let found =
            |node_id, key| text.lines().nth(line_of(text, node_id, key).unwrap() - 1).unwrap();
        assert!(found(None, "cluster").contains("\"west\""));
        assert!(found(Some(NodeId(2)), "admin").contains("7302"));
        assert_eq!(line_of(text, None, "store"), None);
        assert_eq!(line_of(text, Some(NodeId(4)), "admin"), None);
    }

    #[test]
    fn appended_settings_apply_to_the_cluster_unless_that_is_in_doubt() {
        let head = "cluster = \"west\"\ndiscovery = 0\n\
                    [[node]]\nid = 1\nhost = \"a\"\nclient = 1\npeer = 2\n";
        let with =
            |end: &str| parse("f", &format!("{head}{end}")).map_err(|all| all[0].to_string());
        let id = format!("cluster_id = \"{}\"", "01".repeat(16));
        assert_eq!(with(&id).unwrap().cluster_id, Some([1; 16]));
        let store = with("\r\n# all\nstore = \"mongodb://db\"\n").unwrap().store;
        assert_eq!(store, StoreUrl::Mongo("mongodb://db".into()));
        let why = with("store = \"mongodb://db\"\n\n").unwrap_err();
        assert!(why.starts_with("f:8: ") && why.contains("move this line above"), "{why}");
        assert!(with("discovery = 1").unwrap_err().contains("set in line 2 already"));
    }

    #[test]
    fn the_example_is_valid() {
        let nodes = parse("nodes.conf", include_str!("../../../../nodes.conf")).unwrap();
        assert_eq!(nodes.nodes.iter().map(|node| node.node_id.0).collect::<Vec<_>>(), [1, 2, 3]);
    }

    #[test]
    fn parsed_values_match_the_file() {
        let text = include_str!("../../../../tests/it/conf/valid/full.conf");
        let nodes = parse("full.conf", text).unwrap();
        assert_eq!(nodes.cluster, "west");
        assert_eq!(nodes.cluster_id.unwrap()[..2], [0x00, 0x11]);
        assert_eq!(nodes.discovery, 7000);
        assert_eq!(nodes.store, StoreUrl::Mongo("mongodb://db.example:27017/chat".into()));
        let first = nodes.nodes.first().unwrap();
        assert_eq!(
            (first.node_id, first.client, first.peer, first.admin),
            (NodeId(7), 7101, 7201, Some(7301))
        );
        assert_eq!((first.host.as_str(), first.listen.as_str()), ("chat.example", "0.0.0.0"));
    }
}
