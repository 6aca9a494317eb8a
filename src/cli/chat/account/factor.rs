//! `rustchat factor`: shows, sets up or removes the user's second factor.

use super::args::{FactorArgs, FactorCommand};
use super::{log_in_or_register, log_in_with};
use crate::cli::chat::connect::{ask_password, client_config};
use crate::cli::chat::enrolment::{Enrolment, Reader};
use crate::cli::chat::second_factor::SecondFactor;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_cli_core::console::json::{print, print_done};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{Client, ClientConfig, ClientError, FactorRequest};
use rustchat_wire::message::{FactorChange, Security};
use serde_json::json;

/// With this many recovery codes left, the status says how to get new ones.
const FEW_RECOVERY_CODES: u32 = 2;

/// Exits with 77 if the password or a code is wrong or missing, with 5 if the policy requires the
/// factor that is to be removed, and with 75 if not all servers have version 0.5.0.
pub(crate) async fn run(args: &FactorArgs) -> Outcome {
    let mut config = client_config(&args.connect)?;
    if matches!(args.command, Some(FactorCommand::Setup)) {
        let reader = if args.json { Reader::Json } else { Reader::Text };
        return set_up(&args.connect, config, reader).await;
    }
    let password = match args.command {
        Some(FactorCommand::Remove) => password(&args.connect, &mut config).await?,
        _ => String::new(),
    };
    let mut factor = SecondFactor::new(&args.connect, &config.account.name);
    let client = log_in_with(config, &args.connect, &mut factor).await?;
    let result = async {
        let security = client.security().await?;
        let text = match args.command {
            Some(FactorCommand::Remove) => {
                remove(&client, &security, &mut factor, password).await?
            }
            Some(FactorCommand::Confirm) => confirm(&client, &security, &mut factor).await?,
            _ => return show(&security, args.json),
        };
        print_done(args.json, text)
    };
    let result = result.await;
    client.close().await;
    result
}

/// Enrols the user, or replaces their factor and their recovery codes.
pub(in crate::cli::chat) async fn set_up(
    args: &ConnectArgs,
    mut config: ClientConfig,
    reader: Reader,
) -> Outcome {
    let password = password(args, &mut config).await?;
    let mut factor = SecondFactor::new(args, &config.account.name).enrolling_for(reader);
    // Where the policy requires a factor, this is how a script registers or uses a password link.
    let client = log_in_or_register(config, args, &mut factor).await?;
    let result = match factor.has_enrolled() {
        true => Ok(()),
        false => enrol(&client, &mut factor, &password, reader).await,
    };
    client.close().await;
    result.map(|()| End::Done)
}

/// A change of the factor needs the password even if the device is logged in.
async fn password(args: &ConnectArgs, config: &mut ClientConfig) -> Result<String, Failure> {
    if config.account.password.is_none() {
        ask_password(args, &mut config.account).await?;
    }
    Ok(config.account.password.clone().unwrap_or_default())
}

async fn enrol(
    client: &Client,
    factor: &mut SecondFactor,
    password: &str,
    reader: Reader,
) -> Result<(), Failure> {
    let replaces = client.security().await?.is_enrolled;
    if replaces {
        warn(
            "this replaces your second factor and your recovery codes. Keep the old ones until \
             setup finishes: you may need one more code",
        );
    }
    let mut enrolment = Enrolment::begin(client.new_factor().await?, reader)?;
    // A recovery code that the login has just used also allows the replacement.
    let mut needs_old_code = replaces && !factor.has_used_a_code();
    loop {
        let code = Secret(enrolment.read_code().await?);
        let action = FactorChange::Enrol { seed: enrolment.offer().seed.clone(), code };
        let why = loop {
            // Asked last, since it would expire while the user scans the QR code.
            let old_code = match needs_old_code {
                true => factor.next_code("Code of the old factor, or a recovery code: ").await,
                false => Ok(String::new()),
            };
            let code = Secret(old_code.inspect_err(|_| enrolment.on_rejected())?);
            let password = Secret(password.to_owned());
            let change = FactorRequest { password, code, action: action.clone() };
            let Err(why) = client.change_factor(change).await else { return enrolment.finish() };
            if needs_old_code || why.refusal() != Some(Refusal::CodeNeeded) {
                break why;
            }
            needs_old_code = true;
        };
        if why.refusal().is_some() {
            enrolment.on_rejected();
        }
        match why.refusal() {
            Some(Refusal::WrongCode) if !needs_old_code => warn(&why.to_string()),
            _ if needs_old_code && why.wants_code() => factor.on_rejected(&why)?,
            _ => return Err(failure(why)),
        }
    }
}

async fn remove(
    client: &Client,
    security: &Security,
    factor: &mut SecondFactor,
    password: String,
) -> Result<&'static str, Failure> {
    if !security.is_enrolled {
        return Ok("you have no second factor");
    }
    if security.is_required {
        let text = "this cluster requires a second factor of you: to move it to another phone, run \
                    `rustchat factor setup`";
        return Err(Failure::text(Kind::Refused, text));
    }
    change(client, factor, &password, FactorChange::Remove).await?;
    Ok("the second factor is removed; your password alone logs you in")
}

async fn confirm(
    client: &Client,
    security: &Security,
    factor: &mut SecondFactor,
) -> Result<&'static str, Failure> {
    if !security.is_enrolled {
        let text = "you have no second factor: run `rustchat factor setup`";
        return Err(Failure::text(Kind::Refused, text));
    }
    if !security.is_device_confirmed {
        change(client, factor, "", FactorChange::Confirm).await?;
    }
    Ok("this device is confirmed, and can sign operator logins")
}

async fn change(
    client: &Client,
    factor: &mut SecondFactor,
    password: &str,
    action: FactorChange,
) -> Result<(), Failure> {
    let with = |code| FactorRequest {
        password: Secret(password.to_owned()),
        code,
        action: action.clone(),
    };
    factor.request(async |code| client.change_factor(with(code)).await).await?.map_err(failure)
}

fn failure(why: ClientError) -> Failure {
    match why {
        ClientError::Refused(Refusal::BadCredentials) => {
            Failure::text(Kind::Auth, "the password is wrong: nothing was changed")
        }
        other => other.into(),
    }
}

fn show(security: &Security, as_json: bool) -> Outcome {
    let document = json!({
        "device_confirmed": security.is_device_confirmed,
        "enrolled": security.is_enrolled,
        "min_password_chars": security.min_password_chars,
        "recovery_codes": security.recovery_codes,
        "required": security.is_required,
        "wrong_codes": security.wrong_codes,
    });
    print(as_json, &document, &status_lines(security).join("\n"))
}

fn status_lines(security: &Security) -> Vec<String> {
    let required = if security.is_required { ", required by this cluster" } else { "" };
    if !security.is_enrolled {
        return vec![format!("second factor: off{required}; `rustchat factor setup` turns it on")];
    }
    let left = security.recovery_codes;
    let renewal =
        if left <= FEW_RECOVERY_CODES { "; `rustchat factor setup` makes new ones" } else { "" };
    let device = match security.is_device_confirmed {
        true => "confirmed",
        false => "not confirmed; operators run `rustchat factor confirm`",
    };
    let mut lines = vec![
        format!("second factor: on{required}"),
        format!("recovery codes: {left} left{renewal}"),
        format!("this device: {device}"),
    ];
    if security.wrong_codes > 0 {
        lines.push(format!(
            "wrong codes: {}. If they were not yours, somebody has your password: run `rustchat \
             passwd`",
            security.wrong_codes
        ));
    }
    lines
}
