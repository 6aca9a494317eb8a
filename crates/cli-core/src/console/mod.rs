//! The terminal of a command: output, questions and signals.

pub mod json;
pub mod output;
pub mod progress;
pub mod prompt;
pub mod qr_code;
pub mod shell;
pub mod signals;
pub mod weak_password;
