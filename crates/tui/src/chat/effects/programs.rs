//! Other programs that the chat screen starts: the desktop's browser, viewers and clipboard, and
//! the user's editor. No text, link or name passes through a shell.

use rustchat_chat::limits;
use std::ffi::OsStr;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;
use tokio::time::timeout;

/// Timeout for a clipboard program.
const CLIPBOARD_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum size of a text that is read back from an editor, in bytes.
const MAX_EDITED_BYTES: u64 = 8 * limits::BODY_BYTES as u64;
/// The editor if the environment names none.
const EDITOR: &str = "vi";
/// Exit codes with which a shell reports the fate of a command.
const NOT_EXECUTABLE: i32 = 126;
const NOT_FOUND: i32 = 127;
const KILLED: RangeInclusive<i32> = 129..=192;
/// Clipboard programs: the variable that indicates their desktop, their name and their arguments.
const COPIERS: [(&str, &str, &[&str]); 3] = [
    ("WAYLAND_DISPLAY", "wl-copy", &[]),
    ("DISPLAY", "xclip", &["-selection", "clipboard"]),
    ("DISPLAY", "xsel", &["--clipboard", "--input"]),
];

/// Timeout for a program that reads an image, which its owner may have to encode first.
const IMAGE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum size of that image, in bytes.
const MAX_IMAGE_BYTES: u64 = 256 << 20;
/// As [`COPIERS`], for the programs that print the clipboard as a PNG.
const PASTERS: [(&str, &str, &[&str]); 2] = [
    ("WAYLAND_DISPLAY", "wl-paste", &["--type", "image/png"]),
    ("DISPLAY", "xclip", &["-selection", "clipboard", "-target", "image/png", "-out"]),
];
const MACOS_PASTERS: [Program; 2] =
    [("pngpaste", &["-"]), ("osascript", &["-e", "the clipboard as «class PNGf»"])];

