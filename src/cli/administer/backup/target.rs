//! The output file of a backup, which appears under its name only when it is complete.

use super::rotation::Encoding;
use rustchat_admin_api::progress::Progress;
use rustchat_backup::WithConfiguration;
use rustchat_chat::text::units::size_in_words;
use rustchat_cli_core::backup_file::{Compressor, Encrypter, Identities, Omissions};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::archive::{already_exists, failed};
use rustchat_cli_core::machine::reserve::Reserve;
use rustchat_cli_core::outcome::{Failure, Kind};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The file is synced after this many bytes. A server on the same disk would wait for a sync of the
/// whole backup.
const SYNC_BYTES: usize = 1024 * 1024;

/// A temporary file beside the final one.
pub(super) struct BackupFile {
    part: PathBuf,
    file: File,
    configuration: Option<WithConfiguration>,
    /// Comes before the encrypter, because encrypted data cannot be compressed.
    compressor: Option<Compressor>,
    /// Writes to `file`, if the backup has recipients.
    encrypter: Option<Encrypter>,
    reserve: Reserve,
    /// Started by the first write, after any prompts of the login.
    meter: Option<Meter>,
    written: u64,
    unsynced: usize,
    is_renamed: bool,
}

impl BackupFile {
    /// Creates the temporary file, readable by this user only. Fails if the final file exists.
    pub(super) fn new(to: &Path, compress: bool, reserve: Reserve) -> Result<Self, Failure> {
        refuse_to_overwrite(to)?;
        let compressor = compress.then(Compressor::new).transpose()?;
        let mut part = to.as_os_str().to_owned();
        part.push(format!(".{:016x}.part", rand::random::<u64>()));
        let part = PathBuf::from(part);
        let mut options = OpenOptions::new();
        // `create_new` never opens a file that somebody else has put there.
        options.create_new(true).write(true).mode(0o600);
        let file = options.open(&part).map_err(|why| failed(&part, &why))?;
        Ok(Self {
            part,
            file,
            configuration: None,
            compressor,
            encrypter: None,
            meter: None,
            reserve,
            written: 0,
            unsynced: 0,
            is_renamed: false,
        })
    }

    /// Path of the temporary file.
    pub(super) fn part(&self) -> &Path {
        &self.part
    }

    /// Encrypts the backup, if there are recipients. Only then does it carry a server's
    /// configuration, which has private keys and passwords. Call this before the first write.
    pub(super) fn encrypt(
        &mut self,
        recipients: &[String],
        omissions: Omissions,
        configuration: impl FnOnce() -> Option<Vec<u8>>,
    ) -> Result<(), Failure> {
        if recipients.is_empty() {
            return Ok(());
        }
        self.encrypter = Some(Encrypter::new(recipients, omissions, self.file.try_clone()?)?);
        if let Some(configuration) = configuration() {
            let size = size_in_words(configuration.len() as u64);
            self.configuration = WithConfiguration::new(configuration);
            if self.configuration.is_none() {
                warn(&format!("the backup lacks the server's configuration, which has {size}"));
            }
        }
        Ok(())
    }

    pub(super) const fn encoding(&self) -> Encoding {
        Encoding {
            is_compressed: self.compressor.is_some(),
            is_encrypted: self.encrypter.is_some(),
        }
    }

    pub(super) fn write(&mut self, mut bytes: &[u8]) -> Result<(), Failure> {
        if let Some(configuration) = &mut self.configuration {
            bytes = configuration.pass(bytes)?;
        }
        match self.compressor.as_mut().map(|compressor| compressor.compress(bytes)) {
            Some(compressed) => self.store(&compressed?)?,
            None => self.store(bytes)?,
        }
        let text = format!("writing the backup: {}", size_in_words(self.written));
        self.meter.get_or_insert_with(|| Meter::step("")).set(Progress::step(text));
        Ok(())
    }

    fn store(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        if let Err(why) = self.reserve.check(bytes.len() as u64) {
            let advice = "Delete older backups and lower --keep, or add --without-files";
            let text = format!("no backup was made: {}. {advice}", why.before(self.written));
            return Err(Failure::text(Kind::Refused, text));
        }
        self.written += bytes.len() as u64;
        let written = match &mut self.encrypter {
            Some(encrypter) => encrypter.write_all(bytes),
            None => self.file.write_all(bytes),
        };
        written.map_err(|why| failed(&self.part, &why))?;
        self.unsynced += bytes.len();
        if self.unsynced >= SYNC_BYTES { self.sync() } else { Ok(()) }
    }

    /// Completes the temporary file. Returns the key with which it can be read.
    pub(super) fn finish(&mut self) -> Result<Identities, Failure> {
        if let Some(configuration) = self.configuration.take() {
            self.write(&configuration.finish()?)?;
        }
        if let Some(compressor) = self.compressor.take() {
            self.store(&compressor.finish()?)?;
        }
        self.meter = None;
        let own = self.encrypter.take().map(Encrypter::finish).transpose();
        let own = own.map_err(|why| failed(&self.part, &why))?;
        self.sync()?;
        Ok(own.unwrap_or_default())
    }

    fn sync(&mut self) -> Result<(), Failure> {
        self.unsynced = 0;
        self.file.sync_all().map_err(|why| failed(&self.part, &why))
    }

    /// Gives the file its final name and syncs the directory. Fails if that name is taken by now.
    pub(super) fn persist(mut self, to: &Path) -> Result<(), Failure> {
        // Unlike a rename, a hard link never overwrites a file that was created meanwhile.
        match fs::hard_link(&self.part, to) {
            Ok(()) => {}
            Err(why) if why.kind() == io::ErrorKind::AlreadyExists => {
                return Err(already_exists(to));
            }
            // The file system may not support hard links.
            Err(_) => {
                refuse_to_overwrite(to)?;
                fs::rename(&self.part, to).map_err(|why| failed(to, &why))?;
                self.is_renamed = true;
            }
        }
        let parent = to.parent().filter(|parent| !parent.as_os_str().is_empty());
        let parent = parent.unwrap_or_else(|| Path::new("."));
        File::open(parent).and_then(|dir| dir.sync_all()).map_err(|why| failed(parent, &why))
    }
}

impl Drop for BackupFile {
    fn drop(&mut self) {
        if !self.is_renamed {
            drop(fs::remove_file(&self.part));
        }
    }
}

fn refuse_to_overwrite(path: &Path) -> Result<(), Failure> {
    if path.try_exists().map_err(|why| failed(path, &why))? {
        return Err(already_exists(path));
    }
    Ok(())
}
