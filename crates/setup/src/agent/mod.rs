//! `rustchat setup agent`: carries out the requests of `setup` on a host, as root. It ends with its
//! standard input, so nothing goes on after the administrator's command has been interrupted.

mod change;
mod disk;
mod recovery;
mod service;
pub(crate) mod survey;
mod test_backup;

use super::configuration::Installation;
use super::files::BACKUP_TIMER;
use super::protocol::{HostState, Request, VERSION};
use super::{install, probe};
use recovery::Backups;
use rustchat_cli_core::connection::ssh::ANSWER;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, sources};
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_os::clock::now_ms;
use serde::Serialize;
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::Path;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::task::JoinSet;

const REJOIN: &str =
    "serve --rejoin --until-joined --until-stdin-closes --log-level error --log-format text";

/// `package` is the one that this program was unpacked from.
pub(super) async fn run(package: Option<&Path>) -> Outcome {
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut listeners = JoinSet::new();
    let mut backups = Backups::default();
    writeln!(output(), "{ANSWER}{VERSION}")?;
    while let Some(line) = lines.next_line().await? {
        let request = serde_json::from_str(&line).map_err(io::Error::from)?;
        let result = tokio::select! {
            result = Box::pin(execute(request, package, &mut listeners, &mut backups)) => result,
            _ = lines.next_line() => break,
        };
        writeln!(output(), "{ANSWER}{}", json!(result.map_err(|why| why.to_string())))?;
    }
    Ok(End::Done)
}

async fn execute(
    request: Request,
    package: Option<&Path>,
    listeners: &mut JoinSet<()>,
    backups: &mut Backups,
) -> Result<Value, Failure> {
    match request {
        Request::Clock => return answer(now_ms()),
        Request::Inspect { node_id } => {
            let pending_change = change::pending()?;
            let repair = recovery::unfinished()?;
            let state = service::inspect(node_id, package).await?;
            return answer(HostState { pending_change, repair, ..state });
        }
        Request::HasData(dir) => return answer(disk::has_data(&dir)),
        Request::NetworkId => return answer(probe::network_id()),
        Request::Probe(probes) => return answer(probe::findings(&probes).await),
        Request::Survey => return answer(survey::run().await?),
        Request::Export => return answer(export().await?),
        Request::Listen { host, port, greeting } => {
            let listener = probe::listen(&host, port).await.map_err(Failure::config)?;
            listeners.spawn(probe::greet_all(listener, greeting));
        }
        Request::StopListening => listeners.shutdown().await,
        Request::InstallProgram => service::install(package).await?,
        Request::InstallFiles { files, data } => {
            disk::prepare(&data)?;
            disk::remove_unfinished(&files)?;
            install::write(&files, CONFIG_DIR.as_ref(), service_user::user().as_ref())?;
        }
        Request::ReplaceNodes(text) => disk::replace_nodes(&text)?,
        Request::ReplaceCertificate(files) => disk::replace_certificate(&files)?,
        Request::Rejoin => {
            disk::prepare_to_rejoin()?;
            service::output_of(std::env::current_exe()?, REJOIN.split(' ')).await?;
        }
        Request::Rustchat(args) => drop(service::output_of(std::env::current_exe()?, args).await?),
        Request::Systemctl(args) => drop(service::output_of("systemctl", args).await?),
        Request::BackUp => service::back_up().await?,
        Request::TestBackup => test_backup::run(service::back_up()).await?,
        Request::CheckService => service::check().await?,
        Request::Restart => service::restart().await?,
        Request::Authority => return answer(disk::authority()?),
        Request::ValidateChange(change) => return answer(change::validate(&change).await?),
        Request::CheckDatabase(url) => change::check_database(url).await?,
        Request::ApplyChange(change) => change::apply(change).await?,
        Request::RollBackChange => change::roll_back().await?,
        Request::CommitChange => change::commit()?,
        Request::ForgetRemovedCopy => change::forget_removed_copy().await?,
        Request::Plan => return recovery::plan().await,
        Request::Recover { plans, cluster } => return recovery::recover(&plans, &cluster).await,
        Request::RecordRepair(repair) => recovery::record(repair.as_ref())?,
        Request::BeginReceiving => backups.begin_receiving()?,
        Request::Receive(chunk) => backups.receive(&chunk)?,
        Request::Consume(args) => return backups.consume(&args).await,
        Request::BeginSending => backups.begin_sending().await?,
        Request::Send => return answer(backups.send()?),
    }
    Ok(Value::Null)
}

async fn export() -> Result<Installation, Failure> {
    // A database that only the unit names would be copied with it, and then have two servers.
    if let Ok(effective) = Effective::load(&sources(None)) {
        effective.compare_store()?;
    }
    let timer = service::output_of("systemctl", ["is-enabled", BACKUP_TIMER]).await;
    Ok(Installation { has_backup_timer: timer.is_ok(), ..Installation::read()? })
}

fn answer(value: impl Serialize) -> Result<Value, Failure> {
    serde_json::to_value(value).map_err(|why| Failure::new(Kind::Data, why))
}
