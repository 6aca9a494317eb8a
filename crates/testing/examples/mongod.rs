//! Prints the URI of a MongoDB for tests in several processes. It runs until standard input closes.

use std::io::{self, Write};

fn main() -> io::Result<()> {
    writeln!(io::stdout(), "{}", rustchat_testing::mongod::mongo_uri())?;
    io::copy(&mut io::stdin(), &mut io::sink()).map(drop)
}