/// A name and arguments.
type Program = (&'static str, &'static [&'static str]);

pub(super) fn env(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// The program that opens links; `None` without a desktop, where the browser would take over the
/// terminal.
fn opener(env: impl Fn(&str) -> Option<String>) -> Option<&'static str> {
    if cfg!(target_os = "macos") {
        return Some("open");
    }
    let has_desktop = ["WAYLAND_DISPLAY", "DISPLAY"].iter().any(|name| env(name).is_some());
    has_desktop.then_some("xdg-open")
}

/// Opens a link in the browser. Returns a status text, which may be empty.
///
/// # Errors
/// Says why it was not opened, and what to do instead.
pub(super) async fn open_link(link: String) -> Result<String, String> {
    let Some(program) = opener(env) else {
        return Err("There is no desktop to open links on: copy them instead".to_owned());
    };
    match open_by(program, link.as_ref()).await {
        Ok(status) if status.success() => Ok(String::new()),
        Ok(_) => Err(format!("{program} could not open the link: copy it instead")),
        Err(why) => Err(format!("{program} cannot be started ({why}): copy the link instead")),
    }
}

/// Opens a file with the desktop's program for it. That may not return until the user closes it.
///
/// # Errors
/// Says why it was not opened.
pub(super) async fn open_file(path: &Path) -> Result<(), String> {
    let program = opener(env).ok_or("Not opened: there is no desktop here. /view shows it")?;
    match open_by(program, path.as_ref()).await {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(format!("{program} could not open the file")),
        Err(why) => Err(format!("Not opened: {program} cannot be started ({why})")),
    }
}

async fn open_by(program: &str, argument: &OsStr) -> io::Result<ExitStatus> {
    let mut command = Command::new(program);
    command.arg(argument).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // A separate process group keeps Ctrl+C in this terminal from killing the program.
    command.process_group(0).status().await
}

/// Those of the programs whose desktop this is.
fn here(all: &[(&str, &'static str, &'static [&'static str])]) -> Vec<Program> {
    let here = all.iter().filter(|(variable, ..)| env(variable).is_some());
    here.map(|(_, program, arguments)| (*program, *arguments)).collect()
}

/// The programs that may reach the clipboard of this desktop.
fn copiers() -> Vec<Program> {
    if cfg!(target_os = "macos") { vec![("pbcopy", &[])] } else { here(&COPIERS) }
}

/// The image in the desktop's clipboard, as a PNG.
///
/// # Errors
/// Says why there is none, and what to do instead.
pub(super) async fn copied_image() -> Result<Vec<u8>, String> {
    let pasters = if cfg!(target_os = "macos") { MACOS_PASTERS.to_vec() } else { here(&PASTERS) };
    let mut why = match pasters.first() {
        Some((program, _)) => format!("Reading an image from the clipboard needs {program}"),
        None => "There is no desktop with a clipboard here, as over SSH".to_owned(),
    };
    for paster in pasters {
        match timeout(IMAGE_TIMEOUT, image_by(paster)).await {
            Ok(Ok(Some(image))) => return Ok(image),
            Ok(Err(error)) if error.kind() == ErrorKind::NotFound => {}
            _ => "The clipboard has no image".clone_into(&mut why),
        }
    }
    Err(format!("{why}. /upload PATH sends a file"))
}

async fn image_by((program, arguments): Program) -> io::Result<Option<Vec<u8>>> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.kill_on_drop(true).spawn()?;
    let mut printed = Vec::new();
    if let Some(output) = child.stdout.take() {
        output.take(MAX_IMAGE_BYTES).read_to_end(&mut printed).await?;
    }
    Ok(if child.wait().await?.success() { png_in(printed) } else { None })
}

/// `osascript` prints hexadecimal digits, and `xclip` prints a text if it has no image.
fn png_in(printed: Vec<u8>) -> Option<Vec<u8>> {
    let bytes = match printed.strip_prefix("«data PNGf".as_bytes()) {
        Some(rest) => hex::decode(rest.trim_ascii_end().strip_suffix("»".as_bytes())?).ok()?,
        None => printed,
    };
    bytes.starts_with(b"\x89PNG").then_some(bytes)
}

/// Whether this machine has a desktop with a clipboard.
pub(super) fn has_clipboard() -> bool {
    !copiers().is_empty()
}

/// Copies a text to the clipboard of the desktop, if there is one. Failures are ignored: most
/// terminals copy it, too.
pub(super) async fn copy(text: String) {
    for (program, arguments) in copiers() {
        let copied = timeout(CLIPBOARD_TIMEOUT, copy_by(program, arguments, &text)).await;
        if copied.is_ok_and(|result| result.is_ok()) {
            return;
        }
    }
}

async fn copy_by(program: &str, arguments: &[&str], text: &str) -> io::Result<()> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = command.kill_on_drop(true).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(text.as_bytes()).await?;
    }
    let status = child.wait().await?;
    if status.success() { Ok(()) } else { Err(ErrorKind::Other.into()) }
}

/// Lets the user change a text in their editor, which uses the terminal meanwhile.
///
/// # Errors
/// Says why the text did not change, and where the edited file is if it cannot be read back.
pub(super) async fn edit(text: String) -> Result<String, String> {
    let editor = env("VISUAL").or_else(|| env("EDITOR")).unwrap_or_else(|| EDITOR.to_owned());
    edit_by(&editor, &text).await
}

async fn edit_by(editor: &str, text: &str) -> Result<String, String> {
    let path = create(text).map_err(|why| format!("Cannot create a file for the editor: {why}"))?;
    // The variable is a shell command, as it is for git.
    let script = format!("{editor} \"$@\"");
    let ended = Command::new("sh").args(["-c", &script, "sh"]).arg(&path).status().await;
    let result = match ended {
        Ok(status) if status.success() => match read(&path) {
            Ok(Some(text)) => Ok(text),
            // Keep the file, because it is the only copy of the text.
            Ok(None) => {
                return Err(format!("The text is too long. It stays in {}", path.display()));
            }
            Err(why) => return Err(format!("{} cannot be read: {why}", path.display())),
        },
        Ok(status) => match status.code() {
            Some(NOT_EXECUTABLE | NOT_FOUND) => {
                Err(format!("{editor} cannot be started: set VISUAL or EDITOR to an editor"))
            }
            Some(code) if !KILLED.contains(&code) => {
                Err(format!("The text is unchanged: {editor} exited with code {code}"))
            }
            // The editor was killed, not aborted by the user, so keep the saved text.
            _ => {
                let path = path.display();
                return Err(format!("{editor} was killed. The saved text is in {path}"));
            }
        },
        Err(why) => Err(format!("The editor needs sh, which cannot be started: {why}")),
    };
    drop(fs::remove_file(&path));
    result
}

/// Creates a file that only this user can read.
fn create(text: &str) -> io::Result<PathBuf> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut number = 0;
    loop {
        let name = format!("rustchat-{}-{number}.md", std::process::id());
        let path = std::env::temp_dir().join(name);
        match options.open(&path) {
            Ok(mut file) => {
                file.write_all(text.as_bytes())?;
                return Ok(path);
            }
            // Another program has taken the name.
            Err(why) if why.kind() == ErrorKind::AlreadyExists && number < 100 => number += 1,
            Err(why) => return Err(why),
        }
    }
}

/// Reads the text of an editor; `None` if it is too long.
fn read(path: &Path) -> io::Result<Option<String>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_EDITED_BYTES + 1).read_to_end(&mut bytes)?;
    let fits = bytes.len() as u64 <= MAX_EDITED_BYTES;
    Ok(fits.then(|| String::from_utf8_lossy(&bytes).into_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_opened_on_a_desktop_alone() {
        let env = |set: &'static str| move |name: &str| (name == set).then(|| ":0".to_owned());
        let here = opener(env("DISPLAY"));
        assert_eq!(here, opener(env("WAYLAND_DISPLAY")));
        assert!(here.is_some());
        if !cfg!(target_os = "macos") {
            assert_eq!(opener(env("SSH_TTY")), None);
        }
    }

    #[test]
    fn only_a_png_counts_as_a_copied_image() {
        assert_eq!(png_in("«data PNGf89504E470D»\n".into()).unwrap(), b"\x89PNG\r");
        assert_eq!(png_in("a password".into()), None);
    }

    #[test]
    fn the_editor_gets_a_private_file_and_a_long_text_is_refused() {
        let path = create("text\n").unwrap();
        let other = create("another text").unwrap();
        assert_ne!(path, other);
        fs::remove_file(&other).unwrap();
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        }
        assert_eq!(read(&path).unwrap().as_deref(), Some("text\n"));
        fs::write(&path, vec![b'x'; MAX_EDITED_BYTES as usize + 1]).unwrap();
        assert_eq!(read(&path).unwrap(), None);
        fs::remove_file(&path).unwrap();
    }

    #[tokio::test]
    async fn the_editor_is_a_shell_command() {
        let dir = tempfile::tempdir().unwrap();
        let script = dir.path().join("my editor");
        fs::write(&script, "printf '%s' \"$WORD $1\" >> \"$2\"").unwrap();
        let editor = format!("WORD=b sh '{}' \"c  d\"", script.display());
        assert_eq!(edit_by(&editor, "a ").await.as_deref(), Ok("a b c  d"));
        let why = edit_by("2>/dev/null /no/such/editor", "a").await.unwrap_err();
        assert!(why.contains("cannot be started: set VISUAL"), "{why}");
    }

    #[tokio::test]
    async fn saved_text_survives_a_crash_of_the_editor() {
        let dir = tempfile::tempdir().unwrap();
        let script = dir.path().join("editor.sh");
        let edited = async |then: &str| {
            fs::write(&script, format!("printf saved > \"$1\"; {then}")).unwrap();
            edit_by(&format!("sh {}", script.display()), "text").await
        };
        assert_eq!(edited("exit 0").await.as_deref(), Ok("saved"));
        let why = edited("exit 1").await.unwrap_err();
        assert!(why.starts_with("The text is unchanged: sh ") && why.ends_with(" code 1"), "{why}");
        let why = edited("kill -KILL $$").await.unwrap_err();
        let path = Path::new(why.rsplit(' ').next().unwrap());
        assert_eq!(fs::read_to_string(path).unwrap(), "saved", "{why}");
        fs::remove_file(path).unwrap();
    }
}
