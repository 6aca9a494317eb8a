//! Turns a request back into the command that sends it, for the audit trail. The server does that,
//! because a caller could claim any command. No line has a password, a token or a hash.

use axum::extract::Query;
use axum::http::{Method, Uri};
use rustchat_admin_api as api;
use rustchat_admin_api::backup_job::{Encryption, JobReport};
use rustchat_admin_api::cluster::{BackupQuery, LinkAction, LinkRequest, OrderKind, OrderRequest};
use rustchat_admin_api::hooks::{Fields, HookRequest, TestRequest};
use rustchat_admin_api::leavers::DisableRequest;
use rustchat_admin_api::push::{DRILL_BOT, DrillRequest, PauseRequest};
use rustchat_admin_api::rooms::{RoomQuery, RoomRequest, SetRequest};
use rustchat_admin_api::space::{Limit, QuotaRequest, RetentionRequest, UsageQuery};
use rustchat_admin_api::teams::TeamRequest;
use rustchat_admin_api::users::{
    AddUsersRequest, IdentitiesRequest, InviteRequest, LinksRequest, Order, PolicyRequest,
    RevokeRequest, UserQuery, UserRequest,
};
use rustchat_chat::rooms::Switch;
use rustchat_chat::text::units::{show_duration, show_size};
use rustchat_report::shell;
use serde::de::DeserializeOwned;
use std::time::Duration;

/// Length of a device's ID. A longer text in place of an ID or a name may be a secret.
const ID_DIGITS: usize = 32;

/// The command, or the method and path of a request that no command sends.
pub(crate) fn command_line(method: &Method, uri: &Uri, body: &[u8]) -> String {
    let line = if method == Method::POST { of_post(uri, body) } else { of_get(uri) };
    line.map_or_else(|| format!("{method} {}", uri.path()), |Line(text)| text)
}

struct Line(String);

impl Line {
    fn new(command: &str) -> Self {
        Self(command.to_owned())
    }

    fn word(self, word: impl ToString) -> Self {
        Self(format!("{} {}", self.0, shell::word(&word.to_string())))
    }

    fn words(self, words: impl IntoIterator<Item = impl ToString>) -> Self {
        words.into_iter().fold(self, Self::word)
    }

    /// A name or an ID, unless it is too long to be one.
    fn id(self, id: &str) -> Self {
        self.words((id.len() <= ID_DIGITS).then_some(id))
    }

    fn flag(self, flag: &str, is_set: bool) -> Self {
        self.words(is_set.then_some(flag))
    }

    fn option(self, flag: &str, value: Option<impl ToString>) -> Self {
        self.flag(flag, value.is_some()).words(value)
    }

    fn alert_fields(self, fields: Fields) -> Self {
        self.option("--id-field", fields.id)
            .option("--state-field", fields.state)
            .option("--title-field", fields.title)
            .option("--resolved-value", fields.resolved.map(|values| values.join(",")))
    }

    fn text(self, flag: &str, text: &str) -> Self {
        self.option(flag, (!text.is_empty()).then_some(text))
    }
}

const fn on_or_off(on: bool) -> &'static str {
    if on { "on" } else { "off" }
}

fn of_get(uri: &Uri) -> Option<Line> {
    fn query<T: DeserializeOwned>(uri: &Uri) -> Option<T> {
        Some(Query::try_from_uri(uri).ok()?.0)
    }
    Some(match uri.path() {
        api::BACKUP => {
            let BackupQuery { stale, without_files } = query(uri)?;
            Line::new("backup create")
                .flag("--stale-ok", stale.is_some())
                .flag("--without-files", without_files.is_some())
        }
        api::HOOKS => Line::new("hook list"),
        api::INVITATIONS => Line::new("invite list"),
        api::PUSH => Line::new("push status"),
        api::QUOTAS => Line::new("quota list").option("--user", query::<UsageQuery>(uri)?.name),
        api::REGISTRATION => Line::new("registration"),
        api::RETENTION => {
            Line::new("retention list").option("--room", query::<UsageQuery>(uri)?.name)
        }
        api::ROOMS => match query::<RoomQuery>(uri)?.members {
            Some(room) => Line::new("rooms members").word(room),
            None => Line::new("rooms list"),
        },
        api::TEAMS => Line::new("team list"),
        api::USERS => match query(uri)? {
            UserQuery { name: Some(name), .. } => Line::new("user show").word(name),
            UserQuery { devices: Some(name), .. } => Line::new("user devices").word(name),
            UserQuery { conversations: Some(name), .. } => Line::new("user show").word(name),
            UserQuery { .. } => Line::new("user list"),
        },
        _ => return None,
    })
}

