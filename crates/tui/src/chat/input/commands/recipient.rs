//! Finds the recipient of `/msg`, who may be named by login or by full name.

use crate::chat::model::Model;
use crate::chat::model::commands::words;
use crate::chat::text::names::fold;

/// Splits the arguments into a login or room, and the message. The longest leading words that are
/// somebody's full name take priority. Fails if more than one user may be meant.
pub(super) fn split<'a>(
    model: &Model,
    first: &str,
    rest: &'a str,
) -> Result<(String, &'a str), String> {
    // As in a mention, `@Max Li` is a displayed name, and `@max` is a login.
    let first =
        first.strip_prefix('@').filter(|it| it.starts_with(char::is_uppercase)).unwrap_or(first);
    // Nobody may capture the messages to `ann@east` by taking that as their full name.
    if first.starts_with('#') || first.contains('@') {
        return Ok((first.to_owned(), rest));
    }
    let login = first.to_lowercase();
    let looks_like_full_name = [first, rest].iter().all(|it| it.starts_with(char::is_uppercase));
    if looks_like_full_name && !model.people.is_known() && !model.ready() {
        return Err(format!(
            "Not sent: full names need a server. For the login, write /msg @{login}"
        ));
    }
    let named =
        model.people.all().filter_map(|it| Some((it, after_name(&it.full_name, first, rest)?)));
    let mut named: Vec<_> = named.collect();
    // A word that cannot be a login may be one word of a full name.
    if named.is_empty() && !first.is_ascii() {
        let has_word = |name: &str| name.split_whitespace().any(|word| fold(word) == fold(first));
        named.extend(model.people.all().filter(|it| has_word(&it.full_name)).map(|it| (it, rest)));
    }
    let Some(text) = named.iter().map(|(_, text)| *text).min_by_key(|text| text.len()) else {
        return Ok((first.to_owned(), rest));
    };
    let longest = named.iter().filter(|(_, other)| other.len() == text.len());
    let mut meant: Vec<_> = longest.map(|(person, _)| *person).collect();
    if meant.iter().all(|person| person.name != login) {
        meant.extend(model.people.all().find(|person| person.name == login));
    }
    if let [person] = meant[..] {
        return Ok((person.name.clone(), text));
    }
    let choices = meant.iter().map(|person| match person.full_name.as_str() {
        "" => format!("/msg @{}", person.name),
        full_name => format!("/msg @{} for {full_name}", person.name),
    });
    Err(format!(
        "Not sent: the name is ambiguous. Write {}",
        choices.collect::<Vec<_>>().join(", or ")
    ))
}

/// The text after a full name, if the words begin with that name.
fn after_name<'a>(full_name: &str, first: &str, rest: &'a str) -> Option<&'a str> {
    let mut parts = full_name.split_whitespace().map(fold);
    parts.next().filter(|part| *part == fold(first))?;
    parts.try_fold(rest, |rest, part| {
        let (word, rest) = words(rest);
        (fold(word) == part).then_some(rest)
    })
}
