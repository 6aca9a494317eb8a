//! The setting `web_hsts`.

use super::browser::{get, get_over_tls};
use super::{json_of, serve_page, single};
use crate::harness::Cluster;
use std::fs;

const HEADER: &str = "strict-transport-security";
const NAMES: &str = "https://chat.example:8443,https://n1.chat.example:8443";

#[test]
#[ignore = "slow: tests/all"]
fn hsts_is_opt_in_and_only_for_the_configured_names() {
    let mut cluster = Cluster::of(1);
    cluster.done(&["keys", "web", "--hosts", "chat.example,n1.chat.example,other.example"]);
    let authority = fs::read(cluster.home().join("keys/web-authority.crt")).unwrap();
    for (setting, expected) in [
        (&[][..], ""),
        (&["--web-hsts", "0"], "max-age=0; includeSubDomains"),
        (&["--web-hsts", "180d"], "max-age=15552000; includeSubDomains"),
    ] {
        let address = serve_page(&mut cluster, 1, &[&["--web-urls", NAMES], setting].concat());
        cluster.leader();
        let header =
            |host: &str| get_over_tls(address, host, &authority).unwrap().header(HEADER).to_owned();
        assert_eq!(["chat.example", "N1.chat.example"].map(header), [expected; 2]);
        assert_eq!(["other.example", &address.ip().to_string()].map(header), [""; 2]);
        cluster.kill(1);
    }
    assert_eq!(cluster.log(1).matches("if you replace the private CA").count(), 1);
}

#[test]
#[ignore = "slow: tests/all"]
fn over_plain_http_only_a_trusted_proxy_gets_the_header() {
    for (proxies, expected) in
        [("127.0.0.0/8", "max-age=86400; includeSubDomains"), ("192.0.2.1", "")]
    {
        let (_cluster, address) =
            single(&["--web-urls", NAMES, "--web-hsts", "1", "--web-proxies", proxies]);
        for path in ["/", "/missing"] {
            assert_eq!(get(address, path, "").header(HEADER), expected, "{proxies} {path}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn hsts_is_rejected_where_no_browser_would_get_it() {
    let cluster = Cluster::of(1);
    let check = |urls, days| {
        let web = ["--web", "127.0.0.1:8443", "--web-urls", urls, "--web-hsts", days];
        [&["config", "check", "--node", "1"][..], &web].concat()
    };
    assert!(cluster.fails(64, &check(NAMES, "1")).contains("needs HTTPS"));
    cluster.done(&["keys", "web", "--hosts", "chat.example,n1.chat.example"]);
    for urls in ["https://192.0.2.1", "https://localhost:8443"] {
        assert!(cluster.fails(64, &check(urls, "1")).contains("needs a DNS name"), "{urls}");
    }
    let in_seconds = cluster.fails(64, &["config", "check", "--web-hsts", "31536000"]);
    assert!(in_seconds.contains("is not a number of days"), "{in_seconds}");
    let warnings = json_of(&cluster, &check(NAMES, "1y"))["warnings"].to_string();
    assert!(warnings.contains("warning for chat.example, n1.chat.example"), "{warnings}");
}
