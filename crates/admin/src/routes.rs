//! The table of all HTTP routes. [`crate::route`] explains the parts of a declaration.

use crate::command_line as line;
use crate::route::{Route, get, post};
use crate::users::{self, invitations, login_policy, registration};
use crate::{
    audit, backup, backup_job, backup_notes, drills, hook_test, hooks, links, monitoring, orders,
    preflight, probes, push, push_keys, retention, rooms, teams, verify,
};
use rustchat_admin_api as api;
use rustchat_admin_api::hooks::TESTED_BYTES;
use rustchat_chat::limits::{ADDED_USERS_BODY, ADMIN_BODY};

/// The body limit of `hook test`. Hexadecimal digits double the size of the tested body.
const HOOK_TEST_BODY: usize = 2 * TESTED_BYTES + ADMIN_BODY;

pub(crate) fn all() -> Vec<Route> {
    let groups = [monitoring(), cluster(), accounts(), rooms_and_space(), paging(), for_servers()];
    groups.into_iter().flatten().collect()
}

fn monitoring() -> Vec<Route> {
    vec![
        get("/livez").public(probes::livez),
        get("/readyz").public(probes::readyz),
        get(api::METRICS).public(monitoring::metrics),
        get(api::STATUS).public(monitoring::status),
        get("/v1/events").public(monitoring::events),
        get(api::AUDIT).unrecorded(audit::page),
        get(api::PREFLIGHT).unrecorded(preflight::read),
        post(api::PREFLIGHT, ADMIN_BODY).unrecorded(preflight::write),
    ]
}

fn cluster() -> Vec<Route> {
    vec![
        post(api::ORDERS, ADMIN_BODY).command(orders::handle, line::cluster::order),
        post(api::LINKS, ADMIN_BODY).command(links::handle, line::cluster::link),
        get(api::BACKUP).command(backup::send, line::cluster::backup),
        post(api::BACKUP, ADMIN_BODY).command(backup_notes::confirm, line::cluster::backup_stored),
        post(api::BACKUP_JOB, ADMIN_BODY).command(backup_job::receive, line::cluster::backup_job),
        post(api::VERIFY, ADMIN_BODY).command(verify::run, line::cluster::verify),
    ]
}

fn accounts() -> Vec<Route> {
    vec![
        get(api::USERS).command(users::lists::list, line::users::list),
        post(api::USERS, ADMIN_BODY).command(users::orders::handle, line::users::change),
        post(api::ADD_USERS, ADDED_USERS_BODY).command(users::adding::add, line::users::add),
        post(api::DISABLE_USERS, ADMIN_BODY)
            .command(users::leavers::disable, line::users::disable_leavers),
        post(api::IDENTITIES, ADDED_USERS_BODY)
            .command(users::identities::set, line::users::identities),
        post(api::PASSWORD_LINKS, ADDED_USERS_BODY)
            .command(users::password_links::make, line::users::password_links),
        post(api::REVOKE_RECENT, ADMIN_BODY)
            .command(users::revocation::sweep::handle, line::users::sweep),
        get(api::LOGIN_POLICY).command(login_policy::show, line::users::show_login_policy),
        post(api::LOGIN_POLICY, ADMIN_BODY)
            .command(login_policy::set, line::users::set_login_policy),
        get(api::FACTOR_GAPS).optional(login_policy::gaps),
        get(api::INVITATIONS).command(invitations::list, line::users::list_invitations),
        post(api::INVITATIONS, ADMIN_BODY).command(invitations::add, line::users::invite),
        post(api::REVOKE_INVITATION, ADMIN_BODY)
            .command(invitations::revoke, line::users::revoke_invitation),
        get(api::REGISTRATION)
            .command(registration::show_registration, line::users::show_registration),
        post(api::REGISTRATION, ADMIN_BODY)
            .command(registration::set_registration, line::users::set_registration),
    ]
}

fn rooms_and_space() -> Vec<Route> {
    vec![
        get(api::ROOMS).command(rooms::list, line::rooms::list),
        post(api::ROOMS, ADMIN_BODY).command(rooms::handle, line::rooms::change),
        get(api::RETENTION).command(retention::show_retention, line::space::list_retention),
        post(api::RETENTION, ADMIN_BODY)
            .command(retention::set_retention, line::space::set_retention),
        post(api::SCRUB, ADMIN_BODY).command(retention::scrub, line::space::scrub),
        get(api::QUOTAS).command(retention::show_quotas, line::space::list_quotas),
        post(api::QUOTAS, ADMIN_BODY).command(retention::set_quota, line::space::set_quota),
    ]
}

fn paging() -> Vec<Route> {
    vec![
        get(api::HOOKS).command(hooks::list, line::hooks::list),
        post(api::HOOKS, ADMIN_BODY).command(hooks::handle, line::hooks::change),
        post(api::HOOK_TEST, HOOK_TEST_BODY).command(hook_test::run, line::hooks::test),
        get(api::PUSH).command(push::overview, line::paging::push_status),
        post(api::PUSH, ADMIN_BODY).command(push::set_paused, line::paging::pause),
        post(api::PUSH_KEYS, ADMIN_BODY).command(push_keys::handle, line::paging::change_keys),
        get(api::PAGING).optional(push::paging),
        get(api::TEAMS).command(teams::list, line::paging::list_teams),
        post(api::TEAMS, ADMIN_BODY).command(teams::handle, line::paging::change_team),
        post(api::DRILLS, ADDED_USERS_BODY).command(drills::handle, line::paging::drill),
        get(api::DRILL_PROGRESS).unrecorded(drills::progress),
    ]
}

fn for_servers() -> Vec<Route> {
    vec![
        get(api::AUDIT).for_servers(audit::page),
        post(api::DIGESTS, ADMIN_BODY).for_servers(verify::digests),
        post(api::LAST_BACKUP, ADMIN_BODY).for_servers(backup_notes::receive),
        get(api::PUSH_PROBES).for_servers(push::probes),
    ]
}
