//! The private key to which the nightly backups are encrypted. It stays in the cluster's directory.

use rustchat_cli_core::machine::archive::{PRIVATE, failed, write_new};
use rustchat_cli_core::outcome::Failure;
use std::path::Path;

const FILE: &str = "backup.key";
/// The comment that `age-keygen` writes, too.
const PUBLIC_KEY: &str = "# public key: ";

/// The public key, of a new private one if there is none. `None` if this program cannot make one.
pub(super) fn recipient(dir: &Path) -> Result<Option<String>, Failure> {
    let file = dir.join(FILE);
    if !file.exists() {
        let Some(text) = generate() else { return Ok(None) };
        write_new(&file, text.as_bytes(), PRIVATE)?;
    }
    let text = std::fs::read_to_string(&file).map_err(|why| failed(&file, &why))?;
    match text.lines().find_map(|line| line.strip_prefix(PUBLIC_KEY)) {
        Some(key) => Ok(Some(key.trim().to_owned())),
        None => Err(Failure::config(format!("{} needs a line {PUBLIC_KEY}age1…", file.display()))),
    }
}

#[expect(deprecated, reason = "Debian's `age` reads only X25519 keys")]
fn generate() -> Option<String> {
    use age::secrecy::ExposeSecret;
    let key = age::x25519::Identity::generate();
    Some(format!("{PUBLIC_KEY}{}\n{}\n", key.to_public(), key.to_string().expose_secret()))
}
