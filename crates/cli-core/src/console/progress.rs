//! Shows the progress of a long command on one line of the terminal. Nothing is written unless
//! standard error is a terminal, so the output of scripts is the same however long a command takes.

use rustchat_admin_api::progress::Progress;
use rustchat_chat::text::printable;
use std::io::{self, IsTerminal, Write};
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Time between two updates, and before the first: a quick command shows nothing.
const INTERVAL: Duration = Duration::from_secs(1);
/// Returns to the first column, and erases the line.
const ERASE: &str = "\r\x1b[K";

static SCREEN: Mutex<Screen> = Mutex::new(Screen { is_shown: false, hidden_by: 0 });

struct Screen {
    /// Whether the cursor is at the end of a progress line.
    is_shown: bool,
    /// Number of [`Hidden`] guards.
    hidden_by: usize,
}

/// Shows progress and the elapsed time until it is dropped. It draws from its own thread, so the
/// command may block.
pub struct Meter {
    progress: Arc<Mutex<Progress>>,
    /// The thread ends when the sender is dropped.
    drawing: Option<(SyncSender<()>, JoinHandle<()>)>,
}

impl Meter {
    pub fn start(progress: Progress) -> Self {
        let progress = Arc::new(Mutex::new(progress));
        let is_dumb = std::env::var_os("TERM").is_some_and(|name| name == "dumb");
        if !io::stderr().is_terminal() || is_dumb {
            return Self { progress, drawing: None };
        }
        let (stop, stopped) = sync_channel(0);
        let current = Arc::clone(&progress);
        let began = Instant::now();
        let draw_until_stopped = move || {
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let text = line(&lock(&current), began.elapsed(), columns());
                draw(&text);
            }
            drop(hide());
        };
        // Without the thread, the command runs without its progress line.
        let thread = std::thread::Builder::new().name("progress".into()).spawn(draw_until_stopped);
        Self { progress, drawing: thread.ok().map(|thread| (stop, thread)) }
    }

    /// For a step whose size is unknown.
    pub fn step(text: &str) -> Self {
        Self::start(Progress::step(text))
    }

    pub fn set(&self, progress: Progress) {
        *lock(&self.progress) = progress;
    }

    pub fn advance(&self, amount: u64) {
        lock(&self.progress).done += amount;
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.drawing.take() {
            drop(stop);
            drop(thread.join());
        }
    }
}

/// Keeps the progress line off the terminal until it is dropped.
pub struct Hidden(());

/// Erases the progress line, to make room for other output or for a prompt.
pub fn hide() -> Hidden {
    let mut screen = lock(&SCREEN);
    screen.hidden_by += 1;
    if std::mem::take(&mut screen.is_shown) {
        drop(io::stderr().write_all(ERASE.as_bytes()));
    }
    Hidden(())
}

impl Drop for Hidden {
    fn drop(&mut self) {
        lock(&SCREEN).hidden_by -= 1;
    }
}

fn draw(text: &str) {
    let mut screen = lock(&SCREEN);
    if screen.hidden_by == 0 {
        screen.is_shown = io::stderr().write_all(format!("{ERASE}{text}").as_bytes()).is_ok();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn columns() -> usize {
    let size = rustix::termios::tcgetwinsize(io::stderr()).ok();
    size.map(|size| size.ws_col.into()).filter(|columns| *columns > 0).unwrap_or(80)
}

/// The line is shorter than the terminal is wide, because a wrapped line could not be erased.
fn line(progress: &Progress, elapsed: Duration, columns: usize) -> String {
    let percent =
        progress.total.and_then(|total| progress.done.saturating_mul(100).checked_div(total));
    let percent = percent.map(|percent| format!(": {}%", percent.min(100))).unwrap_or_default();
    let (minutes, seconds) = (elapsed.as_secs() / 60, elapsed.as_secs() % 60);
    let line = format!("[{minutes}:{seconds:02}] {}{percent}", printable(&progress.text));
    line.chars().take(columns.saturating_sub(1)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_fits_the_terminal_whatever_a_server_reports() {
        let shown = |progress, columns| line(&progress, Duration::from_secs(65), columns);
        assert_eq!(shown(Progress::part("reading", 1, 3), 80), "[1:05] reading: 33%");
        assert_eq!(shown(Progress::part("reading", u64::MAX, 3), 80), "[1:05] reading: 100%");
        assert_eq!(shown(Progress::part("reading", 0, 0), 80), "[1:05] reading");
        assert_eq!(shown(Progress::step("reading"), 10), "[1:05] re");
        assert!(!shown(Progress::step("a\n\x1b[2J"), 80).contains(char::is_control));
    }
}
