//! Sets up and restores the terminal. A [`Screen`] turns on raw mode, the alternate screen,
//! bracketed paste and focus events, and restores everything on every exit path: return, error,
//! panic, suspension, and the signals that [`ExitSignals`] turns into a return.

use super::backend::QuietBackend;
use super::paint;
use crossterm::event::{
    DisableBracketedPaste, DisableFocusChange, EnableBracketedPaste, EnableFocusChange,
    KeyboardEnhancementFlags, PopKeyboardEnhancementFlags, PushKeyboardEnhancementFlags,
};
use crossterm::style::Print;
use crossterm::terminal::{
    DisableLineWrap, EnableLineWrap, EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode,
    enable_raw_mode,
};
use crossterm::{cursor, execute};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::{Frame, Terminal};
use rustix::process::{Signal as ProcessSignal, kill_current_process_group};
use std::io::{self, Stdout, Write};
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{Semaphore, oneshot};

/// True while a [`Screen`] holds the terminal. Restoring twice would also leave the shell's own
/// alternate screen.
static TAKEN: AtomicBool = AtomicBool::new(false);
/// True while this program has set the title, and the original one is saved.
static TITLED: AtomicBool = AtomicBool::new(false);
/// True if the screen wants mouse events.
static MOUSE: AtomicBool = AtomicBool::new(false);
static HOOK: Once = Once::new();
/// The name of the thread of [`contained`].
const CONTAINED: &str = "decoder";

/// Without this, the mouse wheel sends arrow keys, which change the input.
const WHEEL_AS_ARROWS_OFF: &str = "\x1b[?1007s\x1b[?1007l";
/// Turns the mode on, which is the default, before restoring it, because some terminals cannot
/// restore a saved mode.
const WHEEL_AS_ARROWS_BACK: &str = "\x1b[?1007h\x1b[?1007r";
/// Saves the title on the terminal's stack, and restores it.
const TITLE_SAVED: &str = "\x1b[22;2t";
const TITLE_BACK: &str = "\x1b[23;2t";
/// Reports buttons and the wheel, but not every movement.
const MOUSE_ON: &str = "\x1b[?1000h\x1b[?1006h";
const MOUSE_OFF: &str = "\x1b[?1006l\x1b[?1000l";
/// If SIGCONT has not arrived by then, the process was not stopped: no shell could continue it.
const STOPPED: Duration = Duration::from_millis(200);

/// The terminal while a screen is shown. Dropping it restores the terminal.
pub(crate) struct Screen {
    terminal: Terminal<QuietBackend<Stdout>>,
    /// The last frame.
    shown: Buffer,
    /// Whether the content of the terminal is unknown. The next frame is then drawn as a whole.
    stale: bool,
    /// The title that was set; empty if the terminal shows its original title.
    title: String,
    /// Another program has the terminal.
    lent: bool,
}

impl Screen {
    /// Takes over the terminal.
    ///
    /// # Errors
    /// The terminal cannot be set up. It is restored in that case.
    pub(crate) fn open() -> io::Result<Self> {
        HOOK.call_once(|| {
            let before = std::panic::take_hook();
            std::panic::set_hook(Box::new(move |panic| {
                if std::thread::current().name() != Some(CONTAINED) {
                    restore();
                    before(panic);
                }
            }));
        });
        let guard = Restore;
        take()?;
        let terminal = Terminal::new(QuietBackend::new(io::stdout()))?;
        std::mem::forget(guard);
        Ok(Self {
            terminal,
            shown: Buffer::default(),
            stale: false,
            title: String::new(),
            lent: false,
        })
    }

    /// Draws one frame, and writes nothing if nothing changed. After an error, the next call draws
    /// the whole frame.
    ///
    /// # Errors
    /// The terminal is gone, or was restored because a thread panicked.
    pub(crate) fn draw(&mut self, view: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        if !TAKEN.load(Ordering::SeqCst) {
            return Err(io::Error::other("a part of the program panicked"));
        }
        let Err(why) = self.try_draw(view) else { return Ok(()) };
        if self.is_gone() {
            return Err(why);
        }
        if why.kind() == io::ErrorKind::WouldBlock {
            // Another program has set this terminal to non-blocking mode.
            block_on_writes()?;
        }
        self.stale = true;
        Ok(())
    }

