//! The settings for certificates by ACME.

use super::files::AcmeFiles;
use super::schedule::Attempts;
use rustchat_net::acme::Directory;
use rustchat_net::https::{HttpsClient, HttpsError, Proxy};
use std::path::PathBuf;

#[derive(Clone)]
pub struct AcmeConfig {
    pub directory: Directory,
    pub names: Vec<String>,
    pub email: Option<String>,
    /// Further roots for the connection to the authority.
    pub roots: Option<PathBuf>,
    pub proxy: Option<Proxy>,
    pub files: AcmeFiles,
}

impl AcmeConfig {
    /// The problems that show without asking the authority. Blocks.
    pub fn warnings(&self) -> Vec<String> {
        let roots = self.client().err().map(|error| format!("https_roots: {error}"));
        let private = self.names.iter().filter(|name| self.directory.refuses(name)).map(|name| {
            format!("{} refuses orders with {name}: take it out of web_urls", self.directory)
        });
        private.chain(roots).chain(self.stored_attempts().problem()).collect()
    }

    /// This blocks while it reads the file of roots.
    pub(super) fn client(&self) -> Result<HttpsClient, HttpsError> {
        HttpsClient::new(self.roots.as_deref(), self.proxy.clone())
    }

    /// Attempts with other settings do not count, since the change may be the remedy. Blocks.
    pub(super) fn stored_attempts(&self) -> Attempts {
        let mut settings = vec![self.directory.to_string()];
        settings.extend(self.names.iter().chain(&self.email).cloned());
        settings.extend(self.roots.as_ref().map(|file| file.display().to_string()));
        settings.extend(self.proxy.as_ref().map(Proxy::to_string));
        match self.files.attempts() {
            Some(stored) if stored.settings == settings => stored,
            _ => Attempts::new(settings),
        }
    }
}
