//! A link as a QR code for the terminal.

use qrcode::render::unicode::Dense1x2;
use qrcode::{EcLevel, QrCode};

/// The light modules are drawn, since most terminals are dark. Cameras also read the inverse. Empty
/// if the link is too long for a code.
pub fn qr_code(link: &str) -> String {
    let Ok(code) = QrCode::with_error_correction_level(link, EcLevel::L) else {
        return String::new();
    };
    code.render().dark_color(Dense1x2::Light).light_color(Dense1x2::Dark).build()
}
