//! A bot that answers each direct message with the same text, and `!echo TEXT` in a room with TEXT.
//! It needs only this crate and tokio.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a program for the command line")]

use rustchat_client::{
    Account, Client, ClientConfig, ClientError, ClientEvent, Connection, ConversationId, Finding,
    KIND_TEXT, Kind, Run, Target, UserId, UserName, printable,
};
use std::collections::BTreeSet;
use std::process::ExitCode;
use tokio::sync::mpsc::Receiver;

const USAGE: &str = "\
usage: echo_bot --user NAME --password-file FILE [OPTIONS]

  --user NAME           the bot's name
  --password-file FILE  a file with its password, or with the token from `rustchat bot add`
  --register            register the name if it is new
  --server HOST:PORT    a server of the cluster; without it, the local network is searched
  --discovery PORT      the UDP port of that search [default: 7100]
  --fingerprint KEY     the cluster's key from `rustchat keys show`, for servers on other machines
  --insecure-plain      connect without TLS, to servers that use none
  --state DIR           where to store the bot's device [default: in memory]
  --join ROOM           join this room, such as '#ops'; may be repeated";

struct Options {
    config: ClientConfig,
    rooms: Vec<String>,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let arguments = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    let options = match parse(arguments) {
        Ok(Some(options)) => options,
        Ok(None) => {
            println!("{USAGE}");
            return ExitCode::SUCCESS;
        }
        Err(problem) => {
            eprintln!("echo_bot: {problem}\n\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    match run(options).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("echo_bot: {}", printable(&error.to_string()));
            ExitCode::FAILURE
        }
    }
}

/// Runs until Ctrl-C, or until the client gives up.
async fn run(options: Options) -> Result<(), ClientError> {
    let (client, events) = Client::start(options.config)?;
    let result = tokio::select! {
        result = serve(&client, events, options.rooms) => result,
        _ = tokio::signal::ctrl_c() => Ok(()),
    };
    // Sends the last read markers, so that the next start does not answer those messages again.
    client.close().await;
    result
}

async fn serve(
    client: &Client,
    mut events: Receiver<ClientEvent>,
    mut rooms_to_join: Vec<String>,
) -> Result<(), ClientError> {
    let mut own_user: Option<UserId> = None;
    let mut rooms: BTreeSet<ConversationId> = BTreeSet::new();
    while let Some(event) = events.recv().await {
        match event {
            ClientEvent::Connection(Connection::Ready { user, server, .. }) => {
                own_user = Some(user);
                println!("connected to {}", printable(&server));
                // In a task of its own: a request gets its answer only while events are received.
                tokio::spawn(join(client.clone(), std::mem::take(&mut rooms_to_join)));
            }
            ClientEvent::Connection(Connection::Waiting { why, .. }) => {
                eprintln!("echo_bot: {}; trying again", printable(&why));
            }
            ClientEvent::Connection(Connection::Failed(error)) => return Err(error),
            ClientEvent::Conversation(info) if info.kind == Kind::Room => {
                rooms.insert(info.id);
            }
            ClientEvent::Messages(run) if Some(run.sender) != own_user => {
                answer(client, &run, rooms.contains(&run.conversation)).await?;
                client.mark(run.conversation, run.last_seq(), run.last_seq());
            }
            ClientEvent::Refused { number, refusal } => {
                eprintln!("echo_bot: an answer was refused: {refusal}");
                // A refused message stays in `Client::waiting` until it is withdrawn or retried.
                client.withdraw(client.local_id(number)).await?;
            }
            _ => {}
        }
    }
    Err(ClientError::Closed)
}

async fn join(client: Client, rooms: Vec<String>) {
    for room in rooms {
        match client.join_room(&room).await {
            Ok(_) => println!("joined {room}"),
            Err(error) => eprintln!("echo_bot: cannot join {room}: {error}"),
        }
    }
}

async fn answer(client: &Client, run: &Run, in_room: bool) -> Result<(), ClientError> {
    for (offset, body) in (0..).zip(&run.bodies) {
        // Replies get no answer, or two such bots would never stop.
        if body.kind != KIND_TEXT || body.refers_to.is_some() {
            continue;
        }
        let Ok(text) = str::from_utf8(&body.data) else { continue };
        let echo = if in_room { text.strip_prefix("!echo ") } else { Some(text) };
        if let Some(echo) = echo.filter(|echo| !echo.is_empty()) {
            client.reply(Target::Conversation(run.conversation), run.id(offset), echo).await?;
        }
    }
    Ok(())
}

/// Returns `None` for `--help`.
fn parse(mut arguments: impl Iterator<Item = String>) -> Result<Option<Options>, String> {
    let mut finding = Finding { discovery_port: 7100, ..Finding::default() };
    let mut user = None;
    let mut password_file = None;
    let mut register = false;
    let mut state_dir = None;
    let mut rooms = Vec::new();
    while let Some(option) = arguments.next() {
        let mut value = || {
            let value =
                arguments.next().filter(|value| !value.is_empty() && !value.starts_with("--"));
            value.ok_or_else(|| format!("{option} needs a value"))
        };
        match option.as_str() {
            "--help" | "-h" => return Ok(None),
            "--user" => user = Some(value()?),
            "--password-file" => password_file = Some(value()?),
            "--register" => register = true,
            "--server" => finding.servers.push(server(value()?)?),
            "--discovery" => {
                let port = value()?;
                let parsed = port.parse();
                finding.discovery_port =
                    parsed.map_err(|_| format!("--discovery {port:?} is not a port"))?;
            }
            "--fingerprint" => finding.security.expected = Some(value()?.parse()?),
            "--insecure-plain" => finding.security.plain = true,
            "--state" => state_dir = Some(value()?.into()),
            "--join" => rooms.push(value()?),
            _ => return Err(format!("unknown option {option:?}")),
        }
    }
    let user = user.ok_or("--user is missing")?;
    let name = UserName::fold(&user).map_err(|why| format!("--user {user:?}: {why}"))?.to_string();
    let password = password(&password_file.ok_or("--password-file is missing")?)?;
    let account = Account { name, password: Some(password), register, invite: None };
    Ok(Some(Options { config: ClientConfig { finding, account, state_dir, device: None }, rooms }))
}

fn server(address: String) -> Result<String, String> {
    match address.rsplit_once(':') {
        Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => Ok(address),
        _ => Err(format!("--server {address:?} is not HOST:PORT")),
    }
}

/// The first line of the file.
fn password(file: &str) -> Result<String, String> {
    let text = std::fs::read_to_string(file).map_err(|why| format!("cannot read {file}: {why}"))?;
    let line = text.lines().next().filter(|line| !line.is_empty());
    Ok(line.ok_or_else(|| format!("{file} has no password in its first line"))?.to_owned())
}
