//! The clipboard of the terminal, which also works over SSH.

use crate::terminal::through_tmux;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustchat_chat::text::colours;

/// Removes control characters, which could take effect where the text is pasted. Tabs and line
/// breaks stay, except trailing line breaks, which would make a shell run the line.
pub(crate) fn clean(text: &str) -> String {
    let text = colours::strip(text).replace("\r\n", "\n").replace('\r', "\n");
    let visible = text.trim_end_matches('\n').chars();
    visible.filter(|c| !c.is_control() || matches!(c, '\n' | '\t')).collect()
}

/// The escape sequence that copies the text (OSC 52). tmux accepts the plain sequence if its
/// `set-clipboard` is `on`, and passes on the wrapped one if `allow-passthrough` is `on`.
pub(crate) fn command(text: &str, in_tmux: bool) -> String {
    let copy = format!("\x1b]52;c;{}\x07", STANDARD.encode(text));
    let wrapped = through_tmux(&copy);
    if in_tmux { copy + &wrapped } else { copy }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_testing::hostile;

    #[test]
    fn a_terminal_gets_exactly_these_bytes() {
        assert_eq!(command("héllo", false), "\x1b]52;c;aMOpbGxv\x07");
        let in_tmux = "\x1b]52;c;aGk=\x07\x1bPtmux;\x1b\x1b]52;c;aGk=\x07\x1b\\";
        assert_eq!(command("hi", true), in_tmux);
    }

    #[test]
    fn copied_text_has_no_control_sequences() {
        assert_eq!(clean("a\r\n\tb\rc\n\n"), "a\n\tb\nc");
        assert_eq!(clean("rm\x1b[201~ x\u{9b}\u{7f}\0"), "rm[201~ x");
        for (name, text) in hostile::texts() {
            let clean = clean(&text);
            let acts = clean.chars().find(|c| c.is_control() && !matches!(c, '\n' | '\t'));
            assert_eq!(acts, None, "{name}");
            let visible = |text: &str| text.chars().filter(|c| !c.is_control()).collect::<String>();
            assert_eq!(
                visible(&clean),
                visible(&colours::strip(&text)),
                "{name}: nothing else is lost"
            );
        }
    }
}
