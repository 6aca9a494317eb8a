//! The form of the tables that describe senders. All strings but the names are
//! [templates](super::template).

pub(super) struct Sender {
    /// Recognizes the sender's bodies.
    pub when: &'static str,
    /// The first that matches is used.
    pub events: &'static [Event],
    /// Shown for every event, before its own facts.
    pub facts: &'static [&'static str],
    /// For an event without a link of its own.
    pub link: &'static str,
    /// For an event that the table lacks. The fields that are likely to matter are listed below it.
    pub other: Event,
    /// The fields that are omitted from that list, because all events repeat them.
    pub boilerplate: &'static [&'static str],
}

pub(super) struct Event {
    /// The values of the header that names the event. Ignored if either is missing.
    pub names: &'static [&'static str],
    /// The path of the object that the event is about, or several with `|`. It must exist.
    pub subject: &'static str,
    pub when: &'static str,
    pub state: &'static str,
    pub title: &'static str,
    pub facts: &'static [&'static str],
    /// Prose, of which the beginning is shown.
    pub text: &'static str,
    /// The path of a list.
    pub list: &'static str,
    /// A line for each item of that list, which is its subject.
    pub item: &'static str,
    pub link: &'static str,
}

pub(super) const EMPTY: Event = Event {
    names: &[],
    subject: "",
    when: "",
    state: "",
    title: "",
    facts: &[],
    text: "",
    list: "",
    item: "",
    link: "",
};
