//! `rustchat registration`.

use clap::Args;
use rustchat_admin_api::users::{self, PolicyRequest};
use rustchat_admin_api::{Empty, REGISTRATION, Request};
use rustchat_cli_core::connection::api::{ask, execute};
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::Outcome;
use rustchat_cli_core::shared_args::CallArgs;
use serde_json::{Map, Value};

#[derive(Clone, Debug, Args)]
pub struct RegistrationArgs {
    /// New registration policy [default: print the current policy]
    #[arg(value_enum)]
    pub policy: Option<PolicyName>,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum PolicyName {
    /// Anyone can register
    Open,
    /// Registration requires an invitation
    Invite,
    /// No one can register
    Closed,
}

pub(crate) async fn registration(args: &RegistrationArgs) -> Outcome {
    let registration = match args.policy {
        Some(PolicyName::Open) => users::PolicyName::Open,
        Some(PolicyName::Invite) => users::PolicyName::Invite,
        Some(PolicyName::Closed) => users::PolicyName::Closed,
        None => {
            let request = Request::get(REGISTRATION, &Empty {});
            let answer = ask::<Map<String, Value>>(&args.call.admin, &request).await?;
            return print(args.call.json, &answer, &answer.text);
        }
    };
    execute(&args.call, REGISTRATION, &PolicyRequest { registration }).await
}
