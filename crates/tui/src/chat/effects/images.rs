//! Decodes images, and makes pictures for the terminal of them. Both take long, and the bytes come
//! from other people.

use crate::chat::model::viewer::{Canvas, Image, Picture, Zoom};
use crate::chat::settings::Graphics;
use crate::terminal::through_tmux;
use image::codecs::gif::GifDecoder;
use image::codecs::png::PngDecoder;
use image::codecs::webp::WebPDecoder;
use image::imageops::{self, FilterType};
use image::metadata::Orientation;
use image::{
    AnimationDecoder, DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits,
    Rgb, RgbImage,
};
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};
use ratatui::widgets::Widget;
use ratatui_image::errors::Errors;
use ratatui_image::protocol::Protocol;
use ratatui_image::protocol::halfblocks::Halfblocks;
use ratatui_image::protocol::iterm2::Iterm2;
use ratatui_image::protocol::kitty::Kitty;
use ratatui_image::protocol::sixel::Sixel;
use std::fmt;
use std::io::Cursor;
use std::sync::Arc;

/// More pixels than a phone's camera has.
const MEGAPIXELS: u64 = 64;
/// Memory for one decoded image, in bytes.
const MEMORY: u64 = 4 * MEGAPIXELS * 1_000_000;
/// Width and height to which an image is reduced, in pixels: more than a terminal shows.
const KEPT: u32 = 4096;
/// Behind transparent pixels. Both black and white lines show on it.
const BACKGROUND: u16 = 0xc0;
/// Pixels of a cell in a terminal that does not report them. Few fonts are smaller, so that the
/// image stays inside its cells.
const CELL: (u32, u32) = (8, 16);
/// The number under which kitty keeps the image.
const KITTY_ID: u32 = 0x72_63_68;

#[derive(Debug)]
pub(super) enum NotShown {
    TooLarge { width: u32, height: u32 },
    Damaged(ImageError),
    NotEncoded(Errors),
}

impl fmt::Display for NotShown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge { width, height } => write!(
                f,
                "This image has {width}×{height} pixels, and the limit is {MEGAPIXELS} megapixels"
            ),
            Self::Damaged(why) => write!(f, "This image cannot be read: {why}"),
            Self::NotEncoded(why) => write!(f, "This image cannot be drawn: {why}"),
        }
    }
}

/// The format of a file that begins with these bytes, if it is one that is shown.
pub(super) fn format(bytes: &[u8]) -> Option<ImageFormat> {
    use ImageFormat::{Gif, Jpeg, Png, WebP};
    image::guess_format(bytes).ok().filter(|format| matches!(format, Png | Jpeg | Gif | WebP))
}

/// Decodes an image, or the first frame of an animation.
pub(super) fn decode(bytes: &[u8], format: ImageFormat) -> Result<Image, NotShown> {
    let mut reader = ImageReader::with_format(Cursor::new(bytes), format);
    let mut limits = Limits::default();
    limits.max_alloc = Some(MEMORY);
    reader.limits(limits.clone());
    let mut decoder = reader.into_decoder().map_err(NotShown::Damaged)?;
    let (width, height) = decoder.dimensions();
    let pixels = u64::from(width) * u64::from(height);
    if pixels > MEGAPIXELS * 1_000_000 || decoder.total_bytes() > MEMORY {
        return Err(NotShown::TooLarge { width, height });
    }
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let mut image = DynamicImage::from_decoder(decoder).map_err(NotShown::Damaged)?;
    if width.max(height) > KEPT {
        image = image.thumbnail(KEPT, KEPT);
    }
    let was_wide = image.width() > image.height();
    image.apply_orientation(orientation);
    let is_turned = was_wide != (image.width() > image.height());
    let size = if is_turned { (height, width) } else { (width, height) };
    Ok(Image {
        pixels: Arc::new(opaque(image)),
        size,
        is_animated: is_animated(bytes, format, limits).unwrap_or(false),
        zoom: Zoom::WHOLE,
        picture: None,
        is_requested: false,
    })
}

