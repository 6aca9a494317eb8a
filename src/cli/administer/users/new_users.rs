//! `rustchat user add` and `rustchat user import`. Passwords and links are made and hashed here,
//! and shown once.

use super::args::{AddUserArgs, ImportArgs};
use super::handout::{Handout, LISTED, RESET, Recipient, warn_about};
use super::listed_rooms::Script;
use super::{identities, leavers, links, listed_rooms, sheet};
use crate::cli::administer::print::print_secret;
use rustchat_admin_api::progress::Progress;
use rustchat_admin_api::users::{
    AddUsersQuery, AddUsersRequest, Added, LinkTarget, NewUserRequest, UserEntry,
};
use rustchat_admin_api::{ADD_USERS, Answer, Request};
use rustchat_chat::limits;
use rustchat_chat::users::login_policy::password_chars;
use rustchat_chat::users::password::check_length;
use rustchat_cli_core::codes::{new_code, password_link};
use rustchat_cli_core::connection::api::ask;
use rustchat_cli_core::console::json::print_done;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::console::prompt::new_password_from;
use rustchat_cli_core::console::weak_password::weakness;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_import::leavers::Plan;
use rustchat_import::row::{Password, Problem, SkippedRow, UserRow};
use rustchat_import::{Origin, Sheet};
use rustchat_report::paging::list;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

/// So many passwords are hashed in about a second.
const HASHED_AT_ONCE: usize = 25;
const NAME_REMEDIES: &str = "--rename ADDRESS=NAME chooses a person's user name, --inactive ADDRESS \
    skips them, and --column user=TITLE takes all names from another column";

/// The credentials with which new users log in.
#[derive(Clone, Copy)]
enum Secrets {
    /// Links that are valid for this time.
    Links(Duration),
    Passwords {
        /// In characters. The servers get only hashes, and cannot count them.
        shortest: usize,
    },
}

impl Secrets {
    fn of(args: &ImportArgs, rows: &[UserRow]) -> Self {
        if args.links {
            return Self::Links(args.valid);
        }
        let given = rows.iter().filter_map(|row| row.password.given()).map(password_chars);
        Self::Passwords { shortest: given.fold(password_chars(&new_code()), usize::min) }
    }
}

pub(super) async fn add(args: &AddUserArgs) -> Outcome {
    let name = args.who.name.as_str();
    let call = &args.who.call;
    let file = args.new_password_file.as_deref();
    let secret = file.map_or_else(|| Ok(new_code()), |file| new_password_from(file, name))?;
    check_length(&secret).map_err(|_| Failure::usage(Problem::Password))?;
    let full_name = args.full_name.as_deref().unwrap_or_default().trim();
    let user = hashed(name, full_name, &secret, args.link)?;
    let secrets = match args.link {
        true => Secrets::Links(args.valid),
        false => Secrets::Passwords { shortest: password_chars(&secret) },
    };
    let Answer { text, fields, .. } = send(&call.admin, &[user], secrets, false).await?;
    if args.link {
        return links::print_link(&args.who, &text, &fields.target, &secret, args.valid);
    }
    if file.is_some() {
        return print_done(call.json, &text);
    }
    warn(&format!(
        "{text}. The password is shown only now; `rustchat passwd --user {name}` changes it"
    ));
    print_secret(call.json, &text, "password", &secret, RESET)
}

