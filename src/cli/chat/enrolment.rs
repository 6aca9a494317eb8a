//! Shows a new second factor to a person or a script, reads the code that confirms it, and shows
//! the recovery codes.

use rustchat_chat::text::printable;
use rustchat_cli_core::console::json::json_line;
use rustchat_cli_core::console::output::{deliver_lines, warn};
use rustchat_cli_core::console::prompt::{ask, ask_line};
use rustchat_cli_core::console::qr_code::qr_code;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_wire::message::FactorOffer;
use serde_json::json;
use std::io::{self, IsTerminal, Write};

/// Characters of the key between two spaces.
const KEY_GROUP: usize = 4;

/// The audience for the secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reader {
    /// A person at the terminal, while standard input and output may carry messages.
    Terminal,
    /// The user who runs `factor setup`, on standard input and output.
    Text,
    Json,
}

/// An enrolment from the offer to the recovery codes.
pub(super) struct Enrolment {
    offer: FactorOffer,
    reader: Reader,
    /// A code may have been sent, and the outcome is not known.
    is_pending: bool,
}

impl Enrolment {
    /// Shows the key and its QR code.
    pub(super) fn begin(offer: FactorOffer, reader: Reader) -> Result<Self, Failure> {
        let text = if reader == Reader::Json {
            json_line(json!({ "secret": offer.secret, "uri": offer.uri }))?
        } else {
            // The QR code comes last, since it fills a small terminal.
            format!(
                "Scan the QR code with an authenticator app, or type the key into it.\nKey: {}\n{}",
                in_groups(&offer.secret),
                qr_code(&offer.uri)
            )
        };
        show(reader, &text)?;
        Ok(Self { offer, reader, is_pending: false })
    }

    pub(super) const fn offer(&self) -> &FactorOffer {
        &self.offer
    }

    /// Reads a code of the new factor, which the caller then sends.
    pub(super) async fn read_code(&mut self) -> Result<String, Failure> {
        let code = if self.reader == Reader::Terminal || io::stdin().is_terminal() {
            ask("Code from the app: ".to_owned()).await?
        } else {
            ask_line(String::new()).await?.unwrap_or_default()
        };
        if code.trim().is_empty() {
            return Err(Failure::text(Kind::Auth, "no code was given: nothing was changed"));
        }
        self.is_pending = true;
        Ok(code)
    }

    /// Records that the cluster has not stored the factor.
    pub(super) const fn on_rejected(&mut self) {
        self.is_pending = false;
    }

    /// Shows the recovery codes of the factor that the cluster has stored.
    pub(super) fn finish(mut self) -> Result<(), Failure> {
        let codes = &self.offer.recovery_codes;
        let text = if self.reader == Reader::Json {
            json_line(json!({ "recovery_codes": codes }))?
        } else {
            format!(
                "The second factor is on. If you lose your phone, each of these recovery codes\n\
                 works once in place of a code. They are shown only now: store them safely,\n\
                 and not on this machine.\n\n    {}\n\n\
                 Your devices stay logged in. From now on, your password alone is not enough:\n\
                 IRC clients need a token (`rustchat irc add`), and scripts need a state\n\
                 directory that has logged in once with --code, or a bot's token.",
                codes.join("\n    ")
            )
        };
        show(self.reader, &text)?;
        self.is_pending = false;
        Ok(())
    }
}

impl Drop for Enrolment {
    /// A timeout or a signal must not leave the user with a factor that they do not know of.
    fn drop(&mut self) {
        if self.is_pending {
            warn(
                "the second factor may be on: keep it in your app. If `rustchat factor` says that \
                 it is, run `rustchat factor setup` again to get recovery codes",
            );
        }
    }
}

fn show(reader: Reader, text: &str) -> io::Result<()> {
    if reader != Reader::Terminal {
        return deliver_lines(text);
    }
    text.lines().try_for_each(|line| writeln!(io::stderr().lock(), "{}", printable(line)))
}

fn in_groups(key: &str) -> String {
    let characters: Vec<char> = key.chars().collect();
    characters.chunks(KEY_GROUP).map(String::from_iter).collect::<Vec<_>>().join(" ")
}
