//! An IRC client that is no more than a socket.

use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

pub(crate) struct Irc(BufReader<TcpStream>);

impl Irc {
    pub(crate) fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        Self(BufReader::new(stream))
    }

    /// Sends a whole login, without reading the answer.
    pub(crate) fn log_in(address: SocketAddr, nick: &str, secret: &str, caps: &str) -> Self {
        let mut irc = Self::connect(address);
        irc.send(&format!("CAP REQ :{caps}\nPASS :{secret}\nNICK {nick}\nUSER u 0 * u\nCAP END"));
        irc
    }

    /// Creates an account with the password `secret`.
    pub(crate) fn register(address: SocketAddr, nick: &str, caps: &str) -> Self {
        let mut irc = Self::connect(address);
        irc.send(&format!(
            "CAP REQ :{caps}\nNICK {nick}\nREGISTER * * secret\nUSER u 0 * u\nCAP END"
        ));
        irc.expect(" 376 ");
        irc
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).unwrap();
    }

    pub(crate) fn send(&mut self, line: &str) {
        self.write(format!("{line}\r\n").as_bytes());
    }

    /// The next line; `None` at the end. Answers pings.
    fn line(&mut self) -> Option<String> {
        let mut line = String::new();
        match self.0.read_line(&mut line) {
            Err(error) if error.kind() == ErrorKind::ConnectionReset => return None,
            read => read.unwrap(),
        };
        let untagged = if line.starts_with('@') { line.split_once(' ')?.1 } else { &line };
        assert!(untagged.len() <= 512, "{line}");
        if let Some(token) = line.strip_prefix("PING ") {
            drop(self.0.get_mut().write_all(format!("PONG {token}").as_bytes()));
        }
        line.strip_suffix("\r\n").map(str::to_owned)
    }

    /// The lines up to and including the first one that contains the text.
    #[track_caller]
    pub(crate) fn until(&mut self, text: &str) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        while !lines.last().is_some_and(|line| line.contains(text)) {
            let Some(line) = self.line() else { panic!("closed before {text:?}: {lines:#?}") };
            lines.push(line);
        }
        lines
    }

    #[track_caller]
    pub(crate) fn expect(&mut self, text: &str) -> String {
        self.until(text).pop().unwrap()
    }

    #[track_caller]
    pub(crate) fn ask(&mut self, line: &str, answer: &str) -> String {
        self.send(line);
        self.expect(answer)
    }

    /// Reads the answer to a login. False if it was refused.
    pub(crate) fn is_welcomed(&mut self) -> bool {
        let first = self.expect(" :");
        first.contains(" 001 ") || (first.contains(" CAP ") && self.is_welcomed())
    }

    /// Waits until the server has closed the connection, and answers no ping meanwhile.
    pub(crate) fn wait_for_close(mut self) {
        std::io::copy(&mut self.0, &mut std::io::sink()).unwrap();
    }

    /// Expects `ERROR` with this text, and then the end.
    #[track_caller]
    pub(crate) fn ends(mut self, why: &str) {
        let error = self.expect("ERROR :");
        assert!(error.contains(why), "{error}");
        assert_eq!(self.line(), None);
    }
}

#[track_caller]
pub(crate) fn tag(line: &str, name: &str) -> String {
    let mut tags = line[1..].split(' ').next().unwrap().split(';');
    tags.find_map(|tag| tag.strip_prefix(name)?.strip_prefix('=')).expect(line).to_owned()
}

/// The texts of the `PRIVMSG` among these lines.
pub(crate) fn privmsg_texts(lines: &[String]) -> Vec<&str> {
    lines
        .iter()
        .filter_map(|line| Some(line.split_once(" PRIVMSG ")?.1.split_once(" :")?.1))
        .collect()
}
