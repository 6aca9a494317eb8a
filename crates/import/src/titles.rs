//! The roles of columns, and the titles by which directories and people name them.

use super::text::is_separator;
use super::words::{is_listed, key};
use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(super) enum Role {
    #[value(aliases = ["username", "user-name", "login"])]
    User,
    #[value(alias = "mail")]
    Email,
    /// A directory's own name for an account. It serves in rows without an address.
    #[value(skip)]
    Login,
    /// The user name in some files, and the full name or a part of it in others.
    #[value(skip)]
    Name,
    #[value(aliases = ["name", "fullname"])]
    FullName,
    FirstName,
    LastName,
    Password,
    /// Filled if the password is a hash.
    #[value(skip)]
    HashFunction,
    Rooms,
    /// A word such as "suspended", or "yes" for an active person.
    #[value(alias = "active")]
    Status,
    /// "Yes" or a date for an inactive person.
    Inactive,
    LastDay,
    /// Active Directory's bits.
    #[value(skip)]
    AccountControl,
    Guest,
    Bot,
    /// Companies invent their own types, so an unknown one is a person's.
    Type,
    /// Free text, which may be a status.
    #[value(skip)]
    Remark,
    /// Stays the same when a person is renamed.
    Id,
    Ignore,
}

impl Role {
    pub(super) fn names_person(self) -> bool {
        (Self::User..=Self::LastName).contains(&self)
    }

    /// Whether a column can tell that a row gets no account. All such columns count.
    pub(super) fn is_status(self) -> bool {
        (Self::Status..=Self::Remark).contains(&self)
    }
}

/// Of several columns with one role, the one with the first rank counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Chosen,
    Plain,
    Further,
    /// Known only without a remark in brackets, or by its cells.
    Guessed,
}

#[derive(Clone, Copy)]
pub(super) struct Column {
    pub index: usize,
    pub role: Role,
    pub rank: Rank,
}

/// A title that is added here would change the user names of lists that are imported regularly.
const PLAIN: [(Role, &str); 7] = [
    (
        Role::User,
        "user username login loginname account handle nickname benutzer benutzername identifiant \
         utilisateur usuario",
    ),
    (Role::Name, "name nom nombre"),
    (Role::FullName, "fullname displayname realname anzeigename nomcomplet nombrecompleto"),
    (Role::FirstName, "firstname givenname forename vorname prenom"),
    (Role::LastName, "lastname surname familyname nachname apellido apellidos"),
    (Role::Email, "email mail emailaddress emailadresse courriel correo"),
    (Role::Password, "password passwort kennwort motdepasse contrasena"),
];

/// These are titles of names, but also values in a column of types.
pub(super) const PERSONS: &str = "employee person member colleague who staffmember teammember \
    mitarbeiter mitarbeiterin employe collaborateur salarie empleado medewerker dipendente";

const FURTHER: [(Role, &str); 19] = [
    (
        Role::Login,
        "userprincipalname upn samaccountname accountname signinname logonname loginid userid uid \
         usernames logins benutzerprinzipalname anmeldename nomdutilisateur \
         nomdutilisateurprincipal nomprincipaldelutilisateur nombredeusuario \
         nombreprincipaldeusuario nomeutente nomedeusuario gebruikersnaam anvandarnamn логин",
    ),
    (Role::Name, "names naam nome namn navn имя"),
    (Role::Name, PERSONS),
    (
        Role::FullName,
        "firstandlastname vollstandigername vorundnachname nomdaffichage nomaffiche nometprenom \
         nombreparamostrar nombreyapellidos nomecompleto nomevisualizzato nomedeexibicao \
         weergavenaam volledigenaam visningsnamn imieinazwisko фио 氏名 表示名 姓名",
    ),
    (Role::FirstName, "first fname givennames voornaam fornamn fornavn etunimi imie"),
    (
        Role::LastName,
        "last lname sn familienname nomdefamille cognome sobrenome achternaam efternamn efternavn \
         etternavn sukunimi nazwisko фамилия",
    ),
    (
        Role::Email,
        "emails emailaddresses emailid emailwork mailaddress smtpaddress mailadresse adresseemail \
         adressemail adressedemessagerie correoelectronico indirizzoemail emailadres epost почта",
    ),
    (Role::Password, "passwordprofile"),
    (Role::HashFunction, "passwordhashfunction"),
    (Role::Rooms, "rooms chatrooms channels"),
    (
        Role::Status,
        "status newstatus signinstatus signinallowed active enabled employed kontostatus \
         anmeldestatus aktiv aktiviert kontoaktiviert statut actif compteactive activo habilitado \
         cuentahabilitada attivo ativo actief статус",
    ),
    (
        Role::Inactive,
        "inactive disabled suspended archived deactivated deleted blocked terminated left \
         blockcredential blockcredentials blocksignin signinblocked softdeletiontimestamp \
         deleteddatetime deleteddate deletedat deletiontime deactivateddate deactivatedat \
         deactivationdate inaktiv deaktiviert gesperrt ausgeschieden inactif desactive bloque \
         inactivo bloqueado",
    ),
    (
        Role::LastDay,
        "lastday enddate terminationdate leavingdate exitdate dateleft lastworkingday \
         leavedatetime austritt austrittsdatum",
    ),
    (Role::AccountControl, "useraccountcontrol"),
    (Role::Guest, "guest isrestricted isultrarestricted gast"),
    (Role::Bot, "bot isappuser serviceaccount"),
    (
        Role::Type,
        "type kind objectclass recipienttypedetails typ benutzertyp kontotyp typedutilisateur \
         tipo tipodeusuario",
    ),
    // A state is also a part of a country.
    (Role::Remark, "state etat estado stato role rolle note notes comment comments bemerkung"),
    (
        Role::Ignore,
        "id department dept team title jobtitle position phone telephone location city abteilung \
         telefon standort departement departamento afdeling",
    ),
];

