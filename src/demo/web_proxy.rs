//! One address for the web UI that leads to any running server, as a shared DNS name or a load
//! balancer does in production. A login link must keep working whichever server the tour kills.

use super::servers::Servers;
use futures::{StreamExt, stream};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

/// Further connections wait in the listener's backlog.
const MAX_CONNECTIONS: usize = 128;
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

pub(super) struct WebProxy {
    listener: TcpListener,
    upstreams: Vec<SocketAddr>,
}

impl WebProxy {
    pub(super) async fn bind(servers: &Servers) -> anyhow::Result<Self> {
        let upstreams = servers.web.iter().map(|it| it.parse()).collect::<Result<_, _>>()?;
        Ok(Self { listener: TcpListener::bind("127.0.0.1:0").await?, upstreams })
    }

    pub(super) fn url(&self) -> io::Result<String> {
        Ok(format!("http://{}", self.listener.local_addr()?))
    }

    /// Forwards connections until the future is dropped.
    pub(super) async fn run(&self) {
        let browsers = stream::repeat(()).then(|()| self.accept());
        // An error closes the connection, which the browser reports or retries.
        let forward = async |browser| drop(self.forward(browser).await);
        browsers.for_each_concurrent(MAX_CONNECTIONS, forward).await;
    }

    async fn accept(&self) -> TcpStream {
        loop {
            match self.listener.accept().await {
                Ok((browser, _)) => return browser,
                Err(_) => sleep(ACCEPT_RETRY_DELAY).await,
            }
        }
    }

    async fn forward(&self, mut browser: TcpStream) -> io::Result<()> {
        // This tries the addresses in turn.
        let mut server = TcpStream::connect(self.upstreams.as_slice()).await?;
        browser.set_nodelay(true)?;
        server.set_nodelay(true)?;
        copy_bidirectional(&mut browser, &mut server).await.map(drop)
    }
}
