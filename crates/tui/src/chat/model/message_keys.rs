//! The letters that act on a selected message.

/// An action on the selected message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageVerb {
    Copy,
    CopyLink,
    Open,
    View,
    Save,
    Reply,
    Edit,
    Delete,
    React,
    Thread,
    Pin,
    Inspect,
    Retry,
    Discard,
    Help,
}

pub(crate) struct MessageKey {
    pub key: char,
    pub help: &'static str,
    pub verb: MessageVerb,
}

const fn key(key: char, help: &'static str, verb: MessageVerb) -> MessageKey {
    MessageKey { key, help, verb }
}

/// The keys for the selected message, in the order of the help.
pub(crate) const MESSAGE_KEYS: &[MessageKey] = &[
    key('y', "copy the text as it was written", MessageVerb::Copy),
    key('u', "copy the link; again: the next link", MessageVerb::CopyLink),
    key('o', "open the link in the browser, or the file on the desktop", MessageVerb::Open),
    key('v', "show its file", MessageVerb::View),
    key('s', "save its file in Downloads", MessageVerb::Save),
    key('r', "answer it with what you write next", MessageVerb::Reply),
    key('e', "edit it, if it is yours", MessageVerb::Edit),
    key('d', "delete it for everybody; Enter confirms", MessageVerb::Delete),
    key('+', "add or remove a reaction, such as :thumbsup:", MessageVerb::React),
    key('t', "show it with all its replies", MessageVerb::Thread),
    // Not a letter, so that no slowly typed word pins it.
    key('^', "pin it, or unpin it", MessageVerb::Pin),
    key('i', "its ID, its place in the log, and which servers have it", MessageVerb::Inspect),
    key('R', "send it again, if it failed", MessageVerb::Retry),
    key('x', "discard it, if it failed or still waits; Enter confirms", MessageVerb::Discard),
    key('?', "this help", MessageVerb::Help),
];
