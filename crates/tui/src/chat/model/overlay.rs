//! Overlays are open in front of the conversation, and get the keys first.

use super::conversation::message::At;
use super::filter::Filter;
use super::list::List;
use super::menu::Menu;
use super::viewer::Viewer;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Overlay {
    Help(Help),
    /// Rooms, members, conversations or queued messages.
    List(List),
    Viewer(Viewer),
    Menu(Menu),
    /// The input holds the query. The results outlast the overlay, so they are in the model.
    Search,
    /// Words to complete the input with.
    Choice(Choice),
    /// A question that only the next key or line can answer.
    Confirmation(Confirmation),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Help {
    pub first_line: u16,
    pub filter: Filter,
    /// The key and the text of each action on a selected message.
    pub message_actions: Vec<(String, &'static str)>,
    /// The same for the file in the viewer.
    pub file_actions: Vec<(String, &'static str)>,
}

/// The order of overlays, from back to front.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Layer {
    Confirmation,
    Choice,
    Search,
    /// The help, a list or a file, which hide everything else.
    FullScreen,
    Menu,
}

impl Overlay {
    const fn layer(&self) -> Layer {
        match self {
            Self::Help(_) | Self::List(_) | Self::Viewer(_) => Layer::FullScreen,
            Self::Menu(_) => Layer::Menu,
            Self::Search => Layer::Search,
            Self::Choice(_) => Layer::Choice,
            Self::Confirmation(_) => Layer::Confirmation,
        }
    }
}

/// The open overlays. Usually there is one at most. But the help opens in front of the search, and
/// a choice of rooms opens when the server answers, whatever the user has opened meanwhile.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Overlays(BTreeMap<Layer, Overlay>);

impl Overlays {
    /// Replaces the overlay of the same layer.
    pub(crate) fn open(&mut self, overlay: Overlay) {
        self.0.insert(overlay.layer(), overlay);
    }

    pub(crate) fn close(&mut self, layer: Layer) -> Option<Overlay> {
        self.0.remove(&layer)
    }

    pub(crate) fn has(&self, layer: Layer) -> bool {
        self.0.contains_key(&layer)
    }

    pub(crate) fn front(&self) -> Option<&Overlay> {
        self.0.values().next_back()
    }

    pub(crate) fn front_mut(&mut self) -> Option<&mut Overlay> {
        self.0.values_mut().next_back()
    }

    pub(crate) fn full_screen(&self) -> Option<&Overlay> {
        self.0.get(&Layer::FullScreen)
    }

    pub(crate) fn menu(&self) -> Option<&Menu> {
        let Some(Overlay::Menu(menu)) = self.front() else { return None };
        Some(menu)
    }

    pub(crate) fn menu_mut(&mut self) -> Option<&mut Menu> {
        let Some(Overlay::Menu(menu)) = self.front_mut() else { return None };
        Some(menu)
    }

    pub(crate) fn list(&self) -> Option<&List> {
        let Some(Overlay::List(list)) = self.full_screen() else { return None };
        Some(list)
    }

    pub(crate) fn list_mut(&mut self) -> Option<&mut List> {
        let Some(Overlay::List(list)) = self.0.get_mut(&Layer::FullScreen) else { return None };
        Some(list)
    }

    pub(crate) fn viewer(&self) -> Option<&Viewer> {
        let Some(Overlay::Viewer(viewer)) = self.full_screen() else { return None };
        Some(viewer)
    }

    pub(crate) fn viewer_mut(&mut self) -> Option<&mut Viewer> {
        let Some(Overlay::Viewer(viewer)) = self.0.get_mut(&Layer::FullScreen) else { return None };
        Some(viewer)
    }

    pub(crate) fn choice(&self) -> Option<&Choice> {
        let Some(Overlay::Choice(choice)) = self.0.get(&Layer::Choice) else { return None };
        Some(choice)
    }

    pub(crate) fn confirmation(&self) -> Option<&Confirmation> {
        let Some(Overlay::Confirmation(asked)) = self.0.get(&Layer::Confirmation) else {
            return None;
        };
        Some(asked)
    }
}

/// Why a text needs a second Enter, and what the question is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// This command has a guard, or this text may be a mistyped command.
    Command(String),
    /// This text is too long for one message.
    Long(String),
    /// Deletes the selected message for everybody, or discards it if it is not sent.
    Remove(At),
}

/// A completion candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Word {
    /// The text to insert.
    pub text: String,
    /// The label in the list.
    pub shown: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Choice {
    /// The beginning of the word, as it was typed.
    pub typed: String,
    pub words: Vec<Word>,
    /// Index of the candidate that is in the input; `None` while the input is still as typed.
    pub selected: Option<usize>,
}

impl Choice {
    /// The word that stands before the cursor.
    pub(crate) fn in_input(&self) -> &str {
        self.selected.and_then(|at| self.words.get(at)).map_or(&self.typed, |word| &word.text)
    }
}
