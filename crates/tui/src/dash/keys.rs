//! Key handling of the dashboard. One list of keys serves the help and the test that every key has
//! an effect.

use super::admin::{ClusterAction, Dialog};
use super::effect::{DashEffect, Play};
use super::model::Dashboard;
use super::settings::View;
use KeyCondition::{Admin, Always, Replay, Sharded};
use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use rustchat_report::NodeReport;
use rustchat_wire::code::{Code, Role};

/// Maximum length of the filter and of a typed name, in characters.
const TYPED: usize = 40;
/// Lines that a page moves by.
const PAGE: isize = 10;

/// When a key is active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyCondition {
    Always,
    /// While a recording is played.
    Replay,
    /// With `--admin`.
    Admin,
    /// While the history is sharded.
    Sharded,
}

/// The keys, what they do, and when they are active.
pub(super) const KEYS: [(&[&str], &str, KeyCondition); 24] = [
    (&["q"], "quit", Always),
    (&["?"], "this help", Always),
    (&["j", "k"], "select the next or previous server; or scroll", Always),
    (&["g", "G"], "first, last", Always),
    (&["Enter"], "details of the selected server; in the timeline: every event", Always),
    (&["Esc"], "close the details, dialog or view; clear the filter", Always),
    (&["Tab"], "switch between servers and timeline", Always),
    (&["1", "2", "3"], "servers, timeline, connections between servers", Always),
    (&["4", "5"], "links to other clusters, sessions", Always),
    (&["6"], "each server's part of the history", Sharded),
    (&["/"], "show only lines with this text", Always),
    (&["s"], "sort by ID, role, lag, age of the answer", Always),
    (&["f"], "freeze or resume the screen", Always),
    (&["!"], "only servers with problems", Always),
    (&["w"], "all columns", Always),
    (&["h", "l"], "scroll the columns", Always),
    (&["+", "-"], "zoom the history of leaders", Always),
    (&["S"], "save the screen to a file", Always),
    (&["Space"], "pause or resume the recording", Replay),
    (&["←", "→"], "one step back, one step forward", Replay),
    (&["T"], "hand leadership over to the selected server", Admin),
    (&["D"], "drain or undrain the selected server", Admin),
    (&["M"], "promote the selected server to a voter", Admin),
    (&["X"], "remove the selected server from the cluster", Admin),
];

/// Whether a key of [`KEYS`] is active now.
pub(super) fn is_active(model: &Dashboard, when: KeyCondition) -> bool {
    match when {
        Always => true,
        Replay => model.replay.is_some(),
        Admin => model.admin,
        Sharded => rustchat_report::shards::sharded(&model.shown().rows).is_some(),
    }
}

