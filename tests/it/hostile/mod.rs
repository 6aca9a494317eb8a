//! Text from other users or from a malicious server never controls the terminal, hides anything, or
//! passes for output of the program.

mod fake;
mod names;
mod people;
mod servers;

use crate::harness::{Terminal, wait_until};
use crate::support::terminal;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

/// Time for a change to show.
const SOON: Duration = Duration::from_secs(20);

/// A program without any input, which ends with its test at the latest.
struct Running(Child);

impl Running {
    fn start(command: &mut Command) -> Self {
        Self(command.stdin(Stdio::null()).spawn().unwrap())
    }

    #[track_caller]
    fn ended(&mut self) -> ExitStatus {
        wait_until(SOON, "it ends", || self.0.try_wait().unwrap())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Records everything that a terminal was told to do besides showing text.
#[derive(Default)]
struct TerminalActions(Vec<String>);

impl vt100::Callbacks for TerminalActions {
    fn audible_bell(&mut self, _: &mut vt100::Screen) {
        self.0.push("the bell".to_owned());
    }

    fn visual_bell(&mut self, _: &mut vt100::Screen) {
        self.0.push("the visual bell".to_owned());
    }

    fn resize(&mut self, _: &mut vt100::Screen, size: (u16, u16)) {
        self.0.push(format!("a size: {size:?}"));
    }

    fn set_window_icon_name(&mut self, _: &mut vt100::Screen, name: &[u8]) {
        self.0.push(format!("an icon's name: {name:?}"));
    }

    fn set_window_title(&mut self, _: &mut vt100::Screen, title: &[u8]) {
        self.0.push(format!("a title: {title:?}"));
    }

    fn copy_to_clipboard(&mut self, _: &mut vt100::Screen, _: &[u8], data: &[u8]) {
        self.0.push(format!("into the clipboard: {data:?}"));
    }

    fn paste_from_clipboard(&mut self, _: &mut vt100::Screen, _: &[u8]) {
        self.0.push("out of the clipboard".to_owned());
    }

    fn unhandled_osc(&mut self, _: &mut vt100::Screen, words: &[&[u8]]) {
        self.0.push(format!("a command of the system: {words:?}"));
    }
}

/// Checks that the terminal received only the sequences that the program's own screens use, and did
/// nothing else.
#[track_caller]
fn only_own(screen: &Terminal) {
    let written = terminal::without_own(&screen.written());
    assert_eq!(terminal::screen(&written), Ok(()));
    let rows = <vt100::Parser>::DEFAULT_ROWS;
    let cols = <vt100::Parser>::DEFAULT_COLS;
    let mut parser = vt100::Parser::new_with_callbacks(rows, cols, 0, TerminalActions::default());
    parser.process(&written);
    assert_eq!(parser.callbacks().0, [""; 0]);
}