/// Shows the keys, because the cluster's later backups may be encrypted to them.
fn of_backup_job(report: JobReport) -> Line {
    let line = Line::new("backup create");
    match report.encryption {
        Some(Encryption::Recipients(keys)) if keys.is_empty() => line.word("--no-encryption"),
        Some(Encryption::Recipients(keys)) => {
            let public = keys.iter().filter(|key| key.starts_with("age1"));
            public.fold(line, |line, key| line.option("--recipient", Some(format!("{key:.62}"))))
        }
        _ => line,
    }
}

fn of_post(uri: &Uri, body: &[u8]) -> Option<Line> {
    fn read<T: DeserializeOwned>(body: &[u8]) -> Option<T> {
        serde_json::from_slice(body).ok()
    }
    let is_add = uri.query() == Some(api::TYPED_ADD);
    Some(match uri.path() {
        api::ADD_USERS => of_new_users(&read(body)?),
        // The second request of the command, once the file is stored.
        api::BACKUP => Line::new("backup create"),
        api::BACKUP_JOB => of_backup_job(read(body)?),
        api::DISABLE_USERS => of_leavers(&read(body)?),
        api::DRILLS => of_drill(read(body)?),
        api::HOOK_TEST => Line::new("hook test").id(&read::<TestRequest>(body)?.hook),
        api::HOOKS => of_hook(read(body)?),
        api::IDENTITIES => of_identities(&read(body)?),
        api::INVITATIONS => of_invitation(&read(body)?, is_add),
        api::LINKS => of_link(read(body)?),
        api::ORDERS => of_order(read(body)?),
        api::PASSWORD_LINKS => of_password_links(&read(body)?),
        api::PUSH if read::<PauseRequest>(body)?.paused => Line::new("push pause"),
        api::PUSH => Line::new("push resume"),
        api::QUOTAS => {
            let QuotaRequest { user, max_bytes } = read(body)?;
            Line::new("quota set").word(size(max_bytes)).option("--user", user)
        }
        api::REGISTRATION => {
            Line::new("registration").word(read::<PolicyRequest>(body)?.registration.word())
        }
        api::RETENTION => {
            let request: RetentionRequest = read(body)?;
            Line::new("retention set")
                .option("--room", request.room)
                .option("--age", request.max_age_s.map(age))
                .option("--size", request.max_bytes.map(size))
                .option("--file-size", request.file_bytes.map(size))
                .option("--files-size", request.files_max_bytes.map(size))
                .option("--files-age", request.files_max_age_s.map(age))
                .flag("--yes", request.yes)
        }
        api::REVOKE_INVITATION => {
            let RevokeRequest { id } = read(body)?;
            let is_id = id.len() <= rustchat_wire::invitation::ID_DIGITS;
            Line::new("invite revoke").words(is_id.then_some(id))
        }
        api::ROOMS => of_room(read(body)?, is_add),
        api::SCRUB => Line::new("retention scrub"),
        api::TEAMS => of_team(read(body)?),
        api::USERS => of_user(read(body)?),
        api::VERIFY => Line::new("verify"),
        _ => return None,
    })
}

fn time(seconds: u64) -> String {
    const DAY_S: u64 = 86_400;
    if seconds.is_multiple_of(DAY_S) {
        return format!("{}d", seconds / DAY_S);
    }
    show_duration(Duration::from_secs(seconds))
}

fn age(limit: Limit) -> String {
    match limit {
        Limit::None => "forever".to_owned(),
        Limit::Default => "default".to_owned(),
        Limit::Number(seconds) => time(seconds.get()),
    }
}

fn size(limit: Limit) -> String {
    match limit {
        Limit::None => "none".to_owned(),
        Limit::Default => "default".to_owned(),
        Limit::Number(bytes) => match show_size(bytes.get()) {
            text if text.ends_with('B') => text,
            // The option needs a unit.
            number => number + "B",
        },
    }
}

fn of_invitation(request: &InviteRequest, is_add: bool) -> Line {
    let InviteRequest { code_hash: _, valid_s, more, label } = request;
    let count = (!more.is_empty()).then_some(more.len() + 1);
    let line = Line::new("invite").flag("add", is_add).text("--valid", &time(*valid_s));
    line.option("--count", count).text("--label", label)
}

/// An import is recorded with the names instead of its file.
fn of_new_users(AddUsersRequest { users, links_valid_s, dry_run }: &AddUsersRequest) -> Line {
    let valid = links_valid_s.map(time);
    match users.as_slice() {
        [one] if !dry_run => Line::new("user add")
            .word(&one.name)
            .text("--full-name", &one.full_name)
            .flag("--link", valid.is_some())
            .option("--valid", valid),
        all => {
            let Line(command) = Line::new("user import")
                .flag("--links", valid.is_some())
                .option("--valid", valid)
                .flag("--dry-run", *dry_run);
            let names = all.iter().map(|user| &user.name);
            Line(format!("{command} # {} users:", all.len())).words(names)
        }
    }
}

