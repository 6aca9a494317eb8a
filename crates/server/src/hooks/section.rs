//! Presents one of the files in a spool as a file of its own.

use std::io::{self, Read, Seek, SeekFrom, Write};

/// A range of `storage`. Nothing outside it is read or written.
pub(super) struct Section<S> {
    storage: S,
    start: u64,
    size: u64,
    /// Relative to `start`.
    position: u64,
}

impl<S: Seek> Section<S> {
    pub(super) fn new(mut storage: S, start: u64, size: u64) -> io::Result<Self> {
        storage.seek(SeekFrom::Start(start))?;
        Ok(Self { storage, start, size, position: 0 })
    }
}

impl<S> Section<S> {
    /// How many of the next `wanted` bytes are in the range.
    fn available(&self, wanted: usize) -> usize {
        self.size.saturating_sub(self.position).min(wanted as u64) as usize
    }
}

impl<S: Read> Read for Section<S> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let available = self.available(buffer.len());
        let length = self.storage.read(&mut buffer[..available])?;
        self.position += length as u64;
        Ok(length)
    }
}

impl<S: Write> Write for Section<S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let available = self.available(bytes.len());
        let length = self.storage.write(&bytes[..available])?;
        self.position += length as u64;
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.storage.flush()
    }
}

impl<S: Seek> Seek for Section<S> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(distance) => self.position.checked_add_signed(distance),
            SeekFrom::End(distance) => self.size.checked_add_signed(distance),
        };
        let position = position.ok_or(io::ErrorKind::InvalidInput)?;
        self.storage.seek(SeekFrom::Start(self.start + position.min(self.size)))?;
        self.position = position;
        Ok(position)
    }
}
