//! Services that refuse, redirect or hang, and hosts that are not listed.

use super::{Answer, Device, PushService, SOON, single, stays_at};
use crate::harness::{Cluster, wait_until};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_chat::refusal::Refusal;
use std::io::Read;
use std::time::Duration;

#[test]
#[ignore = "slow: tests/all"]
fn each_answer_has_its_consequence_and_no_endpoint_is_logged() {
    let unlisted = PushService::start();
    let answers = [
        Answer::Status(404),
        Answer::Status(410),
        Answer::Redirect(unlisted.phone(PushKind::Web).endpoint.url.0),
        Answer::Status(500),
        Answer::RetryAfter(3),
    ];
    let services = answers.map(|answer| {
        let service = PushService::start();
        service.answers(answer);
        service
    });
    let setup = Cluster::setup().variable("RUSTCHAT_LOG", "trace");
    let cluster = single(PushService::all_serve(&services, setup));
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phones = services.each_ref().map(|it| it.subscribe(&cluster, &cluster.person("bob")));
    let [.., failing, limiting] = &services;
    let [unknown, gone, redirected, failed, limited] = &phones;
    refuses_other_urls(&mut alice, failing, &unlisted);
    let topic = limiting.phone(PushKind::Ntfy);
    let token = Secret(b"tk_SECRET".to_vec());
    alice.subscribe(&Endpoint { auth: token, ..topic.endpoint.clone() }).unwrap();

    let ops = alice.create("ops", &mut [&mut bob]);
    alice.say(ops, "@bob a SECRET text");
    let limited_at = limited.wait_for_attempts(1)[0].at;
    limiting.answers(Answer::Accept);
    failed.wait_for_attempts(2);
    failing.answers(Answer::Accept);
    bob.tell(&alice, "for another phone at that host");
    for phone in [limited, &topic] {
        assert!(phone.wait_for(1)[0].at - limited_at >= Duration::from_secs(3));
    }
    failed.wait_for(1);
    bob.wait_for_subscriptions(|all| all.len() == 3 && all.iter().any(|it| it.rejection == 307));
    stays_at(&[(failed, 1), (limited, 1)]);
    assert_eq!([unknown, gone, redirected].map(|phone| phone.attempts().len()), [1; 3]);
    assert_eq!(unlisted.connections(), 0);

    let auth = &failed.endpoint.auth.0;
    let secrets = [
        "SECRET",
        "vapid t=",
        &hex::encode(auth),
        &BASE64_URL_SAFE_NO_PAD.encode(auth),
        &format!("{auth:?}"),
    ];
    for text in [cluster.log(1), bundle(&cluster)] {
        assert_eq!(text.lines().find(|line| secrets.iter().any(|it| line.contains(it))), None);
    }
    assert!(cluster.log(1).contains(&failing.host()), "the log names a host that fails");
}

fn refuses_other_urls(device: &mut Device, listed: &PushService, unlisted: &PushService) {
    let valid = listed.phone(PushKind::Web).endpoint;
    let [listed, unlisted] = [listed.host(), unlisted.host()];
    let mut subscribe = |url| device.subscribe(&Endpoint { url: Secret(url), ..valid.clone() });
    assert_eq!(subscribe(format!("https://{unlisted}/SECRET")), Err(Refusal::PushHost));
    assert_eq!(subscribe(format!("https://{unlisted}/@{listed}/SECRET")), Err(Refusal::PushHost));
    assert_eq!(subscribe(format!("http://{listed}/SECRET")), Err(Refusal::EndpointInvalid));
    assert_eq!(
        subscribe(format!("https://{listed}@{unlisted}/SECRET")),
        Err(Refusal::EndpointInvalid)
    );
}

fn bundle(cluster: &Cluster) -> String {
    let output = cluster.rustchat(&["support-bundle", "--timeout", "30s", "--out", "bundle"]);
    let file = std::fs::File::open(cluster.home().join("bundle"));
    let mut text = String::new();
    let file = file.unwrap_or_else(|_| panic!("{output:?}"));
    flate2::read::GzDecoder::new(file).read_to_string(&mut text).unwrap();
    assert!(text.contains("rustchat_raft_term"), "{output:?}");
    text
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hanging_service_holds_up_neither_messages_nor_another_service() {
    let services = [PushService::start(), PushService::start()];
    let [hanging, working] = &services;
    let cluster = single(PushService::all_serve(&services, Cluster::setup()));
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = working.subscribe_on(&mut bob);
    let mut crowd: [_; 40] =
        std::array::from_fn(|n| Device::register(&cluster, 1, &format!("user{n}")));
    let ops = alice.create("ops", &mut crowd.each_mut());
    let phones = crowd.each_mut().map(|device| hanging.subscribe_on(device));
    hanging.answers(Answer::Hold);
    alice.say(ops, "@all the site is down");
    wait_until(SOON, "a request hangs", || phones.iter().find_map(|it| it.attempts().pop()));
    alice.tell(&bob, "meanwhile");
    phone.wait_for_text("meanwhile");
    assert!(phones.iter().any(|it| it.attempts().is_empty()), "requests at once are limited");

    // If the server had first waited for these requests to time out, it would repeat them.
    hanging.answers(Answer::Accept);
    for device in &mut crowd {
        device.wait_for_subscriptions(|all| all[0].accepted_ms > 0);
    }
    assert_eq!(phones.map(|phone| phone.pushes().len()), [1; 40]);
}
