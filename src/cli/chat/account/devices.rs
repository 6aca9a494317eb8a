//! `rustchat devices`: lists the devices of a user, or adds, renames or revokes one.

use super::args::{DevicesArgs, DevicesCommand};
use super::log_in_with;
use super::revocation::{self, Descendants, Revocation};
use crate::cli::chat::connect::client_config;
use crate::cli::chat::second_factor::SecondFactor;
use rustchat_admin_api::Answer;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::json::{print, print_done};
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_client_core::{Client, ClientError};
use rustchat_report::columns::{Column, lay_out};
use rustchat_wire::message::DeviceInfo;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, IsTerminal};

/// Exits with 64 if no device or several match, 77 if the login is refused, and 75 if no server
/// answers in time.
pub(crate) async fn run(args: &DevicesArgs) -> Outcome {
    let config = client_config(&args.connect)?;
    let mut factor = SecondFactor::new(&args.connect, &config.account.name);
    let client = log_in_with(config, &args.connect, &mut factor).await?;
    let result = execute(&client, &mut factor, args).await;
    client.close().await;
    result
}

async fn execute(client: &Client, factor: &mut SecondFactor, args: &DevicesArgs) -> Outcome {
    let all = client.devices().await?;
    match (&args.command, &args.revoke) {
        (None | Some(DevicesCommand::List), None) => show(&all, &names(client).await?, args.json),
        (Some(DevicesCommand::Add), None) => super::link::add(client, factor, args.json).await,
        (Some(DevicesCommand::Rename { id, name }), None) => {
            let device = choose(&all, id)?;
            let attribute = Attribute::DeviceName { device: device.id, name: name.clone() };
            client.set_attribute(attribute).await?;
            print_done(args.json, &format!("{} is renamed", device.id.short()))
        }
        (Some(DevicesCommand::Revoke { id, with_descendants }), None) => {
            revoke(client, choose(&all, id)?, *with_descendants, args.json).await
        }
        (None, Some(id)) => revoke(client, choose(&all, id)?, false, args.json).await,
        (Some(_), Some(_)) => Err(Failure::usage("write `rustchat devices revoke ID`")),
    }
}

async fn revoke(
    client: &Client,
    device: &DeviceInfo,
    with_descendants: bool,
    as_json: bool,
) -> Outcome {
    #[derive(Serialize)]
    struct Document {
        #[serde(flatten)]
        answer: Answer,
        #[serde(flatten)]
        revocation: Revocation,
    }
    if device.own {
        return Err(Failure::usage("that is the device you are on: use `rustchat logout`"));
    }
    let choice = Descendants::of(with_descendants, as_json);
    let revocation = revocation::revoke(client, device.id, choice).await?;
    // The cluster does not know which devices share a machine, and names can be changed.
    let all = client.devices().await.unwrap_or_default();
    if all.iter().any(|other| !other.own && !other.revoked) {
        warn(
            "other devices are still logged in, and one machine can have several; if it is lost, \
             run `rustchat passwd`",
        );
    }
    let already = if device.revoked { " already" } else { "" };
    let text = format!("{} is revoked{already}", device.id.short());
    print(as_json, &Document { answer: Answer::done(&text), revocation }, &text)
}

/// Servers before 0.3.0 know no names.
async fn names(client: &Client) -> Result<BTreeMap<DeviceId, String>, ClientError> {
    match client.device_names().await {
        Err(ClientError::Refused(Refusal::OldServers)) => Ok(BTreeMap::new()),
        names => names,
    }
}

/// Finds the only device whose ID begins with `prefix`.
fn choose<'a>(all: &'a [DeviceInfo], prefix: &str) -> Result<&'a DeviceInfo, Failure> {
    let prefix = prefix.to_ascii_lowercase();
    let meant = |d: &&DeviceInfo| !prefix.is_empty() && d.id.to_string().starts_with(&prefix);
    let mut meant = all.iter().filter(meant);
    match (meant.next(), meant.next()) {
        // Not quoted: it may be a token.
        (None, _) => Err(Failure::usage("no device of yours has this ID: see `rustchat devices`")),
        (Some(_), Some(_)) => {
            Err(Failure::usage(format!("several devices begin with {prefix:?}: give more digits")))
        }
        (Some(one), None) => Ok(one),
    }
}

fn show(all: &[DeviceInfo], names: &BTreeMap<DeviceId, String>, as_json: bool) -> Outcome {
    let name = |device: &DeviceInfo| names.get(&device.id).map_or("", String::as_str);
    if as_json {
        let devices: Vec<_> = all.iter().map(|device| row(device, name(device))).collect();
        let document = json!({ "devices": devices, "schema": 1 });
        print_lines(&serde_json::to_string_pretty(&document).map_err(std::io::Error::from)?)?;
        return Ok(End::Done);
    }
    let state = |device: &DeviceInfo| match (device.own, device.revoked) {
        (true, _) => "this one",
        (_, true) => "revoked",
        _ => "",
    };
    let cells = all.iter().map(|device| (device, [state(device), name(device)]));
    print_lines(&table(["STATE", "NAME"], cells))?;
    Ok(End::Done)
}

/// The devices, each with its cells of the last two columns, which have these titles.
pub(super) fn table<'a>(
    titles: [&str; 2],
    devices: impl Iterator<Item = (&'a DeviceInfo, [&'a str; 2])>,
) -> String {
    let time = |title| Column::left(title, 26);
    let [fourth, fifth] = titles.map(Column::fit);
    let devices: Vec<_> = devices.collect();
    // Scripts get the table of earlier releases.
    let has_origins =
        io::stdout().is_terminal() && devices.iter().any(|(device, _)| device.added_by.is_some());
    let origin = Column::fit(if has_origins { "ADDED BY" } else { "" });
    let id = Column::left("DEVICE", 14);
    let columns = [id, time("ADDED"), time("LAST LOGIN"), fourth, fifth, origin];
    let rows = devices.into_iter().map(|(device, cells)| {
        let [fourth, fifth] = cells.map(|cell| printable(cell).into_owned());
        let origin = if has_origins { device.added_by.map(DeviceId::short) } else { None }
            .unwrap_or_default();
        [device.id.short(), at(device.added_at_ms), at(device.seen_at_ms), fourth, fifth, origin]
    });
    lay_out(columns, rows).join("\n")
}

pub(super) fn row(device: &DeviceInfo, name: &str) -> Value {
    let at = |ms: u64| if ms == 0 { Value::Null } else { rfc3339(ms).into() };
    json!({
        "added": at(device.added_at_ms),
        "added_by": device.added_by.map(|id| id.to_string()),
        "id": device.id.to_string(),
        "last_login": at(device.seen_at_ms),
        "name": name,
        "revoked": device.revoked,
        "this": device.own,
    })
}

fn at(ms: u64) -> String {
    if ms == 0 { "-".to_owned() } else { rfc3339(ms) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_beginning_of_an_id_is_enough_where_it_means_one_device() {
        let device = |first: u8, own| DeviceInfo {
            id: DeviceId([first; 16]),
            added_at_ms: 1,
            seen_at_ms: 0,
            revoked: false,
            own,
            added_by: None,
        };
        let all = [device(0xa1, false), device(0xa2, false), device(0xb0, true)];
        assert_eq!(choose(&all, "A1").ok().map(|d| d.id), Some(all[0].id));
        for (prefix, why) in [("", "no device"), ("c", "no device"), ("a", "several")] {
            let failure = choose(&all, prefix).unwrap_err().to_string();
            assert!(failure.contains(why), "{prefix}: {failure}");
        }
    }
}
