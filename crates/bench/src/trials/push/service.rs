//! A push service that only counts. A real one has processors of its own, so this one decrypts
//! nothing, and its thread has a low priority.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_net::keygen::new_web_key;
use rustchat_net::socket::{self, TcpListener, TcpStream};
use rustchat_net::tls::{PublicCertificate, Server};
use rustchat_os::priority::lower_priority_moderately;
use rustchat_os::task_thread::TaskThread;
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;
use tokio::sync::watch;

/// It stops when it is dropped.
pub struct Service {
    pub address: SocketAddr,
    pub(super) tally: watch::Receiver<Tally>,
    _thread: TaskThread,
}

#[derive(Default)]
pub(super) struct Tally {
    /// The numbers of the subscriptions that have had a push.
    pub reached: BTreeSet<u32>,
    pub repeats: u64,
}

impl Service {
    /// Writes its certificate to the file `roots`, for the servers to trust.
    ///
    /// # Errors
    /// The file cannot be written, or there is no free port.
    pub fn start(roots: &Path) -> anyhow::Result<Self> {
        let key = new_web_key()?;
        let names = rcgen::CertificateParams::new([Ipv4Addr::LOCALHOST.to_string()])?;
        std::fs::write(roots, names.self_signed(&key)?.pem() + &key.serialize_pem())?;
        let certificate = PublicCertificate::new(roots.into(), roots.into());
        certificate.load(SystemTime::now())?;
        let tls = Arc::new(Server::public(Arc::new(certificate))?);
        let thread = TaskThread::start("push-service")?;
        let listener = thread.enter(|| socket::listen((Ipv4Addr::LOCALHOST, 0).into()))?;
        let address = listener.local_addr()?;
        let (counts, tally) = watch::channel(Tally::default());
        drop(thread.enter(|| tokio::spawn(accept(listener, tls, counts))));
        Ok(Self { address, tally, _thread: thread })
    }

    pub(super) fn endpoint(&self, number: u32) -> anyhow::Result<Endpoint> {
        Ok(Endpoint {
            kind: PushKind::Web,
            url: Secret(format!("https://{}/{number}", self.address)),
            public_key: new_web_key()?.public_key_raw().to_vec(),
            auth: Secret(rand::random::<[u8; 16]>().to_vec()),
            page: "https://chat.example".to_owned(),
            with_text: true,
        })
    }
}

async fn accept(listener: TcpListener, tls: Arc<Server>, tally: watch::Sender<Tally>) {
    lower_priority_moderately();
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(serve(stream, Arc::clone(&tls), tally.clone()));
    }
}

async fn serve(
    stream: TcpStream,
    tls: Arc<Server>,
    tally: watch::Sender<Tally>,
) -> anyhow::Result<()> {
    stream.set_nodelay(true)?;
    let stream = TokioIo::new(tls.accept(stream).await?);
    let answer = service_fn(move |request| count(request, tally.clone()));
    Ok(http1::Builder::new().serve_connection(stream, answer).await?)
}

async fn count(
    request: Request<Incoming>,
    tally: watch::Sender<Tally>,
) -> hyper::Result<Response<String>> {
    let number = request.uri().path().trim_start_matches('/').parse();
    request.into_body().collect().await?;
    if let Ok(number) = number {
        tally.send_modify(|tally| tally.repeats += u64::from(!tally.reached.insert(number)));
    }
    let mut response = Response::new(String::new());
    *response.status_mut() = StatusCode::CREATED;
    Ok(response)
}