/// Exits with 65, and adds nobody, if any row has a problem. Leavers are still disabled then, unless
/// such a row may be anybody's.
pub(super) async fn import(args: &ImportArgs) -> Outcome {
    let (mut sheet, matches, present) = sheet::read_for_import(args).await?;
    let plan = Plan::new(&sheet, &matches, &present, args.call.admin.operator.as_deref());
    if args.disable_missing || args.skip_existing {
        leavers::report_renamed(&plan);
    }
    identities::report_unverified(&matches.unverified, identities::UNDO_ADVICE);
    let (mut rows, validated) = new_rows(args, &mut sheet, &present).await?;
    if !sheet.problems.is_empty() {
        let result = if !args.disable_missing {
            "nobody was added".to_owned()
        } else if matches.has_unreadable_row {
            "nobody was added or disabled".to_owned()
        } else {
            leavers::disable_despite_problems(args, plan).await?
        };
        return Err(rejection(args, &result, sheet, &present));
    }
    settle_passwords(args, &mut rows)?;
    let mut handout = handout(args, &rows);
    report_skipped(&sheet.skipped, &mut handout);
    let unverified = matches.unverified.iter().map(|it| it.account.as_str());
    handout.fields.insert("unverified".to_owned(), unverified.collect());
    let mut cluster = None;
    if !rows.is_empty() {
        handout.check_file()?;
        let added = match validated {
            Some(added) => added,
            None => validate(args, &rows).await?,
        };
        check_lengths(args, &rows, added.min_password_chars)?;
        report_plan(args, &rows, &added);
        cluster = Some(added);
    }
    let leavers = leavers::disable(args, plan).await?;
    identities::store(args, &matches, &present).await?;
    if let Value::Object(fields) = json!(leavers) {
        handout.fields.extend(fields);
    }
    let Some(Added { target, stores_identities, .. }) = cluster else {
        return handout.print_plan(&leavers.summary(args.dry_run));
    };
    let who = match rows.as_slice() {
        [one] => format!("{} is", one.name),
        all => format!("{} users are", all.len()),
    };
    if args.dry_run {
        return handout.print_plan(&format!("{who} ready to be added; nothing was changed"));
    }
    let mut users = make_secrets(&rows, &target, &mut handout)?;
    if stores_identities {
        for (user, row) in users.iter_mut().zip(&rows) {
            user.identity = row.identity.digests(&user.name, &[]);
        }
    }
    handout.prepare()?;
    for (index, batch) in users.chunks(limits::ADDED_USERS).enumerate() {
        let sent = send(&args.call.admin, batch, Secrets::of(args, &rows), false).await;
        if let Err(failure) = sent {
            let advice = if args.links {
                "if `rustchat user list` shows these users, they have these links. The same import \
                 with --skip-existing adds the others"
            } else {
                "if `rustchat user list` shows these users, they have these passwords"
            };
            listed_rooms::print_commands(&rows[..index * limits::ADDED_USERS + batch.len()]);
            return handout.break_off(index * limits::ADDED_USERS, batch.len(), failure, advice);
        }
    }
    let text = if args.links {
        format!("{who} added. {}", links::usage(&target, args.valid))
    } else if args.out.is_some() || rows.iter().all(|row| row.password.given().is_some()) {
        format!("{who} added")
    } else {
        format!("{who} added. The passwords are shown only now")
    };
    // The secrets come first, since they cannot be shown later.
    let delivered = handout.deliver(&text);
    let joined = listed_rooms::join(&args.call.admin, &rows).await;
    delivered.and_then(|end| joined.map(|()| end))
}

/// The rows of the file whose users do not exist yet, and the result of [`validate`] if their rooms
/// needed it. Adds to the sheet's problems.
async fn new_rows(
    args: &ImportArgs,
    sheet: &mut Sheet,
    present: &[UserEntry],
) -> Result<(Vec<UserRow>, Option<Added>), Failure> {
    let name = args.file.display();
    let names: BTreeSet<_> = present.iter().map(|user| user.name.as_str()).collect();
    let may_be_empty =
        args.disable_missing || (args.skip_existing && sheet.origin == Origin::Repeated);
    if sheet.rows.is_empty() && sheet.problems.is_empty() && !may_be_empty {
        let text = format!("{name}: all rows are skipped; --active STATUS imports such rows");
        return Err(Failure::text(Kind::Data, text));
    }
    let exists = |row: &UserRow| names.contains(row.name.as_str());
    let (existing, mut rows): (Vec<_>, Vec<_>) = sheet.rows.drain(..).partition(exists);
    let problems = &mut sheet.problems;
    for row in &existing {
        if args.skip_existing {
            warn(&format!("{name}:{}: {} exists, and is left out", row.line, row.name));
        } else if !args.disable_missing {
            problems.push((row.line, Problem::Exists(row.name.clone())));
        }
    }
    let mut validated = None;
    if rows.iter().any(|row| !row.rooms.is_empty() || !row.invalid_rooms.is_empty()) {
        validated = match validate(args, &rows).await {
            // The import fails either way, and the problems say more.
            Err(_) if !problems.is_empty() => None,
            result => Some(result?),
        };
        let is_from_0_3 = validated.as_ref().is_some_and(Added::is_from_0_3);
        let script = match sheet.origin {
            _ if is_from_0_3 && !args.sheet.chooses_rooms() => Script::Old,
            Origin::Newer => Script::Current,
            Origin::MaybeOld | Origin::Repeated => Script::MaybeOld,
        };
        problems.extend(listed_rooms::check(&args.call.admin, &mut rows, &existing, script).await?);
    }
    Ok((rows, validated))
}

