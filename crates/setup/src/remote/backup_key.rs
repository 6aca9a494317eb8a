//! The private keys to which the nightly backups are encrypted. They stay in the cluster directory.

use crate::configuration::Installation;
use crate::files::{BACKUP_SERVICE, HostFile, UNIT_CHANGES};
use age::secrecy::ExposeSecret;
use rustchat_cli_core::config::settings::variable;
use rustchat_cli_core::machine::archive::{PRIVATE, failed};
use rustchat_cli_core::outcome::Failure;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// An age identity file. The current key comes first, and earlier keys follow.
pub(super) const FILE: &str = "backup.key";
pub(super) const SETTING: &str = "backup_recipients";
/// The comment that `age-keygen` writes, too.
const PUBLIC_KEY: &str = "# public key: ";

pub(super) struct NewKey {
    pub recipient: String,
    secret: String,
}

impl NewKey {
    #[expect(deprecated, reason = "Debian's `age` reads only X25519 keys")]
    pub(super) fn generate() -> Self {
        let key = age::x25519::Identity::generate();
        let secret = key.to_string().expose_secret().to_owned();
        Self { recipient: key.to_public().to_string(), secret }
    }

    /// Keeps the earlier keys, which the existing backups need.
    pub(super) fn save(&self, dir: &Path) -> Result<(), Failure> {
        let file = dir.join(FILE);
        let earlier = match std::fs::read_to_string(&file) {
            Err(why) if why.kind() == ErrorKind::NotFound => String::new(),
            text => text.map_err(|why| failed(&file, &why))?,
        };
        let text = format!("{PUBLIC_KEY}{}\n{}\n{earlier}", self.recipient, self.secret);
        rustchat_os::files::replace(&file, text.as_bytes(), PRIVATE)
            .map_err(|why| failed(&file, &why))
    }
}

pub(super) fn public_keys(dir: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(dir.join(FILE)).unwrap_or_default();
    text.lines().filter_map(|line| Some(line.strip_prefix(PUBLIC_KEY)?.trim().to_owned())).collect()
}

/// The current public key. Creates a key if there is none.
pub(super) fn recipient(dir: &Path) -> Result<String, Failure> {
    if !dir.join(FILE).exists() {
        NewKey::generate().save(dir)?;
    }
    public_keys(dir).into_iter().next().ok_or_else(|| {
        Failure::config(format!("{} needs a line {PUBLIC_KEY}age1…", dir.join(FILE).display()))
    })
}

/// The public keys to which this server encrypts. A variable in a unit overrides the setting.
pub(super) fn recipients_of(installation: &Installation) -> Vec<String> {
    let of_unit = installation.unit_lines().filter(|(_, line)| line.contains(&variable(SETTING)));
    let of_setting = || installation.settings.get(SETTING).map(ToString::to_string);
    let text = of_unit.last().map(|(_, line)| line.to_owned()).or_else(of_setting);
    let text = text.unwrap_or_default();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric());
    words.filter(|word| word.starts_with("age1")).map(str::to_owned).collect()
}

/// The drop-in in which version 0.4 names the recipients.
pub(super) fn drop_in(recipients: &[&str]) -> (PathBuf, HostFile) {
    let path = Path::new(UNIT_CHANGES).join(format!("{BACKUP_SERVICE}.d/10-setup.conf"));
    let text = format!("[Service]\nEnvironment={}={}\n", variable(SETTING), recipients.join(","));
    (path, HostFile::public(text.into()))
}

/// The path of that drop-in, if the server has it with nothing else.
pub(super) fn released_drop_in(installation: &Installation) -> Option<PathBuf> {
    let (path, _) = drop_in(&[]);
    let start = format!("Environment={}=", variable(SETTING));
    let text = str::from_utf8(&installation.files.get(&path)?.bytes).ok()?;
    text.lines().all(|line| line == "[Service]" || line.starts_with(&start)).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_becomes_the_recipient_and_the_old_one_stays() {
        let dir = tempfile::tempdir().unwrap();
        let old = recipient(dir.path()).unwrap();
        let new = NewKey::generate();
        new.save(dir.path()).unwrap();
        assert_eq!(recipient(dir.path()).unwrap(), new.recipient);
        assert_eq!(public_keys(dir.path()), [new.recipient, old]);
        let text = std::fs::read_to_string(dir.path().join(FILE)).unwrap();
        assert_eq!(text.matches("AGE-SECRET-KEY-").count(), 2);
    }
}
