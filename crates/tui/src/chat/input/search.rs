//! The search overlay: it searches while the user types, results arrive while the server is still
//! searching, and the user can jump to each in its conversation. While the search is open, the
//! input holds the query.

use super::{Outcome, previews};
use crate::chat::effect::{Effect, SearchEffect};
use crate::chat::effects::requests::{Export, ExportLoaded};
use crate::chat::model::commands::words;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::search::{Caveat, Hit, Search, SearchProgress, Toggle};
use crate::chat::model::selection::end_selection;
use crate::chat::model::{Model, export};
use crate::chat::view::layout::Layout;
use crate::chat::view::search;
use crate::keymap::Action;
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::text::colours;
use rustchat_client_core::SearchError;
use rustchat_client_core::export::ExportRequest;
use rustchat_client_core::export::transcript::ExportFormat;
use rustchat_client_core::{QueryError, SearchPart, SearchQuery};
use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// Results that are printed in plain mode.
const PLAIN_HITS: u32 = 20;

/// Opens the search with the last results.
pub(super) fn open(model: &mut Model) {
    end_selection(model);
    model.overlays.close(Layer::Choice);
    model.overlays.open(Overlay::Search);
}

/// Runs `/search [OPTIONS] [WORDS]`. The options set the toggles, for which plain mode has no keys.
/// Options without words repeat the last search.
pub(super) fn run(model: &mut Model, mut text: &str, effects: &mut Vec<Effect>) -> Outcome {
    let before = model.search.toggles;
    let mut has_options = false;
    while let (word, rest) = words(text)
        && let Some((toggle, on)) = Toggle::parse_option(word)
    {
        model.search.toggles.set(toggle, on);
        has_options = true;
        text = rest;
    }
    let is_repeated = has_options && text.is_empty();
    let text = if is_repeated { model.search.asked.clone() } else { text.to_owned() };
    if !text.is_empty() {
        if let Err(error) = start(model, &text, effects) {
            model.search.toggles = before;
            return Err(error.to_string());
        }
        model.search.query.set(&text);
    }
    match (model.terminal.is_plain, text.is_empty()) {
        // The results are written as they come.
        (true, false) => {}
        (true, true) if has_options => model.show_info("Later searches use these options"),
        (true, true) => return Err("/search WORDS: the words are missing".to_owned()),
        (false, _) => open(model),
    }
    Ok(())
}

/// Turns a toggle on or off, and repeats the search.
pub(super) fn toggle(model: &mut Model, toggle: Toggle, effects: &mut Vec<Effect>) {
    let toggles = &mut model.search.toggles;
    toggles.set(toggle, !toggles.is_on(toggle));
    open(model);
    // The input may be half typed, but the last query is either valid or empty.
    let asked = model.search.asked.clone();
    drop(start(model, &asked, effects));
}

fn start(model: &mut Model, text: &str, effects: &mut Vec<Effect>) -> Result<(), QueryError> {
    let query = SearchQuery::parse(text, model.now_ms, &model.zone)?;
    let query = model.search.toggles.apply_to(query);
    let query =
        if model.terminal.is_plain { SearchQuery { limit: PLAIN_HITS, ..query } } else { query };
    let offline_hits = is_offline(model).then(|| loaded_hits(model, &query));
    let search = &mut model.search;
    search.number = search.number.wrapping_add(1).max(1);
    text.clone_into(&mut search.asked);
    search.next_pattern = Some(query.pattern());
    if model.terminal.is_plain {
        search.begin_results();
    }
    if let Some(hits) = offline_hits {
        stop(search, effects);
        search.begin_results();
        search.hits = hits;
        search.progress = SearchProgress::Offline;
        search.caveat =
            (query.hide_bots && !model.people.is_known()).then_some(Caveat::BotsUnknown);
    } else {
        search.progress = SearchProgress::Looking(0);
        search.caveat = None;
        search.fallback = (!needs_new_server(&query)).then(|| query.clone());
        let query = SearchQuery { public_rooms: true, ..query };
        effects.push(Effect::Search(SearchEffect::Start { number: search.number, query }));
    }
    Ok(())
}

