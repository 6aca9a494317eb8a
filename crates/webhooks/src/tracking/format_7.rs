//! The one ID that data format 7 has for a whole request. It must equal the ID that 0.4.0 computes,
//! since an alert may fire through a server of one version and be resolved through another.

use super::{guess, text};
use crate::request::Request;
use crate::senders::Monitor;
use crate::value::Value;
use crate::{alerts, headline, render};

pub(crate) fn id_of_text(text: &str) -> u64 {
    text::alert(text, false).hash
}

pub(crate) fn id_of_document(document: Value, request: &Request) -> u64 {
    document.restore();
    let has_cards = guess::has_cards(&document);
    let usual = Request { topic: request.topic.clone(), ..Request::default() };
    Monitor::of(&document)
        .and_then(|monitor| Some(monitor.alert(&document)?.hash))
        .or_else(|| alerts::group_id(&document))
        .or_else(|| if has_cards { None } else { headline::subject(&document) })
        .unwrap_or_else(|| text::alert(&render::document(document, &usual, ""), has_cards).hash)
}
