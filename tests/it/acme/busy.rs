//! An authority that puts requests off: pebble behind a proxy that answers some of them itself.

use super::pebble::{ISSUED, ORDERED, Pebble};
use super::{LONG_LIFE_S, ORDER, SHARED, prepare, start, stored, wait_for_error, wait_for_page};
use crate::harness::{block_on, wait_until};
use bytes::Bytes;
use hyper::Request;
use parking_lot::Mutex;
use rustchat_net::https::{HttpsClient, RequestLimits};
use rustchat_os::clock::now_ms;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::Value;
use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

const RATE_LIMITED: &str = r#"{"type":"urn:ietf:params:acme:error:rateLimited","detail":"later"}"#;

/// Starts a proxy to pebble, and returns its URL. `instead` gets the path of each request, and may
/// return the status and the headers of a refusal.
fn proxy(
    pebble: &Pebble,
    mut instead: impl FnMut(&str) -> Option<&'static str> + Send + 'static,
) -> String {
    let certificate = CertificateDer::from_pem_file(&pebble.roots).unwrap();
    let key = PrivateKeyDer::from_pem_file(pebble.roots.with_extension("key")).unwrap();
    let tls = ServerConfig::builder_with_provider(rustchat_net::tls::crypto_provider().into());
    let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let tls = Arc::new(tls.with_single_cert(vec![certificate], key).unwrap());
    let client = HttpsClient::new(Some(&pebble.roots), None).unwrap();
    let listener = TcpListener::bind((pebble.host, 0)).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mut serve = move |mut stream: TcpStream| -> io::Result<()> {
        read_request(&mut BufReader::new(&stream), "")?;
        stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
        let mut stream = StreamOwned::new(ServerConnection::new(Arc::clone(&tls)).unwrap(), stream);
        let request = read_request(&mut BufReader::new(&mut stream), "https://")?;
        let (head, body) = match instead(request.uri().path()) {
            Some(head) => (head.to_owned(), RATE_LIMITED.into()),
            None => forward(&client, request),
        };
        write!(stream, "HTTP/1.1 {head}\r\ncontent-length: {}\r\n\r\n", body.len())?;
        stream.write_all(&body)
    };
    std::thread::spawn(move || listener.incoming().flatten().for_each(|it| drop(serve(it))));
    url
}

/// `scheme` is empty for a CONNECT request, whose target has the host already.
fn read_request(input: &mut impl BufRead, scheme: &str) -> io::Result<Request<Bytes>> {
    let lines = input.lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let lines: Vec<_> = lines.collect();
    let (first, headers) = lines.split_first().ok_or(io::ErrorKind::UnexpectedEof)?;
    let headers: Vec<_> = headers.iter().filter_map(|line| line.split_once(": ")).collect();
    let header = |name| headers.iter().find(|(key, _)| *key == name).map(|(_, value)| *value);
    let mut body = vec![0; header("content-length").map_or(0, |text| text.parse().unwrap())];
    input.read_exact(&mut body)?;
    let words: Vec<_> = first.split(' ').collect();
    let host = header("host").filter(|_| !scheme.is_empty()).unwrap_or_default();
    let request = Request::builder().method(words[0]).uri(format!("{scheme}{host}{}", words[1]));
    let request =
        headers.iter().fold(request, |request, (key, value)| request.header(*key, *value));
    Ok(request.body(body.into()).unwrap())
}

fn forward(client: &HttpsClient, request: Request<Bytes>) -> (String, Bytes) {
    let limits = RequestLimits { time: ORDER, answer_bytes: 1 << 16 };
    let answer = block_on(client.send(request, limits)).unwrap();
    let header = |name| Some(format!("{name}: {}", answer.headers().get(name)?.to_str().ok()?));
    let mut head = vec![answer.status().to_string()];
    head.extend(["location", "replay-nonce"].into_iter().filter_map(header));
    (head.join("\r\n"), answer.into_body())
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn every_request_of_an_order_is_repeated_after_the_time_that_the_authority_asks_for() {
    const PAUSE: Duration = Duration::from_secs(2);
    let mut refusals = [
        "503 Busy\r\nretry-after: 2",
        "429 Busy\r\nretry-after: 2",
        "503 Busy\r\ndate: Thu, 01 Jan 2015 00:00:00 GMT\r\nretry-after: Thu, 01 Jan 2015 00:00:02 GMT",
    ]
    .into_iter()
    .cycle();
    let (mut cluster, pebble) = prepare("pebble", 1, LONG_LIFE_S);
    let requests = Arc::new(Mutex::new(Vec::new()));
    let record = Arc::clone(&requests);
    let mut kinds = BTreeSet::new();
    let proxy = proxy(&pebble, move |path| {
        let is_first = kinds.insert(path.split('/').nth(1).unwrap().to_owned());
        record.lock().push((Instant::now(), is_first));
        refusals.next().filter(|_| is_first)
    });
    start(&mut cluster, 1, &["--https-proxy", &proxy]);
    wait_for_page(&cluster, &pebble, 1, SHARED);
    assert_eq!([ORDERED, ISSUED].map(|text| pebble.logged(text)), [1, 1]);
    assert!(cluster.logged(1, "the order of a certificate failed").is_empty());
    let requests = requests.lock();
    let refused = requests.windows(2).filter(|pair| pair[0].1);
    let pauses: Vec<_> = refused.map(|pair| pair[1].0 - pair[0].0).collect();
    assert!(pauses.len() >= 10 && pauses.iter().all(|pause| *pause >= PAUSE), "{pauses:?}");
}

#[test]
#[ignore = "needs pebble: tests/all"]
fn an_exhausted_limit_is_respected_for_as_long_as_the_authority_says() {
    let (mut cluster, pebble) = prepare("pebble", 1, LONG_LIFE_S);
    let proxy = proxy(&pebble, |path| {
        path.starts_with("/order").then_some("429 Too Many Requests\r\nretry-after: 86400")
    });
    let earliest_s = now_ms() / 1000 + 86_400;
    start(&mut cluster, 1, &["--https-proxy", &proxy]);
    let error = wait_for_error(&cluster);
    assert!(error.contains("its rate limit is reached: later"), "{error}");
    let attempts: Value = wait_until(ORDER, "the pause is stored", || {
        serde_json::from_str(&stored(&mut cluster, 1, "attempts.json")).ok()
    });
    assert!(attempts["next_at_s"].as_u64().unwrap() >= earliest_s, "{attempts}");
    cluster.kill(1);
    start(&mut cluster, 1, &["--https-proxy", &proxy]);
    cluster.leader();
    assert_eq!(wait_for_error(&cluster), error);
    assert_eq!(cluster.logged(1, "ordering a certificate").len(), 1);
}
