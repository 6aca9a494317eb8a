//! The fields of a JSON body or a form. A format takes the values that it understands, and the rest
//! is shown by name, so that none can get lost. Unlike `serde_json::Value`, the tree has a bounded
//! size, and keeps the order of fields, repeated names and all digits.

use super::hashing::{combine, combine_unordered, hash};
use super::secret;
use super::texts::join;
use super::words::is_opaque;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::IgnoredAny;
use std::borrow::Cow;
use std::ops::Index;
use std::sync::atomic::{AtomicBool, Ordering};

/// Values in one body: 4 MiB of alerts. Each takes about 100 bytes of memory.
const VALUES: usize = 150_000;
/// Levels of nesting, which bound all recursion.
const DEPTH: usize = 64;
/// Strings are unpacked down to this level, so no byte is parsed more often.
const UNPACKED_DEPTH: usize = 8;
/// Whitespace and punctuation between the tokens of JSON.
const SEPARATORS: [char; 6] = [' ', '\t', '\r', '\n', ',', ':'];
/// The text after the host in Alertmanager's link to itself.
const ALERTMANAGER_PAGE: &str = "/#/alerts?receiver=";
/// The lists that Slack also accepts as strings of JSON.
pub(super) const SLACK_LISTS: [&str; 2] = ["blocks", "attachments"];

static MISSING: Value = Value::new(Kind::Null);

pub(super) type Field = (String, Value);

pub(super) struct Value {
    kind: Kind,
    /// Atomic only so that [`MISSING`] can be a static.
    taken: AtomicBool,
}

enum Kind {
    Null,
    /// A number or a boolean, as it was written.
    Literal(String),
    Text(String),
    List(Vec<Value>),
    Object(Vec<Field>),
}

/// The first field with this name; null if there is none.
impl Index<&str> for Value {
    type Output = Self;

    fn index(&self, name: &str) -> &Self {
        self.fields().iter().find(|(own, _)| own == name).map_or(&MISSING, |(_, value)| value)
    }
}

impl Value {
    const fn new(kind: Kind) -> Self {
        Self { kind, taken: AtomicBool::new(false) }
    }

    pub(super) const fn is_object(&self) -> bool {
        matches!(self.kind, Kind::Object(_))
    }

    /// Whether this is a string that is not blank.
    pub(super) fn is_text(&self) -> bool {
        matches!(self.kind, Kind::Text(_)) && !self.peek().is_empty()
    }

    pub(super) fn fields(&self) -> &[Field] {
        if let Kind::Object(fields) = &self.kind { fields } else { &[] }
    }

    pub(super) fn into_fields(self) -> Vec<Field> {
        if let Kind::Object(fields) = self.kind { fields } else { Vec::new() }
    }

    /// The items of a list. Some senders give a single object without the list.
    pub(super) fn items(&self) -> &[Self] {
        match &self.kind {
            Kind::List(items) => items,
            Kind::Object(_) => std::slice::from_ref(self),
            _ => &[],
        }
    }

    /// The items of a list, or else the value itself.
    pub(super) fn items_or_self(&self) -> &[Self] {
        if let Kind::List(items) = &self.kind { items } else { std::slice::from_ref(self) }
    }

    /// Whether this is a single value or a list of them, which a reader takes for one field.
    pub(super) fn is_leaf(&self) -> bool {
        let is_nested = |item: &Self| matches!(item.kind, Kind::List(_) | Kind::Object(_));
        !self.items_or_self().iter().any(is_nested)
    }

    /// A string, number or boolean as text; empty for anything else.
    pub(super) fn peek(&self) -> &str {
        if let Kind::Text(text) | Kind::Literal(text) = &self.kind { text.trim() } else { "" }
    }

    /// Like [`Self::peek`], and leaves the text out of the rest.
    pub(super) fn take(&self) -> &str {
        self.take_untrimmed().trim()
    }

    pub(super) fn take_untrimmed(&self) -> &str {
        let (Kind::Text(text) | Kind::Literal(text)) = &self.kind else { return "" };
        self.taken.store(true, Ordering::Relaxed);
        text
    }

    /// Leaves these fields out of the rest, because they say nothing about the event.
    pub(super) fn skip(&self, names: &[&str]) {
        for name in names {
            self[*name].skip_whole();
        }
    }

    pub(super) fn skip_whole(&self) {
        self.taken.store(true, Ordering::Relaxed);
    }

    /// Undoes all taking and skipping, so that the value can be read again.
    pub(super) fn restore(&self) {
        self.taken.store(false, Ordering::Relaxed);
        match &self.kind {
            Kind::List(items) => items.iter().for_each(Self::restore),
            _ => self.fields().iter().for_each(|(_, value)| value.restore()),
        }
    }

    /// The dotted path of a value within this one.
    pub(super) fn path_to(&self, inner: &Self) -> Option<String> {
        match &self.kind {
            _ if std::ptr::eq(self, inner) => Some(String::new()),
            Kind::List(items) => items.iter().enumerate().find_map(|(index, item)| {
                item.path_to(inner).map(|rest| join([index.to_string(), rest], "."))
            }),
            _ => self
                .fields()
                .iter()
                .find_map(|(name, value)| Some(join([name, &value.path_to(inner)?], "."))),
        }
    }