fn of_leavers(DisableRequest { users, dry_run }: &DisableRequest) -> Line {
    let Line(command) = Line::new("user import --disable-missing").flag("--dry-run", *dry_run);
    Line(format!("{command} # disables {} users:", users.len())).words(users)
}

fn of_identities(IdentitiesRequest { users }: &IdentitiesRequest) -> Line {
    let names = users.iter().map(|user| &user.name);
    Line(format!("user import # stores the identities of {} users:", users.len())).words(names)
}

fn of_password_links(request: &LinksRequest) -> Line {
    let names = request.users.iter().map(|user| &user.name);
    let with_options = |line: Line| {
        line.text("--valid", &time(request.valid_s)).flag("--dry-run", request.dry_run)
    };
    if request.reset {
        let line = Line::new("user reset-password").words(names).word("--link");
        return with_options(line).flag("--keep-devices", request.keep_devices);
    }
    let Line(command) = with_options(Line::new("user links"));
    Line(format!("{command} # {} users:", names.len())).words(names)
}

fn of_user(UserRequest { user, order }: UserRequest) -> Line {
    let line = |verb| Line::new("user").word(verb).word(&user);
    match order {
        Order::Disable {} => line("disable"),
        Order::Enable {} => line("enable"),
        Order::Delete {} => line("delete"),
        Order::Rename { name } => line("rename").word(name),
        Order::ResetPassword { password: _, keep_devices } => {
            line("reset-password").flag("--keep-devices", keep_devices)
        }
        Order::Revoke { device } => line("revoke").id(&device),
        Order::RevokeAll {} => line("revoke").word("--all"),
        Order::Operator { on } => line("operator").word(on_or_off(on)),
        Order::Emergency { on } => line("emergency").word(on_or_off(on)),
        Order::Erase { .. } => line("delete").word("--messages"),
        Order::Export { .. } | Order::ExportFile { .. } => line("export"),
    }
}

fn of_room(request: RoomRequest, is_add: bool) -> Line {
    match request {
        RoomRequest::Create(new) => Line::new(if is_add { "rooms add" } else { "rooms create" })
            .word(new.room)
            .text("--topic", &new.topic)
            .flag("--private", new.private)
            .flag("--default", new.default)
            .option("--owner", new.owner),
        RoomRequest::Set(request) => of_settings(request),
        RoomRequest::Role(it) => Line::new("rooms role").words([it.room, it.user, it.role]),
        RoomRequest::Join(it) => {
            Line::new("rooms join").word(it.room).words(it.users).flag("--everybody", it.everybody)
        }
        RoomRequest::Delete(it) => {
            Line::new("rooms delete").word(it.room).flag("--dry-run", it.dry_run)
        }
    }
}

fn of_settings(request: SetRequest) -> Line {
    let command = match request.switches.get(Switch::Archived) {
        Some(true) => "rooms archive",
        Some(false) => "rooms unarchive",
        None => "rooms set",
    };
    let mut line = Line::new(command).word(request.room).option("--name", request.name);
    for (switch, on) in request.switches.iter().filter(|(switch, _)| *switch != Switch::Archived) {
        line = line.word(format!("--{}", switch.word())).word(on_or_off(on));
    }
    // The topic is last, since a long record is cut off.
    line.option("--topic", request.topic)
}

fn of_hook(request: HookRequest) -> Line {
    match request {
        HookRequest::Add(new) => {
            // The part of a URL before an `@` is a password.
            let base = new.base.filter(|base| !base.contains('@'));
            Line::new("hook add")
                .word(new.room)
                .text("--name", &new.name)
                .option("--base", base)
                .text("--mention", &new.mention.join(","))
                .flag("--urgent", new.urgent)
                .alert_fields(new.fields)
        }
        HookRequest::Set(change) => Line::new("hook set")
            .id(&change.hook)
            .flag("--no-mention", change.mention.as_ref().is_some_and(Vec::is_empty))
            .text("--mention", &change.mention.unwrap_or_default().join(","))
            .option("--urgent", change.urgent.map(on_or_off))
            .alert_fields(change.fields),
        HookRequest::Revoke { hook } => Line::new("hook revoke").id(&hook),
        HookRequest::Layout { hook, layout } => {
            let line = Line::new("hook layout").id(&hook);
            match layout {
                Some(layout) => line.word(layout.as_str()),
                None => line,
            }
        }
        HookRequest::AddBot { name, token: _ } => Line::new("bot add").word(name),
        HookRequest::BotToken { name, token: _ } => Line::new("bot token").word(name),
    }
}