/// Whether the user has asked for a condition that version 0.4.0 lacks.
const fn needs_new_server(query: &SearchQuery) -> bool {
    let has_exclusions = !query.excluded_authors.is_empty() || !query.excluded_places.is_empty();
    has_exclusions || !query.whole_words.is_empty() || query.hide_bots
}

fn stop(search: &mut Search, effects: &mut Vec<Effect>) {
    if matches!(search.progress, SearchProgress::Looking(_)) {
        search.begin_results();
        search.progress = SearchProgress::Done { more: true };
        effects.push(Effect::Search(SearchEffect::Stop));
    }
}

/// Whether there is no server. A failover is too short to count.
const fn is_offline(model: &Model) -> bool {
    model.network.outage.is_some()
}

/// Searches for what is typed, and again when the server is lost or back. A query that is not
/// valid may be half typed, so it keeps the results and has no error until Enter is pressed.
pub(super) fn settle(model: &mut Model, effects: &mut Vec<Effect>) {
    let is_open = model.overlays.has(Layer::Search);
    let has_wrong_source = match model.search.progress {
        SearchProgress::Looking(_) => is_offline(model),
        SearchProgress::Offline => is_open && !is_offline(model),
        _ => false,
    };
    let search = &mut model.search;
    let text = if is_open { search.query.text().trim() } else { &search.asked };
    if text == search.asked && !has_wrong_source {
        return;
    }
    let text = text.to_owned();
    if text.is_empty() {
        stop(search, effects);
        let query = std::mem::take(&mut search.query);
        *search =
            Search { query, number: search.number, toggles: search.toggles, ..Search::default() };
    } else {
        drop(start(model, &text, effects));
    }
}

/// Handles a key while the search is open. Returns true if the key is passed on to the input or to
/// another action.
pub(super) fn press(model: &mut Model, action: Option<Action>, effects: &mut Vec<Effect>) -> bool {
    let page = Layout::of(model).map_or(1, |layout| search::page(model, layout.timeline));
    let is_empty = model.editor().is_empty();
    let at_end = model.editor().at_line_end();
    let at = model.search.selected;
    let last = model.search.hits.len().saturating_sub(1);
    let to = match action {
        Some(Action::Up | Action::LineUp | Action::Previous) => at.saturating_sub(1),
        Some(Action::Down | Action::LineDown | Action::Next | Action::Complete) => at + 1,
        Some(Action::PageUp) => at.saturating_sub(page),
        Some(Action::PageDown) => at + page,
        Some(Action::Top) => 0,
        Some(Action::Bottom) => last,
        Some(Action::End) if at_end => last,
        Some(Action::Send) => {
            enter(model, effects);
            return false;
        }
        Some(Action::Escape | Action::Search) => {
            close(model, effects);
            return false;
        }
        Some(Action::Interrupt | Action::DeleteOrQuit) if is_empty => {
            close(model, effects);
            return false;
        }
        // These keys change the query, or return to the search afterwards.
        None
        | Some(
            Action::Edit(_)
            | Action::End
            | Action::Interrupt
            | Action::DeleteOrQuit
            | Action::WholeWords
            | Action::HideBots
            | Action::Help
            | Action::Redraw
            | Action::Suspend,
        ) => return true,
        // All other keys leave the search.
        Some(_) => {
            model.overlays.close(Layer::Search);
            return true;
        }
    };
    model.search.selected = to.min(last);
    false
}

/// Closes the search. The results stay for the next time; one that has none yet starts again then.
fn close(model: &mut Model, effects: &mut Vec<Effect>) {
    model.overlays.close(Layer::Search);
    let search = &mut model.search;
    let was_running = matches!(search.progress, SearchProgress::Looking(_));
    stop(search, effects);
    if was_running && search.hits.is_empty() {
        search.asked.clear();
    }
}

/// Runs the typed query or, if its results are shown already, jumps to the selected one.
fn enter(model: &mut Model, effects: &mut Vec<Effect>) {
    let typed = model.search.query.text().trim().to_owned();
    if typed != model.search.asked || typed.is_empty() {
        if let Err(error) = start(model, &typed, effects) {
            model.show_error(error.to_string());
        }
        return;
    }
    if model.search.next_pattern.is_some() {
        return;
    }
    let Some(hit) = model.search.hits.get(model.search.selected).cloned() else { return };
    if let Err(why) = previews::go_to_message(model, hit.conversation, hit.seq, effects) {
        model.show_error(why);
    }
}

