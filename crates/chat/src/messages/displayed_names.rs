//! Finds the mentions in a text, including those by a displayed name (`@Jürgen`, `@Max Li`), those
//! with full-width characters (`＠jurgen`), and a list of names at its start (`ben, cho:`).
//!
//! This depends on Unicode's tables, which can differ between builds. So it runs once, on the server
//! that receives the message, and never in apply.

use crate::ids::{ConversationId, UserId};
use crate::limits;
use crate::messages::{MentionOutcome, MentionSpan, address};
use crate::name::{ALL, UserName};
use crate::push::Urgency;
use crate::search::fold::fold_char;
use crate::state::State;
use crate::text::mentions::{self, is_letter};
use std::cell::RefCell;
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
    /// By the first letter of the names. A request usually needs few of them.
    directories: RefCell<BTreeMap<char, Directory>>,
}

/// Local users by their folded logins, full names and the words of those.
type Directory = BTreeMap<String, BTreeSet<UserId>>;

/// A displayed name at the start of a text.
struct Found {
    bytes: usize,
    users: BTreeSet<UserId>,
    has_space: bool,
}

impl<'a> NameResolver<'a> {
    pub const fn new(state: &'a State) -> Self {
        Self { state, directories: RefCell::new(BTreeMap::new()) }
    }

    /// The mentions in a text, in order. Apply settles those that are `Notified` here.
    pub fn spans(&self, conversation: Option<ConversationId>, whole: &str) -> Vec<MentionSpan> {
        let text = Urgency::split(whole).1;
        let offset = whole.len() - text.len();
        let mut logins_left = limits::METADATA_ITEMS + whole.len() / BYTES_PER_LOGIN;
        let mut spans: Vec<MentionSpan> = Vec::new();
        let mut addressed = self.address_spans(conversation, text);
        let mut starts = starts(text);
        for start in addressed.keys() {
            starts.entry(*start).or_insert(false);
        }
        for (start, is_released) in starts {
            if spans.len() >= limits::MENTION_SPANS {
                break;
            }
            let Some(rest) = text.get(start..) else { continue };
            let addressed = addressed.remove(&start);
            let start = offset + start;
            if spans.last().is_some_and(|last| last.range.end > start) {
                continue;
            }
            let mut found = self.spans_at(conversation, rest, is_released);
            if found.is_empty() {
                found.extend(addressed);
            }
            for mut span in found {
                span.range = start + span.range.start..start + span.range.end;
                if span.name.is_some() && logins_left == 0 {
                    span = MentionSpan { name: None, outcome: MentionOutcome::Ignored, ..span };
                }
                logins_left -= usize::from(span.name.is_some());
                spans.push(span);
            }
        }
        spans.truncate(limits::MENTION_SPANS);
        spans
    }

    /// Resolves the mention at the start of a text. `is_released` says whether the released rule
    /// finds a mention there. A second span marks the rest of a full name that a login has shadowed.
    fn spans_at(
        &self,
        conversation: Option<ConversationId>,
        text: &str,
        is_released: bool,
    ) -> Vec<MentionSpan> {
        let by_login = self.login_span(text, is_released);
        let Some(name) = text.strip_prefix(['@', WIDE_AT]) else {
            return Vec::from_iter(by_login);
        };
        let sign_bytes = text.len() - name.len();
        // A login can lose only to a full name of several words.
        let by_name = self
            .displayed(name)
            .filter(|found| by_login.is_none() || found.has_space)
            .map(|found| self.name_span(conversation, sign_bytes + found.bytes, &found.users));
        match (by_login, by_name) {
            // Completion inserts a login, which is in lower case. Nobody may capture such a mention
            // by taking the full name "ben please", so the login wins, and the writer is warned.
            (Some(login), Some(full)) if !name.starts_with(char::is_uppercase) => {
                let shadowed = shadowed_span(text, &login, full);
                [login].into_iter().chain(shadowed).collect()
            }
            (_, Some(span)) | (Some(span), None) => vec![span],
            (None, None) if name.starts_with(char::is_alphabetic) => {
                let range = 0..sign_bytes + word_bytes(name);
                vec![MentionSpan { range, name: None, outcome: MentionOutcome::Unknown }]
            }
            // `@5pm` is no name.
            (None, None) => Vec::new(),
        }
    }

