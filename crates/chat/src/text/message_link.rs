//! Links to messages. All is in the fragment, so a link works under any host, which is never
//! contacted. Cases: `tests/shared/message-links.json`.

use crate::ids::{ConversationId, MessageId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageLink {
    pub message: MessageId,
    /// It only says where to look first, since a linked cluster has other numbers.
    pub conversation: Option<ConversationId>,
}

impl MessageLink {
    pub fn parse(url: &str) -> Option<Self> {
        let url = url.to_ascii_lowercase();
        let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
        let (page, fragment) = rest.split_once('#')?;
        // Rust would read a number with a plus sign.
        if page.is_empty() || page.contains(char::is_whitespace) || fragment.contains('+') {
            return None;
        }
        let values = fragment.strip_prefix("message=")?;
        let (message, conversation) = match values.split_once("&in=") {
            Some((message, id)) => (message, Some(u64::from_str_radix(id, 16).ok()?)),
            None => (values, None),
        };
        let conversation = conversation.map(ConversationId);
        Some(Self { message: MessageId::parse(message)?, conversation })
    }

    /// Reads a link, or a message's ID alone.
    pub fn parse_or_id(text: &str) -> Option<Self> {
        let alone = MessageId::parse(text).map(|message| Self { message, conversation: None });
        alone.or_else(|| Self::parse(text))
    }

    /// Without the URL of a page, the link gets a host that cannot exist.
    pub fn url(&self, page: Option<&str>) -> String {
        let page = page.unwrap_or("https://rustchat.invalid");
        let hint = self.conversation.map(|id| format!("&in={id}")).unwrap_or_default();
        format!("{page}/#message={}{hint}", self.message)
    }
}