fn is_animated(bytes: &[u8], format: ImageFormat, limits: Limits) -> Result<bool, ImageError> {
    let bytes = Cursor::new(bytes);
    match format {
        ImageFormat::Gif => {
            let mut decoder = GifDecoder::new(bytes)?;
            decoder.set_limits(limits)?;
            Ok(decoder.into_frames().nth(1).transpose()?.is_some())
        }
        ImageFormat::Png => PngDecoder::with_limits(bytes, limits)?.is_apng(),
        ImageFormat::WebP => Ok(WebPDecoder::new(bytes)?.has_animation()),
        _ => Ok(false),
    }
}

fn opaque(image: DynamicImage) -> RgbImage {
    if !image.has_alpha() {
        return image.into_rgb8();
    }
    let image = image.into_rgba8();
    RgbImage::from_fn(image.width(), image.height(), |x, y| {
        let [red, green, blue, alpha] = image.get_pixel(x, y).0.map(u16::from);
        Rgb([red, green, blue].map(|it| ((it * alpha + BACKGROUND * (255 - alpha)) / 255) as u8))
    })
}

/// The pixels of a cell of this terminal.
pub(super) fn cell() -> (u32, u32) {
    let reported = rustix::termios::tcgetwinsize(rustix::stdio::stdout()).ok().and_then(|size| {
        Some((size.ws_xpixel.checked_div(size.ws_col)?, size.ws_ypixel.checked_div(size.ws_row)?))
    });
    match reported {
        Some((width @ 1..=64, height @ 1..=128)) => (width.into(), height.into()),
        _ => CELL,
    }
}

/// The part of an image that is in view, in the pixels of the terminal. Without a zoom, only half
/// blocks enlarge it.
fn in_view(pixels: &RgbImage, canvas: Canvas, cell: (u32, u32)) -> RgbImage {
    let Canvas { area, graphics, zoom } = canvas;
    let is_blocks = graphics == Graphics::Blocks;
    let across = f64::from(u32::from(area.width) * cell.0);
    let down = f64::from(u32::from(area.height) * cell.1);
    let fitting = (across / f64::from(pixels.width())).min(down / f64::from(pixels.height()));
    let zoomed = fitting.min(1.0) * f64::from(zoom.factor);
    let scale = if is_blocks { zoomed.min(1.0).max(fitting) } else { zoomed };

    let width = ((across / scale).round() as u32).max(1).min(pixels.width());
    let height = ((down / scale).round() as u32).max(1).min(pixels.height());
    let left = (pixels.width() - width) * zoom.x / Zoom::END;
    let top = (pixels.height() - height) * zoom.y / Zoom::END;
    let part = imageops::crop_imm(pixels, left, top, width, height).to_image();

    let scaled = |length: u32, most| ((f64::from(length) * scale).round().min(most) as u32).max(1);
    let width = scaled(width, across);
    let height = scaled(height, down);
    if is_blocks && scale < 0.5 {
        return shrink(&part, width, height.next_multiple_of(2));
    }
    imageops::resize(&part, width, height, FilterType::Triangle)
}

/// Reduces an image so that thin lines stay visible.
fn shrink(pixels: &RgbImage, width: u32, height: u32) -> RgbImage {
    let covered = |at: u32, reduced: u32, whole: u32| {
        let start = at * whole / reduced;
        start..((at + 1) * whole / reduced).max(start + 1)
    };
    RgbImage::from_fn(width, height, |x, y| {
        let row = |y| covered(x, width, pixels.width()).map(move |x| pixels[(x, y)]);
        let patch: Vec<_> = covered(y, height, pixels.height()).flat_map(row).collect();
        let usual = mean(&patch, |_| 1);
        // With its distance from the mean as weight, a line counts as much as its background.
        mean(&patch, |pixel| {
            1 + (0..3).map(|c| u64::from(pixel[c].abs_diff(usual[c]))).sum::<u64>()
        })
    })
}

fn mean(pixels: &[Rgb<u8>], weight_of: impl Fn(Rgb<u8>) -> u64) -> Rgb<u8> {
    let mut sums = [0; 3];
    let mut total = 0;
    for pixel in pixels {
        let weight = weight_of(*pixel);
        total += weight;
        for (sum, channel) in sums.iter_mut().zip(pixel.0) {
            *sum += weight * u64::from(channel);
        }
    }
    Rgb(sums.map(|sum: u64| (sum / total) as u8))
}

