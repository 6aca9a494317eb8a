//! The parts of a running server that admin commands and metrics use.

use crate::audit::Audit;
use crate::federation::handle::Federation;
use crate::federation::remnants::{self, Remnant};
use crate::files::{self, Downloads, FileError};
use crate::handle::ServerHandle;
use crate::history::History;
use crate::liveness::Liveness;
use crate::login_limits::passwords::HashQueue;
use crate::presence::{Presence, Recipients};
use crate::push::Pusher;
use crate::shards::Shards;
use crate::status::backup_job::BackupJob;
use crate::status::last_backup::LastBackup;
use crate::status::paging::PagingCheck;
use crate::status::{self, StatusReporter};
use rustchat_chat::ids::{ConversationId, MessageId, UserId};
use rustchat_net::tls::PublicCertificate;
use rustchat_report::paging::Gap;
use rustchat_wire::files::{FilePart, FileRange};
use rustchat_wire::status::{GatewayStatus, Status};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

pub struct AdminServices {
    pub server: ServerHandle,
    pub(crate) reporter: Arc<StatusReporter>,
    pub audit: Arc<Audit>,
    pub history: History,
    pub shards: Arc<Shards>,
    pub push: Arc<Pusher>,
    pub(crate) presence: Presence,
    pub(crate) passwords: Arc<HashQueue>,
    pub(crate) downloads: Downloads,
    pub(crate) federation: Arc<Federation>,
    pub(crate) liveness: watch::Receiver<Liveness>,
}

impl AdminServices {
    pub fn uptime(&self) -> Duration {
        self.reporter.started.elapsed()
    }

    pub fn last_backup(&self) -> &LastBackup {
        &self.reporter.last_backup
    }

    pub fn backup_job(&self) -> &Arc<BackupJob> {
        &self.reporter.backup_job
    }

    pub fn gateways(&self) -> Vec<GatewayStatus> {
        self.reporter.gateways.statuses()
    }

    pub fn check_paging<T>(&self, read: impl FnOnce(PagingCheck<'_>) -> T) -> T {
        self.reporter.check_paging(read)
    }

    /// All paging gaps, as the status counts them.
    pub fn recent_gaps(&self) -> Arc<[Gap]> {
        self.reporter.recent_gaps()
    }

    /// The statuses of the members that answer, this server's first.
    pub async fn member_statuses(&self) -> Vec<Status> {
        let mut all = self.reporter.web_urls.other_statuses().await;
        all.insert(0, status::current(&self.reporter));
        all
    }

    pub fn public_certificates(&self) -> &[Arc<PublicCertificate>] {
        &self.reporter.public_certificates
    }

    /// An address of the page for browsers, if any member has one.
    pub async fn web_url(&self) -> Option<String> {
        self.reporter.web_urls.current().await.urls.into_iter().next()
    }

    pub fn open_registration_warning(&self) -> Option<String> {
        self.reporter.web_urls.open_registration()
    }

    pub async fn old_data_warning(&self) -> String {
        self.reporter.old_data.warning().await
    }

    /// The users who are online at any server.
    pub fn online_users(&self) -> BTreeSet<UserId> {
        let (_, everywhere) = self.presence.online_users();
        everywhere
    }

    pub fn presence_bytes(&self, to: Recipients) -> u64 {
        self.presence.bytes_sent(to)
    }

    /// `None` if too many passwords wait.
    pub async fn hash_password(&self, password: String) -> Option<String> {
        self.passwords.hash(Ipv4Addr::LOCALHOST.into(), password).await.ok()
    }

    /// Adds to `found` what may remain of these messages if they are deleted now.
    pub async fn find_remnants(
        &self,
        conversation: ConversationId,
        messages: &[MessageId],
        found: &mut BTreeSet<Remnant>,
    ) {
        remnants::find(&self.federation, conversation, messages, found).await;
    }

    /// The caller checks who may read the file.
    pub async fn read_file(&self, range: FileRange) -> Result<FilePart, FileError> {
        files::read(&self.downloads, &self.history, &self.server.state, range).await
    }
}