/// These may stand before a title: "Work email", `profile.login`, `isSuspended`.
const QUALIFIERS: &str = "user profile account employee employment member staff name primary work \
    business company corporate legal okta is";
const REMARKS: &str = "required optional readonly uploadonly utc yesno yn truefalse janein ouinon";
/// Microsoft translates "Block credential" and "Block sign in" with one stem of each list.
const BLOCK_STEMS: [&str; 2] = [
    "block bloq blocc blok sperr",
    "creden anmeld identifi connexion sesion access referent aanmeld",
];

pub(super) fn meaning(title: &str) -> Option<(Role, Rank)> {
    let start = title.split(['[', '(']).next().unwrap_or(title);
    let mut outside_brackets = title.split(['[', ']', '(', ')']).step_by(2);
    // `user;name` has another separator.
    if title.contains('@') || outside_brackets.any(|part| part.contains(is_separator)) {
        return None;
    }
    if let Some(meaning) = look_up(title) {
        return Some(meaning);
    }
    let role = |text| look_up(text).map(|(role, _)| role);
    // Entra's templates have the same attribute in every language: "Nom [displayName]".
    let role = match title.split(['[', ']']).nth(1) {
        // Contrary to its attribute, this column asks whether to block the account.
        Some("accountEnabled") => role(start).or(Some(Role::Inactive)),
        attribute => {
            attribute.and_then(role).or_else(|| role(start).filter(|role| keeps_role(title, *role)))
        }
    };
    Some((role?, Rank::Guessed))
}

/// "Username (GitHub)" and "Status (MFA)" are about something else.
fn keeps_role(title: &str, role: Role) -> bool {
    let remark = key(title.split(['[', ']', '(', ')']).nth(1).unwrap_or_default());
    is_listed(REMARKS, &remark)
        || (role.names_person() && !matches!(role, Role::User | Role::Login))
}

fn look_up(title: &str) -> Option<(Role, Rank)> {
    let key = key(title);
    let find = |table: &[(Role, &str)], key: &str| {
        table.iter().find(|(_, titles)| is_listed(titles, key)).map(|(role, _)| *role)
    };
    if let Some(role) = find(&PLAIN, &key) {
        if title.chars().all(|c| c.is_alphabetic() || " _-:*".contains(c)) {
            return Some((role, Rank::Plain));
        }
        // "Account #" may be a number.
        return Some((if role == Role::User { Role::Login } else { role }, Rank::Further));
    }
    let qualified = |qualifier: &str| {
        let rest = key.strip_prefix(qualifier)?;
        match find(&PLAIN, rest).or_else(|| find(&FURTHER, rest))? {
            // "Company name" and "isMember" name nobody.
            Role::Name if !is_listed("employee member staff legal", qualifier) => None,
            Role::User if qualifier == "is" => None,
            Role::User => Some(Role::Login),
            role => Some(role),
        }
    };
    let blocks = BLOCK_STEMS.iter().all(|stems| stems.split(' ').any(|stem| key.contains(stem)));
    let role = find(&FURTHER, &key).or_else(|| QUALIFIERS.split(' ').find_map(qualified));
    Some((role.or(blocks.then_some(Role::Inactive))?, Rank::Further))
}