/// The error that lists the sheet's problems. `result` says what the import has done.
fn rejection(args: &ImportArgs, result: &str, sheet: Sheet, present: &[UserEntry]) -> Failure {
    let name = args.file.display();
    let Sheet { mut problems, selectors, .. } = sheet;
    problems.sort_by_key(|(line, _)| *line);
    let mut lines = vec![format!("{result}; rows to correct: {}", problems.len())];
    for (line, problem) in problems.iter().take(LISTED) {
        let advice = match (problem, selectors.get(line)) {
            (Problem::Twice(..), Some(selector)) => {
                let selector = selector.replace('\'', r"'\''");
                format!("; for a second person, add --rename '{selector}=NAME'")
            }
            _ => String::new(),
        };
        lines.push(format!("{name}:{line}: {problem}{advice}"));
    }
    if problems.iter().any(|(_, problem)| problem.is_about_name()) {
        lines.push(NAME_REMEDIES.to_owned());
    }
    if args.links && present.iter().any(|user| user.awaits_password) {
        lines.push(format!("`rustchat user links {name}` makes a lost list of links again"));
    }
    Failure::text(Kind::Data, lines.join("\n"))
}

/// Drops the file's passwords if the users get links, or else checks that one request adds them all.
fn settle_passwords(args: &ImportArgs, rows: &mut [UserRow]) -> Result<(), Failure> {
    let name = args.file.display();
    if args.links {
        let remark = "the file's password is not used, because of --links";
        warn_if(rows, remark, |password| password.given().is_some());
        rows.iter_mut().for_each(|row| row.password = Password::Missing);
    } else if rows.len() > limits::ADDED_USERS {
        let text = format!(
            "{name}: it has {} new users; split it into files of {}, or add --links",
            rows.len(),
            limits::ADDED_USERS
        );
        return Err(Failure::text(Kind::Data, text));
    }
    Ok(())
}

/// Skipped rows do not change the exit code, so both the warnings and the JSON list them.
fn report_skipped(rows: &[SkippedRow], handout: &mut Handout<'_>) {
    let remark = "warning: not imported, unless you add --active STATUS";
    warn_about(remark, rows.iter().map(|row| row.label.as_str()));
    let entry =
        |row: &SkippedRow| json!({ "line": row.line, "person": row.label, "reason": row.reason });
    handout.fields.insert("skipped".to_owned(), rows.iter().map(entry).collect());
}

/// The output, still without its secrets.
fn handout<'a>(args: &'a ImportArgs, rows: &[UserRow]) -> Handout<'a> {
    let recipient = |row: &UserRow| Recipient {
        user: row.name.to_string(),
        full_name: row.full_name.clone(),
        email: row.email.clone(),
        secret: String::new(),
    };
    let given = rows.iter().filter(|row| row.password.given().is_some());
    let mut fields = Map::new();
    fields.insert("passwords_from_file".to_owned(), given.map(|row| row.name.as_str()).collect());
    Handout {
        has_links: args.links,
        as_json: args.call.json,
        has_bom: args.bom,
        file: args.out.as_deref(),
        recipients: rows.iter().map(recipient).collect(),
        fields,
    }
}

/// Has a server check the first request. The other rows have passed the same checks here.
async fn validate(args: &ImportArgs, rows: &[UserRow]) -> Result<Added, Failure> {
    let unhashed = |row: &UserRow| NewUserRequest {
        name: row.name.to_string(),
        full_name: row.full_name.clone(),
        ..NewUserRequest::default()
    };
    let users: Vec<_> = rows.iter().take(limits::ADDED_USERS).map(unhashed).collect();
    // The file's passwords are left to `check_lengths`, which can name the rows.
    Ok(send(&args.call.admin, &users, Secrets::of(args, &[]), true).await?.fields)
}

