//! The IRCv3 capabilities that a client can turn on.

use rustchat_chat::limits;

/// Maximum number of lines in a message that is sent as a batch.
pub(super) const MULTILINE_LINES: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cap {
    AccountTag,
    AwayNotify,
    Batch,
    Notify,
    Registration,
    History,
    EventPlayback,
    Redaction,
    Multiline,
    DraftNoImplicitNames,
    ReadMarker,
    Echo,
    ExtendedJoin,
    ExtendedMonitor,
    InviteNotify,
    Labels,
    Tags,
    MultiPrefix,
    NoImplicitNames,
    Sasl,
    Time,
    SetName,
    StandardReplies,
    HostsInNames,
    WebPush,
    SojuWebPush,
}

impl Cap {
    /// Apps request push by its draft's name or by soju's.
    const PUSH: [Self; 2] = [Self::WebPush, Self::SojuWebPush];
}

const ALL: [(Cap, &str); 26] = [
    (Cap::AccountTag, "account-tag"),
    (Cap::AwayNotify, "away-notify"),
    (Cap::Batch, "batch"),
    (Cap::Notify, "cap-notify"),
    (Cap::Registration, "draft/account-registration"),
    (Cap::History, "draft/chathistory"),
    (Cap::EventPlayback, "draft/event-playback"),
    (Cap::Redaction, "draft/message-redaction"),
    (Cap::Multiline, "draft/multiline"),
    (Cap::DraftNoImplicitNames, "draft/no-implicit-names"),
    (Cap::ReadMarker, "draft/read-marker"),
    (Cap::WebPush, "draft/webpush"),
    (Cap::Echo, "echo-message"),
    (Cap::ExtendedJoin, "extended-join"),
    (Cap::ExtendedMonitor, "extended-monitor"),
    (Cap::InviteNotify, "invite-notify"),
    (Cap::Labels, "labeled-response"),
    (Cap::Tags, "message-tags"),
    (Cap::MultiPrefix, "multi-prefix"),
    (Cap::NoImplicitNames, "no-implicit-names"),
    (Cap::Sasl, "sasl"),
    (Cap::Time, "server-time"),
    (Cap::SetName, "setname"),
    (Cap::SojuWebPush, "soju.im/webpush"),
    (Cap::StandardReplies, "standard-replies"),
    (Cap::HostsInNames, "userhost-in-names"),
];

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Capabilities(u32);

impl Capabilities {
    pub(super) const fn has(self, cap: Cap) -> bool {
        self.0 & (1 << cap as u32) != 0
    }

    pub(super) fn has_push(self) -> bool {
        Cap::PUSH.into_iter().any(|cap| self.has(cap))
    }

    /// Removes and returns the push capabilities.
    pub(super) fn take_push(&mut self) -> Self {
        let taken = self.0 & Cap::PUSH.into_iter().fold(0, |bits, cap| bits | (1 << cap as u32));
        self.0 &= !taken;
        Self(taken)
    }

    /// The set after a `CAP REQ`; `None` if it names an unknown capability.
    pub(super) fn requested(self, list: &str) -> Option<Self> {
        list.split_ascii_whitespace().try_fold(self, |Self(bits), word| {
            let name = word.strip_prefix('-').unwrap_or(word);
            let bit = 1 << ALL.iter().find(|(_, known)| *known == name)?.0 as u32;
            Some(Self(if name == word { bits | bit } else { bits & !bit }))
        })
    }

    pub(super) fn names(self) -> String {
        let names = ALL.iter().filter(|(cap, _)| self.has(*cap)).map(|(_, name)| *name);
        names.collect::<Vec<_>>().join(" ")
    }

    /// The list for `CAP LS`. Without values it fits into one line, as version 301 requires.
    pub(super) fn offered(with_values: bool, with_push: bool) -> String {
        let offered = ALL.into_iter().filter(|(cap, _)| with_push || !Cap::PUSH.contains(cap));
        let words = offered.map(|(cap, name)| match cap {
            Cap::Sasl if with_values => format!("{name}=PLAIN"),
            Cap::Registration if with_values => format!("{name}=before-connect"),
            Cap::Multiline if with_values => {
                format!("{name}=max-bytes={},max-lines={MULTILINE_LINES}", limits::BODY_BYTES)
            }
            _ => name.to_owned(),
        });
        words.collect::<Vec<_>>().join(" ")
    }
}
