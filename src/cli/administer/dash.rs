//! `rustchat dash`: the administrator's dashboard, or one plain frame of it if there is no
//! terminal.

use super::status::end;
use super::survey::ANSWER_TIMEOUT;
use crate::{config, telemetry};
use clap::{Arg, Args};
use rustchat_admin_api::cluster::{OrderKind, OrderRequest};
use rustchat_cli_core::connection::api::{log_in, send_order};
use rustchat_cli_core::connection::targets::find_targets;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::{AdminArgs, SeekArgs, TargetArgs};
use rustchat_tui::dash::admin::{ActionRunner, ClusterAction};
use rustchat_tui::dash::record::{Round, read_all};
use rustchat_tui::dash::{self, Dashboard, Setup, view};
use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Width of a single frame if `COLUMNS` is not set.
const COLUMNS: usize = 120;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("admin", allows_changes))]
pub struct DashArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print the dashboard once as plain text, and exit with the same codes as `status`
    #[arg(long)]
    pub once: bool,
    /// Record all server responses in this new file, one JSON object per line
    #[arg(long, value_name = "FILE", conflicts_with_all = ["once", "replay"])]
    pub record: Option<PathBuf>,
    /// Replay a recording instead of querying the servers. With --once, print its last frame
    #[arg(long, value_name = "FILE", conflicts_with_all = ["node", "nodes", "server"])]
    pub replay: Option<PathBuf>,
    /// Colour theme: auto, dark, light, mono or plain [default: detected from the terminal]
    #[arg(long, value_name = "THEME", env = "RUSTCHAT_THEME")]
    pub theme: Option<String>,
}

/// Here `--admin` is also a switch. Without an address, its value is empty.
fn allows_changes(admin: Arg) -> Arg {
    let help = "Enable the admin keys: T (transfer leadership), D (drain), M (promote) and X \
                (remove). Each asks for confirmation. Without --operator, the commands are sent \
                to this admin port [default: from nodes.conf]";
    let admin = admin.help(help).help_heading(None::<&str>).conflicts_with_all(["once", "replay"]);
    admin.num_args(0..=1).default_missing_value("")
}

/// Shows the dashboard until the user quits, or prints it once.
pub(crate) async fn run(args: &DashArgs) -> Outcome {
    let replay = args.replay.as_deref().map(recorded).transpose()?;
    let once = args.once || !(io::stdin().is_terminal() && io::stdout().is_terminal());
    if once && let Some(rounds) = replay {
        return print(&dash::replayed(rounds));
    }
    let (addresses, security) = match replay {
        Some(_) => (Vec::new(), args.target.target()?.security()?),
        None => find_targets(&args.target, &args.seek).await?,
    };
    if once {
        return print(&dash::ask(addresses, ANSWER_TIMEOUT, security).await);
    }
    let to = &args.target.admin;
    let act = if to.admin.is_empty() { None } else { Some(admin(to.clone()).await?) };
    let setup = Setup {
        addresses,
        security,
        theme: args.theme.clone(),
        act,
        record: args.record.as_deref().map(recording).transpose()?,
        replay,
    };
    // Kept until the end, since dropping it flushes the log file. There is no log if the user has
    // no home directory.
    let _log = config::dirs::state().ok().and_then(|dir| telemetry::to_file(&dir, "dash"));
    let shown = Box::pin(dash::run(setup)).await;
    shown.map(|_| End::Done).map_err(|why| Failure::new(Kind::Io, why))
}

/// Sends changes to a server. An operator logs in now, while the terminal can still ask.
async fn admin(mut to: AdminArgs) -> Result<ActionRunner, Failure> {
    to.admin.retain(|address| !address.is_empty());
    if to.operator.is_none() {
        to.server.clear();
    }
    log_in(&to).await?;
    Ok(Arc::new(move |action| {
        let to = to.clone();
        Box::pin(async move {
            send_order(&to, &order(action), |_| ()).await.map_err(|why| why.to_string())
        })
    }))
}

fn order(action: ClusterAction) -> OrderRequest {
    let kind = match action {
        ClusterAction::Transfer(_) => OrderKind::Transfer,
        ClusterAction::Drain(_) => OrderKind::Drain,
        ClusterAction::Undrain(_) => OrderKind::Undrain,
        ClusterAction::Promote(_) => OrderKind::Promote,
        ClusterAction::Remove(_) => OrderKind::Remove,
    };
    OrderRequest::new(kind, action.node_id())
}

fn print(model: &Dashboard) -> Outcome {
    let columns = std::env::var("COLUMNS").ok().and_then(|text| text.parse().ok());
    let text = view::plain(model, columns.unwrap_or(COLUMNS));
    writeln!(output(), "{}", text.trim_end())?;
    Ok(end(dash::verdict(model)))
}

fn recorded(file: &Path) -> Result<Vec<Round>, Failure> {
    let text = std::fs::read_to_string(file).map_err(|why| {
        let kind = if why.kind() == io::ErrorKind::InvalidData { Kind::Data } else { Kind::Io };
        Failure::text(kind, format!("{}: {why}", file.display()))
    })?;
    let wrong =
        |(line, why)| Failure::text(Kind::Data, format!("{}:{line}: {why}", file.display()));
    read_all(&text).map_err(wrong)
}

/// Creates the file for a recording. Fails if it exists.
fn recording(file: &Path) -> Result<File, Failure> {
    let created = File::options().write(true).create_new(true).open(file);
    created.map_err(|why| Failure::text(Kind::Io, format!("{}: {why}", file.display())))
}
