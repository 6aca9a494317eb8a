//! Runs the dashboard: passes keys, answers and time to the model, and carries out its effects.

use super::admin::{ActionRunner, ClusterAction};
use super::effect::DashEffect;
use super::model::Dashboard;
use super::player::Player;
use super::record::{self, Round};
use super::update::{DashMsg, update};
use super::{verdict, view};
use crate::input::Input;
use crate::keymap;
use crate::terminal::{Continued, ExitSignals, Screen};
use crate::theme::Theme;
use anyhow::Context;
use crossterm::event::Event;
use rustchat_chat::limits;
use rustchat_net::security::Security;
use rustchat_net::survey;
use rustchat_os::clock::now_ms;
use rustchat_report::judge::Verdict;
use std::fs::File;
use std::io::Write;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// How often the dashboard checks which nodes are due for a request. This is also the shortest
/// interval between two requests.
const TICK: Duration = Duration::from_millis(100);
/// Timeout of a request. Until then, the node is not asked again.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of recorded lines that wait for the disk. Further lines are dropped.
const WAITING_LINES: usize = 64;

#[derive(Default)]
pub struct Setup {
    /// Client addresses as `host:port`. Other members are learned from the answers.
    pub addresses: Vec<String>,
    pub security: Security,
    /// Name of the theme; `None` picks one that suits the terminal.
    pub theme: Option<String>,
    /// Makes changes to the cluster; `None` if none are allowed.
    pub act: Option<ActionRunner>,
    /// The file in which answers are recorded.
    pub record: Option<File>,
    /// A recording to play instead of asking nodes.
    pub replay: Option<Vec<Round>>,
}

/// Carries out effects in background tasks, and records or replays answers.
struct DashRunner {
    tasks: TaskTracker,
    stop: CancellationToken,
    sender: mpsc::Sender<DashMsg>,
    security: Security,
    act: Option<ActionRunner>,
    record: Option<mpsc::Sender<String>>,
    /// Answers since the last tick, if they are recorded.
    round: Round,
    player: Option<Player>,
}

/// Runs the dashboard until the user or a signal ends it.
///
/// # Errors
/// The terminal cannot be used, or the theme is not known.
pub async fn run(setup: Setup) -> anyhow::Result<Verdict> {
    let theme = Theme::choose(setup.theme.as_deref(), |key| std::env::var(key).ok())?;
    let mut exit_signals = ExitSignals::listen().context("signals cannot be handled")?;
    let mut continued = Continued::listen().context("signals cannot be handled")?;
    let mut screen = Screen::open().context("the terminal cannot be used")?;
    let mut input = Input::open().context("the terminal cannot be read")?;
    let (sender, mut receiver) = mpsc::channel(limits::UI_WAITING);
    let player = setup.replay.map(Player::new);
    let mut model = match &player {
        Some(player) => player.model(),
        None => Dashboard::new(setup.addresses, now_ms()),
    };
    model.admin = setup.act.is_some();
    model.recording = setup.record.is_some();
    let mut runner = DashRunner::new(sender, setup.security, setup.act, setup.record, player);
    let mut tick = ticks();
    let ended = loop {
        match screen.draw(|frame| view::draw(&model, &theme, frame)) {
            Ok(()) => {}
            Err(_) if screen.is_gone() => break Ok(()),
            Err(why) => break Err(why),
        }
        let msg = tokio::select! {
            () = exit_signals.signal() => break Ok(()),
            () = continued.signal() => {
                drop(screen.take_again());
                None
            }
            event = input.next() => match event {
                Event::Key(key) if keymap::action(key) == Some(keymap::Action::Redraw) => {
                    screen.clear();
                    None
                }
                Event::Key(key) if keymap::action(key) == Some(keymap::Action::Suspend) => {
                    // If the terminal cannot be taken back, the next frame reports it.
                    drop(screen.suspend(&mut continued).await);
                    None
                }
                Event::Key(key) => Some(DashMsg::Key(key)),
                // After a resize, the next frame uses the new size.
                _ => None,
            },
            Some(msg) = receiver.recv() => Some(msg),
            _ = tick.tick() => match screen.is_gone() {
                true => break Ok(()),
                false => runner.tick(&mut model),
            }
        };
        let Some(msg) = msg else { continue };
        if runner.take(&mut model, msg) {
            break Ok(());
        }
    };
    input.close().await;
    drop(screen);
    runner.record_round(&mut model);
    // Nobody receives answers any more.
    drop(receiver);
    runner.end().await;
    ended.map(|()| verdict(&model)).map_err(Into::into)
}

