//! A local authority: pebble, with a name server of its own.

use super::dns::Dns;
use crate::harness::{Cluster, Guard, LEADER, block_on, wait_until};
use bytes::Bytes;
use hyper::Request;
use rustchat_net::https::{HttpsClient, RequestLimits};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Command;
use std::thread;

/// Texts in its log.
pub const ISSUED: &str = "Issued certificate";
pub const ORDERED: &str = "Added order";
pub const NOT_VALIDATED: &str = "set INVALID";
/// The port at which it validates.
pub const WEB_PORT: u16 = 8443;
const ACME_PORT: u16 = 14000;
const MANAGEMENT_PORT: u16 = 15000;

pub struct Pebble {
    pub dns: Dns,
    /// The certificate of its own ports.
    pub roots: PathBuf,
    pub host: Ipv4Addr,
    log: PathBuf,
    _process: Guard,
}

impl Pebble {
    pub fn start(program: &str, cluster: &Cluster, life_s: u64) -> Self {
        let host = cluster.elsewhere(1);
        let file = |kind: &str| cluster.home().join("pebble").with_extension(kind);
        let own = rcgen::generate_simple_self_signed([host.to_string()]).unwrap();
        fs::write(file("crt"), own.cert.pem()).unwrap();
        fs::write(file("key"), own.signing_key.serialize_pem()).unwrap();
        let config = json!({ "pebble": {
            "listenAddress": format!("{host}:{ACME_PORT}"),
            "managementListenAddress": format!("{host}:{MANAGEMENT_PORT}"),
            "certificate": file("crt"),
            "privateKey": file("key"),
            "tlsPort": WEB_PORT,
            "certificateValidityPeriod": life_s,
            "profiles": { "default": { "validityPeriod": life_s } },
        }});
        fs::write(file("json"), config.to_string()).unwrap();
        let (dns, dns_address) = Dns::start(host);
        let mut command = Command::new(program);
        command.arg("-config").arg(file("json")).args(["-dnsserver", &dns_address.to_string()]);
        // By default it sleeps, skips validations and refuses nonces, all at random.
        command.env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "0");
        // Real authorities remember a validation for a retry, but not for a certificate's life.
        command.env("PEBBLE_AUTHZREUSE", if life_s < 60 { "0" } else { "100" });
        let log = File::create(file("log")).unwrap();
        let process = Guard(command.stderr(log.try_clone().unwrap()).stdout(log).spawn().unwrap());
        for port in [ACME_PORT, MANAGEMENT_PORT] {
            wait_until(LEADER, "pebble listens", || TcpStream::connect((host, port)).ok());
        }
        Self { dns, roots: file("crt"), host, log: file("log"), _process: process }
    }

    /// Starts a proxy to it, which drops the first request after a certificate was issued. Returns
    /// its URL.
    pub fn lossy_proxy(&self) -> String {
        let listener = TcpListener::bind((self.host, 0)).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let target = (self.host, ACME_PORT).into();
        let log = self.log.clone();
        thread::spawn(move || {
            let mut has_dropped = false;
            for client in listener.incoming().flatten() {
                if !has_dropped && fs::read_to_string(&log).is_ok_and(|log| log.contains(ISSUED)) {
                    has_dropped = true;
                } else {
                    thread::spawn(move || tunnel(client, target));
                }
            }
        });
        url
    }

    pub fn directory(&self) -> String {
        format!("https://{}:{ACME_PORT}/dir", self.host)
    }

    /// The root of the certificates that it issues.
    pub fn root(&self) -> Bytes {
        self.request("GET", "/roots/0", String::new())
    }

    pub fn advise_renewal_at_once(&self, certificate: &str) {
        let window = json!({ "start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z" });
        let advice = json!({ "suggestedWindow": window }).to_string();
        let body = json!({ "certificate": certificate, "ariResponse": advice });
        self.request("POST", "/set-renewal-info/", body.to_string());
    }

    /// How often its log has this text.
    pub fn logged(&self, text: &str) -> usize {
        fs::read_to_string(&self.log).unwrap().matches(text).count()
    }

    fn request(&self, method: &str, path: &str, body: String) -> Bytes {
        let request = Request::builder().method(method).header("user-agent", "test");
        let request = request.uri(format!("https://{}:{MANAGEMENT_PORT}{path}", self.host));
        let client = HttpsClient::new(Some(&self.roots), None).unwrap();
        let limits = RequestLimits { time: LEADER, answer_bytes: 1 << 16 };
        let answer = block_on(client.send(request.body(body.into()).unwrap(), limits)).unwrap();
        assert_eq!(answer.status(), 200, "{answer:?}");
        answer.into_body()
    }
}

fn tunnel(mut client: TcpStream, target: SocketAddr) -> io::Result<u64> {
    let mut from_client = BufReader::new(client.try_clone()?);
    while from_client.read_line(&mut String::new())? > "\r\n".len() {}
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
    let mut server = TcpStream::connect(target)?;
    let mut to_server = server.try_clone()?;
    thread::spawn(move || io::copy(&mut from_client, &mut to_server));
    io::copy(&mut server, &mut client)
}
