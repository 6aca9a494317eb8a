//! A listening socket that can be closed and opened again while tasks wait for its connections.
//!
//! HTTP and IRC clients try the next address of a host name only if the connection is refused. A
//! server that accepted connections and then closed them would keep such clients from the others.

use rustchat_net::listener::Listener;
use rustchat_net::socket::TcpStream;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::watch;

pub(crate) struct Port {
    address: SocketAddr,
    state: watch::Sender<State>,
}

#[derive(Clone)]
enum State {
    Listening(Arc<Listener>),
    Closed,
    /// The next call of [`Port::accept`] creates the socket.
    Reopened,
}

impl Port {
    pub(crate) fn new(listener: Listener) -> Self {
        let address = listener.address();
        Self { address, state: watch::Sender::new(State::Listening(Arc::new(listener))) }
    }

    /// The address at the start. A port that is reopened listens on it again.
    pub(crate) const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes or reopens the port. Accepted connections stay open. Returns whether that is a change.
    pub(crate) fn set_closed(&self, is_closed: bool) -> bool {
        self.state.send_if_modified(|state| {
            let is_change = matches!(state, State::Closed) != is_closed;
            if is_change {
                *state = if is_closed { State::Closed } else { State::Reopened };
            }
            is_change
        })
    }

    /// Accepts the next connection, and waits while the port is closed. Cancel-safe.
    ///
    /// # Errors
    /// Those of the system, also if it cannot reopen the port.
    pub(crate) async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let mut states = self.state.subscribe();
        loop {
            let state = states.borrow_and_update().clone();
            match state {
                State::Listening(listener) => tokio::select! {
                    biased;
                    _ = states.changed() => {}
                    accepted = listener.accept() => return accepted,
                },
                State::Closed => drop(states.changed().await),
                State::Reopened => {
                    let listener = Arc::new(Listener::bind(&self.address.into())?);
                    self.state.send_modify(|state| {
                        if matches!(state, State::Reopened) {
                            *state = State::Listening(listener);
                        }
                    });
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::poll;
    use rustchat_net::socket;
    use rustchat_testing::subnet::Subnet;
    use std::io::ErrorKind;
    use std::pin::pin;

    #[tokio::test]
    async fn a_closed_port_refuses_connections_until_it_is_reopened() {
        let subnet = Subnet::take();
        let address = SocketAddr::from((subnet.host(1), 7443));
        let port = Port::new(Listener::bind(&address.into()).unwrap());
        let _client = socket::connect(None, address).await.unwrap();
        let _accepted = port.accept().await.unwrap();

        let mut accept = pin!(port.accept());
        assert!(poll!(&mut accept).is_pending());
        assert!(!port.set_closed(false));
        assert!(port.set_closed(true));
        assert!(poll!(&mut accept).is_pending());
        let refused = socket::connect(None, address).await.map(drop);
        assert_eq!(refused.unwrap_err().kind(), ErrorKind::ConnectionRefused);

        let occupant = socket::listen(address).unwrap();
        assert!(port.set_closed(false));
        assert_eq!(accept.await.map(drop).unwrap_err().kind(), ErrorKind::AddrInUse);
        drop(occupant);
        let mut accept = pin!(port.accept());
        assert!(poll!(&mut accept).is_pending());
        let client = socket::connect(None, address).await.unwrap();
        assert_eq!(accept.await.unwrap().1, client.local_addr().unwrap());
    }
}