/// Rejects the file if any of its passwords is shorter than the cluster's minimum.
fn check_lengths(args: &ImportArgs, rows: &[UserRow], min_chars: u32) -> Result<(), Failure> {
    let is_short = |row: &&UserRow| {
        row.password.given().is_some_and(|password| password_chars(password) < min_chars as usize)
    };
    let short: Vec<_> = rows.iter().filter(is_short).map(|row| &row.name).collect();
    if short.is_empty() {
        return Ok(());
    }
    let text = format!(
        "{}: nothing was changed, because these users' passwords have fewer than {min_chars} \
         characters: {}. Empty their cells to get random passwords, or add --links",
        args.file.display(),
        list(short.iter().take(LISTED), short.len())
    );
    Err(Failure::text(Kind::Data, text))
}

/// Says what the import will do.
fn report_plan(args: &ImportArgs, rows: &[UserRow], added: &Added) {
    if added.no_default_room == Some(true) && rows.iter().any(|row| row.rooms.is_empty()) {
        warn(
            "there is no default room for new users. `rustchat rooms add general --default` makes \
             one, and `rustchat rooms join general --everybody` brings in those who were added before",
        );
    }
    if !args.links {
        report_passwords(rows);
    }
}

/// Says where the passwords come from, and shows none of them.
fn report_passwords(rows: &[UserRow]) {
    let given: Vec<_> = rows.iter().filter_map(|row| row.password.given()).collect();
    warn(&format!("passwords: {} from the file, {} random", given.len(), rows.len() - given.len()));
    warn_if(rows, "the password comes from the file, and is not printed", |password| {
        password.given().is_some()
    });
    warn_if(rows, "the file has a placeholder, so the password is random", |password| {
        *password == Password::Placeholder
    });
    let shared = "warning: users share a password; empty their cells to get random ones";
    warn_if(rows, shared, |password| {
        given.iter().filter(|other| password.given() == Some(other)).count() > 1
    });
    let is_weak = |row: &&UserRow| {
        let names = format!("{} {}", row.name, row.full_name);
        row.password.given().is_some_and(|password| weakness(password, &names).is_some())
    };
    let weak = "warning: the file's password is weak; empty its cell, or use --links";
    warn_about(weak, rows.iter().filter(is_weak).map(|row| row.name.as_str()));
}

fn warn_if(rows: &[UserRow], remark: &str, applies: impl Fn(&Password) -> bool) {
    let rows = rows.iter().filter(|row| applies(&row.password));
    warn_about(remark, rows.map(|row| row.name.as_str()));
}

/// Puts new secrets into the handout, and returns the users with their hashes.
fn make_secrets(
    rows: &[UserRow],
    target: &LinkTarget,
    handout: &mut Handout<'_>,
) -> Result<Vec<NewUserRequest>, Failure> {
    if !handout.has_links && rows.len() > HASHED_AT_ONCE {
        warn(&format!("hashing {} passwords, which takes a while", rows.len()));
    }
    let meter = Meter::start(Progress::part("hashing passwords", 0, rows.len() as u64));
    let mut users = Vec::new();
    for (row, recipient) in rows.iter().zip(&mut handout.recipients) {
        let name = row.name.as_str();
        let secret = row.password.given().map_or_else(new_code, str::to_owned);
        users.push(hashed(name, &row.full_name, &secret, handout.has_links)?);
        meter.advance(1);
        if handout.has_links {
            recipient.secret = password_link(target, name, &secret);
        } else if row.password.given().is_none() {
            recipient.secret = secret;
        }
    }
    Ok(users)
}

fn hashed(
    name: &str,
    full_name: &str,
    secret: &str,
    is_link: bool,
) -> Result<NewUserRequest, Failure> {
    let mut user = NewUserRequest {
        name: name.to_owned(),
        full_name: full_name.to_owned(),
        ..NewUserRequest::default()
    };
    if is_link {
        user.code_hash = links::code_hash(secret);
    } else {
        user.password_hash = rustchat_server::hash_password(secret)
            .ok_or_else(|| Failure::text(Kind::Bug, "a password cannot be hashed"))?;
    }
    Ok(user)
}

async fn send(
    admin: &AdminArgs,
    users: &[NewUserRequest],
    secrets: Secrets,
    dry_run: bool,
) -> Result<Answer<Added>, Failure> {
    let (links_valid_s, shortest_password) = match secrets {
        Secrets::Links(valid) => (Some(valid.as_secs()), None),
        Secrets::Passwords { shortest } => (None, Some(shortest)),
    };
    let path = Request::get(ADD_USERS, &AddUsersQuery { shortest_password }).path;
    let request = AddUsersRequest { users: users.to_vec(), links_valid_s, dry_run };
    ask(admin, &Request::post(&path, &request)).await
}
