//! Discord's format for webhooks: content and embeds.

use super::colour;
use super::styles::with_emoji;
use super::texts::{join, link, utc, with_name};
use super::value::Value;
use jiff::Timestamp;

/// The fields of a message that tell Discord how to show it.
const OPTIONS: [&str; 4] = ["tts", "wait", "avatar_url", "allowed_mentions"];

/// `None` if the document has no text in this format.
pub(super) fn read(message: &Value) -> Option<String> {
    let content = if message["content"].is_text() { text(&message["content"]) } else { "".into() };
    let embeds = message["embeds"].items().iter().map(embed);
    let shown = join([content].into_iter().chain(embeds), "\n");
    if shown.is_empty() {
        return None;
    }
    message.skip(&OPTIONS);
    // Discord has no title, but push services put one beside the content.
    let shown = join([message["title"].take(), &shown], "\n");
    Some(with_name(message["username"].take(), shown))
}

fn embed(embed: &Value) -> String {
    let pair = |pair: &Value| {
        pair.skip(&["inline"]);
        join([text(&pair["name"]), text(&pair["value"])], ": ")
    };
    let author = &embed["author"];
    author.skip(&["icon_url"]);
    embed["footer"].skip(&["icon_url"]);
    embed["thumbnail"].skip(&["url"]);
    embed.skip(&["type"]);
    let footer = [
        link(author["name"].take(), author["url"].take()),
        text(&embed["footer"]["text"]),
        time(&embed["timestamp"]),
    ];
    let lines = [
        text(&embed["title"]),
        text(&embed["description"]),
        join(embed["fields"].items().iter().map(pair), "\n"),
        embed["url"].take().to_owned(),
        embed["image"]["url"].take().to_owned(),
        join(footer, " · "),
    ];
    let shown = join([colour::take_decimal_sign(&embed["color"]), &join(lines, "\n")], " ");
    join([shown, embed.take_rest()], "\n")
}

fn time(value: &Value) -> String {
    let text = value.take();
    text.parse().map_or_else(|_| text.to_owned(), utc)
}

/// Resolves emoji, and times such as `<t:1772442845:F>`.
fn text(value: &Value) -> String {
    let mut parts = value.take_untrimmed().trim_end().split("<t:");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let time = part.split_once('>').and_then(|(tag, rest)| {
            let seconds = tag.split(':').next()?.parse().ok()?;
            Some((Timestamp::from_second(seconds).ok()?, rest))
        });
        match time {
            Some((time, rest)) => plain.extend([utc(time).as_str(), rest]),
            None => plain.extend(["<t:", part]),
        }
    }
    with_emoji(&plain)
}
