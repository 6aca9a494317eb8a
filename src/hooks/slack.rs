//! Slack's format for incoming webhooks: text, blocks and attachments.

use super::{Key, field, hash, items, join, scalar};
use serde_json::Value;

/// `None` if the document has no text in this format.
pub(super) fn read(message: &Value) -> Option<(String, Key)> {
    let text = Writer { hosts: true }.message(message)?;
    Some((text, Key::Words(hash(Writer { hosts: false }.message(message)))))
}

#[derive(Clone, Copy)]
struct Writer {
    /// Whether links with a label keep their host. Each Alertmanager of a pair links to itself.
    hosts: bool,
}

impl Writer {
    fn message(self, message: &Value) -> Option<String> {
        // If there are blocks, the text is only their summary for notifications.
        let main = or(self.all(&message["blocks"], "\n"), || self.element(&message["text"]));
        let attachments = items(&message["attachments"]).iter().map(|one| self.attachment(one));
        let text = join([main].into_iter().chain(attachments), "\n");
        if text.is_empty() {
            return None;
        }
        // Slack has no title, but senders for other chats put one beside the text.
        let text = join([self.element(&message["title"]), text], "\n");
        match field(message, "username") {
            name if name.is_empty() => Some(text),
            name => Some(format!("({name}) {text}")),
        }
    }

    fn attachment(self, attachment: &Value) -> String {
        let text = |name: &str| self.element(&attachment[name]);
        let pair =
            |pair: &Value| join(["title", "value"].map(|key| self.element(&pair[key])), ": ");
        let content = [
            self.link(&text("title"), &field(attachment, "title_link")),
            text("text"),
            join(items(&attachment["fields"]).iter().map(pair), "\n"),
            self.all(&attachment["blocks"], "\n"),
        ];
        let lines = [
            text("pretext"),
            self.link(&text("author_name"), &field(attachment, "author_link")),
            or(join(content, "\n"), || text("fallback")),
            self.all(&attachment["actions"], "\n"),
            text("image_url"),
            text("footer"),
        ];
        join(lines, "\n")
    }

    fn all(self, elements: &Value, between: &str) -> String {
        join(items(elements).iter().map(|element| self.element(element)), between)
    }

    /// A block, a part of one, or a string. The JSON parser bounds the depth.
    fn element(self, element: &Value) -> String {
        if !element.is_object() {
            return self.markup(&scalar(element));
        }
        let text = |name: &str| self.element(&element[name]);
        let inner = |between| self.all(&element["elements"], between);
        let url = field(element, "url");
        match element["type"].as_str().unwrap_or_default() {
            "divider" => "---".to_owned(),
            "plain_text" => unescape(&field(element, "text")),
            "text" | "markdown" => element["text"].as_str().unwrap_or_default().to_owned(),
            // A button without a link only calls the sender's Slack app.
            "button" if url.is_empty() => String::new(),
            "button" | "link" => self.link(&text("text"), &url),
            "image" => self.link(&text("alt_text"), &field(element, "image_url")),
            "emoji" => format!(":{}:", field(element, "name")),
            "user" => format!("@{}", field(element, "user_id")),
            "broadcast" => "@all".to_owned(),
            "context" => inner(" · "),
            "rich_text_section" => inner("").trim_end().to_owned(),
            "rich_text_preformatted" => format!("```\n{}\n```", inner("")),
            "rich_text_quote" => format!("> {}", inner("")),
            "rich_text_list" => format!("- {}", inner("\n- ")),
            "table" => join(items(&element["rows"]).iter().map(|row| self.all(row, " | ")), "\n"),
            _ => {
                // A field is usually a name above a value.
                let line = |field| self.element(field).replacen('\n', " ", 1);
                let fields = join(items(&element["fields"]).iter().map(line), "\n");
                join([text("text"), fields, inner("\n"), text("accessory")], "\n")
            }
        }
    }

    /// Resolves `<url|label>`, `<!here>` and the like. Other angle brackets stay: few senders
    /// escape them.
    fn markup(self, text: &str) -> String {
        let mut parts = text.split('<');
        let mut plain = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_once('>').and_then(|(tag, rest)| Some((self.tag(tag)?, rest))) {
                Some((resolved, rest)) => plain.extend([resolved.as_str(), rest]),
                None => plain.extend(["<", part]),
            }
        }
        unescape(&plain)
    }

    fn tag(self, tag: &str) -> Option<String> {
        let (target, label) = tag.split_once('|').unwrap_or((tag, ""));
        let is_word = !target.contains(char::is_whitespace);
        match target.split_at_checked(1)? {
            ("!", "here" | "channel" | "everyone") => Some("@all".to_owned()),
            ("!", _) if !label.is_empty() => Some(label.to_owned()),
            ("@" | "#", _) if label.is_empty() => is_word.then(|| target.to_owned()),
            (sign @ ("@" | "#"), _) => Some(format!("{sign}{}", label.trim_start_matches(sign))),
            _ if is_word && (target.contains("://") || target.starts_with("mailto:")) => {
                Some(self.link(label, target))
            }
            _ => None,
        }
    }

    fn link(self, label: &str, url: &str) -> String {
        match (label, url) {
            ("", only) | (only, "") => only.to_owned(),
            _ if label == url => url.to_owned(),
            _ if self.hosts => format!("{label} ({url})"),
            _ => format!("{label} ({})", url.splitn(4, '/').nth(3).unwrap_or_default()),
        }
    }
}

fn or(text: String, otherwise: impl FnOnce() -> String) -> String {
    if text.is_empty() { otherwise() } else { text }
}

fn unescape(text: &str) -> String {
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}
