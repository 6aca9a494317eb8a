//! Memory and processor time of this process, and a hash that identifies its executable.

use rustchat_os::simulation;
use std::fs::File;
use std::io::Read;
use std::sync::OnceLock;

/// Linkers put an executable's notes within this many bytes of its start.
const HEAD_BYTES: u64 = 4096;
/// The type and the name of the ELF note that precede the build ID, in little-endian order.
const BUILD_ID_NOTE: &[u8] = b"\x03\0\0\0GNU\0";

/// Resident memory of this process, in bytes, if the system reports it.
pub(super) fn resident_bytes() -> Option<u64> {
    let statm = read_own("statm")?;
    let pages: u64 = statm.split_whitespace().nth(1)?.parse().ok()?;
    Some(pages * rustix::param::page_size() as u64)
}

/// Processor time of this process, in milliseconds, if the system reports it.
pub(super) fn cpu_ms() -> Option<u64> {
    let stat = read_own("stat")?;
    // The process name, in parentheses, may contain anything: parse from behind it.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(11);
    let mut ticks = || fields.next()?.parse::<u64>().ok();
    let all = ticks()? + ticks()?;
    Some(all * 1000 / rustix::param::clock_ticks_per_second())
}

/// A file about this process. A simulated server has no process of its own.
fn read_own(name: &str) -> Option<String> {
    if simulation::is_active() {
        return None;
    }
    std::fs::read_to_string(format!("/proc/self/{name}")).ok()
}

/// The first 16 digits of this executable's build ID or hash. Found once in a thread of its own;
/// empty until then, and if the executable cannot be read.
#[expect(clippy::disallowed_methods, reason = "a simulation starts no thread here")]
pub(super) fn build() -> &'static str {
    static BUILD: OnceLock<String> = OnceLock::new();
    static BEGUN: OnceLock<()> = OnceLock::new();
    if simulation::is_active() {
        return "";
    }
    BEGUN.get_or_init(|| {
        let hash = || hash_of(File::open("/proc/self/exe").ok()?);
        std::thread::spawn(move || BUILD.set(hash().unwrap_or_default()));
    });
    BUILD.get().map_or("", String::as_str)
}

/// The build ID, which the linker has computed; without one, BLAKE3 of the whole file.
fn hash_of(mut executable: impl Read) -> Option<String> {
    let mut head = Vec::new();
    executable.by_ref().take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    let id = memchr::memmem::find(&head, BUILD_ID_NOTE)
        .and_then(|at| head[at + BUILD_ID_NOTE.len()..].first_chunk::<8>().copied());
    let hash = match id {
        Some(id) => id,
        None => {
            let mut hasher = blake3::Hasher::new();
            hasher.update(&head).update_reader(executable).ok()?;
            *hasher.finalize().as_bytes().first_chunk()?
        }
    };
    Some(format!("{:016x}", u64::from_be_bytes(hash)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_system_tells_what_a_process_costs() {
        assert!(resident_bytes().unwrap() > 1 << 20);
        let begin = cpu_ms().unwrap();
        while cpu_ms().unwrap() < begin + 20 {
            std::hint::black_box(blake3::hash(&[0; 4096]));
        }
    }

    #[test]
    fn an_executable_is_identified_by_its_build_id_or_else_by_its_contents() {
        let noted = [b"\x7fELF\x04\0\0\0\x14\0\0\0", BUILD_ID_NOTE, b"\x00\x01abcdefgh"].concat();
        assert_eq!(hash_of(&noted[..]).unwrap(), "0001616263646566");
        let plain = vec![7; 10_000];
        assert_eq!(hash_of(&plain[..]).unwrap(), blake3::hash(&plain).to_hex()[..16]);
        assert_eq!(hash_of(File::open("/proc/self/exe").unwrap()).unwrap().len(), 16);
    }
}
