//! `rustchat user add` and `rustchat user import`. Passwords are made and hashed here, and shown
//! once.

use super::args::{AddUserArgs, ImportArgs};
use super::user_file::row::{Password, Problem, UserRow};
use super::user_file::{self, cell};
use crate::cli::administer::print::{print_secret, print_secrets};
use crate::cli::codes::new_code;
use crate::cli::connection::api::{ask, pages};
use crate::cli::console::json::{print, print_done};
use crate::cli::console::output::warn;
use crate::cli::console::prompt::password_from;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::shared_args::AdminArgs;
use rustchat_admin_api::users::{AddUsersRequest, NewUserRequest, UserEntry, UserQuery};
use rustchat_admin_api::{ADD_USERS, Answer, Empty, List, Request, USERS};
use rustchat_chat::limits;
use rustchat_chat::users::password::check_length;
use serde::Serialize;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// Far more than a list of [`limits::ADDED_USERS`] takes, whatever other columns it has.
const FILE_BYTES: u64 = 16 << 20;
/// So many passwords are hashed in about a second.
const HASHED_AT_ONCE: usize = 25;
/// Problems of a file, or users in a remark, that are listed.
const LISTED: usize = 20;
/// The remedy for a password that could not be printed.
pub(super) const RESET: &str = "`rustchat user reset-password NAME` prints a new password";

/// A row of the output, for a mail merge.
#[derive(Serialize)]
struct NewAccount {
    user: String,
    full_name: String,
    email: String,
    /// Empty if the file had one, and in a dry run.
    password: String,
    #[serde(skip)]
    has_given_password: bool,
}

pub(super) async fn present_users(admin: &AdminArgs) -> Result<List<UserEntry>, Failure> {
    pages(admin, |after| Request::get(USERS, &UserQuery { after, ..UserQuery::default() })).await
}

pub(super) async fn add(args: &AddUserArgs) -> Outcome {
    let name = args.who.name.as_str();
    let call = &args.who.call;
    let file = args.new_password_file.as_deref();
    let password = file.map_or_else(|| Ok(new_code()), password_from)?;
    check_length(&password).map_err(|_| Failure::usage(Problem::Password))?;
    let full_name = args.full_name.as_deref().unwrap_or_default().trim();
    let text = send(&call.admin, vec![hashed(name, full_name, &password)?], false).await?;
    if file.is_some() {
        return print_done(call.json, &text);
    }
    warn(&format!(
        "{text}. The password is shown only now; `rustchat passwd --user {name}` changes it"
    ));
    print_secret(call.json, &text, "password", &password, RESET)
}

/// Exits with 65, and adds nobody, if any row has a problem.
pub(super) async fn import(args: &ImportArgs) -> Outcome {
    let call = &args.call;
    let rows = new_rows(args).await?;
    if rows.is_empty() {
        return print_accounts(call.json, "all users exist already: nothing was changed", &[]);
    }
    let unhashed = |row: &UserRow| NewUserRequest {
        name: row.name.to_string(),
        full_name: row.full_name.clone(),
        password_hash: String::new(),
    };
    let checked = send(&call.admin, rows.iter().map(unhashed).collect(), true).await?;
    let accounts: Vec<_> = rows.iter().map(|row| account(row, args.dry_run)).collect();
    report_passwords(&rows);
    if args.dry_run {
        return print_accounts(call.json, &checked, &accounts);
    }
    if rows.len() > HASHED_AT_ONCE {
        warn(&format!("hashing {} passwords, which takes a while", rows.len()));
    }
    let users = rows.iter().zip(&accounts).map(|(row, account)| {
        hashed(&account.user, &row.full_name, row.password.given().unwrap_or(&account.password))
    });
    match send(&call.admin, users.collect::<Result<_, _>>()?, false).await {
        Ok(added) => {
            if accounts.iter().all(|account| account.has_given_password) {
                return print_added(call.json, &added, &accounts);
            }
            print_added(call.json, &format!("{added}. The passwords are shown only now"), &accounts)
        }
        Err(failure) if failure.kind == Kind::Again => {
            let text = "if `rustchat user list` shows these users, they have these passwords";
            print_added(call.json, text, &accounts)?;
            Err(failure)
        }
        Err(failure) => Err(failure),
    }
}

