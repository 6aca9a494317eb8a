//! Connections between the servers of a cluster. Both sides prove that they belong to it, and which
//! node they are.

use super::server::disable_resumption;
use super::{PROVIDER, Stream, TlsIdentity, identity, node_name, server_name};
use crate::socket::TcpStream;
use rustchat_chat::ids::NodeId;
use rustls::client::Resumption;
use rustls::server::WebPkiClientVerifier;
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};
use std::io;
use std::sync::Arc;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// Makes and accepts connections between servers.
#[derive(Clone)]
pub struct Peers {
    acceptor: TlsAcceptor,
    connector: TlsConnector,
}

impl std::fmt::Debug for Peers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Peers")
    }
}

impl Peers {
    /// # Errors
    /// TLS cannot be set up.
    pub fn new(identity: &Arc<TlsIdentity>) -> io::Result<Self> {
        let authority = identity.keys().authority.clone();
        let roots = identity::roots(&authority).map_err(io::Error::other)?;
        let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), PROVIDER.clone());
        let clients = clients.build().map_err(io::Error::other)?;
        let mut listens =
            ServerConfig::builder_with_details(PROVIDER.clone(), Arc::new(super::WallClock))
                .with_protocol_versions(&[&TLS13])
                .map_err(io::Error::other)?
                .with_client_cert_verifier(clients)
                .with_cert_resolver(Arc::clone(identity) as Arc<_>);
        disable_resumption(&mut listens);
        let mut dials =
            ClientConfig::builder_with_details(PROVIDER.clone(), Arc::new(super::WallClock))
                .with_protocol_versions(&[&TLS13])
                .map_err(io::Error::other)?
                .with_root_certificates(roots)
                .with_client_cert_resolver(Arc::clone(identity) as Arc<_>);
        dials.resumption = Resumption::disabled();
        Ok(Self {
            acceptor: TlsAcceptor::from(Arc::new(listens)),
            connector: TlsConnector::from(Arc::new(dials)),
        })
    }

    /// Does the handshake on an accepted connection. [`Stream::proof`] then tells which node it is.
    /// The caller limits the time.
    ///
    /// # Errors
    /// The other side is not a node of this cluster, or has disconnected.
    pub async fn accept(&self, stream: impl Into<TcpStream>) -> io::Result<Stream> {
        Ok(Stream::Tls(Box::new(self.acceptor.accept(stream.into()).await?.into())))
    }

    /// Connects to the node with this ID. The caller limits the time.
    ///
    /// # Errors
    /// The other side is not that node of this cluster, or has disconnected.
    pub async fn connect(
        &self,
        stream: impl Into<TcpStream>,
        node_id: NodeId,
    ) -> io::Result<Stream> {
        let name = server_name(&node_name(node_id)).map_err(io::Error::other)?;
        Ok(Stream::Tls(Box::new(self.connector.connect(name, stream.into()).await?.into())))
    }
}
