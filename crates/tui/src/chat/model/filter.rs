//! The text that narrows a list or the help.

use crate::chat::text::names::fold;
use crate::editor::Edit;

/// Bounds the work for each entry.
const CHARACTERS: usize = 1_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Filter(String);

impl Filter {
    pub(crate) fn new(text: &str) -> Self {
        let mut filter = Self::default();
        filter.push(text);
        filter
    }

    pub(crate) fn text(&self) -> &str {
        self.0.trim()
    }

    pub(crate) fn push(&mut self, text: &str) {
        let free = CHARACTERS.saturating_sub(self.0.chars().count());
        self.0.extend(text.chars().take(free).map(|c| if c.is_control() { ' ' } else { c }));
    }

    /// The cursor is always at the end, so only deleting has an effect.
    pub(crate) fn edit(&mut self, edit: Edit) {
        match edit {
            Edit::DeleteBack => drop(self.0.pop()),
            Edit::CutToStart | Edit::CutWordBack => self.0.clear(),
            _ => {}
        }
    }

    /// Whether each of its words is in one of the texts.
    pub(crate) fn matches(&self, texts: [&str; 2]) -> bool {
        let texts = texts.map(fold);
        self.0.split_whitespace().map(fold).all(|word| texts.iter().any(|it| it.contains(&word)))
    }

    /// A title, followed by the filter.
    pub(crate) fn after(&self, title: &str) -> String {
        if self.text().is_empty() { title.to_owned() } else { format!("{title}: {}", self.text()) }
    }
}
