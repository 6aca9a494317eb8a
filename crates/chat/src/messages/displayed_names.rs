//! Finds the mentions in a text, including those by a displayed name (`@Jürgen`, `@Max Li`) and
//! those with full-width characters (`＠jurgen`).
//!
//! This depends on Unicode's tables, which can differ between builds. So it runs once, on the server
//! that receives the message, and never in apply.

use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::messages::{MentionOutcome, MentionSpan};
use crate::name::{ALL, UserName};
use crate::push::Urgency;
use crate::search::fold::fold_char;
use crate::state::State;
use crate::text::mentions::{self, Mention, is_letter};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

const WIDE_AT: char = '＠';
/// No full name and no `login@cluster` has more characters.
const LONGEST_NAME: usize = 80;
/// A text has space for one resolved login per this many bytes, and for a few more, so that its
/// metadata stays in proportion to it.
const BYTES_PER_LOGIN: usize = 8;

/// Resolves the mentions in the texts of one request.
pub struct NameResolver<'a> {
    state: &'a State,
    /// The local users by their folded logins, full names and the words of those.
    directory: OnceCell<BTreeMap<String, BTreeSet<UserId>>>,
}

/// A name at the start of a text.
struct Found {
    bytes: usize,
    users: BTreeSet<UserId>,
    has_space: bool,
}

impl<'a> NameResolver<'a> {
    pub const fn new(state: &'a State) -> Self {
        Self { state, directory: OnceCell::new() }
    }

    /// The mentions in a text, in order. Apply settles those that are `Notified` here.
    pub fn spans(&self, conversation: Option<ConversationId>, whole: &str) -> Vec<MentionSpan> {
        let text = Urgency::split(whole).1;
        let offset = whole.len() - text.len();
        let mut logins_left = limits::METADATA_ITEMS + whole.len() / BYTES_PER_LOGIN;
        let mut spans: Vec<MentionSpan> = Vec::new();
        for at in starts(text) {
            if spans.len() == limits::MENTION_SPANS {
                break;
            }
            let is_free = spans.last().is_none_or(|last| last.range.end <= offset + at);
            let rest = text.get(at..).filter(|_| is_free);
            let Some(mut span) = rest.and_then(|rest| self.span(conversation, rest)) else {
                continue;
            };
            span.range = offset + at..offset + at + span.range.end;
            if span.name.is_some() && logins_left == 0 {
                span = MentionSpan { name: None, outcome: MentionOutcome::Ignored, ..span };
            }
            logins_left -= usize::from(span.name.is_some());
            spans.push(span);
        }
        spans
    }

    /// The mention at the start of a text.
    fn span(&self, conversation: Option<ConversationId>, text: &str) -> Option<MentionSpan> {
        let narrow: String = text.chars().take(LONGEST_NAME).map(narrowed).collect();
        let by_login = mentions::find(&narrow).into_iter().find(|it| it.range.start == 0);
        let by_login = by_login.and_then(|mention| self.login_span(text, &narrow, &mention));
        let Some(name) = text.strip_prefix(['@', WIDE_AT]) else { return by_login };
        // Completion inserts a login, which is in lower case. Nobody may capture such a mention by
        // taking the full name "ben please".
        if by_login.is_some() && !name.starts_with(char::is_uppercase) {
            return by_login;
        }
        let sign_bytes = text.len() - name.len();
        match self.displayed(name) {
            Some(found) if by_login.is_none() || found.has_space => {
                let name = self.meant(conversation, &found.users);
                let outcome = if name.is_some() {
                    MentionOutcome::Notified
                } else {
                    MentionOutcome::Ambiguous
                };
                Some(MentionSpan { range: 0..sign_bytes + found.bytes, name, outcome })
            }
            _ if by_login.is_some() => by_login,
            // `@5pm` is no name.
            _ => name.starts_with(char::is_alphabetic).then(|| MentionSpan {
                range: 0..sign_bytes + word_bytes(name),
                name: None,
                outcome: MentionOutcome::Unknown,
            }),
        }
    }

    /// The span of a mention in `narrow`, if it names a user, a team, everybody or another cluster.
    fn login_span(&self, text: &str, narrow: &str, mention: &Mention<'_>) -> Option<MentionSpan> {
        let written = narrow.get(mention.range.clone())?.trim_start_matches('@');
        let is_known = |name: &UserName| {
            self.state.user_named(name).is_some()
                || self.state.team(name.as_str()).is_some()
                || (mention.has_sign && ALL.contains(&name.as_str()))
        };
        // A `.`, `-` or `_` at the end may belong to the name or to the sentence.
        let mut logins =
            [written, mention.word].into_iter().filter_map(|it| UserName::fold(it).ok());
        let (login, chars) = if written.contains('@') {
            (None, mention.range.end)
        } else {
            let login = logins.find(is_known)?;
            let chars = usize::from(mention.has_sign) + login.as_str().len();
            (Some(login), chars)
        };
        let bytes = text.chars().take(chars).map(char::len_utf8).sum();
        let is_wide = bytes != chars;
        // A login cannot stand for a user of another cluster.
        let outcome = match is_wide && login.is_none() {
            true => MentionOutcome::Unknown,
            false => MentionOutcome::Notified,
        };
        Some(MentionSpan { range: 0..bytes, name: login.filter(|_| is_wide), outcome })
    }

