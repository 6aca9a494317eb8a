//! `rustchat user revoke NAME`: revokes devices of one user, and offers to revoke what they added.

use super::args::NamedArgs;
use super::requests::send;
use super::tables::{credential_table, warn_of_cancelled_links};
use rustchat_admin_api::Answer;
use rustchat_admin_api::revocation::{Credential, Revocation};
use rustchat_admin_api::users::Order;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{can_ask, confirm};
use rustchat_cli_core::outcome::{End, Outcome};

/// Revokes the device with this label or ID, or all of the user's devices.
pub(super) async fn run(who: &NamedArgs, device: Option<&str>, with_descendants: bool) -> Outcome {
    let answer: Answer<Revocation> = send(who, order(device, with_descendants)).await?;
    if device.is_some() {
        warn(
            "any other devices stay logged in, and one machine can have several; if it is lost, \
             use --all",
        );
    }
    print(who.call.json, &answer, &answer.text)?;
    let revocation = answer.fields;
    report(who, &revocation);
    if revocation.descendants.is_empty() || revocation.descendants_revoked {
        return Ok(End::Done);
    }
    let device = revocation.device.as_deref();
    if !who.call.json && can_ask() && confirm("Revoke these too? [y/N] ".to_owned()).await? {
        let answer: Answer<Revocation> = send(who, order(device, true)).await?;
        report(who, &Revocation { unknown_origin: 0, ..answer.fields });
    } else {
        warn(&format!(
            "to revoke these too, run: rustchat user revoke {} {} --with-descendants",
            who.name,
            device.unwrap_or("--all")
        ));
    }
    Ok(End::Done)
}

fn order(device: Option<&str>, with_descendants: bool) -> Order {
    match device {
        Some(device) => Order::Revoke { device: device.to_owned(), with_descendants },
        None => Order::RevokeAll { with_descendants },
    }
}

fn report(who: &NamedArgs, revocation: &Revocation) {
    let name = &who.name;
    if revocation.unknown_origin > 0 {
        warn(&format!(
            "devices and tokens of {name} from before version 0.5.0: {}. It is not recorded which \
             device added them: check `rustchat user devices {name}`",
            revocation.unknown_origin
        ));
    }
    list("cancelled these unused tokens and links:", &revocation.cancelled);
    let heading = match revocation.descendants_revoked {
        true => "also revoked these descendants:",
        false => "warning: these descend from what you revoked, and still work:",
    };
    list(heading, &revocation.descendants);
    let descendants =
        if revocation.descendants_revoked { &revocation.descendants[..] } else { &[] };
    warn_of_cancelled_links(revocation.cancelled.iter().chain(descendants));
    if revocation.descendants.iter().any(|it| it.kind == "hook") {
        warn(match revocation.descendants_revoked {
            true => "warning: the revoked webhooks deliver no more alerts: run `rustchat hook add`",
            false => {
                "revoking the webhooks stops their alerts; `rustchat hook revoke` ends just one"
            }
        });
    }
}

fn list(heading: &str, credentials: &[Credential]) {
    if !credentials.is_empty() {
        warn(heading);
        credential_table(credentials).iter().for_each(|line| warn(&format!("  {line}")));
    }
}
