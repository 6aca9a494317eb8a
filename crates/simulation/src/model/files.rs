//! Which messages have a file, and for how long.

use super::{File, Floor, Message, Model, Person, Sight, Site, Token, Verdict};

impl Model {
    /// The size of all files that were ever written.
    pub(crate) fn file_bytes(&self) -> usize {
        self.files.values().map(|file| file.size).sum()
    }

    pub(crate) fn file_of(&self, message: &Message) -> Option<&File> {
        self.files.get(&Token::of(&message.text)?)
    }

    /// A sender was told that the cluster has lost a message. If that can be true, its client may
    /// upload the file once more.
    pub(crate) fn reported_lost(&mut self, token: Token) {
        let history = self.at(self.written[token.0].site);
        if let Some(message) = history.find(token)
            && history.losses.affect(message)
            && self.files.contains_key(&token)
        {
            self.lost_files.insert(token, message.id);
        }
    }

    /// A file's message names it in its last line.
    pub(super) fn check_file_line(&self, message: &Message) -> Verdict {
        let Some(file) = self.file_of(message) else { return Ok(()) };
        let line = message.text.lines().last().unwrap_or("");
        match line.starts_with(&format!("[file: {}, ", file.name)) {
            true => Ok(()),
            false => Err(format!("{file:?} became {message:?}")),
        }
    }

    /// Whether a reader gets the file of a message, from a server that has applied `floor`.
    pub(crate) fn file_sight(
        &self,
        site: Site,
        person: Person,
        message: &Message,
        floor: Floor,
    ) -> Sight {
        let Some(File { token, .. }) = self.file_of(message) else {
            return Sight::Hidden("it has no file");
        };
        let history = self.at(site);
        let is_local = message.sender.is_none_or(|sender| history.accounts.contains_key(&sender));
        let home = self.written[token.0].site;
        // The owner of a room passes on the files of third clusters.
        let relay = self.owner_of(site, message).unwrap_or(home);
        let is_disrupted = |from: Site, to: Site| {
            let there = self.at(from);
            self.has_broken_since(*token, from, to)
                || there.find(*token).is_some_and(|it| there.losses.affect(it))
        };
        let kept = if is_local {
            history.keeps_file(message, history.index_for(person, floor))
        } else if site == Site::Copy || is_disrupted(site, relay) || is_disrupted(relay, home) {
            Sight::Either
        } else {
            // Any server of the sender's cluster may answer, however far it is behind.
            let home = self.at(home);
            home.find(*token).map_or(Sight::Either, |original| home.keeps_file(original, 0))
        };
        match (self.sight(site, person, message, floor), kept) {
            (hidden @ Sight::Hidden(_), _) | (_, hidden @ Sight::Hidden(_)) => hidden,
            (Sight::Shown, Sight::Shown) if !history.doubled.contains_key(token) => Sight::Shown,
            _ => Sight::Either,
        }
    }
}
