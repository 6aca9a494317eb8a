//! The audit lines of the `user`, `invite`, `registration` and `login-policy` commands.

use super::{Line, on_or_off, time};
use rustchat_admin_api::leavers::DisableRequest;
use rustchat_admin_api::login_policy::{FactorPolicyName, LoginPolicyRequest};
use rustchat_admin_api::revocation::SweepRequest;
use rustchat_admin_api::users::{
    AddUsersRequest, IdentitiesRequest, InviteRequest, LinksRequest, Order, PolicyRequest,
    RevokeRequest, UserQuery, UserRequest,
};
use rustchat_chat::text::time::rfc3339;

pub(crate) fn list(query: UserQuery) -> Line {
    match query {
        UserQuery { name: Some(name), .. } => Line::new("user show").word(name),
        UserQuery { devices: Some(name), .. } => Line::new("user devices").word(name),
        UserQuery { conversations: Some(name), .. } => Line::new("user show").word(name),
        UserQuery { .. } => Line::new("user list"),
    }
}

pub(crate) fn change(UserRequest { user, order }: UserRequest) -> Line {
    let line = |verb| Line::new("user").word(verb).word(&user);
    match order {
        Order::Disable {} => line("disable"),
        Order::Enable {} => line("enable"),
        Order::Delete {} => line("delete"),
        Order::Rename { name } => line("rename").word(name),
        Order::ResetPassword { password: _, keep_devices } => {
            line("reset-password").flag("--keep-devices", keep_devices)
        }
        Order::Revoke { device, with_descendants } => {
            line("revoke").id(&device).flag("--with-descendants", with_descendants)
        }
        Order::RevokeAll { with_descendants } => {
            line("revoke").word("--all").flag("--with-descendants", with_descendants)
        }
        Order::ResetFactor {} => line("reset-factor"),
        Order::Operator { on } => line("operator").word(on_or_off(on)),
        Order::Emergency { on } => line("emergency").word(on_or_off(on)),
        Order::Erase { .. } => line("delete").word("--messages"),
        Order::Export { .. } | Order::ExportFile { .. } => line("export"),
    }
}

pub(crate) fn sweep(SweepRequest { added_since_ms, dry_run, after }: SweepRequest) -> Line {
    let line = Line::new("user revoke --everybody")
        .text("--added-since", &rfc3339(added_since_ms))
        .flag("--dry-run", dry_run);
    if after.is_some() { line.comment("continued") } else { line }
}

/// An import is recorded with the names instead of its file.
pub(crate) fn add(AddUsersRequest { users, links_valid_s, dry_run }: AddUsersRequest) -> Line {
    let valid = links_valid_s.map(time);
    match users.as_slice() {
        [one] if !dry_run => Line::new("user add")
            .word(&one.name)
            .text("--full-name", &one.full_name)
            .flag("--link", valid.is_some())
            .option("--valid", valid),
        all => Line::new("user import")
            .flag("--links", valid.is_some())
            .option("--valid", valid)
            .flag("--dry-run", dry_run)
            .comment(&format!("{} users:", all.len()))
            .words(all.iter().map(|user| &user.name)),
    }
}

pub(crate) fn disable_leavers(DisableRequest { users, dry_run }: DisableRequest) -> Line {
    Line::new("user import --disable-missing")
        .flag("--dry-run", dry_run)
        .comment(&format!("disables {} users:", users.len()))
        .words(users)
}

pub(crate) fn identities(IdentitiesRequest { users }: IdentitiesRequest) -> Line {
    Line::new("user import")
        .comment(&format!("stores the identities of {} users:", users.len()))
        .words(users.iter().map(|user| &user.name))
}

pub(crate) fn password_links(request: LinksRequest) -> Line {
    let names = request.users.iter().map(|user| &user.name);
    let with_options = |line: Line| {
        line.text("--valid", &time(request.valid_s)).flag("--dry-run", request.dry_run)
    };
    if request.reset {
        let line = Line::new("user reset-password").words(names).word("--link");
        return with_options(line).flag("--keep-devices", request.keep_devices);
    }
    with_options(Line::new("user links")).comment(&format!("{} users:", names.len())).words(names)
}

pub(crate) fn list_invitations((): ()) -> Line {
    Line::new("invite list")
}

pub(crate) fn invite(request: InviteRequest) -> Line {
    let InviteRequest { code_hash: _, valid_s, more, label } = request;
    let count = (!more.is_empty()).then_some(more.len() + 1);
    let line = Line::new("invite").or_typed("invite add").text("--valid", &time(valid_s));
    line.option("--count", count).text("--label", &label)
}

pub(crate) fn revoke_invitation(RevokeRequest { id }: RevokeRequest) -> Line {
    let is_id = id.len() <= rustchat_wire::invitation::ID_DIGITS;
    Line::new("invite revoke").words(is_id.then_some(id))
}

pub(crate) fn show_registration((): ()) -> Line {
    Line::new("registration")
}

pub(crate) fn set_registration(request: PolicyRequest) -> Line {
    Line::new("registration").word(request.registration.word())
}

pub(crate) fn show_login_policy((): ()) -> Line {
    Line::new("login-policy")
}

pub(crate) fn set_login_policy(request: LoginPolicyRequest) -> Line {
    Line::new("login-policy")
        .option("--second-factor", request.second_factor.map(FactorPolicyName::word))
        .option("--min-password-length", request.min_password_chars)
}