pub(super) fn on_part(
    model: &mut Model,
    number: u32,
    part: Result<SearchPart, SearchError>,
    effects: &mut Vec<Effect>,
) {
    let search = &mut model.search;
    if number != search.number || !matches!(search.progress, SearchProgress::Looking(_)) {
        return;
    }
    if matches!(part, Err(SearchError::Unsupported))
        && let Some(query) = search.fallback.take()
    {
        search.caveat = Some(Caveat::OnlyJoinedRooms);
        return effects.push(Effect::Search(SearchEffect::Start { number, query }));
    }
    search.begin_results();
    search.progress = match part {
        Ok(SearchPart::Found { runs, back_to_ms, rooms, .. }) => {
            search.rooms.extend(rooms.into_iter().map(|room| (room.id, room)));
            search.hits.extend(runs.iter().filter_map(hit));
            SearchProgress::Looking(back_to_ms)
        }
        Ok(SearchPart::End { more, .. }) => SearchProgress::Done { more },
        Err(error) => SearchProgress::Failed(format!("{error}{}", error.hint())),
    };
}

fn hit(run: &Run) -> Option<Hit> {
    let body = run.bodies.first()?;
    Some(Hit {
        conversation: run.conversation,
        seq: run.first_seq,
        at_ms: run.at_ms,
        sender: run.sender,
        urgency: body.metadata().urgency,
        sender_name: run.sender_name.clone(),
        text: colours::strip(&String::from_utf8_lossy(body.data())).into_owned(),
    })
}

/// Runs `/export FILE`: writes the open conversation. The file's extension selects the format.
pub(super) fn export(model: &mut Model, file: &str, effects: &mut Vec<Effect>) -> Outcome {
    let chat = model.chats.current().filter(|chat| chat.id.is_some());
    let chat = chat.ok_or("Open a conversation with messages first")?;
    let conversation = match chat.peer {
        Some(peer) => chat.roster.name_of(peer),
        None => chat.title.clone(),
    };
    let format = ExportFormat::of_file(Path::new(file));
    if !model.ready() {
        let text = export::of_loaded(model, chat, &conversation, format);
        effects.push(Effect::request(ExportLoaded { text, file: file.into() }, on_exported));
        return Ok(());
    }
    let own_name = model.name.clone();
    let order = ExportRequest { conversation, own_name, from_ms: 0, to_ms: u64::MAX, format };
    effects.push(Effect::request(Export { order, file: PathBuf::from(file) }, on_exported));
    model.show_info(format!("Writing {file} …"));
    Ok(())
}

fn on_exported(model: &mut Model, outcome: Result<String, String>, _: &mut Vec<Effect>) {
    model.show_outcome(outcome.map_err(|why| format!("/export: {why}")));
}

/// Searches the loaded messages. Returns the newest first.
fn loaded_hits(model: &Model, query: &SearchQuery) -> Vec<Hit> {
    let pattern = query.pattern();
    let most = if query.limit == 0 { limits::SEARCH_RESULTS } else { query.limit as usize };
    let mut scratch = String::new();
    let mut hits = Vec::new();
    for chat in model.chats.iter() {
        let Some(conversation) = chat.id else { continue };
        let name = chat.peer.map_or_else(|| chat.title.clone(), |peer| chat.roster.name_of(peer));
        let found = chat.messages.range(..).rev().filter_map(|(seq, message)| {
            let is_hidden = query.hide_bots && model.people.is_bot(Some(message.sender));
            if is_hidden || chat.is_deleted(message) {
                return None;
            }
            let text = chat.text_of(message)?;
            let text = pattern.matches(text.as_bytes(), &mut scratch).then_some(text)?;
            let sender = message.sender;
            let sender_name = model.author(chat, message);
            let at_ms = message.at_ms;
            query.selects(&sender_name, &name, at_ms).then(|| {
                let text = text.to_owned();
                let urgency = model.urgency_of(chat, message);
                Hit { conversation, seq: *seq, at_ms, sender, sender_name, text, urgency }
            })
        });
        hits.extend(found.take(most));
    }
    hits.sort_by_key(|hit| Reverse((hit.at_ms, hit.conversation, hit.seq)));
    hits.truncate(most);
    hits
}
