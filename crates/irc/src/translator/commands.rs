//! The commands, their help, and the checks that apply to all of them.

use super::{Refusable, Translator, View};
use crate::capabilities::Cap;
use crate::input::{Flaw, Message};
use crate::line::Line;
use crate::model::command::Step;
use crate::model::update::Update;
use crate::names;
use crate::numeric::*;
use rustchat_chat::text::time::rfc3339;

/// The syntax of each command, and what it does. `HELP` shows the syntax, and requests are checked
/// against it: `<` marks a required parameter.
const COMMANDS: [(&str, &str); 40] = [
    ("ADMIN", "Names the cluster."),
    ("AUTHENTICATE <data>", "Logs in by SASL PLAIN, with a token or your password."),
    ("AWAY [text]", "Tells others why you are away; `*` hides this client. No text ends both."),
    ("BATCH <reference> [type] [target]", "Sends several lines as one message."),
    ("CAP <subcommand> [capabilities]", "Lists and requests capabilities."),
    ("CHATHISTORY subcommand target reference [reference] limit", "Fetches earlier messages."),
    ("HELP [command]", "Explains a command."),
    ("INFO", "Describes the server."),
    ("INVITE [nick channel]", "Invites somebody to a room, or lists your invitations."),
    ("ISON <nicks>", "Shows which are online."),
    ("JOIN <channels>", "Joins or creates rooms, also for later logins. `JOIN 0` parts all."),
    ("KICK <channel> <nicks> [reason]", "Removes members from a room."),
    ("LIST [masks]", "Lists the public rooms, and your private ones."),
    ("LUSERS", "Counts the users who are online, the rooms and the servers."),
    ("MARKREAD target [timestamp]", "Gets or sets your read marker."),
    (
        "MODE <target> [modes] [nicks]",
        "i private, m moderated, t topic, o moderator, v voice, b ban; for your nick, B bot.",
    ),
    ("MONITOR <+|-|C|L|S> [nicks]", "Tells you when these users come online or go offline."),
    ("MOTD", "Shows the greeting."),
    ("NAMES [channels]", "Lists the members of rooms."),
    ("NICK <nick>", "Your nick is the name of your account."),
    ("NOTICE <target> text", "Sends a message that bots must not answer."),
    ("PART <channels> [reason]", "Leaves public rooms; hides private ones until you reconnect."),
    ("PASS <secret>", "Logs in without SASL: a token or your password, optionally after `name:`."),
    ("PING <token>", "Asks for a PONG."),
    ("PONG [token]", "Answers a PING, and so confirms the messages before it."),
    ("PRIVMSG <target> text", "Sends a message to a room or a user, who may be offline."),
    ("QUIT", "Disconnects. You stay in your rooms."),
    ("REDACT <target> <msgid> [reason]", "Deletes a message."),
    ("REGISTER <name> <email> <password>", "Creates an account. The email address is not kept."),
    ("SETNAME <name>", "Sets your full name."),
    ("TAGMSG <target>", "Sends or undoes a reaction, or shows that you are writing."),
    ("TIME", "Shows the server's time."),
    ("TOPIC <channel> [topic]", "Gets or sets the topic of a room."),
    ("USER <name> <mode> <unused> <realname>", "Completes the login."),
    ("USERHOST <nicks>", "Shows the sources of users."),
    ("VERSION", "Shows the server's version."),
    ("WEBPUSH REGISTER|UNREGISTER endpoint [keys]", "Turns push on or off for this token."),
    ("WHO <mask> [%fields]", "Lists the members of a room, or users who share one with you."),
    ("WHOIS <nick>", "Describes a user."),
    ("WHOWAS <nick>", "Describes a user who is offline."),
];

fn name_of(usage: &str) -> &str {
    usage.split(' ').next().unwrap_or(usage)
}

fn help_for(command: &str) -> Option<(&'static str, &'static str)> {
    COMMANDS.into_iter().find(|(usage, _)| name_of(usage).eq_ignore_ascii_case(command))
}

impl Translator {
    pub(super) fn execute(&mut self, view: View<'_>, message: &Message) -> Refusable {
        if self.login.is_none()
            && let Some(reference) = message.tag("batch")
        {
            return self.on_batched(&reference, message);
        }
        self.check(message)?;
        match message.command.as_str() {
            "PING" => {
                let pong = Line::new(&self.server, "PONG").param(&self.server);
                self.out.reply(pong.text(message.param(0)));
            }
            "PONG" => self.on_pong(message),
            "QUIT" => self.on_quit(),
            "CAP" => self.on_cap(view, message)?,
            "AUTHENTICATE" => self.on_authenticate(view, message.param(0))?,
            "REGISTER" => self.on_register(message)?,
            "NICK" => self.on_nick(view.state, message.param(0))?,
            "PASS" | "USER" => self.on_pass_or_user(message)?,
            _ if self.login.is_some() => self.reply(ERR_NOTREGISTERED, &[], "Log in first"),
            _ => self.execute_logged_in(view, message)?,
        }
        self.continue_login(view);
        Ok(())
    }

