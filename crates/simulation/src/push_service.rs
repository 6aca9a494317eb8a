//! A push service on a machine of its own. It speaks HTTPS and takes the requests of ntfy, which
//! are not encrypted, so the model can read them.

use crate::machines::Machine;
use crate::model::{ROUND, Topic};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_net::push::Hosts;
use rustchat_net::socket::{self, TcpStream};
use rustchat_net::tls::{self, PublicCertificate};
use rustchat_os::clock::system_time;
use rustchat_server::push::PushConfig;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 2, 1);
/// The file also holds the private key.
const CERTIFICATE_FILE: &str = "push-service.pem";

choices! {
    Outage {
        Unavailable,
        Throttling,
        /// It refuses each request for good.
        Rejecting,
        /// It takes requests, and never answers.
        Silent,
    }
}

pub(crate) struct PushService {
    pub machine: &'static Machine,
    pub outage: Cell<Option<Outage>>,
    /// Each server's last push and whether it was accepted, oldest first.
    last_pushes: RefCell<Vec<(IpAddr, bool)>>,
    tls: tls::Server,
}

/// The servers' settings.
pub(crate) fn config() -> PushConfig {
    PushConfig {
        is_on: true,
        hosts: Hosts::parse([ADDRESS.to_string()]).unwrap(),
        delay: Duration::from_secs(1),
        urgent_interval: ROUND,
        roots: Some(CERTIFICATE_FILE.into()),
        ..PushConfig::default()
    }
}

pub(crate) fn endpoint(topic: Topic, with_text: bool) -> Endpoint {
    Endpoint {
        kind: PushKind::Ntfy,
        url: Secret(format!("https://{ADDRESS}/{}", topic.0)),
        page: "https://chat.example".to_owned(),
        with_text,
        ..Endpoint::default()
    }
}

pub(crate) fn topic_of(endpoint: &Endpoint) -> Topic {
    Topic(endpoint.url.0.rsplit('/').next().unwrap().parse().unwrap())
}

impl PushService {
    pub(crate) async fn new() -> Self {
        // Signatures of Ed25519 have one length, so the packets of a seed repeat.
        let key = rcgen::KeyPair::try_from(rustchat_net::keygen::new_key_pair().unwrap()).unwrap();
        let params = rcgen::CertificateParams::new([ADDRESS.to_string()]).unwrap();
        let pem = params.self_signed(&key).unwrap().pem() + &key.serialize_pem();
        std::fs::write(CERTIFICATE_FILE, pem).unwrap();
        let certificate = PublicCertificate::new(CERTIFICATE_FILE.into(), CERTIFICATE_FILE.into());
        certificate.load(system_time()).unwrap();
        Self {
            machine: Machine::new("push".to_owned(), ADDRESS.octets()).await,
            outage: Cell::new(None),
            last_pushes: RefCell::default(),
            tls: tls::Server::public(Arc::new(certificate)).unwrap(),
        }
    }

    /// For each connection, `on_connection` returns the function that is shown its request.
    pub(crate) async fn run<F: Fn(&Value) + 'static>(
        &'static self,
        on_connection: impl Fn(IpAddr) -> F,
    ) {
        let listener = socket::listen((ADDRESS, 443).into()).unwrap();
        loop {
            let (stream, from) = listener.accept().await.unwrap();
            let server = from.ip();
            let on_request = on_connection(server);
            tokio::task::spawn_local(self.serve(stream, move |request| {
                let mut pushes = self.last_pushes.borrow_mut();
                pushes.retain(|(other, _)| *other != server);
                pushes.push((server, self.outage.get().is_none()));
                on_request(request);
            }));
        }
    }

    /// Whether the last push from any of these servers has failed.
    pub(crate) fn has_failed_last(&self, servers: &[IpAddr]) -> bool {
        let pushes = self.last_pushes.borrow();
        let last = pushes.iter().rfind(|(server, _)| servers.contains(server));
        last.is_some_and(|(_, is_accepted)| !is_accepted)
    }

    async fn serve(&self, stream: TcpStream, on_request: impl Fn(&Value)) -> Option<()> {
        let stream = TokioIo::new(self.tls.accept(stream).await.ok()?);
        let answer = service_fn(|request| self.answer(request, &on_request));
        http1::Builder::new().auto_date_header(false).serve_connection(stream, answer).await.ok()
    }

    async fn answer(
        &self,
        request: Request<Incoming>,
        on_request: &impl Fn(&Value),
    ) -> hyper::Result<Response<String>> {
        // Servers probe the service with other methods.
        if request.method() == hyper::Method::POST {
            let body = request.into_body().collect().await?.to_bytes();
            on_request(&serde_json::from_slice(&body).unwrap());
        }
        let response = match self.outage.get() {
            None => Response::builder(),
            Some(Outage::Unavailable) => Response::builder().status(503),
            Some(Outage::Throttling) => Response::builder().status(429).header("retry-after", "2"),
            Some(Outage::Rejecting) => Response::builder().status(400),
            Some(Outage::Silent) => std::future::pending().await,
        };
        Ok(response.body(String::new()).unwrap())
    }
}