pub(super) fn press(model: &mut Dashboard, key: KeyEvent) -> Vec<DashEffect> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    if key.modifiers.contains(KeyModifiers::CONTROL) {
        return match key.code {
            KeyCode::Char('c' | 'd') => vec![DashEffect::Quit],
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
        KeyCode::Char('q' | 'Q') => return vec![DashEffect::Quit],
        KeyCode::Char('S') => return vec![DashEffect::Save],
        KeyCode::Char(' ') if model.replay.is_some() => {
            return vec![DashEffect::Play(Play::Toggle)];
        }
        KeyCode::Left if model.replay.is_some() => return vec![DashEffect::Play(Play::Back)],
        KeyCode::Right if model.replay.is_some() => return vec![DashEffect::Play(Play::Forward)],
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
fn go(model: &mut Dashboard, code: KeyCode) -> bool {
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
    if settings.is_in_timeline() {
        let lines = super::panes::count(model);
        let scrolled = model.settings.timeline.scrolled.saturating_add_signed(by);
        model.settings.timeline.scrolled = scrolled.min(lines.saturating_sub(1));
    } else {
        let state = model.frozen.as_deref().unwrap_or(&model.state);
        settings.mark(state, by);
    }
    true
}

/// Handles the keys that change what is shown.
fn choose(model: &mut Dashboard, code: KeyCode) {
    let settings = &mut model.settings;
    match code {
        KeyCode::Char('?') => settings.help = !settings.help,
        KeyCode::Enter if settings.is_in_timeline() => {
            settings.timeline.expanded = !settings.timeline.expanded;
            settings.timeline.scrolled = 0;
        }
        KeyCode::Enter => settings.table.detail = !settings.table.detail,
        KeyCode::Tab | KeyCode::BackTab => {
            settings.timeline.has_focus = !settings.timeline.has_focus
        }
        KeyCode::Char(digit @ '1'..='6') => {
            let index = digit as usize - '1' as usize;
            if let Some(view) = View::ALL.get(index) {
                settings.view = *view;
                settings.table.detail = false;
                settings.help = false;
            }
        }
        KeyCode::Char('/') => settings.typing = true,
        KeyCode::Char('s') => settings.table.sort = settings.table.sort.next(),
        KeyCode::Char('f') => {
            model.frozen = match model.frozen.take() {
                None => Some(Box::new(model.state.clone())),
                Some(_) => None,
            };
        }
        KeyCode::Char('!') => settings.table.faults = !settings.table.faults,
        KeyCode::Char('w') => {
            settings.table.wide = !settings.table.wide;
            settings.table.shift = 0;
        }
        KeyCode::Char('l') | KeyCode::Right => {
            settings.table.shift = (settings.table.shift + 8).min(160)
        }
        KeyCode::Char('h') | KeyCode::Left => {
            settings.table.shift = settings.table.shift.saturating_sub(8)
        }
        KeyCode::Char('+' | '=') => settings.zoom.step(-1),
        KeyCode::Char('-') => settings.zoom.step(1),
        _ => {}
    }
}

/// Closes what was opened last.
fn close(model: &mut Dashboard) {
    let settings = &mut model.settings;
    if settings.help {
        settings.help = false;
    } else if settings.table.detail {
        settings.table.detail = false;
    } else if !settings.filter.is_empty() {
        settings.filter.clear();
    } else {
        settings.view = View::Nodes;
        settings.timeline.has_focus = false;
        settings.timeline.scrolled = 0;
    }
}

fn filter(model: &mut Dashboard, code: KeyCode) {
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
    settings.timeline.scrolled = 0;
}

/// Opens the confirmation of a change to the marked node.
fn ask(model: &mut Dashboard, key: char) {
    if !model.admin {
        let why = "to change the cluster, start dash with --admin";
        model.settings.notice = Some(Err(why.into()));
        return;
    }
    let state = model.shown();
    let row = model.settings.marked(state).and_then(|index| state.rows.get(index));
    let Some((row, node_id)) = row.and_then(|row| Some((row, row.node_id?))) else {
        model.settings.notice = Some(Err("the ID of this server is unknown".into()));
        return;
    };
    let action = match key {
        'T' => ClusterAction::Transfer(node_id),
        'D' if row.fresh().is_some_and(|s| s.draining) => ClusterAction::Undrain(node_id),
        'D' => ClusterAction::Drain(node_id),
        'M' => ClusterAction::Promote(node_id),
        _ => ClusterAction::Remove(node_id),
    };
    let refusal = refusal(row, action);
    match refusal {
        Some(why) => model.settings.notice = Some(Err(why.into())),
        None => model.settings.dialog = Some(Dialog::new(action)),
    }
}

/// Why this change is not possible.
fn refusal(row: &NodeReport, action: ClusterAction) -> Option<&'static str> {
    let role = row.fresh().map(|s| &s.role);
    match (action, role) {
        (ClusterAction::Transfer(_), Some(Code::Known(Role::Leader))) => {
            Some("it is the leader already")
        }
        (ClusterAction::Transfer(_), Some(Code::Known(Role::Learner))) => {
            Some("a learner cannot lead")
        }
        (ClusterAction::Transfer(_) | ClusterAction::Promote(_), None) => {
            Some("it does not answer")
        }
        (ClusterAction::Promote(_), Some(role)) if *role != Role::Learner => {
            Some("it is a voter already")
        }
        _ => None,
    }
}

/// Handles a key while a confirmation is open.
fn answer(model: &mut Dashboard, code: KeyCode) -> Vec<DashEffect> {
    let Some(dialog) = &mut model.settings.dialog else { return Vec::new() };
    match code {
        KeyCode::Esc => model.settings.dialog = None,
        KeyCode::Enter if dialog.is_confirmed() => {
            let action = dialog.action;
            model.settings.dialog = None;
            model.settings.notice = Some(Ok(format!("{} …", action.title())));
            return vec![DashEffect::Act(action)];
        }
        KeyCode::Backspace => drop(dialog.typed.pop()),
        KeyCode::Char(c) if dialog.typed.chars().count() < TYPED => dialog.typed.push(c),
        _ => {}
    }
    Vec::new()
}
