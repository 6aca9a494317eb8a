//! Runs the program in a terminal emulator, and reads the screen.

use crate::support::wait::wait_until;
use parking_lot::Mutex;
use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};
use std::ffi::OsStr;
use std::fmt;
use std::io::{Read, Write};
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

/// Variables that describe the desktop and the terminal of whoever runs the tests.
const OUTSIDE: [&str; 9] = [
    "NO_COLOR",
    "COLORFGBG",
    "DISPLAY",
    "WAYLAND_DISPLAY",
    "SSH_CONNECTION",
    "TERM_PROGRAM",
    "LC_TERMINAL",
    "TMUX",
    "VTE_VERSION",
];

/// The sequence that clears the screen.
const CLEAR: &[u8] = b"\x1b[2J";
/// Time for a program to notice a new size.
const REDRAW: Duration = Duration::from_secs(10);

/// A program in a terminal of 24 rows and 80 columns.
pub struct Terminal {
    child: Box<dyn Child + Send + Sync>,
    input: Box<dyn Write + Send>,
    screen: Arc<Mutex<vt100::Parser>>,
    written: Arc<Mutex<Vec<u8>>>,
    master: Box<dyn MasterPty + Send>,
    reader: JoinHandle<()>,
}

impl Terminal {
    /// Runs `rustchat` with these arguments. All of its files are below `home`.
    pub fn run<W: AsRef<OsStr>>(home: &Path, words: impl IntoIterator<Item = W>) -> Self {
        Self::run_in(home, words, &[])
    }

    /// The same, with these environment variables.
    pub fn run_in<W: AsRef<OsStr>>(
        home: &Path,
        words: impl IntoIterator<Item = W>,
        environment: &[(&str, &str)],
    ) -> Self {
        Self::run_program(env!("CARGO_BIN_EXE_rustchat"), home, words, environment)
    }

    /// The same for any program.
    pub fn run_program<W: AsRef<OsStr>>(
        program: &str,
        home: &Path,
        words: impl IntoIterator<Item = W>,
        environment: &[(&str, &str)],
    ) -> Self {
        let size = PtySize { rows: 24, cols: 80, pixel_width: 0, pixel_height: 0 };
        let pair = native_pty_system().openpty(size).unwrap();
        let mut command = CommandBuilder::new(program);
        command.args(words);
        command.cwd(home);
        let dirs = [
            ("HOME", ""),
            ("XDG_STATE_HOME", "state"),
            ("XDG_CONFIG_HOME", "config"),
            ("TMPDIR", ""),
        ];
        for (name, dir) in dirs {
            command.env(name, home.join(dir));
        }
        // Hides the terminal in which the tests run.
        for name in OUTSIDE {
            command.env_remove(name);
        }
        command.env("TERM", "xterm-256color");
        for (name, value) in environment {
            command.env(name, value);
        }
        let child = pair.slave.spawn_command(command).unwrap();
        drop(pair.slave);
        let screen = Arc::new(Mutex::new(vt100::Parser::default()));
        let sink = Arc::clone(&screen);
        let mut output = pair.master.try_clone_reader().unwrap();
        let written = Arc::new(Mutex::new(Vec::new()));
        let copy = Arc::clone(&written);
        let reader = std::thread::spawn(move || {
            let mut bytes = [0; 4096];
            let mut rest = Vec::new();
            while let Ok(count @ 1..) = output.read(&mut bytes) {
                let new = &bytes[..count];
                copy.lock().extend_from_slice(new);
                sink.lock().process(&whole(&mut rest, new));
            }
        });
        let input = pair.master.take_writer().unwrap();
        Self { child, input, screen, written, master: pair.master, reader }
    }

    /// The text on the screen.
    pub fn text(&self) -> String {
        self.screen.lock().screen().contents()
    }

    /// All bytes that the program has written.
    pub fn written(&self) -> Vec<u8> {
        self.written.lock().clone()
    }

