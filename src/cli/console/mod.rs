//! The terminal of a command: output, questions and signals.

pub(super) mod json;
pub(super) mod output;
pub(super) mod progress;
pub(super) mod prompt;
pub(super) mod qr_code;
pub(super) mod shell;
pub(super) mod signals;
pub(super) mod weak_password;
