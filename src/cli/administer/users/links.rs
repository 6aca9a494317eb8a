//! Links with which users choose their passwords: `rustchat user links`, and `--link` of a reset.
//! The secrets are made here; the servers get only their hashes.

use super::args::{LinksArgs, NamedArgs};
use super::handout::{Handout, Recipient, warn_about};
use super::requests::present_users;
use super::tables::needs_link;
use super::{identities, sheet};
use crate::cli::administer::print::print_secret;
use rustchat_admin_api::users::{LinkTarget, Linked, LinksRequest, NewLink, UserEntry};
use rustchat_admin_api::{PASSWORD_LINKS, Request};
use rustchat_chat::limits;
use rustchat_chat::text::units::in_words;
use rustchat_cli_core::codes::{new_code, password_link};
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_import::{Matches, Sheet};
use rustchat_wire::invitation;
use serde_json::Map;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) fn code_hash(secret: &str) -> String {
    hex::encode(invitation::hash(secret))
}

/// Tells the administrator what to tell the users.
pub(super) fn usage(target: &LinkTarget, valid: Duration) -> String {
    let valid = in_words(valid);
    if target.web_url.is_some() {
        format!(
            "A link works once, within {valid}, in a browser or with `rustchat chat --link LINK`"
        )
    } else {
        format!(
            "No server has a page, so a link is a code for `rustchat chat --link LINK`. It works \
             once, within {valid}"
        )
    }
}

pub(super) fn print_link(
    who: &NamedArgs,
    text: &str,
    target: &LinkTarget,
    secret: &str,
    valid: Duration,
) -> Outcome {
    warn(&format!("{text}. {}", usage(target, valid)));
    let name = who.name.as_str();
    let link = password_link(target, name, secret);
    let remedy = format!("`rustchat user reset-password {name} --link` prints a new link");
    print_secret(who.call.json, text, "link", &link, &remedy)
}

pub(super) async fn reset(who: &NamedArgs, valid: Duration, keep_devices: bool) -> Outcome {
    let secret = new_code();
    let users = vec![NewLink { name: who.name.to_string(), code_hash: code_hash(&secret) }];
    let valid_s = valid.as_secs();
    let request = LinksRequest { users, valid_s, reset: true, keep_devices, dry_run: false };
    let Linked { target, .. } = send(&who.call.admin, &request).await?;
    let devices = if keep_devices { "stay logged in" } else { "are logged out" };
    let text =
        format!("{} has no password until they use this link; all devices {devices}", who.name);
    print_link(who, &text, &target, &secret, valid)
}

/// `rustchat user links`.
pub(super) async fn renew(args: &LinksArgs) -> Outcome {
    let admin = &args.call.admin;
    let mut handout = Handout {
        has_links: true,
        as_json: args.call.json,
        has_bom: args.bom,
        file: args.out.as_deref(),
        recipients: recipients(args).await?,
        fields: Map::new(),
    };
    if handout.recipients.is_empty() {
        return handout.print_plan("nobody needs a link: nothing was changed");
    }
    let valid_s = args.valid.as_secs();
    let request =
        |users, dry_run| LinksRequest { users, valid_s, reset: false, keep_devices: true, dry_run };
    let Linked { target, .. } = send(admin, &request(Vec::new(), true)).await?;
    if args.dry_run {
        return handout.print_plan("these users would get new links; nothing was changed");
    }
    let mut links = Vec::new();
    for recipient in &mut handout.recipients {
        let secret = new_code();
        recipient.secret = password_link(&target, &recipient.user, &secret);
        links.push(NewLink { name: recipient.user.clone(), code_hash: code_hash(&secret) });
    }
    handout.prepare()?;
    let mut left_out = Vec::new();
    for (index, batch) in links.chunks(limits::ADDED_USERS).enumerate() {
        match send(admin, &request(batch.to_vec(), false)).await {
            Ok(linked) => left_out.extend(linked.left_out),
            Err(failure) => {
                let advice = "some of these links may not work: run this command again";
                return handout.break_off(
                    index * limits::ADDED_USERS,
                    batch.len(),
                    failure,
                    advice,
                );
            }
        }
    }
    warn_about("changed just now, and left out", left_out.iter().map(String::as_str));
    handout.withdraw(|user| left_out.iter().any(|name| name == user));
    let count = handout.recipients.len();
    if count == 0 {
        return handout.print_plan("nothing was changed");
    }
    let usage = usage(&target, args.valid);
    handout.deliver(&format!("new links: {count}; the earlier ones have ended. {usage}"))
}

async fn recipients(args: &LinksArgs) -> Result<Vec<Recipient>, Failure> {
    let mut addresses = BTreeMap::new();
    let mut unverified = Vec::new();
    let sheet = args.file.as_ref().map(|file| sheet::read(file, &args.sheet)).transpose()?;
    let mut users = present_users(&args.call.admin).await?.0;
    if let Some((file, mut sheet)) = args.file.as_ref().zip(sheet) {
        unverified = Matches::find(&mut sheet, &users, true).unverified;
        let Sheet { rows, problems, .. } = sheet;
        // Of two people with one name, the wrong one could be sent the link.
        if let Some((line, problem)) = problems.first() {
            let advice = "nothing was changed. Give the options of the import, such as --rename";
            let text = format!("{}:{line}: {problem}\n{advice}", file.display());
            return Err(Failure::text(Kind::Data, text));
        }
        addresses.extend(rows.into_iter().map(|row| (row.name.to_string(), row.email)));
    }
    let recipient = |user: UserEntry| Recipient {
        email: addresses.remove(&user.name).unwrap_or_default(),
        user: user.name,
        full_name: user.full_name,
        secret: String::new(),
    };
    if args.expired {
        users.retain(|user| user.link_expires_at.is_none());
    }
    let recipients: Vec<_> = users.into_iter().filter(needs_link).map(recipient).collect();
    unverified.retain(|it| recipients.iter().any(|recipient| recipient.user == it.account));
    identities::report_unverified(&unverified, "do not send them that account's link");
    if args.file.is_some() {
        let unknown = recipients.iter().filter(|recipient| recipient.email.is_empty());
        warn_about("the file has no address for", unknown.map(|recipient| recipient.user.as_str()));
    } else if !recipients.is_empty() {
        warn("the list has no mail addresses: `rustchat user links FILE` takes them from a file");
    }
    Ok(recipients)
}

async fn send(admin: &AdminArgs, request: &LinksRequest) -> Result<Linked, Failure> {
    Ok(ask(admin, &Request::post(PASSWORD_LINKS, request)).await?.fields)
}
