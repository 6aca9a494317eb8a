//! The bot's commands, and the steps that it suggests. No I/O.

use rustchat_chat::messages::{Body, BodyKind};

pub(super) const HELP: &str = "\
`!kill`     kill the leader with SIGKILL
`!restart`  restart the stopped servers
`!status`   show roles, terms and log indexes
`!page`     get an urgent message
`!web`      show a login link for the web UI";

/// What a user's message asks of the bot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Input {
    /// An ordinary message.
    Chat,
    Kill,
    Restart,
    Status,
    Page,
    Web,
    Help,
    UnknownCommand,
}

impl Input {
    /// Returns `None` for edits, reactions and deletions. A command must be the whole message, apart
    /// from mentions. It may lack the `!`, or have the backticks that the bot's hints show.
    pub(super) fn parse(body: &Body) -> Option<Self> {
        if body.kind != BodyKind::Text {
            return None;
        }
        let text = String::from_utf8_lossy(body.data()).to_lowercase().replace('`', "");
        let words: Vec<_> = text.split_whitespace().filter(|word| !word.starts_with('@')).collect();
        let text = words.join(" ");
        Some(match text.strip_prefix('!').unwrap_or(&text).trim_start() {
            "kill" => Self::Kill,
            "restart" => Self::Restart,
            "status" => Self::Status,
            "page" => Self::Page,
            "web" => Self::Web,
            "help" => Self::Help,
            _ if text.starts_with('!') => Self::UnknownCommand,
            _ => Self::Chat,
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    SendMessage,
    KillLeader,
    KeepChatting,
    LoseMajority,
    Acknowledge,
}

/// The steps that remain. Users can run any command at any time, and so take steps out of order.
pub(super) struct Tour(Vec<Step>);

impl Tour {
    pub(super) fn new() -> Self {
        use Step::{Acknowledge, KeepChatting, KillLeader, LoseMajority, SendMessage};
        Self(vec![SendMessage, KillLeader, KeepChatting, LoseMajority, Acknowledge])
    }

    pub(super) fn complete(&mut self, step: Step) {
        // Every command is a message too, and so completes the first step.
        let is_implied = |other: Step| match other {
            Step::SendMessage => true,
            Step::KeepChatting => step == Step::LoseMajority,
            _ => false,
        };
        self.0.retain(|&other| other != step && !is_implied(other));
    }

    /// Records an ordinary message. Returns whether the tour was waiting for one.
    pub(super) fn on_chat(&mut self) -> bool {
        let is_awaited = matches!(self.0.first(), Some(Step::SendMessage | Step::KeepChatting));
        if is_awaited {
            self.0.remove(0);
        }
        is_awaited
    }

    pub(super) const fn is_finished(&self) -> bool {
        self.0.is_empty()
    }

    /// The next step, in at most two lines that fit a terminal of 80 columns.
    pub(super) fn hint(&self, are_all_running: bool) -> &'static str {
        match self.0.first() {
            Some(Step::SendMessage) => {
                "This incident is sample data. The 3 servers are real.\n\
                 Next: type a message and press Enter."
            }
            Some(Step::KillLeader) if are_all_running => {
                "Raft replicates every message across the servers.\n\
                 Next: type `!kill` to kill the Raft leader."
            }
            Some(Step::KillLeader) => "Next: type `!restart` to bring all servers back.",
            Some(Step::KeepChatting) => "Next: send another message. The chat still works.",
            Some(Step::LoseMajority) if are_all_running => {
                "Next: type `!kill` twice to lose the majority."
            }
            Some(Step::LoseMajority) => {
                "Two of three servers are still a majority.\n\
                 Next: type `!kill` to kill a second server."
            }
            Some(Step::Acknowledge) => "Next: type `!page` to get an urgent message.",
            None => {
                "The tour is over. `!help` lists all commands.\n\
                     To end the demo, type `/quit` in its terminal."
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_message_is_a_command() {
        for (text, expected) in [
            ("!kill", Input::Kill),
            (" `!KILL` ", Input::Kill),
            ("@guide restart", Input::Restart),
            ("do not !kill it", Input::Chat),
            ("kill the deploy", Input::Chat),
            ("!kill 2", Input::UnknownCommand),
            ("!kil", Input::UnknownCommand),
        ] {
            assert_eq!(Input::parse(&Body::text(text)), Some(expected), "{text}");
        }
        assert_eq!(Input::parse(&Body::new(BodyKind::Edit, "!kill", None)), None);
    }

    #[test]
    fn every_hint_fits_two_lines_beside_the_sidebar() {
        let steps = Tour::new().0;
        for done in 0..=steps.len() {
            let tour = Tour(steps[done..].to_vec());
            for hint in [tour.hint(true), tour.hint(false)] {
                assert!(hint.lines().count() <= 2, "{hint}");
                assert!(hint.lines().all(|line| line.chars().count() <= 54), "{hint}");
            }
        }
    }

    #[test]
    fn steps_taken_early_are_not_suggested_again() {
        let mut tour = Tour::new();
        tour.complete(Step::Acknowledge);
        assert!(tour.hint(true).contains("kill the Raft leader"));
        assert!(!tour.on_chat());
        tour.complete(Step::KillLeader);
        assert!(!tour.is_finished());
        tour.complete(Step::LoseMajority);
        assert!(tour.is_finished());
    }
}
