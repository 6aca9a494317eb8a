//! A minimal IRC client for the benchmark. It works with any server.

use crate::clients::DEADLINE;
use anyhow::{Context, bail, ensure};
use rustchat_net::tls::{self, Fingerprint, Stream};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The longest line with tags.
const LINE_BYTES: u64 = 8191 + 512;

pub(super) struct IrcConnection {
    stream: BufReader<Stream>,
    line: String,
}

impl IrcConnection {
    /// Connects, with TLS if there is a key, and asks for the tags that clients usually want.
    pub(super) async fn log_in(
        address: &str,
        key: Option<Fingerprint>,
        nick: &str,
        token: Option<&str>,
    ) -> anyhow::Result<Self> {
        let login = async {
            let tcp = TcpStream::connect(address).await?;
            tcp.set_nodelay(true)?;
            let stream = if key.is_some() { tls::connect(tcp, key).await? } else { tcp.into() };
            let mut connection = Self { stream: BufReader::new(stream), line: String::new() };
            let pass = token.map(|token| format!("PASS {token}\r\n")).unwrap_or_default();
            let hello = format!(
                "CAP REQ :server-time message-tags\r\n{pass}NICK {nick}\r\n\
                 USER {nick} 0 * :{nick}\r\nCAP END\r\n"
            );
            connection.send(hello.as_bytes()).await?;
            // Wait for RPL_ENDOFMOTD or ERR_NOMOTD, which end the registration.
            while !matches!(connection.next().await?.0, "376" | "422") {}
            anyhow::Ok(connection)
        };
        let done = timeout(DEADLINE, Box::pin(login)).await.unwrap_or_else(|late| Err(late.into()));
        done.with_context(|| format!("{nick} cannot log in at {address}"))
    }

    pub(super) async fn send(&mut self, lines: &[u8]) -> anyhow::Result<()> {
        self.stream.write_all(lines).await?;
        Ok(self.stream.flush().await?)
    }

    /// The command and the parameters of the next line. Answers pings.
    pub(super) async fn next(&mut self) -> anyhow::Result<(&str, &str)> {
        self.line.clear();
        (&mut self.stream).take(LINE_BYTES).read_line(&mut self.line).await?;
        ensure!(self.line.ends_with('\n'), "the IRC server closed the connection");
        match split(&self.line) {
            ("PING", token) => self.send(format!("PONG {token}\r\n").as_bytes()).await?,
            ("ERROR" | "432" | "433" | "464", why) => bail!("the IRC server says {why}"),
            _ => {}
        }
        Ok(split(&self.line))
    }

    /// Only answers pings. Returns why the connection ended.
    pub(super) async fn idle(mut self) -> anyhow::Error {
        loop {
            if let Err(why) = self.next().await {
                return why;
            }
        }
    }
}

fn split(mut line: &str) -> (&str, &str) {
    for tags_or_source in ['@', ':'] {
        if line.starts_with(tags_or_source) {
            line = line.split_once(' ').unwrap_or_default().1;
        }
    }
    line.trim_end().split_once(' ').unwrap_or((line.trim_end(), ""))
}