    fn try_draw(&mut self, view: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        if self.stale {
            self.shown = Buffer::default();
            // Unlike `Terminal::clear`, this does not ask the terminal for the cursor position.
            let size = self.terminal.size()?;
            self.terminal.resize(Rect::new(0, 0, size.width, size.height))?;
            self.stale = false;
        }
        let shown = &mut self.shown;
        let whole = |frame: &mut Frame<'_>| {
            view(frame);
            let buf = frame.buffer_mut();
            let now = buf.clone();
            paint::fix_joined_graphemes(buf, &std::mem::replace(shown, now));
        };
        self.terminal.draw(whole).map(drop)
    }

    /// Makes the next frame redraw every cell.
    pub(crate) const fn clear(&mut self) {
        self.stale = true;
    }

    /// Writes a sequence that leaves the screen as it is, unless another program has the terminal.
    /// Errors are ignored: the next frame reports a terminal that is gone.
    pub(crate) fn write(&self, sequence: &str) {
        if !self.lent {
            drop(execute!(io::stdout(), Print(sequence)));
        }
    }

    /// Rings if another program has the terminal, where [`Self::write`] does nothing. Unlike an
    /// escape sequence, the bell does not garble that program's screen.
    pub(crate) fn ring_if_lent(&self) {
        if self.lent {
            drop(execute!(io::stdout(), Print('\x07')));
        }
    }

    /// Sets the terminal's title. An empty one restores the original title.
    pub(crate) fn set_title(&mut self, title: &str) {
        title.clone_into(&mut self.title);
        if self.lent {
            // The title is set when the terminal is taken back.
            return;
        }
        if title.is_empty() {
            if TITLED.swap(false, Ordering::SeqCst) {
                self.write(TITLE_BACK);
            }
            return;
        }
        if !TITLED.swap(true, Ordering::SeqCst) {
            self.write(TITLE_SAVED);
        }
        self.write(&format!("\x1b]2;{title}\x07"));
    }

    /// Turns mouse reporting on or off. While it is on, the mouse does not select text.
    pub(crate) fn set_mouse(&self, on: bool) {
        if MOUSE.swap(on, Ordering::SeqCst) != on {
            self.write(if on { MOUSE_ON } else { MOUSE_OFF });
        }
    }

    /// Columns and rows; 0 if unknown.
    pub(crate) fn size(&self) -> (u16, u16) {
        self.terminal.size().map_or((0, 0), |size| (size.width, size.height))
    }

    /// Whether the terminal was closed.
    pub(crate) fn is_gone(&self) -> bool {
        rustix::termios::tcgetwinsize(rustix::stdio::stdout()).is_err()
    }

    /// Restores the terminal and stops the process, as Ctrl+Z does in other programs. Returns when
    /// the process continues. If no shell could continue it, it is not stopped.
    ///
    /// # Errors
    /// The terminal cannot be taken again.
    pub(crate) async fn suspend(&mut self, continued: &mut Continued) -> io::Result<()> {
        restore();
        kill_current_process_group(ProcessSignal::TSTP)?;
        drop(tokio::time::timeout(STOPPED, continued.signal()).await);
        self.take_again()
    }

    /// Restores the terminal for another program. Nothing may be drawn until
    /// [`Screen::take_back`].
    pub(crate) fn lend(&mut self) {
        restore();
        self.lent = true;
    }

    pub(crate) const fn is_lent(&self) -> bool {
        self.lent
    }

    /// Takes the terminal again after [`Screen::lend`].
    ///
    /// # Errors
    /// The terminal cannot be set up.
    pub(crate) fn take_back(&mut self) -> io::Result<()> {
        self.lent = false;
        self.take_again()
    }

    /// Takes the terminal again after the process was stopped, because the shell has changed its
    /// modes.
    ///
    /// # Errors
    /// The terminal cannot be set up.
    pub(crate) fn take_again(&mut self) -> io::Result<()> {
        drop(disable_raw_mode());
        self.stale = true;
        take()?;
        let title = std::mem::take(&mut self.title);
        self.set_title(&title);
        Ok(())
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore();
    }
}

struct Restore;

impl Drop for Restore {
    fn drop(&mut self) {
        restore();
    }
}

fn take() -> io::Result<()> {
    enable_raw_mode()?;
    TAKEN.store(true, Ordering::SeqCst);
    let mut out = io::stdout();
    execute!(out, EnterAlternateScreen, EnableBracketedPaste, EnableFocusChange)?;
    // Without line wrap, a character that is wider than expected cannot spill into the next line.
    execute!(out, DisableLineWrap, Print(WHEEL_AS_ARROWS_OFF))?;
    if MOUSE.load(Ordering::SeqCst) {
        execute!(out, Print(MOUSE_ON))?;
    }
    if uses_keyboard_protocol() {
        let flags = KeyboardEnhancementFlags::DISAMBIGUATE_ESCAPE_CODES
            | KeyboardEnhancementFlags::REPORT_ALTERNATE_KEYS;
        execute!(out, PushKeyboardEnhancementFlags(flags))?;
    }
    Ok(())
}

/// Whether to request the keyboard protocol. Terminals that do not know it ignore the request,
/// except for the oldest consoles, which print it. Asking the terminal first could hang.
fn uses_keyboard_protocol() -> bool {
    !matches!(std::env::var("TERM").as_deref(), Ok("linux" | "dumb") | Err(_))
}

/// Restores the terminal, but only once. Errors are ignored: a terminal that is gone (SIGHUP)
/// cannot be restored.
fn restore() {
    if !TAKEN.swap(false, Ordering::SeqCst) {
        return;
    }
    let mut out = io::stdout();
    if uses_keyboard_protocol() {
        drop(execute!(out, PopKeyboardEnhancementFlags));
    }
    if MOUSE.load(Ordering::SeqCst) {
        drop(execute!(out, Print(MOUSE_OFF)));
    }
    if TITLED.swap(false, Ordering::SeqCst) {
        drop(execute!(out, Print(TITLE_BACK)));
    }
    drop(execute!(
        out,
        Print(WHEEL_AS_ARROWS_BACK),
        EnableLineWrap,
        DisableFocusChange,
        DisableBracketedPaste,
        LeaveAlternateScreen,
        cursor::Show
    ));
    drop(disable_raw_mode());
    drop(out.flush());
}