    /// The user goes offline at once. After a lost connection they would stay online for a while.
    fn on_quit(&mut self) {
        if self.login.is_none() {
            self.people.is_hidden = true;
            self.subscribe();
        }
        self.then(Step::Quit);
    }

    fn check(&mut self, message: &Message) -> Refusable {
        let command = message.command.as_str();
        let usage = help_for(command).map_or("", |(usage, _)| usage);
        let is_short = (0..usage.matches('<').count()).any(|at| message.param(at).is_empty());
        match message.flaw {
            // An app has no say in the length of its endpoint, and the answer is shorter.
            Some(Flaw::TooLong) if command == "WEBPUSH" => Ok(()),
            Some(Flaw::TooLong) => {
                Err(self.numeric(ERR_INPUTTOOLONG, &[], "The line is too long: send it in parts"))
            }
            Some(Flaw::Encoding) => {
                let text = "The line was dropped: set your client to UTF-8";
                let params = [command, "INVALID_UTF8"];
                // `UTF8ONLY` promises the `FAIL`, also to clients that would not show it.
                if !self.caps.has(Cap::StandardReplies) {
                    self.out.reply(self.fail(&params, text));
                }
                Err(self.fail_or_notice(&params, text))
            }
            None if is_short => {
                Err(self.numeric(ERR_NEEDMOREPARAMS, &[command], &format!("Usage: {usage}")))
            }
            None => Ok(()),
        }
    }

    fn execute_logged_in(&mut self, view: View<'_>, message: &Message) -> Refusable {
        let state = view.state;
        let first = message.param(0);
        match message.command.as_str() {
            "PRIVMSG" | "NOTICE" => self.on_text(message)?,
            "TAGMSG" => self.on_tagmsg(state, message),
            "REDACT" => self.on_redact(state, message)?,
            "BATCH" => self.on_batch(message)?,
            "JOIN" => self.on_join(first, message.param(1)),
            "PART" => self.on_part(message),
            "KICK" => self.on_kick(message),
            "INVITE" => self.on_invite(state, message),
            "TOPIC" => self.on_topic(state, message)?,
            "MODE" => self.on_mode(state, message)?,
            "NAMES" => self.updates.push_back(Update::Names(first.to_owned(), 0)),
            "LIST" => self.on_list(first),
            "WHO" => self.on_who(state, message),
            "WHOIS" => self.on_whois(view, message.param(message.params.len().min(2) - 1)),
            "WHOWAS" => self.on_whowas(view, first),
            "ISON" => self.on_ison(view, message),
            "USERHOST" => self.on_userhost(view, message),
            "AWAY" => self.on_away(state, first),
            "SETNAME" => self.on_setname(first)?,
            "MONITOR" => self.on_monitor(message)?,
            "CHATHISTORY" => self.on_chathistory(state, message)?,
            "MARKREAD" => self.on_markread(view, message)?,
            "WEBPUSH" => self.on_webpush(state, message)?,
            "MOTD" => self.motd(),
            "INFO" => self.info(),
            "ADMIN" => self.admin(state),
            "LUSERS" => self.lusers(view),
            "VERSION" => self.version(view),
            "TIME" => {
                self.out.reply(self.numeric(RPL_TIME, &[&self.server], &rfc3339(view.now_ms)))
            }
            "HELP" | "HELPOP" => self.on_help(first),
            "NS" => self.answer_as_service("nickserv"),
            "CS" => self.answer_as_service("chanserv"),
            other => match names::service(other) {
                Some(service) => self.answer_as_service(service),
                None => self.reply(ERR_UNKNOWNCOMMAND, &[other], "Unknown command: see HELP"),
            },
        }
        Ok(())
    }

    fn on_help(&mut self, subject: &str) {
        let all = COMMANDS.map(|(usage, _)| name_of(usage)).join(" ");
        let (title, text) = match help_for(subject) {
            Some(help) => help,
            None if subject.is_empty() => ("HELP <command> explains one of these:", all.as_str()),
            None => return self.reply(ERR_HELPNOTFOUND, &[subject], "No such command: see HELP"),
        };
        self.reply(RPL_HELPSTART, &[subject], title);
        self.reply(RPL_HELPTXT, &[subject], text);
        self.reply(RPL_ENDOFHELP, &[subject], "End of HELP");
    }
}
