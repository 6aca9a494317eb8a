//! The tables of slash commands and of the keys for a selected message. They serve to find,
//! complete and explain them.

/// What a slash command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Msg,
    Switch,
    Unread,
    Older,
    MarkUnread,
    Read,
    Mentions,
    Thread,
    Pin,
    Unpin,
    Pins,
    MentionAll,
    Close,
    Me,
    People,
    Whois,
    Name,
    Away,
    Join,
    Leave,
    Rooms,
    Create,
    Who,
    Notify,
    Mute,
    Topic,
    Invite,
    Kick,
    Ban,
    Unban,
    Role,
    Search,
    Export,
    Upload,
    View,
    Save,
    Queue,
    Reply,
    Edit,
    Delete,
    React,
    Retry,
    Discard,
    Presence,
    Copy,
    Url,
    Open,
    Inspect,
    Go,
    Editor,
    Bare,
    Raw,
    Emoji,
    Status,
    Reconnect,
    Star,
    Members,
    Theme,
    Mouse,
    Reload,
    Help,
    Quit,
}

pub(crate) struct Command {
    /// Without the slash.
    pub name: &'static str,
    /// The arguments, as the help shows them.
    pub usage: &'static str,
    /// The kinds of the first arguments, for completion.
    pub args: &'static [Arg],
    pub help: &'static str,
    pub verb: Verb,
}

const fn command(
    name: &'static str,
    usage: &'static str,
    args: &'static [Arg],
    help: &'static str,
    verb: Verb,
) -> Command {
    Command { name, usage, args, help, verb }
}

/// All commands, in the order of the help.
pub(crate) const COMMANDS: &[Command] = &[
    command("msg", "NAME [TEXT]", &[Arg::Name], "write to somebody, or to a #ROOM", Verb::Msg),
    command("switch", "[NAME|NUMBER]", &[Arg::Name], "open a conversation", Verb::Switch),
    command("star", "", &[], "toggle: keep this conversation at the top of the list", Verb::Star),
    command("unread", "", &[], "next unread conversation", Verb::Unread),
    command("older", "", &[], "earlier messages", Verb::Older),
    command("mentions", "", &[], "list your mentions and replies to you", Verb::Mentions),
    command(
        "thread",
        "[N]",
        &[],
        "the last message, or the N-th last, with all replies",
        Verb::Thread,
    ),
    command(
        "read",
        "[all]",
        &[Arg::Word(&["all"])],
        "mark this conversation as read, or all",
        Verb::Read,
    ),
    command(
        "markunread",
        "[COUNT]",
        &[],
        "count the last messages as unread again",
        Verb::MarkUnread,
    ),
    command("close", "", &[], "take this conversation off the list; leave a room", Verb::Close),
    command("me", "TEXT", &[], "say what you do, such as /me restarts db1", Verb::Me),
    command("people", "[SEARCH]", &[], "list everybody, to write to them", Verb::People),
    command(
        "whois",
        "NAME",
        &[Arg::Users],
        "who somebody is, and whether they are away",
        Verb::Whois,
    ),
    command("name", "[FULL NAME]", &[], "edit your full name; -: none", Verb::Name),
    command(
        "away",
        "[TEXT]",
        &[],
        "tell others that you are away; again: you are back",
        Verb::Away,
    ),
    command("join", "#ROOM", &[Arg::Room], "join a room, or accept an invitation", Verb::Join),
    command("leave", "", &[], "leave this room, or decline the invitation", Verb::Leave),
    command("rooms", "[SEARCH]", &[Arg::Room], "list rooms, to join them", Verb::Rooms),
    command(
        "create",
        "#ROOM [private|public] [TOPIC]",
        &[Arg::Room, Arg::Word(&["private", "public"])],
        "make a room; private: by invitation only",
        Verb::Create,
    ),
    command("who", "", &[], "list the members, to write to them", Verb::Who),
    command(
        "notify",
        "all|mentions|none",
        &[Arg::Word(&["all", "mentions", "none"])],
        "choose which messages here notify you",
        Verb::Notify,
    ),
    command("mute", "[TIME|off]", &[], "no notifications for 1h, or 30m, 2d …", Verb::Mute),
    command("topic", "[TEXT]", &[], "edit the topic of this room; -: none", Verb::Topic),
    command("pin", "[N]", &[], "pin the last message, or the N-th last", Verb::Pin),
    command("unpin", "[N]", &[], "remove the newest pin, or the N-th of /pins", Verb::Unpin),
    command("pins", "", &[], "list the pins of this room", Verb::Pins),
    command(
        "mentionall",
        "on|off",
        &[Arg::Word(&["on", "off"])],
        "let every member of a large room use @all",
        Verb::MentionAll,
    ),
    command("invite", "NAME…", &[Arg::Users], "invite people, or all: *@CLUSTER", Verb::Invite),
    command("kick", "NAME", &[Arg::Member], "remove somebody from this room", Verb::Kick),
    command("ban", "NAME", &[Arg::Name], "remove somebody, and keep them out", Verb::Ban),
    command("unban", "NAME", &[Arg::Name], "lift a ban", Verb::Unban),
    command(
        "role",
        "NAME owner|moderator|member",
        &[Arg::Member, Arg::Word(&["owner", "moderator", "member"])],
        "change what a member may do",
        Verb::Role,
    ),
    command(
        "search",
        "[WORDS]",
        &[],
        "find messages, also from:bob in:#ops after:2h",
        Verb::Search,
    ),
    command("export", "FILE", &[], "write this conversation to a new file", Verb::Export),
    command("upload", "PATH [CAPTION]", &[Arg::Path], "send a file", Verb::Upload),
    command("view", "", &[], "show the last file: a text or an image", Verb::View),
    command(
        "save",
        "[PATH]",
        &[Arg::Path],
        "save the last file, by default in Downloads",
        Verb::Save,
    ),
    command("queue", "[edit|drop NUMBER]", &[], "list your queued messages", Verb::Queue),
    command("reply", "[N] [TEXT]", &[], "answer the last message, or the N-th last", Verb::Reply),
    command("edit", "[N]", &[], "edit your last message, or the N-th last", Verb::Edit),
    command(
        "delete",
        "[topic] [N]",
        &[],
        "delete your last message, or the N-th last",
        Verb::Delete,
    ),
    command("react", "[N] [EMOJI]", &[], "react to the last message, such as :+1:", Verb::React),
    command("retry", "", &[], "send failed messages again", Verb::Retry),
    command(
        "discard",
        "[all]",
        &[Arg::Word(&["all"])],
        "remove failed messages, or the last waiting one (all: every one)",
        Verb::Discard,
    ),
    command(
        "presence",
        "on|off [me|others]",
        &[Arg::Word(&["on", "off"]), Arg::Word(&["me", "others"])],
        "show or share who is online or writing",
        Verb::Presence,
    ),
    command("copy", "[N]", &[], "copy the last message, or the N-th last", Verb::Copy),
    command("url", "[N]", &[], "copy the last link, or the N-th last", Verb::Url),
    command(
        "open",
        "[N|file]",
        &[Arg::Word(&["file"])],
        "open the last link or file on the desktop",
        Verb::Open,
    ),
    command("inspect", "[N]", &[], "details of the last message, or the N-th last", Verb::Inspect),
    command("go", "[NAME/]NUMBER", &[], "go to a message, such as #ops/812", Verb::Go),
    command("editor", "[TEXT]", &[], "write in your editor (VISUAL or EDITOR)", Verb::Editor),
    command("bare", "", &[], "toggle: only messages, to select with the mouse", Verb::Bare),
    command("members", "", &[], "toggle: the members beside the messages", Verb::Members),
    command("raw", "", &[], "toggle: messages as written, or as Markdown", Verb::Raw),
    command("emoji", "", &[], "toggle: emoji as names, or as pictures", Verb::Emoji),
    command("status", "", &[], "connection status", Verb::Status),
    command("reconnect", "", &[], "look for another server", Verb::Reconnect),
    command(
        "theme",
        "NAME",
        &[Arg::Word(&["auto", "dark", "light", "mono", "plain"])],
        "change the colours",
        Verb::Theme,
    ),
    command("mouse", "[on|off]", &[Arg::Word(&["on", "off"])], "use the mouse", Verb::Mouse),
    command("reload", "", &[], "reload your settings", Verb::Reload),
    command("help", "", &[], "keys and commands", Verb::Help),
    command("quit", "", &[], "quit; unsent messages go out next time", Verb::Quit),
];

