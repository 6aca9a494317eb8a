//! Plays a recording at its original speed. To go back, it restores a saved state and plays from
//! there.

use super::cluster::ClusterView;
use super::effect::Play;
use super::model::{Dashboard, Replay};
use super::record::Round;

/// Maximum number of saved states, which keep steps back short.
const MAX_CHECKPOINTS: usize = 32;
/// Rounds between two saved states, at first.
const CHECKPOINT_INTERVAL: usize = 64;
/// Longer pauses in the recording are shortened to this, in milliseconds.
const PAUSE_MS: u64 = 3000;

pub(super) struct Player {
    rounds: Vec<Round>,
    /// Number of rounds played.
    at: usize,
    clock_ms: u64,
    paused: bool,
    checkpoints: Vec<(usize, ClusterView)>,
    interval: usize,
}

impl Player {
    pub(super) fn new(rounds: Vec<Round>) -> Self {
        let clock_ms = rounds.first().map_or(0, |round| round.at_ms);
        Self {
            rounds,
            at: 0,
            clock_ms,
            paused: false,
            checkpoints: Vec::new(),
            interval: CHECKPOINT_INTERVAL,
        }
    }

    /// The dashboard before the first round.
    pub(super) fn model(&self) -> Dashboard {
        let mut model = Dashboard::new(Vec::new(), self.clock_ms);
        self.update_model(&mut model);
        model
    }

    /// Plays all remaining rounds.
    pub(super) fn finish(&mut self, model: &mut Dashboard) {
        while self.at < self.rounds.len() {
            self.step(model);
        }
        self.update_model(model);
    }

    /// Plays what is due after `passed_ms` more milliseconds.
    pub(super) fn tick(&mut self, model: &mut Dashboard, passed_ms: u64) {
        if !self.paused {
            self.clock_ms += passed_ms;
            if let Some(next) = self.rounds.get(self.at) {
                self.clock_ms = self.clock_ms.max(next.at_ms.saturating_sub(PAUSE_MS));
            }
            let clock_ms = self.clock_ms;
            while self.rounds.get(self.at).is_some_and(|next| next.at_ms <= clock_ms) {
                self.step(model);
            }
            match self.rounds.get(self.at) {
                Some(_) => {
                    self.clock_ms = clock_ms;
                    model.state.refresh(clock_ms);
                }
                // Nothing is known after the last round, so the clock stops.
                None => self.paused = true,
            }
        }
        self.update_model(model);
    }

    /// Pauses, resumes, or steps by one round.
    pub(super) fn play(&mut self, model: &mut Dashboard, how: Play) {
        match how {
            Play::Toggle => self.paused = !self.paused && self.at < self.rounds.len(),
            Play::Forward => {
                self.paused = true;
                self.step(model);
            }
            Play::Back => {
                self.paused = true;
                self.back_to(model, self.at.saturating_sub(1));
            }
        }
        self.update_model(model);
    }

    fn update_model(&self, model: &mut Dashboard) {
        model.replay = Some(Replay { at: self.at, of: self.rounds.len(), paused: self.paused });
    }

    fn step(&mut self, model: &mut Dashboard) {
        let Some(round) = self.rounds.get(self.at) else { return };
        self.clock_ms = round.at_ms;
        model.state.refresh(round.at_ms);
        for row in &round.rows {
            model.state.add_node(&row.addr);
            model.state.answer(row.clone());
        }
        self.at += 1;
        if self.at.is_multiple_of(self.interval)
            && self.checkpoints.last().is_none_or(|(at, _)| *at < self.at)
        {
            self.checkpoints.push((self.at, model.state.clone()));
            if self.checkpoints.len() > MAX_CHECKPOINTS {
                self.interval *= 2;
                let interval = self.interval;
                self.checkpoints.retain(|(at, _)| at.is_multiple_of(interval));
            }
        }
    }

    fn back_to(&mut self, model: &mut Dashboard, target: usize) {
        let begin = self.rounds.first().map_or(0, |round| round.at_ms);
        let found = self.checkpoints.iter().rev().find(|(at, _)| *at <= target).cloned();
        (self.at, model.state) = found.unwrap_or_else(|| (0, ClusterView::new(Vec::new(), begin)));
        self.clock_ms = model.state.now_ms;
        while self.at < target {
            self.step(model);
        }
    }
}