/// Runs long work on bytes from other people, on a thread of its own and one at a time. Returns
/// `None` if it panics, and the screen stays.
pub(crate) async fn contained<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    static TURN: Semaphore = Semaphore::const_new(1);
    let turn = TURN.acquire().await.ok()?;
    let (sender, result) = oneshot::channel();
    let thread = std::thread::Builder::new().name(CONTAINED.to_owned());
    let run = move || {
        drop(sender.send(work()));
        drop(turn);
    };
    thread.spawn(run).ok()?;
    result.await.ok()
}

/// Wraps a sequence, so that tmux passes it on to its terminal.
pub(crate) fn through_tmux(sequence: &str) -> String {
    format!("\x1bPtmux;{}\x1b\\", sequence.replace('\x1b', "\x1b\x1b"))
}

fn block_on_writes() -> io::Result<()> {
    let out = rustix::stdio::stdout();
    let flags = rustix::fs::fcntl_getfl(out)?;
    Ok(rustix::fs::fcntl_setfl(out, flags - rustix::fs::OFlags::NONBLOCK)?)
}

/// Receives SIGCONT: the process was stopped and continues.
pub(crate) struct Continued {
    signal: Signal,
}

impl Continued {
    /// Starts to listen.
    ///
    /// # Errors
    /// The signal handler cannot be installed.
    pub(crate) fn listen() -> io::Result<Self> {
        let kind = SignalKind::from_raw(ProcessSignal::CONT.as_raw());
        Ok(Self { signal: signal(kind)? })
    }

    /// Waits for the signal.
    pub(crate) async fn signal(&mut self) {
        if self.signal.recv().await.is_none() {
            std::future::pending().await
        }
    }
}

/// Receives the signals that end a screen: SIGTERM, SIGHUP and SIGINT.
pub(crate) struct ExitSignals {
    signals: [Signal; 3],
}

impl ExitSignals {
    /// Starts to listen.
    ///
    /// # Errors
    /// The signal handlers cannot be installed.
    pub(crate) fn listen() -> io::Result<Self> {
        let on = |kind| signal(kind);
        Ok(Self {
            signals: [
                on(SignalKind::terminate())?,
                on(SignalKind::hangup())?,
                on(SignalKind::interrupt())?,
            ],
        })
    }

    /// Waits for one of the signals.
    pub(crate) async fn signal(&mut self) {
        self.signal_while(false).await;
    }

    /// Waits for one of the signals. While the terminal `is_lent`, SIGINT does not count: Ctrl+C is
    /// meant for the program that has it.
    pub(crate) async fn signal_while(&mut self, is_lent: bool) {
        let [term, hup, int] = &mut self.signals;
        loop {
            tokio::select! {
                _ = term.recv() => return,
                _ = hup.recv() => return,
                _ = int.recv() => if !is_lent { return },
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use portable_pty::{CommandBuilder, PtySize, native_pty_system};
    use std::io::Read;

    const PANICS: &str = "RUSTCHAT_TEST_PANICS_ON_A_SCREEN";

    /// Runs this test again in a terminal of its own, where it panics.
    #[test]
    fn a_panic_restores_the_terminal_before_printing() {
        if std::env::var_os(PANICS).is_some() {
            let mut screen = Screen::open().unwrap();
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            assert_eq!(runtime.block_on(contained(|| -> u8 { panic!("a hostile image") })), None);
            screen.draw(|_| {}).unwrap();
            panic!("the reason");
        }
        let size = PtySize { rows: 24, cols: 80, pixel_width: 0, pixel_height: 0 };
        let pair = native_pty_system().openpty(size).unwrap();
        let mut command = CommandBuilder::new(std::env::current_exe().unwrap());
        command.args(["--exact", "--nocapture"]);
        command.arg("terminal::tests::a_panic_restores_the_terminal_before_printing");
        command.env(PANICS, "1");
        let mut child = pair.slave.spawn_command(command).unwrap();
        drop(pair.slave);
        let mut output = pair.master.try_clone_reader().unwrap();
        let mut bytes = Vec::new();
        // After its program has ended, a terminal reports an error instead of the end of the
        // output.
        drop(output.read_to_end(&mut bytes));
        assert!(!child.wait().unwrap().success());
        let text = String::from_utf8_lossy(&bytes);
        let at = |part: &str| text.find(part).unwrap_or_else(|| panic!("no {part:?} in {text:?}"));
        assert!(at("\x1b[?1049h") < at("\x1b[?2004h"), "the screen was taken: {text:?}");
        for end in ["\x1b[?2004l", "\x1b[?1004l", "\x1b[?1049l", "\x1b[?25h"] {
            assert!(at(end) < at("the reason"), "{end:?}: {text:?}");
        }
    }
}
