//! A push service on loopback, with the phones behind it. It speaks Web Push and ntfy over HTTPS.
//! A request that a real service would refuse fails the test.

mod http;
mod keys;
mod ledger;
mod rules;

use super::SOON;
use super::device::Device;
use crate::harness::{Cluster, Person, Setup, wait_until};
use crate::support::listener::{Listener, Port};
use keys::Keys;
use ledger::Shared;
pub use ledger::{Answer, Push};
pub use rules::PAGE;
use rules::Subscriber;
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_net::tls::crypto_provider;
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use std::net::TcpListener;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use tempfile::NamedTempFile;

/// All services of a process have this certificate, so that a server can trust several.
static CERTIFICATE: LazyLock<rcgen::CertifiedKey<rcgen::KeyPair>> =
    LazyLock::new(|| rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap());

pub struct PushService {
    shared: Arc<Shared>,
    listener: Listener,
    roots: NamedTempFile,
}

impl PushService {
    pub fn start() -> Self {
        let roots = NamedTempFile::new().unwrap();
        std::fs::write(&roots, CERTIFICATE.cert.pem()).unwrap();
        let key = PrivatePkcs8KeyDer::from(CERTIFICATE.signing_key.serialize_der());
        let tls = ServerConfig::builder_with_provider(Arc::new(crypto_provider()));
        let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let chain = vec![CERTIFICATE.cert.der().clone()];
        let tls = Arc::new(tls.with_single_cert(chain, key.into()).unwrap());
        let shared = Arc::<Shared>::default();
        let serving = Arc::clone(&shared);
        let port = Port::of(TcpListener::bind("127.0.0.1:0").unwrap());
        let listener = Listener::start(port, move |socket| serving.serve(Arc::clone(&tls), socket));
        Self { shared, listener, roots }
    }

    /// With its port.
    pub fn host(&self) -> String {
        self.listener.address().to_string()
    }

    pub fn url(&self) -> String {
        format!("https://{}", self.host())
    }

    pub fn roots(&self) -> &Path {
        self.roots.path()
    }

    /// The environment of a server that pushes only to this service.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        vec![
            ("RUSTCHAT_PUSH", "true".to_owned()),
            ("RUSTCHAT_PUSH_HOSTS", self.host()),
            ("RUSTCHAT_PUSH_DELAY", "300ms".to_owned()),
            ("RUSTCHAT_HTTPS_ROOTS", self.roots().display().to_string()),
        ]
    }

    pub fn serves(&self, setup: Setup) -> Setup {
        self.variables().iter().fold(setup, |setup, (name, value)| setup.variable(name, value))
    }

    pub fn all_serve(services: &[Self], setup: Setup) -> Setup {
        let hosts: Vec<_> = services.iter().map(Self::host).collect();
        services[0].serves(setup).variable("RUSTCHAT_PUSH_HOSTS", &hosts.join(","))
    }

    pub fn answers(&self, answer: Answer) {
        self.shared.ledger.lock().answer = answer;
        self.shared.answer_changed.notify_all();
    }

    pub fn connections(&self) -> usize {
        self.shared.ledger.lock().connections
    }

    /// A phone that no server knows yet.
    pub fn phone(&self, kind: PushKind) -> Phone {
        let secret = format!("SECRET{:016x}", rand::random::<u64>());
        if kind == PushKind::Ntfy {
            return self.topic(&secret);
        }
        // Microsoft's token is in the query, and must arrive as it is.
        let name = format!("/w/{secret}/?token={secret}%2b%2F+%3d");
        let keys = Keys::random();
        let endpoint = Endpoint {
            kind,
            url: Secret(self.url() + &name),
            public_key: keys.public(),
            auth: Secret(keys.auth.to_vec()),
            page: PAGE.to_owned(),
            with_text: true,
        };
        self.shared.ledger.lock().subscribers.insert(name.clone(), Subscriber::new(kind, keys));
        Phone { endpoint, name, shared: Arc::clone(&self.shared) }
    }

    /// Like a browser, subscribes with the key that the device's server offers at present.
    #[track_caller]
    pub fn subscribe_with_current_key(&self, device: &mut Device) -> Phone {
        let phone = self.subscribe_on(device);
        let key = device.push_info().key;
        self.shared.ledger.lock().subscribers.get_mut(&phone.name).unwrap().bind(key);
        phone
    }

    /// A phone that listens to a topic of ntfy.
    pub fn topic(&self, name: &str) -> Phone {
        let url = Secret(format!("{}/{name}", self.url()));
        let endpoint = Endpoint { kind: PushKind::Ntfy, url, ..Endpoint::default() };
        Phone { endpoint, name: name.to_owned(), shared: Arc::clone(&self.shared) }
    }

    /// Gives a registered user another device, which subscribes and disconnects.
    #[track_caller]
    pub fn subscribe(&self, cluster: &Cluster, person: &Person) -> Phone {
        self.subscribe_on(&mut Device::log_in(cluster, cluster.running()[0], person))
    }

    #[track_caller]
    pub fn subscribe_on(&self, device: &mut Device) -> Phone {
        let phone = self.phone(PushKind::Web);
        device.subscribe(&phone.endpoint).unwrap();
        phone
    }
}

impl Drop for PushService {
    fn drop(&mut self) {
        self.answers(Answer::Accept);
        if !std::thread::panicking() {
            assert_eq!(self.shared.ledger.lock().broken_rules, [""; 0]);
        }
    }
}

pub struct Phone {
    pub endpoint: Endpoint,
    name: String,
    shared: Arc<Shared>,
}

impl Phone {
    /// Also the pushes that the service has not delivered.
    #[track_caller]
    pub fn attempts(&self) -> Vec<Push> {
        let ledger = self.shared.ledger.lock();
        assert_eq!(ledger.broken_rules, [""; 0]);
        ledger.attempts.get(&self.name).cloned().unwrap_or_default()
    }

    #[track_caller]
    pub fn pushes(&self) -> Vec<Push> {
        self.attempts().into_iter().filter(|push| push.is_delivered).collect()
    }

    #[track_caller]
    pub fn wait_for_attempts(&self, count: usize) -> Vec<Push> {
        let what = format!("{count} pushes are attempted");
        wait_until(SOON, &what, || Some(self.attempts()).filter(|all| all.len() >= count))
    }

    #[track_caller]
    pub fn wait_for(&self, count: usize) -> Vec<Push> {
        let what = format!("{count} pushes arrive");
        wait_until(SOON, &what, || Some(self.pushes()).filter(|all| all.len() >= count))
    }

    #[track_caller]
    pub fn wait_for_text(&self, text: &str) -> Push {
        let what = format!("a push with {text:?} arrives");
        wait_until(SOON, &what, || self.pushes().into_iter().find(|push| push.text.contains(text)))
    }
}
