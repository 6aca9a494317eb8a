//! The urgency of a message, and the marker that stands for it in the text.

/// The marker is part of the text, so older clients, IRC and exports show it, and can send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urgency {
    Urgent,
    /// Only [`crate::push::Drill`] rings with this marker.
    Drill,
}

impl Urgency {
    pub const fn marker(self) -> &'static str {
        match self {
            Self::Urgent => "[!urgent] ",
            Self::Drill => "[!drill] ",
        }
    }

    /// The text with this marker at its start, in place of any other.
    pub fn mark(self, text: &str) -> String {
        format!("{}{}", self.marker(), Self::split(text).1)
    }

    /// A text's marker, and the rest.
    pub fn split(text: &str) -> (Option<Self>, &str) {
        let urgency = Self::of(text.as_bytes());
        (urgency, urgency.and_then(|it| text.strip_prefix(it.marker())).unwrap_or(text))
    }

    /// Whether a text only says whom it addresses, like the line that a webhook puts before an alert.
    pub fn is_mention_line(text: &str) -> bool {
        Self::split(text).1.split_whitespace().all(|word| word.starts_with('@'))
    }

    pub fn of(text: &[u8]) -> Option<Self> {
        [Self::Urgent, Self::Drill].into_iter().find(|it| text.starts_with(it.marker().as_bytes()))
    }
}
