//! `rustchat registration`.

use super::api::{ask, execute};
use super::args::{PolicyName, RegistrationArgs};
use super::print::print;
use crate::cli::outcome::Outcome;
use rustchat_server::admin::api::users::{self, PolicyRequest};
use rustchat_server::admin::api::{Empty, REGISTRATION, Request};
use serde_json::{Map, Value};

pub(in crate::cli) async fn registration(args: &RegistrationArgs) -> Outcome {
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
