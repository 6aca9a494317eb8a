//! Rewrites the styles of other chats as rustchat's: emoji, bold text and mentions of everybody.

use rustchat_chat::limits;
use rustchat_chat::text::markup;
use rustchat_chat::text::mentions;

/// Replaces names such as `:fire:`.
pub(super) fn with_emoji(text: &str) -> String {
    outside_code(text, replace_emoji)
}

/// Slack's `*bold*` would be italic in Markdown.
pub(super) fn with_slack_bold(text: &str) -> String {
    outside_code(text, |prose| prose.split_inclusive('\n').map(double_stars).collect())
}

/// Makes `@all` and its synonyms ordinary words. A hook may mention everybody, but the author of a
/// commit or a comment that it quotes may not.
pub(super) fn without_mention_of_all(text: &str) -> String {
    // The rest is cut from the post, and each mention costs memory.
    let shown = &text[..text.floor_char_boundary(limits::ENTRY_BYTES)];
    let mut plain = String::new();
    let mut copied = 0;
    for mention in mentions::find(shown).iter().filter(|mention| mention.is_for_all()) {
        plain.extend([&text[copied..mention.range.start], "＠"]);
        copied = mention.range.start + 1;
    }
    plain + &text[copied..]
}

pub(super) fn emoji(name: &str) -> Option<&'static str> {
    // Slack's name for `green_circle` is `large_green_circle`.
    let found = emojis::get_by_shortcode(name);
    Some(found.or_else(|| emojis::get_by_shortcode(name.strip_prefix("large_")?))?.as_str())
}

/// A text that is longer than a message is a log, and stays as it is.
fn outside_code(text: &str, rewrite: impl Fn(&str) -> String) -> String {
    if text.len() > limits::BODY_BYTES {
        return text.to_owned();
    }
    let mut rewritten = String::new();
    let mut copied = 0;
    for code in markup::code(text) {
        rewritten += &rewrite(&text[copied..code.whole.start]);
        copied = code.whole.end;
        rewritten += &text[code.whole];
    }
    rewritten + &rewrite(&text[copied..])
}

/// A name counts only as a word of its own, so that `10:100:15` and `fe80::a:1` stay.
fn replace_emoji(mut rest: &str) -> String {
    let is_in_word = |c: char| c.is_alphanumeric() || c == '/';
    let mut replaced = String::new();
    while let Some((before, after)) = rest.split_once(':') {
        replaced += before;
        rest = after;
        if !replaced.ends_with(|c| is_in_word(c) || c == ':')
            && let Some((name, after)) = after.split_once(':')
            && !after.starts_with(is_in_word)
            && let Some(emoji) = emoji(name)
        {
            replaced += emoji;
            rest = after;
        } else {
            replaced.push(':');
        }
    }
    replaced + rest
}

/// Only stars around words count, so that `rm *.tmp build/*` stays.
fn double_stars(line: &str) -> String {
    let mut doubled = String::new();
    let mut copied = 0;
    let mut opening = None;
    for (at, _) in line.match_indices('*') {
        let before = line[..at].chars().next_back().unwrap_or(' ');
        let after = line[at + 1..].chars().next().unwrap_or(' ');
        let closes =
            !" /*".contains(before) && (after.is_whitespace() || ").,:;!?".contains(after));
        let opens = " (>".contains(before) && !after.is_whitespace() && !"./*".contains(after);
        match opening.take() {
            Some(start) if closes => {
                doubled.extend([&line[copied..start], "*", &line[start..at], "*"]);
                copied = at;
            }
            _ if opens => opening = Some(at),
            _ => {}
        }
    }
    doubled + &line[copied..]
}
