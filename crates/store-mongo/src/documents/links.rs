//! Documents of other clusters.

use super::forms::{Date, Form, Optional, Sparse, is_set};
use super::layout::{document, to_document};
use super::values::{BadField, Value, value, words};
use crate::fields::int;
use mongodb::bson::{Bson, Document};
use rustchat_chat::links::{
    Exported, Imported, Link, LinkFeatures, LinkNumber, RoomExportPosition, Stop, Trust,
};

document!(Link {
    number as "_id": Decimal,
    cluster,
    former,
    name,
    alias,
    key,
    address,
    heard_ms as "heard_at": Date,
    trust,
    ..imported,
    ..exported,
    turned_down,
    rows,
    ..last_room_export [if is_set("room_news")],
    features: Sparse,
    refused: Optional,
    undelivered_ms as "undelivered_at": Date [if is_set("refused")],
});

/// The last two fields are left out only together.
pub(super) fn document_of(link: &Link) -> Document {
    let mut document = to_document(link);
    if link.refused == 0 && link.undelivered_ms == 0 {
        document.remove("refused");
        document.remove("undelivered_at");
    }
    document
}

document!(Imported {
    generation as "imported_generation",
    position as "imported",
    hash as "imported_hash",
});

document!(Exported { position as "exported", hash as "exported_hash" });

document!(RoomExportPosition { began_ms as "room_news_began_at": Date, position as "room_news" });

words!(Trust {
    "seen": Seen,
    "trusted": Trusted,
    "distrusted": Distrusted,
    "stopped: other history": Stopped(Stop::OtherHistory),
    "stopped: rolled back": Stopped(Stop::RolledBack),
});

value!(LinkFeatures, |features| int(features.bits()), |bson| {
    u64::from_bson(bson).ok().map(Self::from_bits_retain)
});

value!(LinkNumber wraps u64);

/// A number as a string.
struct Decimal;

impl Form<LinkNumber> for Decimal {
    fn write(number: &LinkNumber) -> Option<Bson> {
        Some(number.to_string().into())
    }

    fn read(bson: &Bson) -> Result<LinkNumber, BadField> {
        String::from_bson(bson)?.parse().map_err(|_| BadField::default())
    }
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
