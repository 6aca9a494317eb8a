//! The two formats of Microsoft Teams: Adaptive Cards, and the older message cards.

use super::colour;
use super::texts::{adds_to, join, link};
use super::value::Value;

/// The fields of an Adaptive Card and its elements that are for the layout.
const LAYOUT: [&str; 24] = [
    "$schema",
    "bleed",
    "color",
    "firstRowAsHeader",
    "fontType",
    "height",
    "horizontalAlignment",
    "id",
    "iconUrl",
    "isSubtle",
    "italic",
    "layouts",
    "maxLines",
    "minHeight",
    "separator",
    "showGridLines",
    "size",
    "spacing",
    "style",
    "version",
    "verticalContentAlignment",
    "weight",
    "width",
    "wrap",
];
/// An image up to this many pixels wide or high is an icon, of which only the description is shown.
const ICON_PIXELS: u32 = 64;

/// `None` if the document has no card with a text.
pub(super) fn read(message: &Value) -> Option<String> {
    let attached = message["attachments"].items().iter().filter_map(|attachment| {
        let shown = card(&attachment["content"])?;
        attachment.skip(&["contentType"]);
        Some(shown)
    });
    let cards = join(card(message).into_iter().chain(attached), "\n");
    if cards.is_empty() {
        return None;
    }
    if message["type"].peek() == "message" {
        message.skip(&["type"]);
    }
    Some(with_summary(&message["summary"], cards))
}

fn card(card: &Value) -> Option<String> {
    let is_of_type =
        |name: &str| [&card["@type"], &card["type"]].iter().any(|it| it.peek() == name);
    if is_of_type("AdaptiveCard") {
        card["msteams"].skip(&["width", "entities"]);
        Some(with_summary(&card["fallbackText"], element(card)))
    } else if is_of_type("MessageCard") || card["themeColor"].is_text() {
        Some(message_card(card))
    } else {
        None
    }
}

/// A summary is for notifications, and usually repeats the card.
fn with_summary(summary: &Value, card: String) -> String {
    if !summary.has_rest() {
        return card;
    }
    let summary = text(summary);
    if adds_to(&summary, [card.as_str()]) { join([summary, card], "\n") } else { card }
}

fn message_card(card: &Value) -> String {
    card.skip(&["@type", "type", "@context", "correlationId", "originator"]);
    let sections = card["sections"].items().iter().map(section);
    let lines = [text(&card["title"]), text(&card["text"])].into_iter().chain(sections);
    let shown = with_summary(&card["summary"], join(lines.chain([actions(card)]), "\n"));
    join([colour::take_sign(&card["themeColor"]), &shown], " ")
}

fn section(section: &Value) -> String {
    section.skip(&["activityImage", "markdown", "startGroup"]);
    let texts = ["title", "activityTitle", "activitySubtitle", "activityText", "text"];
    let image = |image: &Value| link(&text(&image["title"]), image["image"].take());
    let images = section["images"].items().iter().chain([&section["heroImage"]]).map(image);
    let lines = texts.map(|name| text(&section[name])).into_iter().chain([facts(section, "name")]);
    join(lines.chain(images).chain([actions(section)]), "\n")
}

/// The links of a message card. Its other actions would need an answer from the reader.
fn actions(parent: &Value) -> String {
    let action = |action: &Value| {
        action.skip(&["@type", "@context"]);
        let name = text(&action["name"]);
        let targets = action["targets"].items().iter().map(|target| {
            target.skip(&["os"]);
            target["uri"].take()
        });
        let urls = targets.chain(action["target"].items().iter().map(Value::take));
        match join(urls, " ").as_str() {
            "" if !name.is_empty() => format!("[{name}]"),
            urls => link(&name, urls),
        }
    };
    join(parent["potentialAction"].items().iter().map(action), "\n")
}

fn facts(parent: &Value, label: &str) -> String {
    let fact = |fact: &Value| {
        join([text(&fact[label]).trim_end_matches(':'), &text(&fact["value"])], ": ")
    };
    join(parent["facts"].items().iter().map(fact), "\n")
}

/// An Adaptive Card, one of its elements or actions, or a string.
fn element(value: &Value) -> String {
    if !value.is_object() {
        return value.take_untrimmed().to_owned();
    }
    let all = |name: &str, between| join(value[name].items().iter().map(element), between);
    let shown = match value["type"].take() {
        "TextRun" => element(&value["text"]),
        "RichTextBlock" => all("inlines", ""),
        "FactSet" => facts(value, "title"),
        "CodeBlock" => format!("```\n{}\n```", value["codeSnippet"].take()),
        "Image" if is_icon(value) => {
            value.skip(&["url"]);
            text(&value["altText"])
        }
        "Image" => link(&text(&value["altText"]), value["url"].take()),
        "Action.OpenUrl" => link(&text(&value["title"]), value["url"].take()),
        kind if kind.starts_with("Action.") => {
            join([format!("[{}]", text(&value["title"])), all("card", "\n")], "\n")
        }
        _ => {
            let lists = ["body", "items", "rows", "images", "actions", "selectAction"];
            let parts = [text(&value["text"]), all("columns", " · "), all("cells", " | ")];
            join(parts.into_iter().chain(lists.map(|name| all(name, "\n"))), "\n")
        }
    };
    let signs = ["style", "color"].map(|name| colour::take_sign(&value[name]));
    value.skip(&LAYOUT);
    join([join(signs, " "), shown], " ")
}

fn is_icon(image: &Value) -> bool {
    let pixels = |name: &str| image[name].peek().strip_suffix("px")?.parse::<u32>().ok();
    pixels("width").or_else(|| pixels("height")).is_some_and(|pixels| pixels <= ICON_PIXELS)
        || image["size"].peek().eq_ignore_ascii_case("small")
        || image["style"].peek().eq_ignore_ascii_case("person")
}

/// Teams needs HTML for a line break or a mention, and Markdown for any link.
fn text(value: &Value) -> String {
    let text = value.take();
    let label_and_url =
        text.strip_prefix('[').and_then(|it| it.strip_suffix(')')?.split_once("]("));
    if let Some((label, url)) = label_and_url
        && label == url
    {
        return url.to_owned();
    }
    let tags = [("<br>", "\n"), ("<br/>", "\n"), ("<br />", "\n"), ("<at>", "@"), ("</at>", "")];
    tags.iter().fold(text.to_owned(), |text, (tag, plain)| text.replace(tag, plain))
}
