//! Encodes a backup's header. Its key `format` is the format of the state, so a binary that does not
//! know that format asks for a newer one before it decodes any row.
//!
//! Format 7 is the exception. 0.4.0 knows it, but accepts only headers up to `"format": 6`, so such a
//! backup has that label and gives its real format in `state_format`. The label lets 0.3.0 in, too,
//! which decodes every row before it checks the format of the state, and takes an unknown error code
//! for damage. The rows therefore get an older code, and the header has the real one.

use crate::manifest::Header;
use crate::{BackupError, damaged};
use rustchat_chat::ids::{Format, LogIndex};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Write;
use rustchat_store::record::{Row, Table};
use rustchat_wire::client::known_refusal;
use rustchat_wire::message::ClientFeatures;
use rustchat_wire::stored;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;

const FORMAT_OF_0_3: u32 = 6;
const FORMAT_OF_0_4: u32 = 7;
/// Keeps the header below the size limit of a piece: an entry has at most about 250 bytes.
const MAX_MASKED_ROWS: usize = 100_000;

#[derive(Deserialize)]
struct Label {
    format: u32,
}

#[derive(Deserialize, Serialize)]
struct StoredHeader {
    #[serde(flatten)]
    head: Header,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    state_format: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    refusal_codes: Option<RealCodes>,
}

/// The real error codes of rejected sends, by the hexadecimal key of their row.
#[derive(Default, Deserialize, Serialize)]
pub(crate) struct RealCodes(BTreeMap<String, Vec<u32>>);

impl RealCodes {
    /// Replaces the error codes that 0.3.0 does not know.
    fn mask(state: &mut [Row]) -> Result<Self, BackupError> {
        let features_of_0_3 = ClientFeatures::ROOMS | ClientFeatures::ACCOUNTS;
        let mut real = Self::default();
        for row in state.iter_mut().filter(|row| row.table == Table::Sent) {
            let mut codes = Vec::new();
            let masked = map_refusals(row, |refusal| {
                codes.push(refusal.code());
                known_refusal(refusal, features_of_0_3)
            })?;
            if masked != *row && real.0.len() < MAX_MASKED_ROWS {
                real.0.insert(hex::encode(&row.key), codes);
                *row = masked;
            }
        }
        Ok(real)
    }

    /// Puts the real codes back.
    pub(crate) fn unmask(&self, rows: &mut [Row]) -> Result<(), BackupError> {
        for row in rows.iter_mut().filter(|row| row.table == Table::Sent) {
            let Some(codes) = self.0.get(&hex::encode(&row.key)) else { continue };
            let mut real = codes.iter().map(|code| Refusal::from_stored_code(*code));
            *row = map_refusals(row, |masked| real.next().flatten().unwrap_or(masked))?;
        }
        Ok(())
    }
}

fn map_refusals(row: &Row, mut map: impl FnMut(Refusal) -> Refusal) -> Result<Row, BackupError> {
    let mut write = stored::write_of(row).map_err(damaged)?;
    if let Write::Sent(sent) = &mut write {
        for (_, refusal) in &mut sent.refusals {
            *refusal = map(*refusal);
        }
    }
    stored::rows(LogIndex::ZERO, &write).pop().ok_or_else(|| damaged("a row is unreadable"))
}

/// Encodes the header. At format 7, also masks the error codes in the rows of the state.
pub(crate) fn encode(head: &Header, state: &mut [Row]) -> Result<Vec<u8>, BackupError> {
    let mut stored = StoredHeader { head: head.clone(), state_format: None, refusal_codes: None };
    if head.format == FORMAT_OF_0_4 {
        stored.head.format = FORMAT_OF_0_3;
        stored.state_format = Some(head.format);
        stored.refusal_codes = Some(RealCodes::mask(state)?);
    }
    Ok(serde_json::to_vec(&stored).map_err(io::Error::other)?)
}

pub(crate) fn decode(json: &[u8]) -> Result<(Header, RealCodes), BackupError> {
    // The format first, because a newer header may have other fields.
    let Label { format } = serde_json::from_slice(json).map_err(damaged)?;
    check_format(Format(format))?;
    let stored: StoredHeader = serde_json::from_slice(json).map_err(damaged)?;
    let head = Header { format: stored.state_format.unwrap_or(format), ..stored.head };
    Ok((head, stored.refusal_codes.unwrap_or_default()))
}

pub(crate) fn check_format(format: Format) -> Result<(), BackupError> {
    if (Format::FIRST..=Format::CURRENT).contains(&format) {
        return Ok(());
    }
    Err(BackupError::Refused(format!(
        "it has format {format}, and this binary knows formats up to {}: use a newer version",
        Format::CURRENT
    )))
}
