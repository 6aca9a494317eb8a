//! Encodes QR codes for clients, which draw them.

use bytes::Bytes;
use qrcode::{EcLevel, QrCode};

/// The number of modules on each side, and one byte for each module, row by row; 1 is dark.
pub(crate) fn modules(text: &str) -> (u32, Bytes) {
    let code = QrCode::with_error_correction_level(text, EcLevel::L);
    let modules = code.map(QrCode::into_colors).unwrap_or_default();
    let width = u32::try_from(modules.len().isqrt()).unwrap_or_default();
    (width, modules.into_iter().map(|module| module.select(1, 0)).collect())
}
