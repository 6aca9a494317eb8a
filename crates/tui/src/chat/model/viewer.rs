//! The full-screen view of a file.

use super::pager::Pager;
use super::transfers::{NamedFile, Progress};
use crate::chat::settings::Graphics;
use image::RgbImage;
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};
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
    /// Neither a text nor an image.
    Binary,
    /// Why nothing is shown.
    Nothing(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Image {
    /// Upright, and no larger than a screen.
    pub pixels: Arc<RgbImage>,
    /// Its true width and height.
    pub size: (u32, u32),
    /// The pixels are its first frame.
    pub is_animated: bool,
    pub zoom: Zoom,
    /// `None` while there is none for the present canvas.
    pub picture: Option<Arc<Picture>>,
    /// A picture is being made.
    pub is_requested: bool,
}

impl Image {
    /// Stops once half blocks show every pixel.
    pub(crate) fn zoom_in(&mut self, page: Size) {
        let factor = self.zoom.factor;
        if self.pixels.width() > factor * u32::from(page.width.max(1))
            || self.pixels.height() > factor * 2 * u32::from(page.height.max(1))
        {
            self.zoom.factor *= 2;
        }
    }

    pub(crate) const fn zoom_out(&mut self) {
        self.zoom.factor = self.zoom.factor.div_ceil(2);
    }
}

/// The part of an image that is in view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Zoom {
    /// A power of two; at 1 the whole image is in view.
    pub factor: u32,
    /// From 0 at the left edge to [`Zoom::END`] at the right one.
    pub x: u32,
    pub y: u32,
}

impl Zoom {
    pub(crate) const END: u32 = 1 << 16;
    pub(crate) const WHOLE: Self = Self { factor: 1, x: Self::END / 2, y: Self::END / 2 };

    /// Moves in steps of at most half a page.
    pub(crate) fn pan(&mut self, right: i32, down: i32) {
        let step = Self::END.checked_div(2 * (self.factor - 1)).unwrap_or(0).cast_signed();
        self.x = self.x.saturating_add_signed(right * step).min(Self::END);
        self.y = self.y.saturating_add_signed(down * step).min(Self::END);
    }
}

/// The area and the manner in which an image is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Canvas {
    pub area: Rect,
    pub graphics: Graphics,
    pub zoom: Zoom,
}

/// An image as cells of the terminal, which may hold escape sequences.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Picture {
    pub canvas: Canvas,
    pub cells: Buffer,
    /// The sequence that makes the terminal forget the image, besides a cleared screen.
    pub erase: String,
}

impl Viewer {
    pub(crate) const fn picture(&self) -> Option<&Arc<Picture>> {
        let Viewed::Image(image) = &self.content else { return None };
        image.picture.as_ref()
    }
}
