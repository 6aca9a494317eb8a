//! Assigns the fields of a document to the roles in a headline.

use super::conditions::{has_condition, is_good_news};
use super::failure::Failure;
use super::fields::{self, Field};
use super::roles::{self, Role, has_verb};
use crate::value::Value;

/// The fields that fit the roles best.
pub(super) struct Chosen<'a> {
    pub states: [Option<Field<'a>>; 2],
    pub events: [Option<Field<'a>>; 2],
    pub severity: Option<Field<'a>>,
    pub title: Option<Field<'a>>,
    pub names: [Option<Field<'a>>; 2],
    pub places: [Option<Field<'a>>; 2],
    pub sentence: Option<Field<'a>>,
    pub figure: Option<Field<'a>>,
    pub reference: Option<Field<'a>>,
    pub failure: Option<Failure>,
    /// All candidates, including the chosen ones.
    pub all: Vec<Field<'a>>,
}

impl<'a> Chosen<'a> {
    pub(super) fn of(document: &'a Value) -> Self {
        let mut fields = fields::of(document);
        fields.retain(|field| field.value.has_rest());
        let failure = Failure::among(&fields);
        let all = fields.clone();
        let mut choose = |role: Role| {
            let scores = fields.iter().map(|field| role.score(field)).enumerate();
            let (at, score) = scores.rev().max_by_key(|(_, score)| *score)?;
            (score > 0).then(|| fields.remove(at))
        };
        let state = choose(Role::State);
        let event = choose(Role::Event);
        Self {
            severity: choose(Role::Severity),
            title: choose(Role::Title),
            names: [choose(Role::Name), choose(Role::Name).filter(roles::is_second_name)],
            places: [choose(Role::Place), choose(Role::Place)],
            sentence: choose(Role::Sentence),
            figure: choose(Role::Figure),
            reference: choose(Role::Reference),
            states: [state, choose(Role::State).filter(roles::is_second_state)],
            events: [event, choose(Role::Event).filter(|field| field.distance == 0)],
            failure,
            all,
        }
    }

    /// Removes the field that stands in brackets.
    pub(super) fn lead(&mut self, has_implied_event: bool) -> Option<Field<'a>> {
        let [state, _] = &mut self.states;
        let [event, _] = &mut self.events;
        // That a host is online says nothing about the incident on it.
        state
            .take_if(|it| self.title.is_some() && roles::is_of_place(it) && is_good_news(&it.text));
        // `monitor.deleted` says more than `active`, and `build.ended` less than `failed`.
        let has_outcome = event.as_ref().is_some_and(|event| has_condition(&event.text));
        let is_clear = |state: &mut Field<'_>| {
            has_condition(&state.text) && !(has_outcome && roles::is_of_place(state))
        };
        let is_clear_event = |event: &mut Field<'_>| {
            has_verb(&event.text) && (event.distance <= 2 || !has_implied_event)
        };
        state
            .take_if(is_clear)
            .or_else(|| event.take_if(is_clear_event))
            .or_else(|| state.take())
            .or_else(|| self.severity.take())
            .or_else(|| if self.title.is_some() || has_implied_event { None } else { event.take() })
    }
}
