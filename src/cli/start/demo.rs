//! `rustchat demo`: runs the demo until the user quits or a signal arrives.

use crate::demo;
use clap::Args;
use rustchat_chat::name::UserName;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};

#[derive(Clone, Debug, Args)]
pub struct DemoArgs {
    /// Your user name in the demo
    #[arg(long, value_name = "NAME", default_value = "alice")]
    pub user: String,
    /// Keep the servers' data on exit
    #[arg(long)]
    pub keep: bool,
}

pub(crate) async fn run(args: &DemoArgs) -> Outcome {
    let user = UserName::fold(&args.user)
        .map_err(|why| Failure::usage(format!("--user {:?}: {why}", args.user)))?;
    let mut signals = Signals::new()?;
    let mut servers = demo::start_servers(args.keep).map_err(|why| Failure::new(Kind::Io, why))?;
    let ended = tokio::select! {
        ended = Box::pin(demo::show(&mut servers, user.as_str())) => ended,
        () = signals.next() => Ok(()),
    };
    if args.keep {
        demo::keep(&servers, user.as_str()).map_err(|why| Failure::new(Kind::Io, why))?;
    }
    ended.map(|()| End::Done).map_err(|why| Failure::new(Kind::Unavailable, why))
}
