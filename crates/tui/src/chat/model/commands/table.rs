//! The table of slash commands. Parsing, help, completion and confirmation all follow it.

use super::parameter::{Kind, Parameter, maybe, one_of, optional, required};

pub(crate) struct Command {
    /// Without the slash.
    pub name: &'static str,
    /// Names that people know from other chats or from earlier versions.
    pub aliases: &'static [&'static str],
    pub parameters: &'static [Parameter],
    pub help: &'static str,
    pub guards: &'static [Guard],
    /// Takes one argument for each parameter.
    pub(super) call: for<'a> fn(&[&'a str]) -> Option<Call<'a>>,
}

/// A case in which a command asks before it runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Guard {
    /// The user leaves a private room, or one that has no other owner.
    Leaving,
    /// The last owner takes a lower role.
    Resigning,
    Deleting,
    /// The text goes to another room, whose name may have been meant as its first word.
    Elsewhere,
}

macro_rules! commands {
    ($(
        $variant:ident $name:literal $(| $alias:literal)* $(($($field:ident: $parameter:expr),+))?
        => $help:literal $(, asks $guard:ident)*;
    )*) => {
        /// A command with its arguments; an omitted one is empty. A handler that ignores one has an
        /// unused variable, which the lints refuse.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Call<'a> {
            $($variant $({ $($field: &'a str),+ })?),*
        }

        /// All commands, in the order of the help.
        pub(crate) const COMMANDS: &[Command] = &[$(Command {
            name: $name,
            aliases: &[$($alias),*],
            parameters: &[$($($parameter),+)?],
            help: $help,
            guards: &[$(Guard::$guard),*],
            call: |arguments| match *arguments {
                [$($($field),+)?] => Some(Call::$variant $({ $($field),+ })?),
                _ => None,
            },
        }),*];
    };
}

const NAME: Parameter = optional("NAME", Kind::Name);
const USER: Parameter = required("NAME", Kind::User);
const MEMBER: Parameter = required("NAME", Kind::Member);
const ROOM: Parameter = optional("#ROOM", Kind::Room);
const OTHER_ROOM: Parameter = optional("#ROOM", Kind::OtherRoom);
const NUMBER: Parameter = optional("N", Kind::Number);
const TEXT: Parameter = optional("TEXT", Kind::Text);
const MESSAGE: Parameter = optional("TEXT", Kind::Message);
const REASON: Parameter = optional("REASON", Kind::Reason);
const SWITCH: Parameter = maybe(&["on", "off"]);

commands! {
    Msg "msg" | "query" | "dm" (name: required("NAME", Kind::Name), text: MESSAGE)
        => "write to somebody, or to a #ROOM";
    Group "group" (names: required("NAME…", Kind::Users)) => "write to several people at once";
    Switch "switch" | "buffer" (name: optional("NAME|NUMBER", Kind::Name)) => "open a conversation";
    Favourite "favourite" | "favorite" (name: NAME) => "keep a conversation at the top of the list";
    Unfavourite "unfavourite" | "unfavorite" | "unstar" (name: NAME) => "remove a favourite";
    Star "star" (name: NAME) => "toggle: a favourite or not";
    Unread "unread" => "next unread conversation";
    Older "older" => "earlier messages";
    Mentions "mentions" => "list your mentions and replies to you";
    Dismiss "dismiss" (number: required("N", Kind::Number))
        => "mark the N-th entry of /mentions as read";
    Thread "thread" (number: NUMBER, text: MESSAGE)
        => "open the thread of the last message, or reply in it";
    Follow "follow" (number: NUMBER) => "get notified of the replies in a thread";
    Unfollow "unfollow" (number: NUMBER) => "stop the notifications of a thread";
    Read "read" (all: maybe(&["all"]), name: NAME) => "mark a conversation as read, or all";
    MarkUnread "markunread" (count: optional("COUNT", Kind::Number))
        => "count the last messages as unread again";
    Close "close" (name: NAME) => "take a conversation off the list; leave a room", asks Leaving;
    Clear "clear" => "remove the program's own lines from this conversation";
    Me "me" (text: required("TEXT", Kind::Message)) => "say what you do, such as /me restarts db1";
    Urgent "urgent" (text: required("TEXT", Kind::Message))
        => "ring until they answer; in a room, add @NAME or @all";
    Ack "ack" (code: optional("CODE", Kind::Number))
        => "acknowledge an urgent message, or a drill with its code";
    Take "take" => "acknowledge it, and stop paging the others";
    EndUrgent "calloff" => "end your urgent message";
    Push "push" (test: maybe(&["test"])) => "show or test which of your devices get push";
    OffDuty "offduty" (until: optional("TIME|off", Kind::Word))
        => "no pages for 8h or 3d, or until 17:00 or a date";
    Team "team" | "teams" (team: optional("TEAM", Kind::Team), names: optional("NAME…", Kind::Users))
        => "list the teams, or replace the members of one";
    People "people" (search: optional("SEARCH", Kind::Text)) => "list everybody, to write to them";
    Whois "whois" (name: optional("NAME", Kind::User))
        => "who somebody is, and whether they are away";
    Name "name" (text: optional("FULL NAME", Kind::Text)) => "show or set your full name; -: none";
    Away "away" (text: TEXT) => "tell others that you are away; again: you are back";
    Join "join" | "j" (room: ROOM) => "join a room, or accept an invitation";
    Leave "leave" | "part" (room: ROOM, reason: REASON)
        => "leave a room, or decline the invitation", asks Leaving;
    Rooms "rooms" | "list" (search: optional("SEARCH", Kind::Room)) => "list rooms, to join them";
    Create "create" (
        room: required("#ROOM", Kind::Room),
        kind: maybe(&["private", "public"]),
        topic: optional("TOPIC", Kind::Text)
    ) => "make a room; private: by invitation only";
    Who "who" | "names" (room: ROOM) => "list the members, to write to them";
    Notify "notify" (room: OTHER_ROOM, level: maybe(&["all", "mentions", "none"]))
        => "choose which messages notify you";
    Mute "mute" (room: OTHER_ROOM, time: optional("TIME|off", Kind::Word))
        => "no notifications for 1h, or 30m, 2d …";
    Topic "topic" (room: OTHER_ROOM, text: TEXT) => "show or set the topic; -: none", asks Elsewhere;
    Pin "pin" (number: NUMBER) => "pin the last message, or the N-th last";
    Unpin "unpin" (number: NUMBER) => "remove the newest pin, or the N-th of /pins";
    Pins "pins" => "list the pins of this room";
    MentionAll "mentionall" (switch: SWITCH) => "let every member of a large room use @all";
    Invite "invite" (names: required("NAME…", Kind::Users), room: OTHER_ROOM)
        => "invite people, or all: *@CLUSTER";
    Kick "kick" (room: OTHER_ROOM, name: MEMBER, reason: REASON) => "remove somebody from a room";
    Ban "ban" (room: OTHER_ROOM, name: USER) => "remove somebody, and keep them out";
    Unban "unban" (room: OTHER_ROOM, name: USER) => "lift a ban";
    Role "role" (room: OTHER_ROOM, name: MEMBER, role: one_of(&["owner", "moderator", "member"]))
        => "change what a member may do", asks Resigning;
    Search "search" (words: optional("WORDS", Kind::Text))
        => "find messages, also from:bob in:#ops after:2h";
    Export "export" (file: required("FILE", Kind::Path)) => "write this conversation to a new file";
    Upload "upload" (text: required("PATH… [CAPTION]", Kind::Path)) => "send files";
    View "view" (number: NUMBER) => "show the last file, or the N-th last";
    Save "save" (number: NUMBER, path: optional("PATH", Kind::Path))
        => "save the last file, by default in Downloads";
    Queue "queue" (action: maybe(&["send", "edit", "drop"]), number: NUMBER)
        => "list your queued messages";
    Reply "reply" (number: NUMBER, text: MESSAGE) => "quote the last message, or the N-th last";
    Edit "edit" (number: NUMBER) => "edit your last message, or the N-th last";
    Delete "delete" (topic: maybe(&["topic"]), number: NUMBER)
        => "delete your last message, or the N-th last", asks Deleting;
    React "react" (number: NUMBER, emoji: optional("EMOJI", Kind::Text))
        => "react to the last message, such as :+1:";
    Retry "retry" => "send failed messages again";
    Discard "discard" (all: maybe(&["all"]))
        => "remove failed messages, or the last waiting one (all: every one)";
    Presence "presence" (switch: SWITCH, whose: maybe(&["me", "others"]))
        => "show or share who is online or writing";
    Copy "copy" (number: NUMBER) => "copy the last message, or the N-th last";
    Link "link" (number: NUMBER) => "copy a link to the last message, or the N-th last";
    Url "url" (number: NUMBER) => "copy the last link, or the N-th last";
    Open "open" (file: maybe(&["file"]), number: NUMBER)
        => "open the last link or file on the desktop";
    Inspect "inspect" (number: NUMBER) => "details of the last message, or the N-th last";
    Go "go" (position: required("[NAME/]NUMBER|LINK", Kind::Word))
        => "go to a message, such as #ops/812";
    Editor "editor" (text: MESSAGE) => "write in your editor (VISUAL or EDITOR)";
    Bare "bare" => "toggle: only messages, to select with the mouse";
    Members "members" => "toggle: the members beside the messages";
    Raw "raw" => "toggle: messages as written, or as Markdown";
    Emoji "emoji" => "toggle: emoji as names, or as pictures";
    Devices "devices" => "show the new devices on your account, and dismiss the warning";
    Factor "factor" | "2fa" => "set up a second factor with an authenticator app";
    Status "status" | "nodes" => "connection status";
    Reconnect "reconnect" => "look for another server";
    Theme "theme" (name: one_of(&["auto", "dark", "light", "mono", "plain"])) => "change the colours";
    Mouse "mouse" (switch: SWITCH) => "use the mouse";
    Reload "reload" => "reload your settings";
    Help "help" (subject: optional("COMMAND", Kind::Command)) => "keys and commands";
    Quit "quit" | "exit" => "quit; unsent messages go out next time";
}
