//! What the fields of a headline say about the alert of an unknown sender.

use super::chosen::Chosen;
use super::fields;
use super::heading::{Heading, label};
use super::identity::{self, Clues, Identity};
use super::roles::Role;
use crate::reading::Sourced;
use crate::value::Value;
use rustchat_chat::text::alert_state::AlertState;

/// The fields that the webhook's settings name, if the document has them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Named<'a> {
    pub state: Option<&'a Value>,
    pub title: Option<&'a Value>,
}

pub(crate) struct Assessment<'a> {
    document: &'a Value,
    chosen: Chosen<'a>,
    /// The sender's own text.
    text: &'a str,
    /// The state in brackets, as the headline shows it.
    pub tag: String,
    pub colour: AlertState,
    pub state: Sourced,
    /// A title that is not part of the sender's own text.
    pub title: Sourced,
}

impl<'a> Assessment<'a> {
    /// The fields of `text` must have been taken. `header` names the event.
    pub(crate) fn of(document: &'a Value, header: &str, text: &'a str) -> Self {
        let mut chosen = Chosen::of(document);
        let heading = Heading::of(document, &mut chosen, header, text).unwrap_or_default();
        let source = heading.field.as_ref().and_then(|field| document.path_to(field.value));
        let title = chosen.title.as_ref().map(|title| Sourced::field(document, title.value));
        Self {
            tag: label(&heading.state),
            colour: heading.colour(&chosen, text),
            state: Sourced::new(&heading.state, source.as_deref().unwrap_or("several fields")),
            title: title.unwrap_or_default(),
            document,
            chosen,
            text,
        }
    }

    /// Whether the fields outside `list` have an alert's ID, state or name.
    pub(crate) fn describes_alert(document: &Value, list: &Value) -> bool {
        fields::outside(document, list).iter().any(|field| {
            let roles = [Role::State, Role::Event, Role::Title, Role::Name];
            identity::is_id(field) || roles.iter().any(|role| role.score(field) > 6)
        })
    }

    fn title_field(&self) -> Option<&'a Value> {
        let own = Some(&self.document["title"]).filter(|title| title.is_text());
        own.or_else(|| self.chosen.title.as_ref().map(|title| title.value))
    }

    /// The title, or whatever else describes the alert best.
    pub(crate) fn description(&self) -> Sourced {
        let Chosen { names, sentence, places, .. } = &self.chosen;
        let other = [&names[0], sentence, &places[0]].into_iter().flatten().next();
        let other = other.filter(|_| self.text.is_empty()).map(|field| field.value);
        match self.title_field().or(other) {
            Some(field) => Sourced::field(self.document, field),
            None => Sourced::new(self.text, "the first line"),
        }
    }

    pub(crate) fn identity(&self, guessed_state: &str, named: Named<'_>) -> Identity {
        let is_named = named.state.is_some();
        let state = named.state.map_or(guessed_state, Value::peek);
        let clues = Clues {
            document: self.document,
            chosen: &self.chosen,
            title: named.title.or_else(|| self.title_field()),
            line: self.text.trim_start().lines().next().unwrap_or_default(),
            state,
            has_state_field: is_named || !self.tag.is_empty(),
            has_lifecycle: is_named || identity::has_lifecycle(state),
        };
        clues.identity()
    }
}
