//! Builds the command line of `ssh`, so that a script runs whatever the user's SSH configuration
//! and login shell are.

use std::fmt::Write as _;
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Command;
use tokio::sync::OnceCell;

/// The major and the minor version of OpenSSH.
type Version = (u32, u32);

/// Options that override what `~/.ssh/config` may set for interactive logins, each with the version
/// that introduced it. An earlier version would reject it, and so cannot have it configured either.
const OVERRIDES: [(Version, &str); 6] = [
    ((0, 0), "PermitLocalCommand=no"),
    ((0, 0), "ClearAllForwardings=yes"),
    ((7, 6), "RemoteCommand=none"),
    ((8, 7), "SessionType=default"),
    ((8, 7), "StdinNull=no"),
    ((8, 7), "ForkAfterAuthentication=no"),
];
/// Assumed for a client that does not name its version.
const FALLBACK_VERSION: Version = (7, 6);
/// Bytes of the script in one word. Escapes take five times as many, and csh limits words to 1024.
const WORD_BYTES: usize = 200;

static VERSION: OnceCell<Version> = OnceCell::const_new();

/// `ssh` with its options, for a session without a terminal.
pub(super) async fn ssh(connect_time: Duration) -> Command {
    let mut command = Command::new("ssh");
    command.args(["-T", "-o", "ServerAliveInterval=15"]);
    command.arg("-o").arg(format!("ConnectTimeout={}", connect_time.as_secs()));
    for option in overrides(*VERSION.get_or_init(installed_version).await) {
        command.args(["-o", option]);
    }
    command
}

fn overrides(version: Version) -> impl Iterator<Item = &'static str> {
    OVERRIDES.into_iter().filter(move |(since, _)| *since <= version).map(|(_, option)| option)
}

async fn installed_version() -> Version {
    let output = Command::new("ssh").arg("-V").stdin(Stdio::null()).output().await;
    let version = output.ok().and_then(|it| parse_version(&String::from_utf8_lossy(&it.stderr)));
    version.unwrap_or(FALLBACK_VERSION)
}

fn parse_version(text: &str) -> Option<Version> {
    let (_, version) = text.split_once("OpenSSH_")?;
    let mut numbers = version.split(|c: char| !c.is_ascii_digit());
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

/// The command that makes any login shell run `script` in `sh`.
///
/// Inside single quotes, csh gives a meaning to newlines and `!`, and fish to `\\` and `\'`. So these
/// characters travel as octal escapes, which `printf` decodes.
pub(super) fn for_any_shell(script: &str) -> String {
    let mut command = r#"exec sh -c 'eval "$(printf %b "$@")"' sh"#.to_owned();
    for word in script.as_bytes().chunks(WORD_BYTES) {
        command += " '";
        for &byte in word {
            match byte {
                b' '..=b'~' if !b"'\\!".contains(&byte) => command.push(byte.into()),
                _ => write!(command, "\\0{byte:03o}").unwrap_or_default(),
            }
        }
        command.push('\'');
    }
    command
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::shell::word;

    #[test]
    fn a_script_arrives_unchanged_without_the_characters_that_shells_disagree_on() {
        let text = "it's\n!1 \\\\ \\c %s $HOME `id` \"ü\"\t".repeat(40);
        let command = for_any_shell(&format!("printf %s {}", word(&text)));
        assert!(command.is_ascii() && !command.contains(['\n', '!']), "{command}");
        assert!(command.split('\\').skip(1).all(|rest| rest.starts_with('0')), "{command}");
        let output = std::process::Command::new("sh").args(["-c", &command]).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), text);
    }

    #[test]
    fn ssh_gets_only_the_options_that_its_version_knows() {
        let count = |text| overrides(parse_version(text).unwrap_or(FALLBACK_VERSION)).count();
        assert_eq!(count("OpenSSH_7.4p1, OpenSSL 1.0.2k-fips"), 2);
        assert_eq!(count("OpenSSH_8.0p1, OpenSSL 1.1.1k"), 3);
        assert_eq!(count("OpenSSH_10.0p2 Debian-7"), 6);
        assert_eq!(count("unknown option -V"), 3);
    }
}