fn ticks() -> Interval {
    let mut tick = interval(TICK);
    tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
    tick
}

impl DashRunner {
    fn new(
        sender: mpsc::Sender<DashMsg>,
        security: Security,
        act: Option<ActionRunner>,
        record: Option<File>,
        player: Option<Player>,
    ) -> Self {
        let tasks = TaskTracker::new();
        let record = record.map(|file| {
            let (lines, waiting) = mpsc::channel(WAITING_LINES);
            let sender = sender.clone();
            tasks.spawn_blocking(move || write(file, waiting, &sender));
            lines
        });
        let stop = CancellationToken::new();
        Self { tasks, stop, sender, security, act, record, round: Round::default(), player }
    }

    /// On each tick, asks the nodes that are due, or continues the recording.
    fn tick(&mut self, model: &mut Dashboard) -> Option<DashMsg> {
        self.record_round(model);
        match &mut self.player {
            None => Some(DashMsg::Poll(now_ms())),
            Some(player) => {
                player.tick(model, u64::try_from(TICK.as_millis()).unwrap_or(0));
                None
            }
        }
    }

    /// Records the answers since the last tick.
    fn record_round(&mut self, model: &mut Dashboard) {
        let Some(lines) = &self.record else { return };
        if self.round.rows.is_empty() {
            return;
        }
        self.round.at_ms = now_ms();
        let line = record::write(&self.round, verdict(model));
        self.round.rows.clear();
        if lines.try_send(line).is_err() {
            // The disk is slow or full, and the screen must not wait for it.
            model.recording = false;
        }
    }

    /// Handles a message and its effects. Returns true if the dashboard should end.
    fn take(&mut self, model: &mut Dashboard, msg: DashMsg) -> bool {
        if self.record.is_some()
            && let DashMsg::Answer(row) = &msg
        {
            self.round.rows.push(row.as_ref().clone());
        }
        for effect in update(model, msg) {
            match effect {
                DashEffect::Quit => return true,
                DashEffect::Ask(address, after) => self.ask(address, after),
                DashEffect::Act(action) => self.change(action),
                DashEffect::Save => self.save(model),
                DashEffect::Play(how) => {
                    if let Some(player) = &mut self.player {
                        player.play(model, how);
                    }
                }
            }
        }
        false
    }

    /// Starts a task whose result comes back as a message. It is cancelled when the dashboard ends.
    fn spawn(&self, work: impl Future<Output = DashMsg> + Send + 'static) {
        let sender = self.sender.clone();
        let stop = self.stop.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                msg = work => drop(sender.send(msg).await),
                () = stop.cancelled() => {}
            }
        });
    }

    fn ask(&self, address: String, after: u64) {
        if self.player.is_none() {
            let security = self.security;
            self.spawn(async move {
                let row = survey::ask(address, ANSWER_TIMEOUT, Some(after), security).await;
                DashMsg::Answer(Box::new(row))
            });
        }
    }

    fn change(&self, action: ClusterAction) {
        if let Some(act) = &self.act {
            let done = act(action);
            self.spawn(async move { DashMsg::Notice(done.await) });
        }
    }

    /// Writes what is shown to a file in the current directory.
    fn save(&self, model: &Dashboard) {
        /// Columns of the file.
        const COLUMNS: usize = 160;
        let text = view::plain(model, COLUMNS);
        let at = model.shown().now_ms / 1000;
        self.spawn(async move {
            let name = format!("rustchat-dash-{at}.txt");
            let written = tokio::fs::write(&name, text).await;
            DashMsg::Notice(match written {
                Ok(()) => Ok(format!("saved to {name}")),
                Err(why) => Err(format!("cannot write {name}: {why}")),
            })
        });
    }

    async fn end(self) {
        self.stop.cancel();
        // Closing the channel lets the writer finish the recording.
        drop(self.record);
        self.tasks.close();
        self.tasks.wait().await;
    }
}

/// Writes lines as they arrive. Stops at the first error.
fn write(mut file: File, mut lines: mpsc::Receiver<String>, sender: &mpsc::Sender<DashMsg>) {
    while let Some(mut line) = lines.blocking_recv() {
        line.push('\n');
        if let Err(why) = file.write_all(line.as_bytes()) {
            let text = format!("the recording stopped: {why}");
            drop(sender.try_send(DashMsg::Notice(Err(text))));
            return;
        }
    }
}
