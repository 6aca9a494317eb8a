//! `rustchat team`, for administrators. With `--user`, `team set` is a chat user's command.

use super::print::{or_dash, print_list};
use super::values;
use clap::{Args, Subcommand};
use rustchat_admin_api::teams::{TeamChanged, TeamEntry, TeamRequest};
use rustchat_admin_api::{Answer, Empty, Request, TEAMS};
use rustchat_chat::name::UserName;
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Outcome;
use rustchat_cli_core::shared_args::{CONNECTION, CallArgs, ConnectArgs, SeekArgs};
use rustchat_report::columns::{Column, lay_out};
use std::path::PathBuf;

#[derive(Clone, Debug, Subcommand)]
pub enum TeamCommand {
    /// Create a team, or replace its members. Warns of members who cannot be paged
    Set(Box<SetArgs>),
    /// List the teams, and the members who cannot be paged
    List(CallArgs),
    /// Delete a team
    Delete {
        /// Name of the team
        #[arg(value_parser = values::user)]
        team: UserName,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Let a person or a bot replace a team's members, with `team set --user`
    Allow(ManagerArgs),
    /// Take that permission away
    Disallow(ManagerArgs),
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("cluster", |arg| arg.requires("user")))]
pub struct SetArgs {
    /// Name of the team, such as oncall
    #[arg(value_parser = values::user)]
    pub team: UserName,
    /// All of its members
    #[arg(value_name = "USER", value_parser = values::user, value_delimiter = ',')]
    #[arg(required_unless_present = "empty_ok")]
    pub members: Vec<UserName>,
    /// Accept an empty list. The team then pages nobody
    #[arg(long)]
    pub empty_ok: bool,
    /// Log in as this person or bot, who needs `team allow` instead of admin rights
    #[arg(long, value_name = "NAME", conflicts_with_all = ["admin", "nodes"])]
    pub user: Option<String>,
    /// With --user: read the password or the bot's token from this file
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_PASSWORD_FILE")]
    pub password_file: Option<PathBuf>,
    /// With --user: code of the second factor, for the first login on this machine
    #[arg(long, value_name = "CODE", env = "RUSTCHAT_CODE", hide_env_values = true)]
    #[arg(value_delimiter = ',', help_heading = CONNECTION)]
    pub code: Vec<String>,
    /// With --user: directory for device data
    #[arg(long, value_name = "DIR", env = "RUSTCHAT_STATE", help_heading = CONNECTION)]
    pub state: Option<PathBuf>,
    /// With --user: client configuration file
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_CHAT_CONFIG", help_heading = CONNECTION)]
    pub config: Option<PathBuf>,
    /// With --user: trust a remote cluster on first use
    #[arg(long, requires = "user", conflicts_with = "fingerprint", help_heading = CONNECTION)]
    pub trust_new: bool,
    #[command(flatten)]
    pub seek: SeekArgs,
    #[command(flatten)]
    pub call: CallArgs,
}

impl SetArgs {
    /// The connection options for `--user`.
    pub(crate) fn login(&self) -> ConnectArgs {
        ConnectArgs {
            user: self.user.clone(),
            server: self.call.admin.server.clone(),
            cluster: self.seek.cluster.clone(),
            password_file: self.password_file.clone(),
            code: self.code.clone(),
            register: false,
            invite: None,
            link: None,
            state: self.state.clone(),
            discovery: self.seek.discovery,
            trust_new: self.trust_new,
            trust: self.call.admin.trust.clone(),
            config: self.config.clone(),
        }
    }
}

#[derive(Clone, Debug, Args)]
pub struct ManagerArgs {
    /// Name of the team
    #[arg(value_parser = values::user)]
    pub team: UserName,
    /// Name of the person or bot
    #[arg(value_parser = values::user)]
    pub user: UserName,
    #[command(flatten)]
    pub call: CallArgs,
}

pub(crate) async fn run(command: &TeamCommand) -> Outcome {
    let (call, request) = match command {
        TeamCommand::List(call) => return list(call).await,
        TeamCommand::Set(args) => {
            let team = args.team.to_string();
            let members = args.members.iter().map(ToString::to_string).collect();
            (&args.call, TeamRequest::Set { team, members, empty_ok: args.empty_ok })
        }
        TeamCommand::Delete { team, call } => {
            (call, TeamRequest::Delete { team: team.to_string() })
        }
        TeamCommand::Allow(ManagerArgs { team, user, call }) => {
            (call, TeamRequest::Allow { team: team.to_string(), user: user.to_string() })
        }
        TeamCommand::Disallow(ManagerArgs { team, user, call }) => {
            (call, TeamRequest::Disallow { team: team.to_string(), user: user.to_string() })
        }
    };
    let answer: Answer<TeamChanged> = ask(&call.admin, &Request::post(TEAMS, &request)).await?;
    answer.fields.warnings.iter().for_each(|text| warn(&format!("warning: {text}")));
    print(call.json, &answer, &answer.text)
}

async fn list(call: &CallArgs) -> Outcome {
    let teams = ask(&call.admin, &Request::get(TEAMS, &Empty {})).await?.fields;
    let if_empty = "there are no teams yet; `rustchat team set NAME USER...` creates one";
    print_list(call.json, &teams, table, if_empty)
}

fn table(teams: &[TeamEntry]) -> Vec<String> {
    let row = |team: &TeamEntry| {
        let unreached: Vec<_> = team.unreached.iter().map(ToString::to_string).collect();
        let cell = |names: &[String]| or_dash(&names.join(", "));
        [team.name.clone(), cell(&team.members), cell(&team.managers), cell(&unreached)]
    };
    lay_out(
        ["TEAM", "MEMBERS", "MANAGERS", "CANNOT BE PAGED"].map(Column::fit),
        teams.iter().map(row),
    )
}
