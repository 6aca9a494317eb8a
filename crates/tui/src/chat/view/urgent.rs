//! The badge of an urgent message, who has answered it, and the banner while one awaits the user.

use super::Painter;
use super::row::Label;
use crate::chat::model::Model;
use crate::keymap::Action;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use rustchat_chat::push::{Reach, Urgency};
use rustchat_wire::message::{UrgentInfo, UrgentRecipient};

/// Names that a list shows until its message is unfolded.
const NAMES: usize = 12;
/// A narrower banner leaves its room to the message, and names only `/ack`.
const WIDE_BANNER: u16 = 72;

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

/// The recipients in up to three lists.
pub(crate) fn answers(model: &Model, info: &UrgentInfo, is_unfolded: bool) -> Vec<Label> {
    let name = |it: &UrgentRecipient| match it.reach {
        _ if Some(it.user) == model.me => "you".to_owned(),
        Reach::NoSubscription => format!("{} (no push)", it.name),
        _ => it.name.clone(),
    };
    let list = |title: &str, role, is_listed: fn(&&UrgentRecipient) -> bool| {
        let mut names: Vec<_> = info.recipients.iter().filter(is_listed).map(name).collect();
        if !is_unfolded && names.len() > NAMES {
            let more = names.split_off(NAMES).len();
            names.push(format!("▸ {more} more"));
        }
        (!names.is_empty()).then(|| Label::new(format!("{title}: {}", names.join(", ")), role))
    };
    let lists = [
        list("Answered", Role::Good, |it| it.acknowledged_ms > 0),
        list("Waiting for", Role::Warning, |it| it.is_awaited),
        list("No answer", Role::Dim, |it| it.acknowledged_ms == 0 && !it.is_awaited),
    ];
    lists.into_iter().flatten().collect()
}

impl Painter<'_> {
    pub(super) fn banner(&self, buf: &mut Buffer) {
        let model = self.model;
        let area = self.layout.banner;
        let awaiting = model.awaiting();
        let Some((first, others)) = awaiting.split_first() else { return };
        let mut hints = Vec::from_iter((!others.is_empty()).then(|| format!("+{}", others.len())));
        if area.width >= WIDE_BANNER
            && !model.chats.is_open(first.chat.key)
            && model.editor().is_empty()
            && let Some(key) = model.settings.keymap.first_key(Action::Complete)
        {
            hints.push(format!("{key} opens"));
        }
        hints.push(if area.width >= WIDE_BANNER { "/ack answers" } else { "/ack" }.to_owned());
        let badge = badge(first.urgency());
        let style = self.style(badge.role);
        paint::fill(buf, area, style);
        let x = paint::put(buf, area, (area.x, area.y), &badge.text, style);
        let end = paint::put_right(buf, area, area.y, &format!("  {} ", hints.join(" · ")), style);
        let text = cells::clip(&first.summary(), usize::from(end.saturating_sub(x)));
        paint::put(buf, area, (x, area.y), &text, style);
    }
}