    /// The longest displayed name at the start of a text.
    fn displayed(&self, text: &str) -> Option<Found> {
        let directory = self.directory.get_or_init(|| self.build_directory());
        let mut folded = String::new();
        let mut has_space = false;
        let mut longest = None;
        for (at, c) in text.char_indices().take(LONGEST_NAME).take_while(|(_, c)| *c != '\n') {
            if c.is_whitespace() {
                has_space = true;
                continue;
            }
            fold_char(c, &mut folded);
            let bytes = at + c.len_utf8();
            // `@Jean-Luc` is not Jean.
            let next = text[bytes..].trim_start_matches(['.', '-', '_']);
            let ends_word = !is_spaced_script(c) || !next.starts_with(is_spaced_script);
            if ends_word && let Some(users) = directory.get(&folded) {
                longest = Some(Found { bytes, users: users.clone(), has_space });
            }
        }
        longest
    }

    fn build_directory(&self) -> BTreeMap<String, BTreeSet<UserId>> {
        let mut directory = BTreeMap::<_, BTreeSet<_>>::new();
        for user in self.state.names.values().filter_map(|id| self.state.user(*id)) {
            let full_name = user.profile.full_name.as_str();
            for name in full_name.split_whitespace().chain([full_name, user.name.as_str()]) {
                let mut folded = String::new();
                name.chars().filter(|c| !c.is_whitespace()).for_each(|c| fold_char(c, &mut folded));
                directory.entry(folded).or_default().insert(user.id);
            }
        }
        directory.remove("");
        directory
    }

    /// The login of the only one of these users, or of the only one who is in the conversation.
    fn meant(&self, id: Option<ConversationId>, users: &BTreeSet<UserId>) -> Option<UserName> {
        let is_in = |user: &&UserId| id.is_some_and(|id| self.state.visibility(**user, id).is_ok());
        let mut candidates: Vec<&UserId> = users.iter().filter(is_in).collect();
        if candidates.is_empty() {
            candidates.extend(users);
        }
        let [only] = candidates[..] else { return None };
        Some(self.state.user(*only)?.name.clone())
    }
}

/// The offsets at which a mention may begin. The released rule finds them, and so skips code, links
/// and addresses, in a copy of the text in which names are ASCII. The copy keeps all offsets.
fn starts(text: &str) -> Vec<usize> {
    let mut masked = String::with_capacity(text.len());
    let mut is_in_name = false;
    for c in text.chars() {
        let is_part = c.is_alphanumeric() || is_letter(c) || matches!(narrowed(c), '.' | '-' | '_');
        match c {
            WIDE_AT => masked.push_str("@xx"),
            _ if is_in_name && is_part && !c.is_ascii() => {
                masked.push_str(&"x".repeat(c.len_utf8()))
            }
            _ => masked.push(c),
        }
        is_in_name = narrowed(c) == '@' || (is_in_name && is_part);
    }
    // Only the original separates mentions that follow each other in a script without spaces.
    let found = mentions::find(text).into_iter().chain(mentions::find(&masked));
    let mut starts: Vec<usize> = found.map(|mention| mention.range.start).collect();
    starts.sort_unstable();
    starts.dedup();
    starts
}

/// The ASCII character for a full-width one.
fn narrowed(c: char) -> char {
    const WIDE_OFFSET: u32 = 0xfee0;
    let is_wide = ('！'..='～').contains(&c);
    char::from_u32(u32::from(c).wrapping_sub(WIDE_OFFSET)).filter(|_| is_wide).unwrap_or(c)
}

/// Whether this is a letter or digit of a script that puts spaces between words. Thai and the East
/// Asian scripts do not, and Korean attaches particles to names.
fn is_spaced_script(c: char) -> bool {
    let c = narrowed(c);
    (c.is_alphanumeric() || is_letter(c)) && c < '\u{2e80}' && !('\u{e00}'..='\u{eff}').contains(&c)
}

/// The length of the word at the start of a text, without punctuation at its end.
fn word_bytes(text: &str) -> usize {
    let is_part = |c: char| c.is_alphanumeric() || is_letter(c) || "._-".contains(c);
    let chars = text.chars().take(LONGEST_NAME).take_while(|c| is_part(*c));
    text[..chars.map(char::len_utf8).sum()].trim_end_matches(['.', '-', '_']).len()
}