/// Puts an image into the middle of the canvas.
pub(super) fn draw(
    pixels: &RgbImage,
    canvas: Canvas,
    cell: (u32, u32),
    in_tmux: bool,
) -> Result<Picture, NotShown> {
    let Canvas { area, graphics, .. } = canvas;
    let cell = if graphics == Graphics::Blocks { (1, 2) } else { cell };
    let image = DynamicImage::from(in_view(pixels, canvas, cell));
    let columns = image.width().div_ceil(cell.0) as u16;
    let rows = image.height().div_ceil(cell.1) as u16;
    let size = Size::new(columns, rows);
    let protocol = match graphics {
        Graphics::Blocks => Halfblocks::new(image, size).map(Protocol::Halfblocks),
        Graphics::Kitty => {
            Kitty::new(image, size, KITTY_ID, in_tmux, true, false).map(Protocol::Kitty)
        }
        Graphics::Iterm2 => Iterm2::new(image, size, in_tmux).map(Protocol::ITerm2),
        // tmux draws and erases these itself, if it knows them.
        Graphics::Sixel => Sixel::new(image, size, false).map(Protocol::Sixel),
    };
    let protocol = protocol.map_err(NotShown::NotEncoded)?;
    let x = area.x + area.width.saturating_sub(columns) / 2;
    let y = area.y + area.height.saturating_sub(rows) / 2;
    let mut cells = Buffer::empty(Rect::new(x, y, columns, rows));
    ratatui_image::Image::new(&protocol).render(cells.area, &mut cells);
    let delete = format!("\x1b_Ga=d,d=I,i={KITTY_ID},q=2\x1b\\");
    let erase = match graphics {
        Graphics::Kitty if in_tmux => through_tmux(&delete),
        Graphics::Kitty => delete,
        Graphics::Iterm2 | Graphics::Sixel | Graphics::Blocks => String::new(),
    };
    Ok(Picture { canvas, cells, erase })
}

#[cfg(test)]
mod tests {
    use super::*;
    use image::codecs::gif::GifEncoder;
    use image::codecs::jpeg::JpegEncoder;
    use image::{Frame, ImageEncoder, Rgba, RgbaImage};
    use ratatui::style::Color;

    /// Red on the left, blue on the right.
    fn flag() -> RgbImage {
        RgbImage::from_fn(64, 32, |x, _| Rgb(if x < 32 { [255, 0, 0] } else { [0, 0, 255] }))
    }

    fn encoded(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
        let mut bytes = Cursor::new(Vec::new());
        image.into().write_to(&mut bytes, format).unwrap();
        bytes.into_inner()
    }

    fn decoded(bytes: &[u8]) -> Result<Image, NotShown> {
        decode(bytes, format(bytes).unwrap())
    }

    #[test]
    fn four_formats_are_known_by_their_content() {
        for format in [ImageFormat::Png, ImageFormat::Jpeg, ImageFormat::Gif, ImageFormat::WebP] {
            let bytes = encoded(flag(), format);
            assert_eq!(decoded(&bytes).unwrap().size, (64, 32), "{format:?}");
            assert!(matches!(decoded(&bytes[..20]), Err(NotShown::Damaged(_))), "{format:?}");
        }
        for other in ["<svg onload='alert(1)'/>", "<html>", "BM", "II*\0", "P1 is a text"] {
            assert_eq!(format(other.as_bytes()), None, "{other}");
        }
    }

    #[test]
    fn a_photo_is_turned_upright() {
        let mut bytes = Vec::new();
        let mut encoder = JpegEncoder::new(&mut bytes);
        // One entry, the orientation 6: turn it clockwise.
        let exif = b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
        encoder.set_exif_metadata(exif.to_vec()).unwrap();
        encoder.encode_image(&flag()).unwrap();
        let image = decoded(&bytes).unwrap();
        assert_eq!((image.size, image.pixels.dimensions()), ((32, 64), (32, 64)));
        assert!(image.pixels[(16, 4)][0] > 200 && image.pixels[(16, 60)][2] > 200);
    }

