//! An IRC client for each person. Every line that it receives is judged.

use super::arguments::{PASSWORD, anybody, choose_privacy, name_at, text};
use crate::audit::progress::BOUND;
use crate::chance::{around, in_range, one_in, pick, random, scoped, seconds, weighted};
use crate::cluster::{IRC_PORT, Server};
use crate::device::Device;
use crate::model::{Destination, Token, room_number};
use crate::plan::{Fault, IrcOp};
use crate::reader::Reader;
use crate::trace;
use crate::world::World;
use rustchat_irc::token::DeviceToken;
use rustchat_wire::message::NewToken;
use std::io;
use std::pin::pin;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::time::{sleep, timeout};
use turmoil::net::TcpStream;
use turmoil::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

const CONNECT_TIME: Duration = Duration::from_secs(3);
/// Longer than a server stays silent.
const SILENCE: Duration = Duration::from_secs(90);
/// The most that fits into a line, with the longest names.
const TEXT_BYTES: usize = 300;

struct Connection {
    /// With what the server had applied at the login.
    reader: Reader,
    lines: Lines<BufReader<OwnedReadHalf>>,
    writer: OwnedWriteHalf,
}

pub(super) async fn run(world: &'static World, device: &'static Device) {
    let mut token = None;
    loop {
        drop(world.turn(seconds(0.5, 5.0)).await);
        if token.is_none() {
            token = new_token(device).await;
        }
        let Some(password) = &token else { continue };
        let server = pick(device.cluster.servers()).unwrap();
        let ended = converse(device.reader(world), server, password).await;
        note!("{} leaves IRC: {ended:?}", device.person);
        if ended.is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied) {
            token = None;
        }
    }
}

async fn new_token(device: &Device) -> Option<String> {
    let client = device.client()?;
    let token = DeviceToken::new(random(), random());
    let token_hash = *blake3::hash(&token.secret).as_bytes();
    let label = format!("irc{}", random::<u16>());
    let new = NewToken {
        device: token.device,
        token_hash,
        label,
        no_replay: one_in(4),
        code: Default::default(),
    };
    client.add_token(new).await.ok().map(|()| token.text())
}

async fn converse(reader: Reader, server: &Server, password: &str) -> io::Result<()> {
    let world = reader.world;
    let mut connection = Connection::open(reader, server, password, one_in(2)).await?;
    let next_turn = || world.turn(around(world.plan.user_pause * 3));
    let mut turn = pin!(next_turn());
    loop {
        tokio::select! {
            line = connection.receive() => {
                if Token::of(&line?).is_some() {
                    trace::record_event("irc:Received");
                }
            }
            _ = &mut turn => {
                turn.set(next_turn());
                ensure_is_not_kept(reader, server);
                let op = weighted(&world.plan.irc_ops).unwrap();
                let name = format!("{} irc:{op:?}", reader.person);
                if let Some(line) = scoped(&name, async { command(connection.reader, op) }).await {
                    connection.send(&line).await?;
                }
            }
        }
    }
}

/// A server that its line holds back ends its connections, so that the clients go elsewhere.
fn ensure_is_not_kept(reader: Reader, server: &Server) {
    let lag = server.lag.get();
    ensure!(
        lag < BOUND || !reader.world.plan.faults.has(Fault::SlowLine),
        "progress: {} is still on IRC at {}, which is {lag:?} behind",
        reader.person,
        server.machine.name
    );
}

/// Returns all lines up to the last 200 messages of each of these rooms.
pub(crate) async fn read_over_irc(
    reader: Reader,
    server: &Server,
    rooms: &[String],
) -> io::Result<String> {
    let mut connection = Connection::open(reader, server, PASSWORD, true).await?;
    let mut all = String::new();
    for room in rooms {
        connection.send(&format!("CHATHISTORY LATEST #{room} * 200")).await?;
        loop {
            let line = connection.receive().await?;
            all += &line;
            if line.contains(" BATCH -") || line.contains(" FAIL ") {
                break;
            }
        }
    }
    connection.send("QUIT").await?;
    sleep(Duration::from_millis(100)).await;
    Ok(all)
}