    /// Whether a value that is not blank was neither taken nor skipped.
    pub(super) fn has_rest(&self) -> bool {
        match &self.kind {
            _ if self.taken.load(Ordering::Relaxed) => false,
            Kind::List(items) => items.iter().any(Self::has_rest),
            Kind::Object(fields) => fields.iter().any(|(_, value)| value.has_rest()),
            _ => !self.peek().is_empty(),
        }
    }

    /// The number of [leaves](Self::is_leaf) that have a rest.
    pub(super) fn count_rest(&self) -> usize {
        match &self.kind {
            _ if self.is_leaf() => self.has_rest().into(),
            _ if self.taken.load(Ordering::Relaxed) => 0,
            Kind::List(items) => items.iter().map(Self::count_rest).sum(),
            _ => self.fields().iter().map(|(_, value)| value.count_rest()).sum(),
        }
    }

    /// Takes the remaining fields of an object, as lines of `name: value`.
    pub(super) fn take_rest(&self) -> String {
        let lines = self.rest_of_fields("\n");
        for (_, value) in self.fields() {
            value.skip_whole();
        }
        lines
    }

    fn rest_of_fields(&self, between: &str) -> String {
        let rest = self.fields().iter().filter(|(_, value)| value.has_rest());
        join(rest.map(|(name, value)| format!("{name}: {}", value.rest_as(name))), between)
    }

    /// The rest of a field with this name, masked if it is a secret.
    pub(super) fn rest_as(&self, name: &str) -> String {
        if self.is_secret(name) { secret::MASK.to_owned() } else { self.rest() }
    }

    fn is_secret(&self, name: &str) -> bool {
        self.is_text() && secret::is_credential(name, self.peek())
    }

    /// Sorts the fields of every object by name.
    pub(super) fn sort_fields(&mut self) {
        match &mut self.kind {
            Kind::List(items) => items.iter_mut().for_each(Self::sort_fields),
            Kind::Object(fields) => {
                fields.sort_by(|a, b| a.0.cmp(&b.0));
                fields.iter_mut().for_each(|(_, value)| value.sort_fields());
            }
            Kind::Null | Kind::Literal(_) | Kind::Text(_) => {}
        }
    }

    /// All values, also those that were taken, as one line of JSON with masked secrets.
    pub(super) fn json(&self) -> String {
        let field = |(name, value): &Field| {
            let value = if value.is_secret(name) { quote(secret::MASK) } else { value.json() };
            format!("{}:{value}", quote(name))
        };
        match &self.kind {
            Kind::Null => "null".to_owned(),
            Kind::Literal(literal) => literal.clone(),
            Kind::Text(text) => quote(text),
            Kind::List(items) => format!("[{}]", join(items.iter().map(Self::json), ",")),
            Kind::Object(fields) => format!("{{{}}}", join(fields.iter().map(field), ",")),
        }
    }

    /// The values that were neither taken nor skipped, in a compact form.
    pub(super) fn rest(&self) -> String {
        match &self.kind {
            Kind::Object(_) => format!("{{{}}}", self.rest_of_fields(", ")),
            Kind::List(items) => {
                let rest = items.iter().filter(|item| item.has_rest()).map(Self::rest);
                format!("[{}]", join(rest, ", "))
            }
            _ => self.peek().to_owned(),
        }
    }

    /// A hash of all but the fields named in `without`. Only two differences do not change it: the
    /// order of fields, and the host in Alertmanager's links to itself, of which a high-availability
    /// pair has two.
    pub(super) fn digest(&self, without: &[&str]) -> u64 {
        match &self.kind {
            Kind::Null => 0,
            Kind::Literal(literal) => hash(["literal", literal]),
            Kind::Text(text) => hash(["text", &without_alertmanager_host(text)]),
            Kind::List(items) => combine(items.iter().map(|item| item.digest(&[]))),
            Kind::Object(fields) => {
                let included = fields.iter().filter(|(name, _)| !without.contains(&name.as_str()));
                let pair = |(name, value): &Field| {
                    hash([name.as_bytes(), &value.digest(&[]).to_le_bytes()])
                };
                combine_unordered(included.map(pair))
            }
        }
    }
}

fn without_alertmanager_host(text: &str) -> Cow<'_, str> {
    if !text.contains(ALERTMANAGER_PAGE) {
        return text.into();
    }
    let pieces = text.split_inclusive(ALERTMANAGER_PAGE).map(|piece| {
        let link = piece.strip_suffix(ALERTMANAGER_PAGE).and_then(|it| it.rsplit_once("://"));
        match link {
            Some((before, host)) if !host.contains([' ', '\n', '|', '>']) => {
                format!("{before}{ALERTMANAGER_PAGE}").into()
            }
            _ => Cow::Borrowed(piece),
        }
    });
    pieces.collect::<String>().into()
}

/// Builds the values of one body. Its methods return `None` once there are too many.
pub(super) struct Parser {
    values_left: usize,
}

