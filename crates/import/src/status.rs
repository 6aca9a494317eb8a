//! Reads from a cell whether its row is an active person's.

use super::row::SkipReason;
use super::titles::Role;
use super::words::{has_listed_word, is_listed, key};
use jiff::civil::Date;
use jiff::fmt::strtime::BrokenDownTime;

const YES: &str = "true yes y t 1 x on wahr ja j vrai oui verdadero si vero verdadeiro sim waar \
    sant tak prawda да истина はい 是";
const NO: &str = "false no n f 0 off falsch nein faux non falso nao onwaar nee falskt nej nei nie \
    falsz нет ложь いいえ 否";
const TICKS: [char; 4] = ['✓', '✔', '☑', '✅'];
const NO_VALUE: &str = "na null none never";
/// Somebody who is locked out, on leave or yet to choose a password still belongs to the company.
const ACTIVE: &str = "active activated enabled allowed signinallowed ok current employed new \
    member fullmember regularmember user admin administrator owner primaryowner workspaceadmin \
    workspaceowner workspaceprimaryowner primaryworkspaceowner orgadmin orgowner orgprimaryowner \
    primaryorgowner provisioned pending pendinguseraction invited invitedmember recovery \
    passwordreset passwordexpired lockedout employee staff fulltime parttime permanent contractor \
    intern onboarding onleave parentalleave aktiv aktiviert zugelassen mitglied vollzeit teilzeit \
    elternzeit actif membre activo activa miembro attivo ativo membro actief aktywny активен";
const ENABLED: &str = "active activated enabled aktiv actif activo attivo ativo actief";
const INACTIVE: &str = "inactive notactive disabled deactivated suspended archived deleted removed \
    blocked signinblocked deprovisioned terminated left leftcompany leftthecompany leaver \
    former formeremployee exemployee resigned retired departed offboarded inaktiv deaktiviert \
    gesperrt blockiert archiviert geloscht ausgeschieden ausgetreten ehemalig inactif desactive \
    suspendu bloque inactivo inactiva desactivado suspendido bloqueado archivado inattivo \
    disattivato sospeso inativo desativado suspenso inactief geblokkeerd uitdienst nieaktywny \
    неактивен заблокирован уволен";
const GUESTS: &str = "guest guestuser singlechannelguest multichannelguest invitedguest \
    guestmailuser gast invitado ospite convidado гость";
const BOTS: &str = "bot botuser serviceaccount serviceprincipal sharedmailbox roommailbox \
    equipmentmailbox discoverymailbox schedulingmailbox dienstkonto";
/// These two count only as a status or a type. As a role, "Service" is a person's job.
const GUEST_TYPES: &str = "external extern externe restricted ultrarestricted invite";
const BOT_TYPES: &str = "service system app application integration workflow robot computer \
    shared room resource equipment group";
const DATE_FORMATS: &str =
    "%Y-%m-%d|%Y/%m/%d|%d.%m.%Y|%d/%m/%Y|%m/%d/%Y|%d %b %Y|%d %B %Y|%b %d, %Y|%B %d, %Y";
/// ACCOUNTDISABLE in `userAccountControl`.
const DISABLED_BIT: u32 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    Active,
    Skipped(SkipReason),
    Unknown,
}

impl Status {
    pub(super) const INACTIVE: Self = Self::Skipped(SkipReason::Inactive);