    #[test]
    fn a_small_file_with_too_many_pixels_is_refused() {
        let mut gif = encoded(flag(), ImageFormat::Gif);
        gif[6..10].copy_from_slice(&[50_000_u16.to_le_bytes(); 2].concat());
        assert!(matches!(decoded(&gif), Err(NotShown::TooLarge { width: 50_000, height: 50_000 })));
    }

    #[test]
    fn black_lines_on_nothing_stay_visible() {
        let graph = RgbaImage::from_fn(2, 1, |x, _| Rgba([0, 0, 0, if x == 0 { 255 } else { 0 }]));
        let image = decoded(&encoded(graph, ImageFormat::Png)).unwrap();
        assert_eq!(image.pixels.as_raw(), &[0, 0, 0, 0xc0, 0xc0, 0xc0]);
    }

    fn blocks(pixels: &RgbImage, zoom: Zoom) -> RgbImage {
        let area = Rect::new(0, 0, 16, 4);
        in_view(pixels, Canvas { area, graphics: Graphics::Blocks, zoom }, (1, 2))
    }

    #[test]
    fn a_thin_line_stays_visible_in_half_blocks() {
        let graph =
            RgbImage::from_fn(320, 160, |_, y| Rgb([20, if y == 70 { 220 } else { 20 }, 20]));
        let small = blocks(&graph, Zoom::WHOLE);
        assert!(small[(5, 3)][1] > 100, "{:?}", small[(5, 3)]);
        assert_eq!([small[(5, 2)], small[(5, 4)]], [Rgb([20; 3]); 2]);
    }

    #[test]
    fn the_zoom_reaches_single_pixels_in_each_corner() {
        let pixels = RgbImage::from_fn(100, 60, |x, y| Rgb([x as u8, y as u8, 0]));
        let mut image = decoded(&encoded(pixels, ImageFormat::Png)).unwrap();
        (0..40).for_each(|_| image.zoom_in(Size::new(16, 4)));
        assert_eq!(image.zoom.factor, 8);
        image.zoom.pan(20, -20);
        assert_eq!(blocks(&image.pixels, image.zoom)[(15, 0)], Rgb([99, 0, 0]));
        image.zoom.pan(-20, 20);
        assert_eq!(blocks(&image.pixels, image.zoom)[(1, 7)], Rgb([1, 59, 0]));
    }

    #[test]
    fn a_second_frame_makes_an_animation() {
        for count in [1, 2] {
            let mut gif = Vec::new();
            let frames = vec![Frame::new(RgbaImage::new(2, 2)); count];
            GifEncoder::new(&mut gif).encode_frames(frames).unwrap();
            assert_eq!(decoded(&gif).unwrap().is_animated, count == 2);
        }
    }

    #[test]
    fn every_picture_stays_inside_its_canvas() {
        let area = Rect::new(0, 1, 40, 6);
        for graphics in [Graphics::Blocks, Graphics::Kitty, Graphics::Iterm2, Graphics::Sixel] {
            for (width, height) in [(1, 1), (4000, 1), (1, 4000), (333, 97)] {
                let pixels = RgbImage::new(width, height);
                for zoom in [Zoom::WHOLE, Zoom { factor: 64, x: Zoom::END, y: 0 }] {
                    let drawn = draw(&pixels, Canvas { area, graphics, zoom }, (7, 15), false)
                        .unwrap()
                        .cells;
                    assert_eq!(area.intersection(drawn.area), drawn.area, "{graphics:?} {width}");
                }
            }
        }
        let canvas = Canvas { area, graphics: Graphics::Blocks, zoom: Zoom::WHOLE };
        let cells = draw(&flag(), canvas, CELL, false).unwrap().cells;
        assert_eq!(cells.area, Rect::new(8, 1, 24, 6));
        assert_eq!(
            [cells[(8, 1)].bg, cells[(31, 6)].bg],
            [Color::Rgb(255, 0, 0), Color::Rgb(0, 0, 255)]
        );
    }
}