impl Parser {
    pub(super) const fn new() -> Self {
        Self { values_left: VALUES }
    }

    pub(super) fn text(&mut self, text: String) -> Option<Value> {
        self.value(Kind::Text(text))
    }

    /// The whole body.
    pub(super) fn document(&mut self, mut fields: Vec<Field>) -> Value {
        for (name, value) in &mut fields {
            if SLACK_LISTS.contains(&name.as_str())
                && let Some(list) = self.json(value.peek(), '[')
            {
                *value = list;
            }
        }
        Value::new(Kind::Object(fields))
    }

    /// `None` unless `json` is an object, or a list with objects.
    pub(super) fn body(&mut self, json: &str) -> Option<Value> {
        let has_objects = |list: &Value| list.items().iter().any(Value::is_object);
        self.object(json).or_else(|| self.json(json, '[').filter(has_objects))
    }

    /// `None` unless each line is an object.
    pub(super) fn lines(&mut self, text: &str) -> Option<Value> {
        let objects = text.trim().lines().map(|line| self.json(line, '{'));
        Some(Value::new(Kind::List(objects.collect::<Option<_>>()?)))
    }

    /// Replaces the remaining strings that hold JSON, also in Base64, with their values, and long
    /// signatures with their length.
    pub(super) fn unpack(&mut self, value: &mut Value, name: &str, depth: usize) {
        if depth >= UNPACKED_DEPTH || *value.taken.get_mut() || value.is_secret(name) {
            return;
        }
        // Chats take their message in these fields, so JSON there is meant to be seen.
        let is_message = depth == 1 && matches!(name, "text" | "content");
        if !is_message && let Some(inner) = self.embedded(value.peek()) {
            *value = inner;
        }
        match &mut value.kind {
            Kind::List(items) => items.iter_mut().for_each(|it| self.unpack(it, "", depth + 1)),
            Kind::Object(fields) => {
                fields.iter_mut().for_each(|(name, it)| self.unpack(it, name, depth + 1));
            }
            Kind::Text(text) if name.to_lowercase().ends_with("signature") && is_opaque(text) => {
                *text = format!("({} characters)", text.len());
            }
            _ => {}
        }
    }

    fn embedded(&mut self, text: &str) -> Option<Value> {
        // In Base64, a brace with a quote or whitespace after it begins in one of these ways.
        let inner = if text.starts_with("ey") || text.starts_with("ew") {
            self.object(str::from_utf8(&STANDARD.decode(text).ok()?).ok()?)
        } else {
            self.body(text)
        };
        inner.filter(Value::has_rest)
    }

    /// `None` unless `json` is an object.
    pub(super) fn object(&mut self, json: &str) -> Option<Value> {
        let fields = self.json(json, '{')?.into_fields();
        Some(self.document(fields))
    }

    fn json(&mut self, mut json: &str, opening: char) -> Option<Value> {
        if !json.trim_start().starts_with(opening) {
            return None;
        }
        serde_json::from_str::<IgnoredAny>(json).ok()?;
        self.parse(token(&mut json)?, &mut json, DEPTH)
    }

    /// Parses the value of valid JSON that begins with the token `first`.
    fn parse(&mut self, first: &str, rest: &mut &str, depth: usize) -> Option<Value> {
        let depth = depth.checked_sub(1)?;
        let kind = match first {
            "null" => Kind::Null,
            "[" => {
                let mut items = Vec::new();
                while let Some(first) = token(rest).filter(|token| *token != "]") {
                    items.push(self.parse(first, rest, depth)?);
                }
                items.shrink_to_fit();
                Kind::List(items)
            }
            "{" => {
                let mut fields = Vec::new();
                while let Some(name) = token(rest).filter(|token| *token != "}") {
                    fields.push((unquote(name), self.parse(token(rest)?, rest, depth)?));
                }
                fields.shrink_to_fit();
                Kind::Object(fields)
            }
            _ if first.starts_with('"') => Kind::Text(unquote(first)),
            _ => Kind::Literal(first.to_owned()),
        };
        self.value(kind)
    }

    fn value(&mut self, kind: Kind) -> Option<Value> {
        self.values_left = self.values_left.checked_sub(1)?;
        Some(Value::new(kind))
    }
}

/// Splits the next bracket, string or literal off valid JSON.
fn token<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let text = rest.trim_start_matches(SEPARATORS);
    let length = match text.bytes().next()? {
        b'{' | b'}' | b'[' | b']' => 1,
        b'"' => {
            let mut is_escaped = false;
            let closes = |byte: u8| {
                let closes = byte == b'"' && !is_escaped;
                is_escaped = byte == b'\\' && !is_escaped;
                closes
            };
            text.bytes().skip(1).position(closes)? + 2
        }
        _ => text.find(|c| SEPARATORS.contains(&c) || c == '}' || c == ']')?,
    };
    let (token, after) = text.split_at_checked(length)?;
    *rest = after;
    Some(token)
}

fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A string with half a surrogate pair keeps its escapes.
fn unquote(token: &str) -> String {
    serde_json::from_str(token).unwrap_or_else(|_| token.to_owned())
}
