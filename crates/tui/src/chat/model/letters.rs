//! Tells a letter that is meant as a command from the first letter of a sentence. The keys are the
//! same, `r` and then "estart db1", so only their times can.

/// Characters that are closer together than this belong to one word, in milliseconds.
pub(crate) const WORD_GAP_MS: u64 = 250;
/// Nobody pauses for longer within a word, in milliseconds.
const LONGEST_GAP_MS: u64 = 3_000;
/// The gaps after a pause that give the typist's pace.
const PACE_GAPS: usize = 8;
/// Bounds the word while a key repeats.
const LONGEST_WORD: usize = 32;

/// The letters that were last taken as commands.
#[derive(Clone, Debug, Default)]
pub(crate) struct Letters {
    /// Those since the last pause.
    word: String,
    /// The last letter of `word` has not acted yet.
    is_held: bool,
    last_ms: u64,
    pause: Option<Pause>,
}

/// A letter that has acted, and the typing after it.
#[derive(Clone, Debug)]
struct Pause {
    letter: char,
    length_ms: u64,
    later_gaps_ms: Vec<u64>,
}

impl Letters {
    /// Call it for each typed character, before that is handled.
    pub(crate) fn on_character(&mut self, now_ms: u64) {
        let gap_ms = now_ms.saturating_sub(self.last_ms);
        self.last_ms = now_ms;
        if gap_ms >= WORD_GAP_MS
            && let Some(letter) = self.take_word().pop()
        {
            self.pause = Some(Pause { letter, length_ms: gap_ms, later_gaps_ms: Vec::new() });
        } else if let Some(pause) = &mut self.pause
            && pause.later_gaps_ms.len() < PACE_GAPS
        {
            pause.later_gaps_ms.push(gap_ms);
        }
    }

    /// Records a letter that acts at once.
    pub(crate) fn push(&mut self, letter: char) {
        if self.word.len() >= LONGEST_WORD {
            self.word.clear();
        }
        self.word.push(letter);
    }

    /// Records a letter that acts only if no character follows it.
    pub(crate) fn hold(&mut self, letter: char) {
        self.push(letter);
        self.is_held = true;
    }

    /// When the held letter acts. Unix time in milliseconds.
    pub(crate) fn held_until_ms(&self) -> Option<u64> {
        self.is_held.then_some(self.last_ms + WORD_GAP_MS)
    }

    pub(crate) fn release(&mut self) -> Option<char> {
        if std::mem::take(&mut self.is_held) { self.word.chars().last() } else { None }
    }

    pub(crate) fn take_word(&mut self) -> String {
        self.is_held = false;
        std::mem::take(&mut self.word)
    }

    pub(crate) fn take_before_pause(&mut self) -> Option<char> {
        self.pause.take().map(|pause| pause.letter)
    }

    /// The letter that the text may lack: the pause after it was of the usual length for this
    /// typist.
    pub(crate) fn take_doubtful(&mut self, now_ms: u64) -> Option<char> {
        let Pause { letter, length_ms, later_gaps_ms } = self.pause.take()?;
        let since_last_ms = now_ms.saturating_sub(self.last_ms);
        let slowest_ms = later_gaps_ms.into_iter().max().unwrap_or(since_last_ms);
        (length_ms <= LONGEST_GAP_MS.min(2 * slowest_ms)).then_some(letter)
    }
}
