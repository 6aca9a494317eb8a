//! The audit lines of membership changes, federation links, backups and `verify`.

use super::Line;
use rustchat_admin_api::backup_job::{Encryption, JobReport};
use rustchat_admin_api::cluster::{BackupQuery, LinkAction, LinkRequest, OrderKind, OrderRequest};

pub(crate) fn order(request: OrderRequest) -> Line {
    let command = match request.order {
        OrderKind::Add => "member add",
        OrderKind::Address => "member address",
        OrderKind::Promote => "member promote",
        OrderKind::Remove => "member remove",
        OrderKind::Transfer => "leader transfer",
        OrderKind::Drain => "drain",
        OrderKind::Undrain => "undrain",
    };
    Line::new(command)
        .words(request.node_id)
        .words(request.host)
        .option("--client", request.client)
        .option("--peer", request.peer)
        .flag("--force", request.force)
        .flag("--accept-loss", request.accept_loss)
        .flag("--dry-run", request.dry_run)
}

pub(crate) fn link(LinkRequest { order, who, name, fingerprint }: LinkRequest) -> Line {
    let command = match order {
        LinkAction::Trust => "link trust",
        LinkAction::Distrust => "link distrust",
        LinkAction::Resume => "link resume",
        LinkAction::Rekey => "link rekey",
    };
    Line::new(command).word(who).option("--as", name).option("--fingerprint", fingerprint)
}

pub(crate) fn backup(BackupQuery { stale, without_files }: BackupQuery) -> Line {
    Line::new("backup create")
        .flag("--stale-ok", stale.is_some())
        .flag("--without-files", without_files.is_some())
}

/// The second request of the command, once the file is stored.
pub(crate) fn backup_stored((): ()) -> Line {
    Line::new("backup create")
}

/// Shows the keys, because the cluster's later backups may be encrypted to them.
pub(crate) fn backup_job(report: JobReport) -> Line {
    let line = Line::new("backup create");
    match report.encryption {
        Some(Encryption::Recipients(keys)) if keys.is_empty() => line.word("--no-encryption"),
        Some(Encryption::Recipients(keys)) => {
            let public = keys.iter().filter(|key| key.starts_with("age1"));
            public.fold(line, |line, key| line.option("--recipient", Some(format!("{key:.62}"))))
        }
        _ => line,
    }
}

pub(crate) fn verify((): ()) -> Line {
    Line::new("verify")
}