fn command(reader: Reader, op: IrcOp) -> Option<String> {
    let Reader { world, site, person, floor } = reader;
    let other = anybody(world, site);
    let nick = name_at(world, site, other).replace('@', "/");
    let say = |target: &str, to| {
        let line = |_| {
            let token = world.model.borrow_mut().write(site, Some(person), to, floor);
            let text: String = text(world, site, token).chars().take(TEXT_BYTES).collect();
            format!("PRIVMSG {target} :{text}")
        };
        let pasted = if one_in(4) { in_range(2..6) } else { 1 };
        Some(Vec::from_iter((0..pasted).map(line)).join("\r\n"))
    };
    let room = || {
        let model = world.model.borrow();
        let rooms = model.at(site).rooms().map(|(_, room)| room);
        let room = pick(rooms.filter(|room| op == IrcOp::Join || room.has(person) || one_in(5)))?;
        // Clients remember the names that rooms once had.
        if one_in(3) { pick(room.names()).cloned() } else { Some(room.name.clone()) }
    };
    Some(match op {
        IrcOp::Tell => return say(&nick, Destination::Person(other)),
        IrcOp::Say => {
            let room = room()?;
            return say(&format!("#{room}"), Destination::Room(room_number(&room)?));
        }
        IrcOp::Join => format!("JOIN #{}", room()?),
        IrcOp::Part => format!("PART #{}", room()?),
        IrcOp::Mode => {
            let room = room()?;
            let closing = pick(["+i", "+s", "-s", "+i-s", "-m", "-t"])?;
            format!("MODE #{room} {}", if choose_privacy(world, &room) { closing } else { "-i" })
        }
        IrcOp::Invite => format!("INVITE {nick} #{}", room()?),
        IrcOp::Kick => format!("KICK #{} {nick} :bye", room()?),
        IrcOp::Topic => format!("TOPIC #{} :topic {}", room()?, random::<u8>()),
        IrcOp::History if one_in(3) => format!("CHATHISTORY LATEST {nick} * 50"),
        IrcOp::History => format!("CHATHISTORY LATEST #{} * 50", room()?),
        IrcOp::MarkRead => format!("MARKREAD #{} timestamp=2030-03-17T17:47:00.000Z", room()?),
        IrcOp::Quit => "QUIT".to_owned(),
    })
}

impl Connection {
    async fn open(
        reader: Reader,
        server: &Server,
        password: &str,
        has_history: bool,
    ) -> io::Result<Self> {
        let reader = reader.up_to_date();
        let stream =
            timeout(CONNECT_TIME, TcpStream::connect((server.machine.ip, IRC_PORT))).await??;
        let (read, writer) = stream.into_split();
        let mut connection = Self { reader, lines: BufReader::new(read).lines(), writer };
        let name = name_at(reader.world, reader.site, reader.person);
        let history = if has_history { " batch server-time draft/chathistory" } else { "" };
        let login = [
            format!("CAP REQ :echo-message message-tags draft/read-marker{history}"),
            format!("PASS :{password}\r\nNICK {name}\r\nUSER {name} 0 * :{name}\r\nCAP END"),
        ];
        connection.writer.write_all((login.join("\r\n") + "\r\n").as_bytes()).await?;
        while !connection.receive().await?.contains(" 001 ") {}
        note!("{} is on IRC at {}", reader.person, server.machine.name);
        Ok(connection)
    }

    async fn send(&mut self, line: &str) -> io::Result<()> {
        line.lines().for_each(|line| note!("{} sends {line:.80}", self.reader.person));
        self.writer.write_all(format!("{line}\r\n").as_bytes()).await
    }

    async fn receive(&mut self) -> io::Result<String> {
        let line =
            timeout(SILENCE, self.lines.next_line()).await??.ok_or(io::ErrorKind::UnexpectedEof)?;
        let words: Vec<&str> =
            line.split(' ').skip_while(|word| word.starts_with(['@', ':'])).collect();
        match words[..] {
            ["PING", payload, ..] => {
                self.writer.write_all(format!("PONG {payload}\r\n").as_bytes()).await?
            }
            ["464", ..] => return Err(io::ErrorKind::PermissionDenied.into()),
            // An echo acknowledges a message, and so fails here unless it was applied.
            _ => {
                if let Some(token) = Token::of(&line) {
                    note!("{} gets {token} over IRC", self.reader.person);
                    self.reader.check_text(&format!("IRC line {line:.200}"), &line);
                }
            }
        }
        Ok(line)
    }
}
