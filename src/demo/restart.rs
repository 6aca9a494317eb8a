//! Starts killed servers again, on request from another terminal. The demo starts them itself, so
//! that they end with it like the others.

use super::files::{quoted, write_private};
use super::servers::Servers;
use std::fs;

/// The script creates this file, and the demo removes it once it has written the answer.
const REQUEST: &str = "restart.request";
const ANSWER: &str = "restart.answer";

/// Writes the script that makes the request, and returns the command that runs it.
pub(super) fn script(servers: &Servers) -> anyhow::Result<String> {
    let text = format!(
        "cd {} && : > {REQUEST} || exit 69\n\
         for _ in $(seq 100); do\n\
         \x20   [ -e {REQUEST} ] || exec cat {ANSWER}\n\
         \x20   sleep 0.1\n\
         done\n\
         echo 'The demo does not run.' >&2\n\
         exit 69\n",
        quoted(servers.dir())
    );
    let file = servers.dir().join("restart");
    write_private(&file, &text)?;
    Ok(format!("sh {}", quoted(&file)))
}

/// Restarts the servers that have stopped, if the script asks for it.
pub(super) fn answer_request(servers: &mut Servers) {
    let request = servers.dir().join(REQUEST);
    if !request.exists() {
        return;
    }
    let mut answer = String::new();
    for node_id in servers.stopped() {
        answer += &match servers.restart(node_id) {
            Ok(()) => format!("Server {node_id} starts again.\n"),
            Err(why) => format!("Server {node_id} cannot start: {why:#}\n"),
        };
    }
    if answer.is_empty() {
        answer += "All servers are running.\n";
    }
    answer += &format!("Process IDs: {}\n", servers.processes(None));
    // The chat has the terminal. The script reports an answer that is missing.
    drop(fs::write(servers.dir().join(ANSWER), answer));
    drop(fs::remove_file(request));
}
