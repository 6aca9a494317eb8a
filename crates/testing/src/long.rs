//! The choice between the run for every change and the long one for the night.

/// Returns `long` if `RUSTCHAT_TEST_LONG` is set, else `usual`.
pub fn usual_or_long<T>(usual: T, long: T) -> T {
    if std::env::var_os("RUSTCHAT_TEST_LONG").is_some() { long } else { usual }
}