    pub(super) fn of(role: Role, cell: &str, today: Date) -> Self {
        let is_blank = cell.is_empty() || cell == "-" || is_listed(NO_VALUE, &key(cell));
        match (role, truth(cell)) {
            (Role::Status, Some(is_active)) => Self::inactive_if(!is_active),
            (Role::Status, None) if !cell.is_empty() => Self::of_type(cell),
            _ if is_blank => Self::Active,
            (Role::Inactive, Some(is_inactive)) => Self::inactive_if(is_inactive),
            (Role::Inactive | Role::LastDay, None) if year(cell).is_none() => Self::of_word(cell),
            (Role::Inactive, None) => Self::inactive_if(is_past(cell, today) != Some(false)),
            (Role::LastDay, _) => {
                let yesterday = today.yesterday().unwrap_or(today);
                is_past(cell, yesterday).map_or(Self::Unknown, Self::inactive_if)
            }
            (Role::AccountControl, _) => match cell.parse::<u32>() {
                Ok(bits) => Self::inactive_if(bits & DISABLED_BIT != 0),
                Err(_) => Self::Unknown,
            },
            (Role::Guest, Some(true)) => Self::Skipped(SkipReason::Guest),
            (Role::Bot, Some(true)) => Self::Skipped(SkipReason::Bot),
            (Role::Guest | Role::Bot, None) => Self::of_type(cell),
            (Role::Type, _) => Self::of_type(cell)
                .or_free_text(cell, |word| matches!(Self::of_type(word), Self::Skipped(_))),
            (Role::Remark, _) => {
                Self::of_word(cell).or_free_text(cell, |word| Self::of_word(word) == Self::INACTIVE)
            }
            _ => Self::Active,
        }
    }

    pub(super) fn of_word(cell: &str) -> Self {
        // A date may follow: "left 2026-03".
        match key(cell).trim_end_matches(|c: char| c.is_ascii_digit()) {
            "staged" => Self::Skipped(SkipReason::Pending),
            word if is_listed(ACTIVE, word) => Self::Active,
            word if is_listed(INACTIVE, word) => Self::INACTIVE,
            word if is_listed(GUESTS, word) => Self::Skipped(SkipReason::Guest),
            word if is_listed(BOTS, word) => Self::Skipped(SkipReason::Bot),
            _ => Self::Unknown,
        }
    }

    fn of_type(cell: &str) -> Self {
        match key(cell).as_str() {
            word if is_listed(GUEST_TYPES, word) => Self::Skipped(SkipReason::Guest),
            word if is_listed(BOT_TYPES, word) => Self::Skipped(SkipReason::Bot),
            _ => Self::of_word(cell),
        }
    }

    /// Free text leaves a doubt only by one of its words, as "has left" and "Guest account" do.
    fn or_free_text(self, cell: &str, is_doubtful: fn(&str) -> bool) -> Self {
        match self {
            Self::Unknown if !cell.split_whitespace().any(is_doubtful) => Self::Active,
            _ => self,
        }
    }

    const fn inactive_if(is_inactive: bool) -> Self {
        if is_inactive { Self::INACTIVE } else { Self::Active }
    }
}

/// Whether a cell says that an account is on or off, unlike "backup" or "Full-time".
pub(super) fn is_about_access(cell: &str) -> bool {
    let skips = |word| matches!(Status::of_word(word), Status::Skipped(_));
    truth(cell).is_some()
        || has_listed_word(ENABLED, cell)
        || skips(cell)
        || cell.split(|c: char| !c.is_alphabetic()).any(skips)
}

pub(super) fn truth(cell: &str) -> Option<bool> {
    match key(cell.strip_suffix(".0").unwrap_or(cell)).as_str() {
        word if is_listed(YES, word) || cell.starts_with(TICKS) => Some(true),
        word if is_listed(NO, word) => Some(false),
        _ => None,
    }
}

pub(super) fn year(cell: &str) -> Option<i16> {
    cell.split(|c: char| !c.is_ascii_digit()).find(|digits| digits.len() == 4)?.parse().ok()
}

/// Whether a date is `limit` or earlier. `None` if that depends on how it is read.
fn is_past(cell: &str, limit: Date) -> Option<bool> {
    let year = year(cell)?;
    if year != limit.year() {
        // Databases write "never" as the start of their calendar.
        return Some((1971..limit.year()).contains(&year));
    }
    // A time may follow the date.
    let read = |format| BrokenDownTime::parse_prefix(format, cell).ok()?.0.to_date().ok();
    let mut readings = DATE_FORMATS.split('|').filter_map(read).filter(|date| date.year() == year);
    let is_past = readings.next()? <= limit;
    readings.all(|other| (other <= limit) == is_past).then_some(is_past)
}