/// The rows of the file whose users do not exist yet.
async fn new_rows(args: &ImportArgs) -> Result<Vec<UserRow>, Failure> {
    let name = args.file.display();
    let bytes =
        read(&args.file).map_err(|why| Failure::text(Kind::Io, format!("{name}: {why}")))?;
    let wrong = |why: String| Failure::text(Kind::Data, format!("{name}: {why}"));
    let sheet = user_file::read(&bytes, args.encoding).map_err(|why| wrong(why.to_string()))?;
    sheet.notes.iter().for_each(|note| warn(&format!("{name}: {note}")));
    let List(present) = present_users(&args.call.admin).await?;
    let exists = |row: &UserRow| present.iter().any(|user| user.name == row.name.as_str());
    let (existing, rows): (Vec<_>, Vec<_>) = sheet.rows.into_iter().partition(exists);
    let mut problems = sheet.problems;
    for row in existing {
        if args.skip_existing {
            warn(&format!("{name}:{}: {} exists, and is left out", row.line, row.name));
        } else {
            problems.push((row.line, Problem::Exists(row.name)));
        }
    }
    if !problems.is_empty() {
        problems.sort_by_key(|(line, _)| *line);
        let mut lines = vec![format!("nobody was added; rows to correct: {}", problems.len())];
        let listed = problems.iter().take(LISTED);
        lines.extend(listed.map(|(line, problem)| format!("{name}:{line}: {problem}")));
        return Err(Failure::text(Kind::Data, lines.join("\n")));
    }
    if rows.len() > limits::ADDED_USERS {
        let most = limits::ADDED_USERS;
        return Err(wrong(format!(
            "it has {} new users; split it into files of {most}",
            rows.len()
        )));
    }
    Ok(rows)
}

fn read(file: &Path) -> io::Result<Vec<u8>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };
    let mut bytes = Vec::new();
    if source.take(FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > FILE_BYTES {
        return Err(io::Error::other("it has more than 16 MiB, too much for a list of users"));
    }
    Ok(bytes)
}

/// Says where the passwords come from, and shows none of them.
fn report_passwords(rows: &[UserRow]) {
    let given: Vec<_> = rows.iter().filter_map(|row| row.password.given()).collect();
    warn(&format!("passwords: {} from the file, {} random", given.len(), rows.len() - given.len()));
    warn_about(rows, "the password comes from the file, and is not printed", |password| {
        password.given().is_some()
    });
    warn_about(rows, "the file has a placeholder, so the password is random", |password| {
        *password == Password::Placeholder
    });
    let shared = "warning: users share a password; empty their cells to get random ones";
    warn_about(rows, shared, |password| {
        given.iter().filter(|other| password.given() == Some(other)).count() > 1
    });
}

fn warn_about(rows: &[UserRow], remark: &str, applies: impl Fn(&Password) -> bool) {
    let mut names = rows.iter().filter(|row| applies(&row.password)).map(|row| row.name.as_str());
    let listed = names.by_ref().take(LISTED).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 if listed.is_empty() => {}
        0 => warn(&format!("{remark}: {listed}")),
        more => warn(&format!("{remark}: {listed} and {more} more")),
    }
}

fn account(row: &UserRow, is_dry_run: bool) -> NewAccount {
    let has_given_password = row.password.given().is_some();
    let needs_password = !is_dry_run && !has_given_password;
    NewAccount {
        user: row.name.to_string(),
        full_name: row.full_name.clone(),
        email: row.email.clone(),
        password: if needs_password { new_code() } else { String::new() },
        has_given_password,
    }
}

fn hashed(name: &str, full_name: &str, password: &str) -> Result<NewUserRequest, Failure> {
    let password_hash = rustchat_server::hash_password(password)
        .ok_or_else(|| Failure::text(Kind::Bug, "a password cannot be hashed"))?;
    Ok(NewUserRequest { name: name.to_owned(), full_name: full_name.to_owned(), password_hash })
}

/// Returns the text of the answer.
async fn send(
    admin: &AdminArgs,
    users: Vec<NewUserRequest>,
    dry_run: bool,
) -> Result<String, Failure> {
    let request = Request::post(ADD_USERS, &AddUsersRequest { users, dry_run });
    Ok(ask::<Empty>(admin, &request).await?.text)
}

/// The result of a run that has changed nothing.
fn print_accounts(as_json: bool, text: &str, accounts: &[NewAccount]) -> Outcome {
    print(as_json, &Answer::done(text).with(fields(accounts)), &table(accounts)?)?;
    warn(text);
    Ok(End::Done)
}

fn print_added(as_json: bool, text: &str, accounts: &[NewAccount]) -> Outcome {
    print_secrets(as_json, &Answer::done(text).with(fields(accounts)), &table(accounts)?, RESET)?;
    warn(text);
    Ok(End::Done)
}

fn fields(accounts: &[NewAccount]) -> Value {
    let given = accounts.iter().filter(|account| account.has_given_password);
    let names: Vec<_> = given.map(|account| &account.user).collect();
    json!({ "users": accounts, "passwords_from_file": names })
}

fn table(accounts: &[NewAccount]) -> io::Result<String> {
    let mut table = csv::Writer::from_writer(Vec::new());
    for account in accounts {
        table.serialize(NewAccount {
            user: cell::escape(&account.user),
            full_name: cell::escape(&account.full_name),
            email: cell::escape(&account.email),
            // No spreadsheet interprets five groups of letters and digits.
            password: account.password.clone(),
            ..*account
        })?;
    }
    table.flush()?;
    Ok(String::from_utf8_lossy(table.get_ref()).into_owned())
}
