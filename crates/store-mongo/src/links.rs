//! Documents of other clusters, which people can read and query, and the `trail` field of
//! conversations with their users.

use super::fields::{FieldReader, date, int, number};
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{ClusterId, DeviceId, Seq};
use rustchat_chat::links::{Exported, Imported, Link, RoomExportPosition, Stop, Trust, UnseenRun};
use rustchat_store::StoreError;

const TRUSTS: [(Trust, &str); 5] = [
    (Trust::Seen, "seen"),
    (Trust::Trusted, "trusted"),
    (Trust::Distrusted, "distrusted"),
    (Trust::Stopped(Stop::OtherHistory), "stopped: other history"),
    (Trust::Stopped(Stop::RolledBack), "stopped: rolled back"),
];

pub(super) fn link(link: &Link) -> Document {
    let trust = TRUSTS.iter().find(|(trust, _)| *trust == link.trust);
    let mut document = doc! {
        "_id": link.number.to_string(),
        "cluster": link.cluster.to_string(),
        "former": link.former.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "name": &link.name,
        "alias": &link.alias,
        "key": hex::encode(link.key),
        "address": &link.address,
        "heard_at": date(link.heard_ms),
        "trust": trust.map(|(_, word)| *word),
        "imported_generation": int(link.imported.generation),
        "imported": int(link.imported.position),
        "imported_hash": hex::encode(link.imported.hash),
        "exported": int(link.exported.position),
        "exported_hash": hex::encode(link.exported.hash),
        "turned_down": int(link.turned_down),
        "rows": int(link.rows),
        "room_news_began_at": date(link.last_room_export.began_ms),
        "room_news": int(link.last_room_export.position),
    };
    if link.features != 0 {
        document.insert("features", int(link.features));
    }
    if link.refused != 0 || link.undelivered_ms != 0 {
        document.insert("refused", int(link.refused));
        document.insert("undelivered_at", date(link.undelivered_ms));
    }
    document
}

/// Reads another cluster from its document.
///
/// # Errors
/// `Corrupt` if a field is missing or invalid.
pub(super) fn read_link(read: &FieldReader<'_>) -> Result<Link, StoreError> {
    let former = read.list("former")?.iter();
    let former = former.map(|id| id.as_str().and_then(ClusterId::parse)).collect::<Option<_>>();
    // Older versions did not know rooms.
    let has_room_export = read.has("room_news");
    let last_room_export = RoomExportPosition {
        began_ms: if has_room_export { read.date("room_news_began_at")? } else { 0 },
        position: if has_room_export { read.number("room_news")? } else { 0 },
    };
    let word = read.text("trust")?;
    let trust = TRUSTS.iter().find(|(_, known)| *known == word).map(|(trust, _)| *trust);
    Ok(Link {
        number: read.id("_id", |id| id.parse().ok())?,
        cluster: read.id("cluster", ClusterId::parse)?,
        former: former.ok_or_else(|| read.bad("former"))?,
        name: read.text("name")?.to_owned(),
        alias: read.text("alias")?.to_owned(),
        key: read.hex("key")?,
        address: read.text("address")?.to_owned(),
        heard_ms: read.date("heard_at")?,
        trust: trust.ok_or_else(|| read.bad("trust"))?,
        imported: Imported {
            generation: read.number("imported_generation")?,
            position: read.number("imported")?,
            hash: read.hex("imported_hash")?,
        },
        exported: Exported { position: read.number("exported")?, hash: read.hex("exported_hash")? },
        turned_down: read.number("turned_down")?,
        refused: if read.has("refused") { read.number("refused")? } else { 0 },
        undelivered_ms: if read.has("refused") { read.date("undelivered_at")? } else { 0 },
        rows: read.number("rows")?,
        features: if read.has("features") { read.number("features")? } else { 0 },
        last_room_export,
    })
}

/// The `trail` field of a conversation's document.
pub(super) fn trail(stretches: &[UnseenRun]) -> Vec<Document> {
    let stretch = |s: &UnseenRun| {
        doc! {
            "first_seq": int(s.first_seq.0), "count": int(s.count),
            "device": s.device.to_string(), "first_number": int(s.first_number),
        }
    };
    stretches.iter().map(stretch).collect()
}

/// Reads a conversation's `trail` field, which older versions did not write.
///
/// # Errors
/// `Corrupt` if it is invalid.
pub(super) fn read_trail(read: &FieldReader<'_>) -> Result<Vec<UnseenRun>, StoreError> {
    if !read.has("trail") {
        return Ok(Vec::new());
    }
    let stretch = |stretch: &Bson| {
        let document = stretch.as_document()?;
        Some(UnseenRun {
            first_seq: Seq(number(document, "first_seq")?),
            count: number(document, "count")?,
            device: document.get_str("device").ok().and_then(DeviceId::parse)?,
            first_number: number(document, "first_number")?,
        })
    };
    let trail: Option<_> = read.list("trail")?.iter().map(stretch).collect();
    trail.ok_or_else(|| read.bad("trail"))
}

#[cfg(test)]
mod tests {

    use crate::{documents, fields};
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::rows::Write;
    use rustchat_chat::scripts;
    use rustchat_wire::random;

    #[test]
    fn every_link_and_every_trail_comes_back() {
        let mut links = 0;
        let mut trails = 0;
        scripts::seeds(2000, |rng| {
            let write = random::write(rng);
            match &write {
                Write::Link(_) => links += 1,
                Write::Conversation(room) => trails += usize::from(!room.trail.is_empty()),
                _ => return,
            }
            let (collection, document) =
                documents::document(&write, LogIndex(7), &crate::directory::Directory::default())
                    .unwrap();
            assert!([fields::LINKS, fields::CONVERSATIONS].contains(&collection));
            assert_eq!(documents::write_of(collection, &document).unwrap(), write);
        });
        assert!(std::env::var("RUSTCHAT_SEED").is_ok() || (links > 100 && trails > 50));
    }
}