fn of_team(request: TeamRequest) -> Line {
    match request {
        TeamRequest::Set { team, members, empty_ok } => {
            Line::new("team set").word(team).flag("--empty-ok", empty_ok).words(members)
        }
        TeamRequest::Delete { team } => Line::new("team delete").word(team),
        TeamRequest::Allow { team, user } => Line::new("team allow").word(team).id(&user),
        TeamRequest::Disallow { team, user } => Line::new("team disallow").word(team).id(&user),
    }
}

fn of_drill(request: DrillRequest) -> Line {
    match request {
        DrillRequest::Start(new) => Line::new("drill")
            .word(new.room)
            .text("--within", &time(new.within_s))
            .option("--name", Some(new.name).filter(|name| name != DRILL_BOT))
            .words(new.people),
        DrillRequest::End(_) => Line::new("drill # ends it"),
    }
}

fn of_link(LinkRequest { order, who, name, fingerprint }: LinkRequest) -> Line {
    let command = match order {
        LinkAction::Trust => "link trust",
        LinkAction::Distrust => "link distrust",
        LinkAction::Resume => "link resume",
    };
    Line::new(command).word(who).option("--as", name).option("--fingerprint", fingerprint)
}

fn of_order(request: OrderRequest) -> Line {
    let command = match request.order {
        OrderKind::Add => "member add",
        OrderKind::Address => "member address",
        OrderKind::Promote => "member promote",
        OrderKind::Remove => "member remove",
        OrderKind::Transfer => "leader transfer",
        OrderKind::Drain => "drain",
        OrderKind::Undrain => "undrain",
    };
    Line::new(command)
        .words(request.node_id)
        .words(request.host)
        .option("--client", request.client)
        .option("--peer", request.peer)
        .flag("--force", request.force)
        .flag("--accept-loss", request.accept_loss)
        .flag("--dry-run", request.dry_run)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_line_of_a_hook_names_those_whom_it_calls() {
        let hook = json!({ "order": "add", "room": "r", "name": "n", "id": "1", "token_hash": "",
            "mention": ["bob"], "urgent": true });
        let Line(line) = of_hook(serde_json::from_value(hook).unwrap());
        assert_eq!(line, "hook add r --name n --mention bob --urgent");
    }

    #[test]
    fn no_line_has_a_secret() {
        let secret = "S3cret".repeat(6);
        let base = format!("https://ann:{secret}@chat");
        let hook = json!({ "order": "add", "room": "r", "name": "n", "id": "1",
            "token_hash": secret, "base": base });
        let reset = json!({ "user": "bob", "order": "reset_password", "password": secret });
        let revoke = json!({ "user": "bob", "order": "revoke", "device": secret });
        let bot = json!({ "order": "add_bot", "name": "ci", "token": secret });
        let users = json!({ "users": [{ "name": "ann", "password_hash": secret }] });
        let ann = json!([{ "name": "ann", "code_hash": secret }]);
        let linked = json!({ "users": ann, "links_valid_s": 86_400 });
        let links = |reset| json!({ "users": ann, "valid_s": 86_400, "reset": reset });
        for (path, body, line) in [
            (api::ADD_USERS, linked, "user add ann --link --valid 1d"),
            (api::PASSWORD_LINKS, links(true), "user reset-password ann --link --valid 1d"),
            (api::PASSWORD_LINKS, links(false), "user links --valid 1d # 1 users: ann"),
            (api::HOOKS, hook, "hook add r --name n"),
            (api::HOOKS, bot, "bot add ci"),
            (api::HOOKS, json!({ "order": "revoke", "hook": secret }), "hook revoke"),
            (api::HOOKS, json!({ "order": "layout", "hook": secret }), "hook layout"),
            (api::HOOKS, json!({ "order": "set", "hook": secret }), "hook set"),
            (api::HOOK_TEST, json!({ "hook": secret, "body": secret }), "hook test"),
            (api::USERS, reset, "user reset-password bob"),
            (api::USERS, revoke, "user revoke bob"),
            (api::USERS, json!({ "password": secret }), "POST /v1/users"),
            (api::ADD_USERS, users, "user add ann"),
            (api::REVOKE_INVITATION, json!({ "id": &secret[..29] }), "invite revoke"),
        ] {
            let uri = Uri::from_static(path);
            assert_eq!(command_line(&Method::POST, &uri, body.to_string().as_bytes()), line);
        }
    }
}
