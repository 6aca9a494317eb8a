//! The program's entry point. Results become exit codes only here.

use rustchat::cli::outcome::{End, Failure, Kind};
use rustchat::config::secrets::hidden_in;
use rustchat::{cli, telemetry};
use rustchat_chat::text::printable;
use std::io::Write;
use std::process::ExitCode;

/// musl's allocator has one lock for all threads.
#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    telemetry::panics();
    let cli = match cli::usage::parse(&std::env::args_os().collect::<Vec<_>>()) {
        Ok(cli) => cli,
        Err(answer) => {
            let usage = answer.use_stderr();
            return ExitCode::from(if answer.print().is_err() || usage { 64 } else { 0 });
        }
    };
    match cli::run(cli.command) {
        Ok(end) => ExitCode::from(match end {
            End::Done => 0,
            End::Degraded => 1,
            End::NotServing => 2,
            End::NoAnswer => 3,
        }),
        Err(failure) => {
            print_failure(&failure);
            ExitCode::from(code(failure.kind))
        }
    }
}

/// Codes from sysexits.h where they fit, because administrators know them.
fn code(kind: Kind) -> u8 {
    match kind {
        Kind::NoAnswer => 3,
        Kind::Refused => 5,
        Kind::Usage => 64,
        Kind::Data => 65,
        Kind::Unavailable => 69,
        Kind::Bug => 70,
        Kind::Io => 74,
        Kind::Again => 75,
        Kind::Auth => 77,
        Kind::Config => 78,
    }
}

fn print_failure(failure: &Failure) {
    let text = failure.to_string();
    // The text may contain untrusted input, such as names.
    let lines: Vec<_> = text.lines().map(|line| printable(&hidden_in(line)).into_owned()).collect();
    // Indent the other lines, so that untrusted text cannot look like a message of the program. In
    // the journal, each line is a message of its own and needs the prefix.
    let begin = telemetry::error_prefix();
    let text = lines.join(&format!("\n{begin}  "));
    // If standard error is closed, nothing can be reported.
    drop(writeln!(std::io::stderr().lock(), "{begin}rustchat: {text}"));
}
