//! Runs after the tests, and says what a plain `cargo test` leaves out.

#![expect(clippy::print_stdout, reason = "that line is its purpose")]

fn main() {
    // Arguments select tests, or include the ignored ones.
    if std::env::args().len() == 1 {
        println!(
            "Left out: tests that need MongoDB, other programs, earlier releases, namespaces or root. \
             `tests/all` runs every test."
        );
    }
}
