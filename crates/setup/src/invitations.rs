//! The initial invitations of a new cluster. Their file is stored beside each server's key, with
//! one line per invitation: the hash of its code, and when it expires.

use rustchat_chat::command::Command;
use rustchat_chat::limits;
use rustchat_chat::rows::{Invitation, Registration};
use rustchat_cli_core::outcome::Failure;
use rustchat_wire::invitation;
use std::path::Path;

pub(crate) const FILE: &str = "first-invitations";
pub(crate) const VALID_DAYS: u64 = 7;

pub(crate) fn text(codes: &[String], now_ms: u64) -> String {
    let expires_at_ms = now_ms + VALID_DAYS * 86_400_000;
    let hash = |code: &str| blake3::Hash::from_bytes(invitation::hash(code));
    codes.iter().map(|code| format!("{} {expires_at_ms}\n", hash(code))).collect()
}

/// The commands to propose right after the cluster is initialized; none without the file.
///
/// # Errors
/// The file cannot be used. Ignoring it would leave registration open.
pub fn commands(keys: &Path) -> Result<Vec<Command>, Failure> {
    let file = keys.join(FILE);
    let wrong = |why: &dyn std::fmt::Display| {
        let advice = "copy it from this server's archive again, or remove it";
        Failure::config(format!("{}: {why}; {advice}", file.display()))
    };
    let text = match std::fs::read_to_string(&file) {
        Err(_) if !file.exists() => return Ok(Vec::new()),
        read => read.map_err(|why| wrong(&why))?,
    };
    let mut commands = vec![Command::SetRegistration(Registration::Invite)];
    for line in text.lines().take(limits::INVITATIONS) {
        commands.push(Command::Invite(parse(line).ok_or_else(|| wrong(&"the file is damaged"))?));
    }
    Ok(commands)
}

fn parse(line: &str) -> Option<Invitation> {
    let (hash, expires) = line.split_once(' ')?;
    let code_hash = *blake3::Hash::from_hex(hash).ok()?.as_bytes();
    Some(Invitation { code_hash, expires_at_ms: expires.parse().ok()?, ..Invitation::default() })
}

pub(crate) fn parse_count(text: &str) -> Result<usize, String> {
    let count = text.parse().ok().filter(|count| *count <= limits::INVITATIONS);
    count.ok_or_else(|| format!("write a number from 0 to {}", limits::INVITATIONS))
}