    /// Whether any cell has a colour of its own.
    pub fn is_coloured(&self) -> bool {
        let screen = self.screen.lock();
        let (rows, cols) = screen.screen().size();
        let mut cells = (0..rows.get()).flat_map(|row| (0..cols.get()).map(move |col| (row, col)));
        cells.any(|(row, col)| {
            let cell = screen.screen().cell(row, col);
            cell.is_some_and(|cell| {
                let colours = [cell.fgcolor(), cell.bgcolor()];
                colours.iter().any(|colour| *colour != vt100::Color::Default)
            })
        })
    }

    /// Whether the program uses the alternate screen.
    pub fn is_full_screen(&self) -> bool {
        self.screen.lock().screen().alternate_screen()
    }

    /// Waits until the screen shows `part`.
    #[track_caller]
    pub fn wait_for(&self, deadline: Duration, part: &str) {
        let what = fmt::from_fn(|out| write!(out, "{part:?} on the screen:\n{}", self.text()));
        wait_until(deadline, &what, || self.text().contains(part).then_some(()));
    }

    /// Waits until a chat of 80 columns shows `text` below the name of its author.
    #[track_caller]
    pub fn wait_for_message(&self, deadline: Duration, author: &str, text: &str) {
        let is_shown = || {
            let screen = self.text();
            let rows: Vec<_> =
                screen.lines().filter_map(|row| row.split_once(['│', '├'])).collect();
            let at = rows.iter().rposition(|(_, row)| row.contains(text))?;
            let mut above = rows[..at].iter().rev().filter_map(|(_, row)| row.strip_prefix(' '));
            let name = above.find(|row| row.starts_with(char::is_alphanumeric))?;
            (name.split(' ').next() == Some(author)).then_some(())
        };
        let what = fmt::from_fn(|out| write!(out, "{author}'s {text:?} in:\n{}", self.text()));
        wait_until(deadline, &what, is_shown);
    }

    /// Changes the size of the terminal, and waits until the program clears it to draw again.
    #[track_caller]
    pub fn resize(&self, cols: u16, rows: u16) {
        let before = self.written.lock().len();
        let size = PtySize { rows, cols, pixel_width: 0, pixel_height: 0 };
        {
            let mut screen = self.screen.lock();
            screen.screen_mut().set_size(rows.try_into().unwrap(), cols.try_into().unwrap());
            self.master.resize(size).unwrap();
        }
        wait_until(REDRAW, &format!("a frame of {cols}x{rows}"), || {
            let written = self.written.lock();
            written[before..].windows(CLEAR.len()).any(|bytes| bytes == CLEAR).then_some(())
        });
    }

    pub fn keys(&mut self, keys: &str) {
        self.input.write_all(keys.as_bytes()).unwrap();
        self.input.flush().unwrap();
    }

    pub fn pid(&self) -> u32 {
        self.child.process_id().unwrap()
    }

    /// Waits until the program has ended and all its output is shown. Returns its exit code.
    #[track_caller]
    pub fn ended(&mut self, deadline: Duration) -> u32 {
        let ended =
            || if self.reader.is_finished() { self.child.try_wait().unwrap() } else { None };
        wait_until(deadline, "the program in the terminal ends", ended).exit_code()
    }
}

/// The part of `rest` and `new` that can be shown. An incomplete character stays in `rest`. U+FFFD
/// is replaced by another symbol, because the vt100 library leaves it out and shows the row one
/// cell shorter than real terminals do.
fn whole(rest: &mut Vec<u8>, new: &[u8]) -> Vec<u8> {
    const SIGN: &[u8] = "\u{fffd}".as_bytes();
    rest.extend_from_slice(new);
    let begun = (1..SIGN.len()).find(|length| rest.ends_with(&SIGN[..*length])).unwrap_or(0);
    let mut all = rest.drain(..rest.len() - begun).collect::<Vec<_>>();
    while let Some(at) = all.windows(SIGN.len()).position(|some| some == SIGN) {
        all[at..at + SIGN.len()].copy_from_slice("□".as_bytes());
    }
    all
}

impl Drop for Terminal {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
