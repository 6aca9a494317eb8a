//! Runs after the tests, and says what a plain `cargo test` leaves out.

#![expect(clippy::print_stdout, reason = "these lines are its purpose")]

fn main() {
    // Other arguments list tests, select them, or include the ignored ones.
    if std::env::args().skip(1).all(|argument| argument == "--quiet") {
        println!(
            "Left out: the slow unit tests and scenarios, the simulation, the page for browsers, the lints,\n\
             and tests that need MongoDB, other programs, earlier releases, namespaces or root.\n\
             `tests/all` runs everything; `tests/all --help` names its parts."
        );
    }
}
