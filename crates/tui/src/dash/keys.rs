//! Key handling of the dashboard. One list of keys serves the help and the test that every key has
//! an effect.

use super::admin::{Action, Dialog};
use super::effect::{Effect, Play};
use super::model::Model;
use super::settings::{View, ZOOM};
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
    model.settings.notice = None;
    if model.settings.dialog.is_some() {
        return answer(model, key.code);
    }
    if model.settings.typing {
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
    let settings = &mut model.settings;
    if settings.in_timeline || settings.view == View::Timeline {
        let lines = super::panes::count(model);
        let scrolled = model.settings.scrolled.saturating_add_signed(by);
        model.settings.scrolled = scrolled.min(lines.saturating_sub(1));
    } else {
        let state = model.frozen.as_deref().unwrap_or(&model.state);
        settings.mark(state, by);
    }
    true
}

/// Handles the keys that change what is shown.
fn choose(model: &mut Model, code: KeyCode) {
    let settings = &mut model.settings;
    match code {
        KeyCode::Char('?') => settings.help = !settings.help,
        KeyCode::Enter if settings.in_timeline || settings.view == View::Timeline => {
            settings.expanded = !settings.expanded;
            settings.scrolled = 0;
        }
        KeyCode::Enter => settings.detail = !settings.detail,
        KeyCode::Tab | KeyCode::BackTab => settings.in_timeline = !settings.in_timeline,
        KeyCode::Char(digit @ '1'..='6') => {
            let index = digit as usize - '1' as usize;
            if let Some((view, _)) = View::ALL.get(index) {
                settings.view = *view;
                settings.detail = false;
                settings.help = false;
            }
        }
        KeyCode::Char('/') => settings.typing = true,
        KeyCode::Char('s') => settings.sort = settings.sort.next(),
        KeyCode::Char('f') => {
            model.frozen = match model.frozen.take() {
                None => Some(Box::new(model.state.clone())),
                Some(_) => None,
            };
        }
        KeyCode::Char('!') => settings.faults = !settings.faults,
        KeyCode::Char('w') => {
            settings.wide = !settings.wide;
            settings.shift = 0;
        }
        KeyCode::Char('l') | KeyCode::Right => settings.shift = (settings.shift + 8).min(160),
        KeyCode::Char('h') | KeyCode::Left => settings.shift = settings.shift.saturating_sub(8),
        KeyCode::Char('+' | '=') => settings.zoom = settings.zoom.saturating_sub(1),
        KeyCode::Char('-') => settings.zoom = (settings.zoom + 1).min(ZOOM.len() - 1),
        _ => {}
    }
}

/// Closes what was opened last.
fn close(model: &mut Model) {
    let settings = &mut model.settings;
    if settings.help {
        settings.help = false;
    } else if settings.detail {
        settings.detail = false;
    } else if !settings.filter.is_empty() {
        settings.filter.clear();
    } else {
        settings.view = View::Nodes;
        settings.in_timeline = false;
        settings.scrolled = 0;
    }
}

fn filter(model: &mut Model, code: KeyCode) {
    let settings = &mut model.settings;
    match code {
        KeyCode::Enter => settings.typing = false,
        KeyCode::Esc => {
            settings.typing = false;
            settings.filter.clear();
        }
        KeyCode::Backspace => drop(settings.filter.pop()),
        KeyCode::Char(c) if settings.filter.chars().count() < TYPED => settings.filter.push(c),
        _ => {}
    }
    settings.scrolled = 0;
}

/// Opens the confirmation of a change to the marked node.
fn ask(model: &mut Model, key: char) {
    if !model.admin {
        let why = "to change the cluster, start dash with --admin";
        model.settings.notice = Some((why.into(), false));
        return;
    }
    let state = model.shown();
    let row = model.settings.marked(state).and_then(|index| state.rows.get(index));
    let Some((row, node_id)) = row.and_then(|row| Some((row, row.node_id?))) else {
        model.settings.notice = Some(("the ID of this server is unknown".into(), false));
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
        Some(why) => model.settings.notice = Some((why.into(), false)),
        None => model.settings.dialog = Some(Dialog::new(action)),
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
    let Some(dialog) = &mut model.settings.dialog else { return Vec::new() };
    match code {
        KeyCode::Esc => model.settings.dialog = None,
        KeyCode::Enter if dialog.is_confirmed() => {
            let action = dialog.action;
            model.settings.dialog = None;
            model.settings.notice = Some((format!("{} …", action.title()), true));
            return vec![Effect::Act(action)];
        }
        KeyCode::Backspace => drop(dialog.typed.pop()),
        KeyCode::Char(c) if dialog.typed.chars().count() < TYPED => dialog.typed.push(c),
        _ => {}
    }
    Vec::new()
}
