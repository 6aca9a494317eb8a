//! Tells the sender of a file that GPS locations may remain in it, as `mayKeepLocation` in
//! `assets/web/app/files/position.js` does.

/// Archives, videos, which may have a GPS track, and photos whose metadata stays.
const ENDINGS: [&str; 21] = [
    ".zip", ".7z", ".rar", ".tar", ".tgz", ".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst", ".mp4",
    ".m4v", ".mov", ".3gp", ".mkv", ".webm", ".avi", ".mts", ".m2ts", ".wmv", ".mpg", ".jxl",
];

/// The warning for the sender of a file with this name, if it needs one.
pub fn location_warning(name: &str) -> Option<String> {
    let lowercase = name.to_ascii_lowercase();
    let may_keep = ENDINGS.iter().any(|ending| lowercase.ends_with(ending));
    may_keep.then(|| format!("GPS data may remain in {name}: delete the message if that matters"))
}
