//! Key handling of the dashboard. One list of keys serves the help and the test that every key has
//! an effect.

use super::admin::{Action, Dialog};
use super::choice::{View, ZOOM};
use super::update::{Effect, Model, Play};
use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use rustchat_report::NodeReport;
use rustchat_wire::code::{Code, Role};

/// Maximum length of the filter and of a typed name, in characters.
const TYPED: usize = 40;
/// Lines that a page moves by.
const PAGE: isize = 10;

/// When a key is active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    Always,
    /// While a recording is played.
    Replay,
    /// With `--admin`.
    Admin,
    /// While the history is sharded.
    Sharded,
}

/// The keys, what they do, and when they are active.
pub(super) const KEYS: [(&[&str], &str, When); 24] = [
    (&["q"], "quit", When::Always),
    (&["?"], "this help", When::Always),
    (&["j", "k"], "select the next or previous server; or scroll", When::Always),
    (&["g", "G"], "first, last", When::Always),
    (&["Enter"], "details of the selected server; in the timeline: every event", When::Always),
    (&["Esc"], "close the details, dialog or view; clear the filter", When::Always),
    (&["Tab"], "switch between servers and timeline", When::Always),
    (&["1", "2", "3"], "servers, timeline, connections between servers", When::Always),
    (&["4", "5"], "links to other clusters, sessions", When::Always),
    (&["6"], "each server's part of the history", When::Sharded),
    (&["/"], "show only lines with this text", When::Always),
    (&["s"], "sort by ID, role, lag, age of the answer", When::Always),
    (&["f"], "freeze or resume the screen", When::Always),
    (&["!"], "only servers with problems", When::Always),
    (&["w"], "all columns", When::Always),
    (&["h", "l"], "scroll the columns", When::Always),
    (&["+", "-"], "zoom the history of leaders", When::Always),
    (&["S"], "save the screen to a file", When::Always),
    (&["Space"], "pause or resume the recording", When::Replay),
    (&["←", "→"], "one step back, one step forward", When::Replay),
    (&["T"], "hand leadership over to the selected server", When::Admin),
    (&["D"], "drain or undrain the selected server", When::Admin),
    (&["M"], "promote the selected server to a voter", When::Admin),
    (&["X"], "remove the selected server from the cluster", When::Admin),
];

/// Whether a key of [`KEYS`] is active now.
#[must_use]
pub(super) fn is_active(model: &Model, when: When) -> bool {
    match when {
        When::Always => true,
        When::Replay => model.replay.is_some(),
        When::Admin => model.admin,
        When::Sharded => rustchat_report::shards::sharded(&model.shown().rows).is_some(),
    }
}

pub(super) fn press(model: &mut Model, key: KeyEvent) -> Vec<Effect> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    if key.modifiers.contains(KeyModifiers::CONTROL) {
        return match key.code {
            KeyCode::Char('c' | 'd') => vec![Effect::Quit],
            _ => Vec::new(),
        };
    }
    model.choice.notice = None;
    if model.choice.dialog.is_some() {
        return answer(model, key.code);
    }
    if model.choice.typing {
        filter(model, key.code);
        return Vec::new();
    }
    match key.code {
        KeyCode::Char('q' | 'Q') => return vec![Effect::Quit],
        KeyCode::Char('S') => return vec![Effect::Save],
        KeyCode::Char(' ') if model.replay.is_some() => return vec![Effect::Play(Play::Toggle)],
        KeyCode::Left if model.replay.is_some() => return vec![Effect::Play(Play::Back)],
        KeyCode::Right if model.replay.is_some() => return vec![Effect::Play(Play::Forward)],
        KeyCode::Char(c @ ('T' | 'D' | 'M' | 'X')) => ask(model, c),
        KeyCode::Esc => close(model),
        code => {
            if !go(model, code) {
                choose(model, code);
            }
        }
    }
    Vec::new()
}

/// Moves within the view. Returns false if the key is not one that moves.
fn go(model: &mut Model, code: KeyCode) -> bool {
    let by = match code {
        KeyCode::Down | KeyCode::Char('j') => 1,
        KeyCode::Up | KeyCode::Char('k') => -1,
        KeyCode::PageDown => PAGE,
        KeyCode::PageUp => -PAGE,
        KeyCode::Home | KeyCode::Char('g') => isize::MIN,
        KeyCode::End | KeyCode::Char('G') => isize::MAX,
        _ => return false,
    };
    let choice = &mut model.choice;
    if choice.in_timeline || choice.view == View::Timeline {
        let lines = super::panes::count(model);
        let scrolled = model.choice.scrolled.saturating_add_signed(by);
        model.choice.scrolled = scrolled.min(lines.saturating_sub(1));
    } else {
        let state = model.frozen.as_deref().unwrap_or(&model.state);
        choice.mark(state, by);
    }
    true
}

