//! `rustchat login-policy`.

use clap::Args;
use rustchat_admin_api::login_policy::{FactorPolicyName, LoginPolicyReport, LoginPolicyRequest};
use rustchat_admin_api::{Empty, LOGIN_POLICY, Request};
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::paging::list;

/// Names in a warning. `--json` and `user list` have all of them.
const SHOWN_NAMES: usize = 20;

#[derive(Clone, Debug, Args)]
pub struct LoginPolicyArgs {
    /// Who must have a second factor (TOTP). Nobody is logged out, and bots are exempt
    #[arg(long, value_enum, value_name = "WHO")]
    pub second_factor: Option<Who>,
    /// Minimum number of characters in a new password, up to 29; 0 accepts any length
    #[arg(long, value_name = "N")]
    pub min_password_length: Option<u32>,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Who {
    /// Nobody. Users who have enrolled still need their codes
    Off,
    /// Users with the operator role
    Operators,
    /// All users
    All,
}

pub(crate) async fn run(args: &LoginPolicyArgs) -> Outcome {
    let second_factor = args.second_factor.map(|who| match who {
        Who::Off => FactorPolicyName::Off,
        Who::Operators => FactorPolicyName::Operators,
        Who::All => FactorPolicyName::All,
    });
    let request = match (second_factor, args.min_password_length) {
        (None, None) => Request::get(LOGIN_POLICY, &Empty {}),
        (second_factor, min_password_chars) => {
            Request::post(LOGIN_POLICY, &LoginPolicyRequest { second_factor, min_password_chars })
        }
    };
    let answer = ask::<LoginPolicyReport>(&args.call.admin, &request).await?;
    print(args.call.json, &answer, &answer.text)?;
    let LoginPolicyReport { not_enrolled, operators_without_factor, .. } = &answer.fields;
    if !not_enrolled.is_empty() {
        warn(&format!(
            "not enrolled: {}. They stay logged in, and their clients ask them to enrol. Until \
             they do, their password is enough to enrol and log in",
            names(not_enrolled)
        ));
    }
    if !operators_without_factor.is_empty() {
        warn(&locked_out_warning(operators_without_factor));
    }
    Ok(End::Done)
}

pub(super) fn locked_out_warning(operators: &[String]) -> String {
    format!(
        "warning: these operators cannot run admin commands until they run `rustchat factor \
         setup`: {}",
        names(operators)
    )
}

fn names(all: &[String]) -> String {
    list(all.iter().take(SHOWN_NAMES), all.len())
}
