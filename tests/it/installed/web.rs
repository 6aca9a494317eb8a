//! The page for browsers as `rustchat setup` installs it.

use super::Site;
use crate::harness::{PROGRAM, ends, inside, program_at};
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
    assert!(site.run(2, 0, "config check").contains(&format!("not valid for https://{host}:8443")));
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
    let hosts = ["chat.example".to_owned(), site.subnet.host(1).to_string()];
    let public = rcgen::generate_simple_self_signed(hosts).unwrap();
    fs::write(site.path("etc-1/fullchain.pem"), public.cert.pem()).unwrap();
    fs::write(site.path("etc-1/privkey.pem"), public.signing_key.serialize_pem()).unwrap();
    assert_eq!(warnings(), json!([]));
    let open =
        site.run(1, 0, "setup --cluster east --hosts a.example --web public --invitations 0");
    assert!(open.contains("WARNING: anybody who reaches https://a.example can register"), "{open}");
}

#[test]
#[ignore = "needs root: tests/all"]
fn root_learns_that_the_service_cannot_read_the_key() {
    if !inside::is() {
        return inside::run_again(
            "installed::web::root_learns_that_the_service_cannot_read_the_key",
        );
    }
    let site = Site::with(1, &["--web", "public"]);
    let public = rcgen::generate_simple_self_signed([site.subnet.host(1).to_string()]).unwrap();
    let home = site.home.path().display();
    inside::sh(&format!(
        "mount --make-rprivate / && ip link set lo up && cd {home} && chmod 755 . &&
         mount -t tmpfs -o mode=755 none /etc && mount -t tmpfs -o mode=755 none /var/lib &&
         echo rustchat:x:7100:7100::/:/bin/false > /etc/passwd &&
         install -d -o 7100 /var/lib/rustchat && touch rustchat && mount --bind {PROGRAM} rustchat"
    ));
    let run = |words: &str| {
        let mut command = program_at(&site.path("rustchat"), site.home.path());
        ends(&command.env_remove("RUSTCHAT_CONFIG").args(words.split(' ')).output().unwrap(), 0)
    };
    run("setup install rustchat-west/west-1.tar.gz");
    fs::write("/etc/rustchat/fullchain.pem", public.cert.pem()).unwrap();
    fs::write("/etc/rustchat/privkey.pem", public.signing_key.serialize_pem()).unwrap();
    inside::sh("cd /etc/rustchat && sed -i '/^data = /d' rustchat.toml && chmod 600 privkey.pem");
    for printed in ["config check", "config check --json"].map(run) {
        assert!(printed.contains("privkey.pem: Permission denied"), "{printed}");
        assert!(printed.contains("unusable") && !printed.contains("nothing is"), "{printed}");
    }
    inside::sh("chown 7100 /etc/rustchat/privkey.pem");
    let printed = run("config check");
    assert!(printed.contains("nothing is wrong") && !printed.contains("warning"), "{printed}");
    inside::sh(&format!("umount {home}/rustchat"));
}