/// Handles the keys that change what is shown.
fn choose(model: &mut Model, code: KeyCode) {
    let choice = &mut model.choice;
    match code {
        KeyCode::Char('?') => choice.help = !choice.help,
        KeyCode::Enter if choice.in_timeline || choice.view == View::Timeline => {
            choice.expanded = !choice.expanded;
            choice.scrolled = 0;
        }
        KeyCode::Enter => choice.detail = !choice.detail,
        KeyCode::Tab | KeyCode::BackTab => choice.in_timeline = !choice.in_timeline,
        KeyCode::Char(digit @ '1'..='6') => {
            let index = digit as usize - '1' as usize;
            if let Some((view, _)) = View::ALL.get(index) {
                (choice.view, choice.detail, choice.help) = (*view, false, false);
            }
        }
        KeyCode::Char('/') => choice.typing = true,
        KeyCode::Char('s') => choice.sort = choice.sort.next(),
        KeyCode::Char('f') => {
            model.frozen = match model.frozen.take() {
                None => Some(Box::new(model.state.clone())),
                Some(_) => None,
            };
        }
        KeyCode::Char('!') => choice.faults = !choice.faults,
        KeyCode::Char('w') => (choice.wide, choice.shift) = (!choice.wide, 0),
        KeyCode::Char('l') | KeyCode::Right => choice.shift = (choice.shift + 8).min(160),
        KeyCode::Char('h') | KeyCode::Left => choice.shift = choice.shift.saturating_sub(8),
        KeyCode::Char('+' | '=') => choice.zoom = choice.zoom.saturating_sub(1),
        KeyCode::Char('-') => choice.zoom = (choice.zoom + 1).min(ZOOM.len() - 1),
        _ => {}
    }
}

/// Closes what was opened last.
fn close(model: &mut Model) {
    let choice = &mut model.choice;
    if choice.help {
        choice.help = false;
    } else if choice.detail {
        choice.detail = false;
    } else if !choice.filter.is_empty() {
        choice.filter.clear();
    } else {
        (choice.view, choice.in_timeline, choice.scrolled) = (View::Nodes, false, 0);
    }
}

fn filter(model: &mut Model, code: KeyCode) {
    let choice = &mut model.choice;
    match code {
        KeyCode::Enter => choice.typing = false,
        KeyCode::Esc => {
            choice.typing = false;
            choice.filter.clear();
        }
        KeyCode::Backspace => drop(choice.filter.pop()),
        KeyCode::Char(c) if choice.filter.chars().count() < TYPED => choice.filter.push(c),
        _ => {}
    }
    choice.scrolled = 0;
}

/// Opens the confirmation of a change to the marked node.
fn ask(model: &mut Model, key: char) {
    if !model.admin {
        let why = "to change the cluster, start dash with --admin";
        model.choice.notice = Some((why.into(), false));
        return;
    }
    let state = model.shown();
    let row = model.choice.marked(state).and_then(|index| state.rows.get(index));
    let Some((row, node_id)) = row.and_then(|row| Some((row, row.seat?))) else {
        model.choice.notice = Some(("the ID of this server is unknown".into(), false));
        return;
    };
    let action = match key {
        'T' => Action::Transfer(node_id),
        'D' if row.fresh().is_some_and(|s| s.draining) => Action::Undrain(node_id),
        'D' => Action::Drain(node_id),
        'M' => Action::Promote(node_id),
        _ => Action::Remove(node_id),
    };
    let refusal = refusal(row, action);
    match refusal {
        Some(why) => model.choice.notice = Some((why.into(), false)),
        None => model.choice.dialog = Some(Dialog::new(action)),
    }
}

/// Why this change is not possible.
fn refusal(row: &NodeReport, action: Action) -> Option<&'static str> {
    let role = row.fresh().map(|s| &s.role);
    match (action, role) {
        (Action::Transfer(_), Some(Code::Known(Role::Leader))) => Some("it is the leader already"),
        (Action::Transfer(_), Some(Code::Known(Role::Learner))) => Some("a learner cannot lead"),
        (Action::Transfer(_) | Action::Promote(_), None) => Some("it does not answer"),
        (Action::Promote(_), Some(role)) if *role != Role::Learner => Some("it is a voter already"),
        _ => None,
    }
}

/// Handles a key while a confirmation is open.
fn answer(model: &mut Model, code: KeyCode) -> Vec<Effect> {
    let Some(dialog) = &mut model.choice.dialog else { return Vec::new() };
    match code {
        KeyCode::Esc => model.choice.dialog = None,
        KeyCode::Enter if dialog.is_confirmed() => {
            let action = dialog.action;
            model.choice.dialog = None;
            model.choice.notice = Some((format!("{} …", action.title()), true));
            return vec![Effect::Act(action)];
        }
        KeyCode::Backspace => drop(dialog.typed.pop()),
        KeyCode::Char(c) if dialog.typed.chars().count() < TYPED => dialog.typed.push(c),
        _ => {}
    }
    Vec::new()
}
