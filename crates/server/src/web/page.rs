//! Answers requests for the files of the page.

use crate::files::sha256_of;
use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use flate2::Compression;
use flate2::read::GzEncoder;
use http_body_util::Full;
use hyper::header::{
    ACCEPT_ENCODING, CACHE_CONTROL, CONNECTION, CONTENT_ENCODING, CONTENT_SECURITY_POLICY,
    CONTENT_TYPE, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use hyper::{Method, Request, StatusCode};
use std::collections::BTreeMap;
use std::io::Read;
use std::sync::OnceLock;

/// `script-src` and `connect-src` follow. The latter names no hosts, since a page that was stored
/// long ago must reach the servers that were added since.
const POLICY: &str = "default-src 'none'; style-src 'self'; \
    img-src 'self' blob:; manifest-src 'self'; worker-src 'self'; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
    trusted-types service-worker";

/// The files by their paths.
#[derive(Default)]
pub struct Page(BTreeMap<String, PageFile>);

pub struct PageFile {
    content_type: &'static str,
    content: Bytes,
    /// A module or a style, whose path changes with its content.
    is_immutable: bool,
    compressed: OnceLock<Option<Bytes>>,
}

impl PageFile {
    pub const fn new(content_type: &'static str, content: Bytes, is_immutable: bool) -> Self {
        Self { content_type, content, is_immutable, compressed: OnceLock::new() }
    }

    /// The source that allows the script within a document, after a space.
    fn inline_script(&self) -> Option<String> {
        let (_, rest) = str::from_utf8(&self.content).ok()?.split_once("<script>")?;
        let (script, _) = rest.split_once("</script>")?;
        // Browsers hash it with these line ends, whichever the checkout had.
        let hash = sha256_of(script.replace("\r\n", "\n").as_bytes());
        Some(format!(" 'sha256-{}'", BASE64_STANDARD.encode(hash)))
    }

    /// `None` if that is no shorter.
    fn compressed(&self) -> Option<Bytes> {
        let compress = || {
            let mut bytes = Vec::new();
            GzEncoder::new(&*self.content, Compression::best()).read_to_end(&mut bytes).ok()?;
            (bytes.len() < self.content.len()).then(|| bytes.into())
        };
        self.compressed.get_or_init(compress).clone()
    }
}

impl Page {
    pub fn insert(&mut self, path: String, file: PageFile) {
        self.0.insert(path, file);
    }

    pub(super) fn answer<B>(&self, request: &Request<B>, has_tls: bool) -> Response {
        let path = match request.uri().path() {
            // Password links lead here: at `/`, a browser shows its copy, which may be too old.
            "/join" => "/",
            path => path,
        };
        let Some(file) = self.0.get(path) else {
            return refusal(StatusCode::NOT_FOUND, "There is no such page. The chat is at /.");
        };
        if ![Method::GET, Method::HEAD].contains(request.method()) {
            return refusal(StatusCode::METHOD_NOT_ALLOWED, "Only GET and HEAD are allowed.");
        }
        let response = hyper::Response::builder()
            .header(CONTENT_TYPE, file.content_type)
            .header(VARY, ACCEPT_ENCODING)
            .header(X_CONTENT_TYPE_OPTIONS, "nosniff");
        // The policy of the document covers its modules and styles. Repeated for each of them, it
        // would be a fifth of the page's size.
        let response = if file.is_immutable {
            response.header(CACHE_CONTROL, "max-age=31536000, immutable")
        } else {
            let sockets = if has_tls { "wss:" } else { "wss: ws:" };
            let inline = file.inline_script().unwrap_or_default();
            let policy =
                format!("{POLICY}; script-src 'self'{inline}; connect-src 'self' {sockets}");
            response
                .header(CACHE_CONTROL, "no-cache")
                .header(CONTENT_SECURITY_POLICY, policy)
                .header(REFERRER_POLICY, "no-referrer")
        };
        let encodings = request.headers().get(ACCEPT_ENCODING).and_then(|all| all.to_str().ok());
        let takes_gzip = encodings.is_some_and(|all| all.split(',').any(|it| it.trim() == "gzip"));
        let response = match takes_gzip.then(|| file.compressed()).flatten() {
            Some(compressed) => {
                response.header(CONTENT_ENCODING, "gzip").body(Full::new(compressed))
            }
            None => response.body(Full::new(file.content.clone())),
        };
        response.unwrap_or_default()
    }
}

pub(super) type Response = hyper::Response<Full<Bytes>>;

pub(super) fn refusal(status: StatusCode, text: &'static str) -> Response {
    let response = hyper::Response::builder().status(status).header(CONNECTION, "close");
    let response = response.header(CONTENT_TYPE, "text/plain; charset=utf-8");
    response.body(Full::from(text)).unwrap_or_default()
}
