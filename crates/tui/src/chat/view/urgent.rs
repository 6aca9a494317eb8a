//! The badge of an urgent message, who has answered it, and the banner while one awaits the user.

use super::Painter;
use super::row::Label;
use crate::chat::model::Model;
use crate::keymap::Action;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use rustchat_chat::push::{Reach, Urgency};
use rustchat_wire::message::{UnreachedInfo, UrgentInfo, UrgentRecipient};
use std::collections::BTreeMap;

/// Names that a list shows until its message is unfolded.
const NAMES: usize = 12;
/// A narrower banner leaves its room to the message, and names only `/ack`.
const WIDE_BANNER: u16 = 72;
const NEEDS_CODE: &str = "To pass, tap the push notification, or type /ack and its code";

pub(crate) const fn word(urgency: Urgency) -> &'static str {
    match urgency {
        Urgency::Urgent => "URGENT",
        Urgency::Drill => "DRILL",
    }
}

pub(super) fn badge(urgency: Urgency) -> Label {
    let role = if urgency == Urgency::Drill { Role::Drill } else { Role::Urgent };
    Label::new(format!(" {} ", word(urgency)), role)
}

/// The lines below an urgent message: who has answered it, who has not, and who cannot be paged.
pub(crate) fn answers(model: &Model, info: &UrgentInfo, is_unfolded: bool) -> Vec<Label> {
    let lists = Lists::of(model, info);
    let list = |title: &str, role, mut names: Vec<String>, unlisted: u32| {
        if !is_unfolded && names.len() > NAMES {
            let more = names.split_off(NAMES).len() + unlisted as usize;
            names.push(format!("▸ {more} more"));
        } else if unlisted > 0 {
            names.push(format!("{unlisted} {}", if names.is_empty() { "in all" } else { "more" }));
        }
        (!names.is_empty()).then(|| Label::new(format!("{title}: {}", names.join(", ")), role))
    };
    let unlisted = info.unlisted;
    let waiting = if info.is_open { unlisted.unacknowledged } else { 0 };
    let taker = if info.taken_by == model.name { "you" } else { &info.taken_by };
    let plural = if info.merged == 1 { "" } else { "s" };
    let merged = format!("Also pages for {} earlier message{plural}", info.merged);
    let labels = [
        (info.merged > 0).then(|| Label::new(merged, Role::Warning)),
        (!taker.is_empty()).then(|| Label::new(format!("Taken by: {taker}"), Role::Good)),
        list("Answered", Role::Good, lists.answered, unlisted.acknowledged),
        list("Waiting for", Role::Warning, lists.waiting, waiting),
        list("No answer", Role::Dim, lists.silent, unlisted.unacknowledged - waiting),
        list("Cannot be paged", Role::Error, lists.unreached, unlisted.unreached),
        info.needs_code.then(|| Label::new(NEEDS_CODE, Role::Warning)),
    ];
    labels.into_iter().flatten().collect()
}

/// Everybody whom a message addresses, each once, with the reason if a page does not reach them.
#[derive(Default)]
struct Lists {
    answered: Vec<String>,
    waiting: Vec<String>,
    silent: Vec<String>,
    unreached: Vec<String>,
}

impl Lists {
    fn of(model: &Model, info: &UrgentInfo) -> Self {
        let explained = |it: &UnreachedInfo| match it.until_ms {
            Some(until_ms) => format!("{} (away {})", it.name, model.until(until_ms)),
            None => format!("{} ({})", it.name, it.reason),
        };
        let mut unreached: BTreeMap<_, _> =
            info.unreached.iter().map(|it| (&it.name, explained(it))).collect();
        let mut recipients: Vec<&UrgentRecipient> = info.recipients.iter().collect();
        if recipients.len() > NAMES {
            // A folded list must not hide those whom the sender has to reach another way.
            recipients.sort_by_key(|it| !unreached.contains_key(&it.name));
        }
        let mut lists = Self::default();
        for it in recipients {
            let list = match (it.acknowledged_ms > 0, it.is_awaited) {
                (true, _) => &mut lists.answered,
                (false, true) => &mut lists.waiting,
                _ if info.is_open && unreached.contains_key(&it.name) => continue,
                _ => &mut lists.silent,
            };
            list.push(match (unreached.remove(&it.name), it.reach) {
                _ if Some(it.user) == model.me => "you".to_owned(),
                (Some(explained), _) => explained,
                // Servers of version 0.4.0 report only the reach.
                (None, Reach::NoSubscription) => format!("{} (no push)", it.name),
                (None, Reach::NotAccepted) if !model.has_paging => {
                    format!("{} (push not accepted)", it.name)
                }
                _ => it.name.clone(),
            });
        }
        Self { unreached: unreached.into_values().collect(), ..lists }
    }
}

impl Painter<'_> {
    pub(super) fn banner(&self, buf: &mut Buffer) {
        let model = self.model;
        let area = self.layout.banner;
        let awaiting = model.awaiting();
        let Some((first, others)) = awaiting.split_first() else { return };
        let mut hints = Vec::from_iter((!others.is_empty()).then(|| format!("+{}", others.len())));
        hints.extend((first.info.merged > 0).then(|| format!("{} merged", first.info.merged)));
        if area.width >= WIDE_BANNER
            && !model.chats.is_open(first.chat.key)
            && model.editor().is_empty()
            && let Some(key) = model.settings.keymap.first_key(Action::Complete)
        {
            hints.push(format!("{key} opens"));
        }
        let command = if first.info.needs_code { "/ack CODE" } else { "/ack" };
        hints.push(format!("{command}{}", if area.width >= WIDE_BANNER { " answers" } else { "" }));
        let badge = badge(first.urgency());
        let style = self.style(badge.role);
        paint::fill(buf, area, style);
        let x = paint::put(buf, area, (area.x, area.y), &badge.text, style);
        let end = paint::put_right(buf, area, area.y, &format!("  {} ", hints.join(" · ")), style);
        let text = cells::clip(&first.summary(), usize::from(end.saturating_sub(x)));
        paint::put(buf, area, (x, area.y), &text, style);
    }
}