    /// Resolves a mention of a login, a team, everybody or a user of another cluster.
    fn login_span(&self, text: &str, is_released: bool) -> Option<MentionSpan> {
        let narrow: String = text.chars().take(LONGEST_NAME).map(narrowed).collect();
        let mention = mentions::find(&narrow).into_iter().find(|it| it.range.start == 0)?;
        let written = narrow.get(mention.range.clone())?.trim_start_matches('@');
        let is_known = |name: &UserName| {
            self.is_known(name) || (mention.has_sign && ALL.contains(&name.as_str()))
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
        let is_ascii = bytes == chars;
        let (name, outcome) = match login {
            // Apply finds this mention in the text.
            _ if is_released && is_ascii => (None, MentionOutcome::Notified),
            Some(login) => (Some(login), MentionOutcome::Notified),
            // A span's name cannot stand for a user of another cluster.
            None => (None, MentionOutcome::Unknown),
        };
        Some(MentionSpan { range: 0..bytes, name, outcome })
    }

    /// Resolves the names before a colon at the start of a message, as in `Max Li: hello` and
    /// `ben, cho: hello`. Each span is relative to its key.
    fn address_spans(
        &self,
        conversation: Option<ConversationId>,
        text: &str,
    ) -> BTreeMap<usize, MentionSpan> {
        let Some(head) = address::head(text) else { return BTreeMap::new() };
        // A full name may contain a separator, as `Li, Max` does.
        if let Some(span) = self.addressee_span(conversation, head) {
            return BTreeMap::from([(0, span)]);
        }
        let mut spans = BTreeMap::new();
        for (start, part) in address::parts(head).take(limits::MENTION_SPANS) {
            // A name with an `@` is found wherever it is.
            if part.strip_prefix(['@', WIDE_AT]).is_some_and(address::looks_like_name) {
                continue;
            }
            let span = match self.addressee_span(conversation, part) {
                Some(span) => span,
                None if address::looks_like_name(part) => MentionSpan {
                    range: 0..part.len(),
                    name: None,
                    outcome: MentionOutcome::Unknown,
                },
                // `ben, look at this: …` is a sentence.
                None => return BTreeMap::new(),
            };
            spans.insert(start, span);
        }
        // `input, output: …` is a label. Next to a user's name, an unknown one is probably misspelt.
        if spans.values().all(|span| span.outcome == MentionOutcome::Unknown) {
            spans.clear();
        }
        spans
    }

    /// Resolves a text that is exactly one login, team or displayed name.
    fn addressee_span(
        &self,
        conversation: Option<ConversationId>,
        name: &str,
    ) -> Option<MentionSpan> {
        let narrow: String = name.chars().take(LONGEST_NAME).map(narrowed).collect();
        if let Some(login) = UserName::fold(&narrow).ok().filter(|login| self.is_known(login)) {
            let outcome = MentionOutcome::Notified;
            return Some(MentionSpan { range: 0..name.len(), name: Some(login), outcome });
        }
        // `mark: done` is a label.
        if name.bytes().all(|byte| byte.is_ascii_lowercase()) {
            return None;
        }
        let found = self.displayed(name).filter(|found| found.bytes == name.len())?;
        Some(self.name_span(conversation, name.len(), &found.users))
    }

    /// Whether a user or a team has this name.
    fn is_known(&self, name: &UserName) -> bool {
        self.state.user_named(name).is_some() || self.state.team(name.as_str()).is_some()
    }

    fn name_span(
        &self,
        conversation: Option<ConversationId>,
        bytes: usize,
        users: &BTreeSet<UserId>,
    ) -> MentionSpan {
        let name = self.meant(conversation, users);
        let outcome =
            if name.is_some() { MentionOutcome::Notified } else { MentionOutcome::Ambiguous };
        MentionSpan { range: 0..bytes, name, outcome }
    }

    /// The longest displayed name at the start of a text.
    fn displayed(&self, text: &str) -> Option<Found> {
        let initial = folded_initial(text, &mut String::new())?;
        let mut directories = self.directories.borrow_mut();
        let directory = directories.entry(initial).or_insert_with(|| self.build_directory(initial));
        let mut folded = String::new();
        let mut longest = None;
        for (at, c) in text.char_indices().take(LONGEST_NAME).take_while(|(_, c)| *c != '\n') {
            if c.is_whitespace() {
                folded.truncate(folded.trim_end().len());
                folded.push(' ');
                continue;
            }
            fold_char(c, &mut folded);
            let bytes = at + c.len_utf8();
            // `@Jean-Luc` is not Jean.
            let next = text[bytes..].trim_start_matches(['.', '-', '_']);
            let ends_word = !is_spaced_script(c) || !next.starts_with(is_spaced_script);
            if ends_word && let Some(users) = directory.get(&folded) {
                let has_space = folded.contains(' ');
                longest = Some(Found { bytes, users: users.clone(), has_space });
            }
        }
        longest
    }

    fn build_directory(&self, initial: char) -> Directory {
        let mut directory = Directory::new();
        let mut buffer = String::new();
        for user in self.state.names.values().filter_map(|id| self.state.user(*id)) {
            let words = user.profile.full_name.split_whitespace();
            let mut names = words.clone().chain([user.name.as_str()]);
            if !names.any(|name| folded_initial(name, &mut buffer) == Some(initial)) {
                continue;
            }
            let words = Vec::from_iter(words.map(folded));
            // Names in scripts without spaces are written both ways.
            let whole = [words.join(" "), words.concat(), folded(user.name.as_str())];
            for name in words.into_iter().chain(whole) {
                directory.entry(name).or_default().insert(user.id);
            }
        }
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

/// Whether a server might find a mention in this text. Only the servers know all names.
pub fn may_mention(text: &str) -> bool {
    !starts(text).is_empty() || address::head(text).is_some()
}

/// The span for the words of a full name that follow a login, unless both name the same user.
fn shadowed_span(text: &str, login: &MentionSpan, full_name: MentionSpan) -> Option<MentionSpan> {
    let is_same_user = full_name.login(text).eq_ignore_ascii_case(login.login(text));
    let rest = text.get(login.range.end..full_name.range.end)?.trim_start();
    let range = full_name.range.end - rest.len()..full_name.range.end;
    (!is_same_user).then_some(MentionSpan { range, outcome: MentionOutcome::Shadowed, ..full_name })
}

/// The offsets at which a mention may begin, each with whether the released rule finds one there.
///
/// That rule also finds the others, and so skips code, links and addresses, in a copy of the text in
/// which names are ASCII. The copy keeps all offsets.
fn starts(text: &str) -> BTreeMap<usize, bool> {
    let mut masked = String::with_capacity(text.len());
    let mut is_in_name = false;
    let mut is_in_word = false;
    for c in text.chars() {
        let is_part = c.is_alphanumeric() || is_letter(c) || matches!(narrowed(c), '.' | '-' | '_');
        // The underscores of `_@ben_` are emphasis. Those of `ann_@example.org` are not.
        let is_emphasis = c == '_' && !is_in_word && !is_in_name;
        match c {
            WIDE_AT => masked.push_str("@xx"),
            _ if is_emphasis => masked.push('*'),
            _ if is_in_name && is_part && !c.is_ascii() => {
                masked.push_str(&"x".repeat(c.len_utf8()))
            }
            _ => masked.push(c),
        }
        is_in_name = narrowed(c) == '@' || (is_in_name && is_part);
        is_in_word = is_part && !is_emphasis;
    }
    let mut starts = BTreeMap::new();
    starts.extend(mentions::find(&masked).iter().map(|mention| (mention.range.start, false)));
    // Only the original separates mentions that follow each other in a script without spaces.
    starts.extend(mentions::find(text).iter().map(|mention| (mention.range.start, true)));
    starts
}

fn folded(name: &str) -> String {
    let mut folded = String::new();
    name.chars().for_each(|c| fold_char(c, &mut folded));
    folded
}

fn folded_initial(name: &str, buffer: &mut String) -> Option<char> {
    buffer.clear();
    fold_char(name.chars().next()?, buffer);
    buffer.chars().next()
}

/// The ASCII character for a full-width one.
fn narrowed(c: char) -> char {
    const WIDE_OFFSET: u32 = 0xfee0;
    match c {
        '！'..='～' => char::from_u32(u32::from(c) - WIDE_OFFSET).unwrap_or(c),
        _ => c,
    }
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
