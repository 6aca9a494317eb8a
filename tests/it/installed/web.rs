//! The page for browsers as `rustchat setup` installs it.

use super::Site;
use crate::web::browser::get_over_tls;
use serde_json::json;
use std::fs;

#[test]
#[ignore = "slow: tests/all"]
fn an_own_authority_serves_the_page_and_covers_no_later_address() {
    let mut site = Site::with(1, &["--web", "own", "--web-name", "chat.example"]);
    assert!(!site.tar("-t", "rustchat-west/west-1.tar.gz").contains("web-authority"));
    assert_eq!(site.json(1, 0, "config check")["warnings"], json!([]));
    site.start(&[1]);
    let authority = fs::read(site.path("rustchat-west/keys/web-authority.crt")).unwrap();
    let own = site.subnet.host(1);
    for host in ["chat.example", &own.to_string()] {
        assert_eq!(get_over_tls((own, 8443).into(), host, &authority).unwrap().status, 200);
    }
    assert!(site.run(1, 0, "invite add").contains("https://chat.example:8443/#invite="));

    let host = site.subnet.host(2);
    let add = format!("setup add --host {host}");
    let key = site.path("rustchat-west/keys/web-authority.key");
    fs::rename(&key, site.path("safe")).unwrap();
    assert!(site.run(1, 78, &add).contains("web-authority.key is missing"));
    fs::rename(site.path("safe"), &key).unwrap();
    assert!(site.run(1, 0, &add).contains(&format!("Browsers will refuse {host}")));
    site.run(2, 0, "setup install rustchat-west/west-2.tar.gz --into etc-2");
    assert_eq!(site.json(2, 0, "config check")["warnings"], json!([]));
    let urls = format!("https://chat.example:8443,https://{host}:8443");
    assert!(site.run(2, 0, "config show").contains(&urls));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_public_certificate_is_expected_beside_the_settings() {
    let site = Site::with(1, &["--web", "public", "--web-name", "chat.example"]);
    assert!(!site.path("etc-1/keys/web.pem").exists());
    let warnings = || site.json(1, 0, "config check")["warnings"].take();
    assert!(warnings().to_string().contains("fullchain.pem"));
    let public = rcgen::generate_simple_self_signed(["chat.example".to_owned()]).unwrap();
    fs::write(site.path("etc-1/fullchain.pem"), public.cert.pem()).unwrap();
    fs::write(site.path("etc-1/privkey.pem"), public.signing_key.serialize_pem()).unwrap();
    assert_eq!(warnings(), json!([]));
    let open =
        site.run(1, 0, "setup --cluster east --hosts a.example --web public --invitations 0");
    assert!(open.contains("WARNING: anybody who reaches https://a.example can register"), "{open}");
}
