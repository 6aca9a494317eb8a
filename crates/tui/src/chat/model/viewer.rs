//! The full-screen view of a file.

use super::files::{NamedFile, Progress};
use super::pager::Pager;
use crate::chat::settings::Graphics;
use image::RgbImage;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Viewer {
    pub file: NamedFile,
    pub content: Viewed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Viewed {
    Loading(Progress),
    Text(Pager),
    Image(Image),
    /// Why nothing is shown.
    Nothing(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Image {
    /// Upright, and no larger than a screen.
    pub pixels: Arc<RgbImage>,
    /// Its true width and height.
    pub size: (u32, u32),
    /// `None` while there is none for the present canvas.
    pub picture: Option<Arc<Picture>>,
    /// A picture is being made.
    pub is_requested: bool,
}

/// Where and how an image is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Canvas {
    pub area: Rect,
    pub graphics: Graphics,
}

/// An image as cells of the terminal, which may hold escape sequences.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Picture {
    pub canvas: Canvas,
    pub cells: Buffer,
    /// What the terminal needs to forget the image, besides a cleared screen.
    pub erase: String,
}

impl Viewer {
    #[must_use]
    pub(crate) const fn picture(&self) -> Option<&Arc<Picture>> {
        let Viewed::Image(image) = &self.content else { return None };
        image.picture.as_ref()
    }
}
