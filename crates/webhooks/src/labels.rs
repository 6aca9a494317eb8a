//! Locates the states that clients colour. Splitting and redaction move text, so a state is located
//! in the finished messages by the beginning of its line.

use rustchat_chat::text::alert_state::{self, AlertState, StateLabel};

/// A state that was read from a field, and with which a line begins.
pub(crate) struct Mark {
    /// The text before the state.
    pub bullet: &'static str,
    pub text: String,
    pub state: AlertState,
}

impl Mark {
    /// `None` for an empty tag.
    pub(crate) fn tag(text: String, state: AlertState) -> Option<Self> {
        (!text.is_empty()).then_some(Self { bullet: "", text, state })
    }

    fn begins(&self, line: &str) -> bool {
        let beginning = line.strip_prefix(self.bullet).and_then(|it| it.get(..self.text.len()));
        beginning.is_some_and(|it| it.eq_ignore_ascii_case(&self.text))
    }
}

/// The labels of each text. `marks` are in the order of their lines. Unless they are all that there
/// is, the states in the sender's own wording are guessed.
pub(crate) fn locate<'a>(
    texts: impl IntoIterator<Item = &'a String>,
    marks: &[Mark],
    has_all_marks: bool,
) -> Vec<Vec<StateLabel>> {
    let mut marks = marks.iter().peekable();
    let of_text = |text: &String| {
        let mut labels = if has_all_marks { Vec::new() } else { alert_state::find(text) };
        let mut offset = 0;
        for line in text.split_inclusive('\n') {
            if let Some(mark) = marks.next_if(|mark| mark.begins(line)) {
                labels.retain(|label| !(offset..offset + line.len()).contains(&label.range.start));
                let start = offset + mark.bullet.len();
                labels
                    .push(StateLabel { range: start..start + mark.text.len(), state: mark.state });
            }
            offset += line.len();
        }
        labels.sort_by_key(|label| label.range.start);
        labels
    };
    texts.into_iter().map(of_text).collect()
}
