//! Decides which state stands in the brackets of a headline, and what its colour is.

use super::chosen::Chosen;
use super::conditions::{self, has_condition, is_closure};
use super::fields::{Field, SHOWN_BYTES, SIBLINGS};
use super::outcome;
use super::roles::{self, SEVERITIES, has_verb};
use crate::styles::without_mention_of_all;
use crate::texts::{join, shortened};
use crate::value::Value;
use crate::words;
use rustchat_chat::text::alert_state::AlertState;

#[derive(Default)]
pub(super) struct Heading<'a> {
    /// May be empty.
    pub state: String,
    /// Set if the state is the value of one field.
    pub field: Option<Field<'a>>,
}

impl<'a> Heading<'a> {
    /// `None` if the fields do not say what has happened.
    pub(super) fn of(
        document: &Value,
        chosen: &mut Chosen<'a>,
        header: &str,
        text: &str,
    ) -> Option<Self> {
        let implied = if header.is_empty() {
            implied_event(document)
        } else {
            shortened(header, SHOWN_BYTES)
        };
        let lead = lead(chosen, !implied.is_empty());
        let Chosen { title, names, places, sentence, .. } = &*chosen;
        let has_subject = title.is_some() || names[0].is_some();
        let implied = match (&names[0], document.fields()) {
            _ if !implied.is_empty() || !text.is_empty() => implied,
            (Some(name), _) if roles::is_detector(name) => name.noun.clone(),
            (_, [(only, value)]) if value.is_object() && !has_subject && sentence.is_none() => {
                shortened(only, SHOWN_BYTES)
            }
            _ => outcome::implied(&chosen.all, sentence.as_ref()).unwrap_or_default(),
        };
        let is_news = sentence.is_some() || !implied.is_empty() && places[0].is_some();
        if !(lead.is_some() || has_subject || text.is_empty() && is_news) {
            return None;
        }
        let state = lead.as_ref().map_or(implied, state_of);
        Some(match chosen.failure.as_ref().and_then(|failure| failure.correct(&state)) {
            Some(corrected) => Self { state: corrected, field: None },
            None => Self { state, field: lead },
        })
    }

    /// [`AlertState::Good`] if the alert is over.
    pub(super) fn colour(&self, chosen: &Chosen<'_>, text: &str) -> AlertState {
        let sentence = chosen.sentence.as_ref().map_or(text, |field| field.value.peek());
        match conditions::colour(&self.state) {
            AlertState::Neutral
                if chosen.failure.is_none() && outcome::is_success(&self.state, sentence) =>
            {
                AlertState::Good
            }
            AlertState::Neutral => outcome::colour(&self.state, &chosen.all),
            colour => colour,
        }
    }
}

/// The field that says best how the event turned out.
fn lead<'a>(chosen: &mut Chosen<'a>, has_implied_event: bool) -> Option<Field<'a>> {
    // An alert keeps its severity when it ends.
    if chosen.events[0].as_ref().is_some_and(|event| has_verb(&event.text)) {
        chosen.states[0].take_if(|state| SEVERITIES.has_any(&state.words));
    }
    let lead = chosen.lead(has_implied_event);
    let state = lead.as_ref().map(state_of).unwrap_or_default();
    if has_condition(&state) || is_closure(&state) {
        return lead;
    }
    outcome::failure(&chosen.all).cloned().or(lead)
}

/// Some senders name the event only by a field, as in `{"push": {…}}` and `{"error": "…"}`.
fn implied_event(document: &Value) -> String {
    let mut fields = document.fields().iter().take(SIBLINGS).filter(|(_, value)| value.has_rest());
    let event = fields.find_map(|(name, value)| {
        let mut words = words::of_name(name);
        if value.is_object() {
            // In `saved_search`, the verb only describes the noun.
            let last = words.pop();
            words.retain(|word| !word.ends_with("ed") || has_condition(word));
            return words.into_iter().chain(last).find(|word| has_verb(word));
        }
        let is_worded = value.is_text() && value.peek().starts_with(char::is_alphabetic);
        let is_state = is_worded && words.len() == 1 && !roles::is_empty(value.peek());
        if is_state { words.pop().filter(|word| has_condition(word)) } else { None }
    });
    event.unwrap_or_default()
}

pub(super) fn state_of(field: &Field<'_>) -> String {
    if roles::needs_name(field) {
        return join(field.words.iter().chain([&field.text]), " ");
    }
    roles::flag(field).unwrap_or_else(|| field.text.clone())
}

/// Both `deploy.failed` and `DeployFailed` become `[DEPLOY FAILED]`.
pub(crate) fn label(state: &str) -> String {
    if state.is_empty() {
        return String::new();
    }
    let spaced = if state.contains(' ') { state.to_owned() } else { words::split(state).join(" ") };
    without_mention_of_all(&format!("[{}]", spaced.to_uppercase()))
}
