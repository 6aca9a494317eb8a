//! The files from which hosts get the program.

use ring::digest::{SHA256, digest};
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::outcome::Failure;
use std::path::{Path, PathBuf};

/// A processor of the releases.
struct Architecture {
    /// `uname -m` prints this name.
    name: &'static str,
    debian_name: &'static str,
    elf_machine: u8,
}

const ARCHITECTURES: [Architecture; 2] = [
    Architecture { name: "x86_64", debian_name: "amd64", elf_machine: 62 },
    Architecture { name: "aarch64", debian_name: "arm64", elf_machine: 183 },
];
const ELF_MACHINE_OFFSET: usize = 18;
const ADVICE: &str = "name a release's archive or package for the host with --program FILE";

pub(super) struct Program {
    pub bytes: Vec<u8>,
    /// `bootstrap.sh` unpacks the file by this word.
    pub format: &'static str,
    pub sha256: String,
    architecture: Option<&'static str>,
}

impl Program {
    /// Reads the running program if no file is given, provided that it is one for Linux.
    pub(super) fn read_all(files: &[PathBuf]) -> Result<Vec<Self>, Failure> {
        let own = Vec::from_iter(cfg!(target_os = "linux").then_some(std::env::current_exe()?));
        let files = if files.is_empty() { &own } else { files };
        let read = |file| Self::of(file, std::fs::read(file).map_err(|why| failed(file, &why))?);
        files.iter().map(PathBuf::as_path).map(read).collect()
    }

    fn of(file: &Path, bytes: Vec<u8>) -> Result<Self, Failure> {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let is_named = |it: &&Architecture| name.contains(it.name) || name.contains(it.debian_name);
        let is_in_header =
            |it: &&Architecture| bytes.get(ELF_MACHINE_OFFSET) == Some(&it.elf_machine);
        let (format, architecture) = match bytes.as_slice() {
            [0x7f, b'E', b'L', b'F', ..] => ("program", ARCHITECTURES.iter().find(is_in_header)),
            [b'!', b'<', b'a', b'r', ..] => ("deb", ARCHITECTURES.iter().find(is_named)),
            [0x1f, 0x8b, ..] => ("tar.gz", ARCHITECTURES.iter().find(is_named)),
            _ => {
                let text = format!("{} is no program for Linux: {ADVICE}", file.display());
                return Err(Failure::usage(text));
            }
        };
        let sha256 = hex::encode(digest(&SHA256, &bytes));
        Ok(Self { bytes, format, sha256, architecture: architecture.map(|it| it.name) })
    }

    pub(super) fn choose<'a>(all: &'a [Self], architecture: &str) -> Result<&'a Self, Failure> {
        let of = |wanted: Option<&str>| all.iter().find(|program| program.architecture == wanted);
        let fitting = of(Some(architecture)).or_else(|| of(None));
        fitting.ok_or_else(|| {
            Failure::usage(format!("it needs a binary for Linux on {architecture}: {ADVICE}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_host_gets_the_file_for_its_processor() {
        let of = |name: &str, bytes: &[u8]| Program::of(name.as_ref(), bytes.to_vec());
        let header = [&b"\x7fELF"[..], &[0; 14], &[62, 0]].concat();
        let all = [of("rustchat_0.4.0-1_arm64.deb", b"!<arch>"), of("arm64/rustchat", &header)];
        let all = all.map(Result::unwrap);
        assert_eq!(Program::choose(&all, "aarch64").unwrap().format, "deb");
        assert_eq!(Program::choose(&all, "x86_64").unwrap().format, "program");
        assert!(Program::choose(&all[..1], "x86_64").is_err());
        assert!(of("SHA256SUMS", b"0a1b").is_err());
    }
}
