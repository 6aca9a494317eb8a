//! Exports, and what GitHub's renderer makes of them.

use crate::harness::{Cluster, ends, texts};
use crate::rooms::create;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_client_core::export::transcript::{ExportFormat, Transcript};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

#[test]
#[ignore = "slow: tests/all"]
fn an_export_tells_what_people_and_servers_did() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    let alice = cluster.person("alice");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    alice.send("#ops", &["is everything up?"]);
    cluster.kill(leader);
    let others: Vec<u32> = cluster.node_ids().into_iter().filter(|id| *id != leader).collect();
    cluster.leader_among(&others);
    alice.send("#ops", &["it is again"]);
    let words = ["#ops", "--since", "1h", "--format", "text"];
    // The server that is down may know more.
    let output = alice.command("export", &words);
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(1), "{out}{err}");
    assert!(err.contains(&format!("n{leader} does not answer")), "{err}");
    let times: Vec<&str> =
        out.lines().map(|line| &line[.."2026-12-24T12:00:00.000Z".len()]).collect();
    assert!(times.is_sorted(), "{out}");
    let offset_of = |part: &str| out.find(part).unwrap_or_else(|| panic!("no {part:?} in {out}"));
    let lost = offset_of(&format!("lost the leader: the connection to server {leader} broke"));
    assert!(offset_of("alice: is everything up?") < lost, "{out}");
    assert!(lost < offset_of("alice: it is again"), "{out}");
    assert!(out[lost..].contains("] was elected in "), "{out}");
    let first = out.lines().next().unwrap();
    assert!(first.ends_with("created the room"), "nothing from before the room existed: {out}");

    let file = alice.home().join("outage.md");
    let file = file.to_str().unwrap();
    let output = alice.command("export", &["#ops", "--output", file]);
    assert_eq!(output.status.code(), Some(1), "{}", texts(&output).1);
    let text = std::fs::read_to_string(file).unwrap();
    assert!(text.starts_with("# #ops\n") && text.contains("**alice**: it is again"), "{text}");
    assert_eq!(std::fs::metadata(file).unwrap().permissions().mode() & 0o777, 0o600);
    let again = ends(&alice.command("export", &["#ops", "--output", file]), 5);
    assert!(again.contains("outage.md is there already"), "{again}");
}

/// The HTML of each text in a Markdown export, after its time and author.
fn rendered(messages: &[&str]) -> Vec<String> {
    let run = Run {
        conversation: ConversationId(1),
        first_seq: Seq(1),
        at_ms: 0,
        sender: UserId::default(),
        sender_name: String::new(),
        origin: ClusterId([1; 16]),
        device: DeviceId([2; 16]),
        group: 0,
        first_number: 1,
        bodies: messages.iter().map(|text| Body::text(*text)).collect(),
    };
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, Transcript::new(ExportFormat::Markdown, "#ops").run(&run, "ann"))
        .unwrap();
    let mut command = Command::new("cmark-gfm");
    for extension in ["autolink", "footnotes", "strikethrough", "table", "tasklist"] {
        command.args(["--extension", extension]);
    }
    let (html, errors) = texts(&command.arg("--unsafe").arg(file.path()).output().unwrap());
    let list = html.strip_prefix("<ul>\n").and_then(|list| list.strip_suffix("</ul>\n"));
    let items = list.unwrap_or_else(|| panic!("not one list: {html}{errors}"));
    let lead = "<li><code>1970-01-01T00:00:00.000Z</code> <strong>ann</strong>:";
    let text = |item: &str| item.strip_prefix(lead).expect(item).trim().to_owned();
    let items: Vec<_> = items.split_terminator("</li>\n").map(text).collect();
    assert_eq!(items.len(), messages.len(), "{html}");
    items
}

#[test]
#[ignore = "needs cmark-gfm: tests/all"]
fn code_stays_code_and_links_work_when_rendered() {
    let cases = [
        (
            "https://wiki.example/~ops/_drafts/db?host[]=a&b=1",
            "<a href=\"https://wiki.example/~ops/_drafts/db?host%5B%5D=a&amp;b=1\">\
             https://wiki.example/~ops/_drafts/db?host[]=a&amp;b=1</a>",
        ),
        ("it shows &lt;b&gt; &#42; <b>", "it shows &amp;lt;b&amp;gt; &amp;#42; &lt;b&gt;"),
        ("run `rm *.tmp *.bak` in ~a~", "run <code>rm *.tmp *.bak</code> in ~a~"),
        ("spec:\n  replicas: 3", "<pre><code>spec:\n  replicas: 3\n</code></pre>"),
        ("Error\n\tat a.B(B.java:1)", "<pre><code>Error\n\tat a.B(B.java:1)\n</code></pre>"),
        ("NAME   READY", "<pre><code>NAME   READY\n</code></pre>"),
        (
            "try\n```sh\nls\n\n  -l\n```\nnow",
            "try\n<pre><code class=\"language-sh\">ls\n\n  -l\n</code></pre>\nnow",
        ),
        ("one\n\n# two\n---", "one<br />\n<br />\n# two<br />\n---"),
    ];
    let (messages, html): (Vec<_>, Vec<_>) = cases.into_iter().unzip();
    assert_eq!(rendered(&messages), html);
}

#[test]
#[ignore = "needs cmark-gfm: tests/all"]
fn no_text_loses_a_character_or_leaves_its_message_when_rendered() {
    let ticks = ["`".repeat(81), "`".repeat(300)];
    let marks = "` `` ``` ~~~ * ** _ ~ \\ # > - + = | : 1. 2) [x] [^1] ]( ) ! < <b> <!-- </li> & \
                 &amp; &#42; ; www. ftp:// https://a.example/ b@c.example é word";
    let mut pieces: Vec<&str> = marks.split(' ').chain(ticks.iter().map(String::as_str)).collect();
    pieces.extend([" ", " ", "    ", "\t", "\n", "\n", "\n", "\n\n", "\r\n", "\n```\n"]);
    let message = |seed| {
        let mut rng = StdRng::seed_from_u64(seed);
        let count = rng.random_range(1..14);
        (0..count).map(|_| *pieces.choose(&mut rng).unwrap()).collect::<String>()
    };
    let messages: Vec<String> = (0..5000).map(message).collect();
    let messages: Vec<&str> = messages.iter().map(String::as_str).collect();
    for (message, html) in messages.iter().zip(rendered(&messages)) {
        assert_eq!(visible(&shown(&html)), visible(message), "{message:?} became {html:?}");
    }
}

/// Without spaces and the marks of code.
fn visible(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace() && *c != '`').collect()
}

/// The text of some HTML, with the language of each block and without the links that repeat those
/// of a block. Fails on any tag but those for code, links and line breaks.
fn shown(html: &str) -> String {
    let mut text = String::new();
    let mut block = String::new();
    let mut parts = html.split('<');
    text.extend(parts.next());
    for part in parts {
        let (tag, after) = part.split_once('>').unwrap();
        let (name, attribute) = tag.split_once(' ').unwrap_or((tag, ""));
        let allowed = ["a", "/a", "br", "code", "/code", "pre", "/pre"];
        assert!(allowed.contains(&name), "<{tag}> in {html:?}");
        let language = attribute.strip_prefix("class=\"language-").unwrap_or_default();
        text += language.trim_end_matches('"');
        if name == "a" && block.contains(after) {
            block = block.replacen(after, "", 1);
            continue;
        }
        if name == "code" {
            after.clone_into(&mut block);
        }
        text += after;
    }
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&quot;", "\"").replace("&amp;", "&")
}
