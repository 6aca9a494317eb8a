//! The client against a local service that gives one fixed answer.

use super::*;
use crate::socket::{self, TcpListener};
use crate::tls::{PublicCertificate, Server};
use tempfile::NamedTempFile;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::JoinHandle;

const LIMITS: RequestLimits = RequestLimits { time: Duration::from_secs(30), answer_bytes: 4 };

fn listen() -> (TcpListener, String) {
    let free = socket::listen(([127, 0, 0, 1], 0).into()).unwrap();
    let address = free.local_addr().unwrap().to_string();
    (free, address)
}

async fn read_head(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<String> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await?.into());
    }
    Ok(head)
}

struct Service {
    address: String,
    root: NamedTempFile,
    received: JoinHandle<io::Result<String>>,
}

/// With a `proxy_answer`, it first plays the proxy in front of itself.
#[expect(clippy::disallowed_methods, reason = "public certificates have other kinds of keys")]
fn serve(proxy_answer: Option<&'static str>, answer: &'static str) -> Service {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let root = NamedTempFile::new().unwrap();
    std::fs::write(&root, issued.cert.pem() + &issued.signing_key.serialize_pem()).unwrap();
    let certificate = PublicCertificate::new(root.path().into(), root.path().into());
    certificate.load(rustchat_os::clock::system_time()).unwrap();
    let tls = Server::public(Arc::new(certificate)).unwrap();
    let (listener, address) = listen();
    let received = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await?;
        let mut received = String::new();
        if let Some(status) = proxy_answer {
            received += &read_head(&mut stream).await?;
            stream.write_all(format!("HTTP/1.1 {status}\r\n\r\n").as_bytes()).await?;
        }
        let mut stream = tls.accept(stream).await?;
        received += &read_head(&mut stream).await?;
        stream.write_all(format!("HTTP/1.1 {answer}").as_bytes()).await?;
        stream.shutdown().await?;
        Ok(received)
    });
    Service { address, root, received }
}

fn request(address: &str) -> Request<Bytes> {
    Request::get(format!("https://{address}/a?b=%2F")).body(Bytes::new()).unwrap()
}

impl Service {
    async fn get(&self, proxy: Option<Proxy>) -> Result<Response<Bytes>, HttpsError> {
        HttpsClient::new(Some(self.root.path()), proxy)?.send(request(&self.address), LIMITS).await
    }

    fn as_proxy(&self) -> Option<Proxy> {
        Proxy::parse(&format!("http://{}", self.address)).ok()
    }
}

#[tokio::test]
async fn a_redirect_is_returned_and_a_long_answer_refused() {
    let moved = serve(None, "302 Found\r\nlocation: /b\r\n\r\nfour").get(None).await.unwrap();
    assert_eq!(moved.status(), 302);
    assert_eq!(moved.body(), "four");
    let long = serve(None, "200 OK\r\n\r\nfive!").get(None).await;
    assert!(matches!(long, Err(HttpsError::TooLong(4))), "{long:?}");
}

#[tokio::test]
async fn a_proxy_learns_only_the_host_and_may_refuse_it() {
    let service = serve(Some("200 OK"), "200 OK\r\n\r\nyes");
    assert_eq!(service.get(service.as_proxy()).await.unwrap().body(), "yes");
    let rest = format!("HTTP/1.1\r\nhost: {}\r\n\r\n", service.address);
    let expected = format!("CONNECT {} {rest}GET /a?b=%2F {rest}", service.address);
    assert_eq!(service.received.await.unwrap().unwrap(), expected);

    let service = serve(Some("403 Forbidden"), "");
    let refused = service.get(service.as_proxy()).await;
    assert!(matches!(refused, Err(HttpsError::ProxyRefused(StatusCode::FORBIDDEN))), "{refused:?}");
}

#[tokio::test]
async fn an_unknown_root_and_silence_are_errors() {
    let client = HttpsClient::new(None, None).unwrap();
    let unknown = client.send(request(&serve(None, "").address), LIMITS).await;
    assert!(matches!(unknown, Err(HttpsError::UnknownIssuer)), "{unknown:?}");

    let (_silent, address) = listen();
    let limits = RequestLimits { time: Duration::from_millis(20), ..LIMITS };
    let silence = client.send(request(&address), limits).await;
    assert!(matches!(silence, Err(HttpsError::Timeout(_))), "{silence:?}");
}

#[tokio::test]
async fn only_the_proxy_receives_its_login() {
    let service = serve(Some("200 OK"), "200 OK\r\n\r\n");
    let proxy = Proxy::parse(&format!("http://bob:p%40ss/@@{}", service.address)).unwrap();
    let encoded = "Ym9iOnBAc3MvQA==";
    let shown = format!("{proxy} {proxy:?}");
    assert!(!["bob", "ss/", encoded].iter().any(|secret| shown.contains(secret)), "{shown}");
    service.get(Some(proxy)).await.unwrap();
    let received = service.received.await.unwrap().unwrap();
    let (connect, get) = received.split_once("GET ").unwrap();
    assert!(connect.contains(&format!("proxy-authorization: Basic {encoded}\r\n")), "{connect}");
    assert!(!get.contains("authorization"), "{get}");
}

#[tokio::test]
async fn exceptions_bypass_the_proxy() {
    let service = serve(None, "200 OK\r\n\r\nyes");
    let exceptions =
        ProxyExceptions::parse(["127.0.0.1", "*.A.example", "b.example:8443", "[::1]"]);
    let proxy = service.as_proxy().unwrap().except(exceptions.unwrap());
    for target in ["x.a.EXAMPLE:443", "b.example:8443", "[::1]:443"] {
        assert!(!proxy.is_used_for(target), "{target}");
    }
    for target in ["xa.example:443", "b.example:443", "x.b.example:8443"] {
        assert!(proxy.is_used_for(target), "{target}");
    }
    assert_eq!(service.get(Some(proxy)).await.unwrap().body(), "yes");
    for entry in ["", "*", ".example", "10.0.0.0/8", "https://a.example"] {
        assert_eq!(ProxyExceptions::parse([entry]), Err(ProxyError::Exception(1)), "{entry}");
    }
}
