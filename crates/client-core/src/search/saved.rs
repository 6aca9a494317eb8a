//! The inputs of a search while no server answers: the messages saved on this machine, and
//! the conditions of a query.

use crate::recent::RecentCache;
use crate::server_finder::ServerFinder;
use crate::{ClientConfig, ClientEvent, SearchQuery, device};
use rustchat_chat::ids::{MessageId, UserId};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_wire::client::cut;
use rustchat_wire::message::ConversationInfo;
use std::cmp::Reverse;
use std::collections::BTreeMap;

impl SearchQuery {
    /// Whether a message meets the conditions other than the words and `hide_bots`. `place` is `#room`, or the name
    /// of the other user.
    pub fn selects(&self, author: &str, place: &str, at_ms: u64) -> bool {
        let is = |wanted: &str, name| wanted.is_empty() || wanted.eq_ignore_ascii_case(name);
        let is_in_time = at_ms >= self.after_ms && (self.before_ms == 0 || at_ms < self.before_ms);
        let has = |names: &[String], name| names.iter().any(|it| it.eq_ignore_ascii_case(name));
        let is_excluded = has(&self.excluded_authors, author) || has(&self.excluded_places, place);
        is_in_time && !is_excluded && is(&self.author, author) && is(&self.place, place)
    }
}

impl ClientConfig {
    /// The conversations that the user's chat has saved on this machine, and their texts as a
    /// search returns them: each as a run of its own after its last edit, the newest first.
    pub fn saved_texts(&self) -> Option<(Vec<ConversationInfo>, Vec<Run>)> {
        let cluster = ServerFinder::new(self, None).ok()?.home?;
        let files = device::recent_files(self.state_dir.as_ref()?, &self.account.name);
        let mut conversations = Vec::new();
        let mut runs = Vec::new();
        for event in files.iter().find_map(|file| RecentCache::peek(file, cluster))? {
            match event {
                ClientEvent::Conversation(info) => conversations.push(info),
                ClientEvent::Messages(run) => runs.push(run),
                _ => {}
            }
        }
        Some((conversations, last_texts(&runs))).filter(|(_, texts)| !texts.is_empty())
    }
}

/// `runs` are in the order of their seqs, and have no deleted texts.
fn last_texts(runs: &[Run]) -> Vec<Run> {
    let mut edits: BTreeMap<(MessageId, UserId), &Body> = BTreeMap::new();
    for run in runs {
        for edit in run.bodies.iter().filter(|body| body.kind == BodyKind::Edit) {
            edits.extend(edit.refers_to.map(|edited| ((edited, run.sender), edit)));
        }
    }
    let mut texts = Vec::new();
    for run in runs {
        for (seq, body) in run.messages().filter(|(_, body)| body.kind == BodyKind::Text) {
            let Some(alone) = cut(run.clone(), seq, seq) else { continue };
            let mut body = body.clone();
            if let Some(edit) = edits.get(&(alone.id(0), run.sender)) {
                body.apply_edit(edit);
            }
            texts.push(Run { bodies: vec![body], ..alone });
        }
    }
    texts.sort_by_key(|run| Reverse((run.at_ms, run.conversation, run.first_seq)));
    texts
}