/// Other names that people know from IRC or from earlier versions, each with its command.
const ALIASES: [(&str, &str); 3] = [("j", "join"), ("part", "leave"), ("nodes", "status")];

/// The command with this name or alias, in any case.
#[must_use]
pub(crate) fn find(word: &str) -> Option<&'static Command> {
    let alias = ALIASES.iter().find(|(alias, _)| alias.eq_ignore_ascii_case(word));
    let name = alias.map_or(word, |(_, name)| name);
    COMMANDS.iter().find(|command| command.name.eq_ignore_ascii_case(name))
}

/// The command with which the text begins, and what follows it.
#[must_use]
pub(crate) fn parse(text: &str) -> Option<(&'static Command, &str)> {
    let (word, rest) = words(text.strip_prefix('/')?);
    Some((find(word)?, rest))
}

/// The first word, and what follows it.
pub(crate) fn words(text: &str) -> (&str, &str) {
    let (first, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (first, rest.trim())
}

/// The names in a list with spaces or commas.
pub(crate) fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|name| !name.is_empty())
}

/// The kind of a command's argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arg {
    /// Any user or conversation.
    Name,
    /// Any number of users.
    Users,
    /// A room, also one that the user is not in.
    Room,
    /// A member of the open conversation.
    Member,
    /// A file or a directory of this machine.
    Path,
    /// One of these words.
    Word(&'static [&'static str]),
}

/// What a key does with the selected message.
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
    // Not a letter, so that no word that is typed by mistake pins it.
    key('^', "pin it, or unpin it", MessageVerb::Pin),
    key('i', "its ID, its place in the log, and which servers have it", MessageVerb::Inspect),
    key('R', "send it again, if it failed", MessageVerb::Retry),
    key('x', "discard it, if it failed or still waits; Enter confirms", MessageVerb::Discard),
];
