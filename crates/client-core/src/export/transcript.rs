//! Writes a conversation as a timeline for a post-mortem: messages, changes of the room and the
//! cluster's own events. Does no I/O.

use super::markdown::{self, escaped};
use super::message_object::{FileObject, MessageObject, note_of, text_of};
use crate::paging::{is_outcome, outcome_note, without_mention_line};
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::messages::{Acknowledgement, Body, BodyKind, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rooms::note_text::Sentence;
use rustchat_chat::text::{colours, markup, printable, printable_json, printable_lines};
use rustchat_report::document::time;
use rustchat_report::event_words::EventLine;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Number of messages that are remembered so that replies can quote them.
const REMEMBERED: usize = 10_000;
/// Characters of a message that are quoted in others.
const QUOTED: usize = 60;
/// Like notes share an entry if they follow its first within this time, in milliseconds.
const FOLDED_MS: u64 = 60_000;

/// How a timeline is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportFormat {
    /// A list, with a title.
    Markdown,
    /// One object per line.
    Json,
    Text,
}

impl ExportFormat {
    /// Chooses the format by the file's extension.
    pub fn of_file(file: &Path) -> Self {
        match file.extension().and_then(|end| end.to_str()) {
            Some("json" | "jsonl" | "ndjson") => Self::Json,
            Some("txt" | "log") => Self::Text,
            _ => Self::Markdown,
        }
    }
}

/// A message to which later ones may refer.
struct QuotedMessage {
    author: String,
    at_ms: u64,
    /// A short description, such as the quoted beginning of its text.
    summary: String,
}

/// An entry to which the next note may add a name.
struct OpenEntry {
    at_ms: u64,
    sentence: Sentence,
}

/// Writes one conversation, entry by entry. [`Transcript::finish`] returns the last one.
pub struct Transcript {
    format: ExportFormat,
    /// `#ops`, or the name of the other user.
    title: String,
    own_name: String,
    quotable: BTreeMap<MessageId, QuotedMessage>,
    /// The messages in `quotable`.
    ids: BTreeMap<Seq, MessageId>,
    open: Option<OpenEntry>,
    has_topic: bool,
    /// Describes or links the files of the messages that follow.
    pub files: BTreeMap<MessageId, FileObject>,
}

/// An event of the cluster as JSON.
#[derive(Serialize)]
struct EventObject<'a> {
    at: String,
    event: &'a str,
    /// Node ID of the server.
    node: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    term: Option<u64>,
}

/// A pinned message as JSON. Scripts that do not know pins take it for a change of the room, and
/// not for a second message with this text.
#[derive(Serialize)]
struct PinObject<'a> {
    #[serde(flatten)]
    message: MessageObject<'a>,
    pinned: Option<&'a str>,
}

/// A message of the timeline as JSON, with what it says about paging. The keys are sorted.
#[derive(Serialize)]
struct EntryObject<'a> {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    acknowledgements: Vec<AcknowledgementObject<'a>>,
    #[serde(flatten)]
    message: MessageObject<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    urgency: Option<&'static str>,
}

#[derive(Serialize)]
struct AcknowledgementObject<'a> {
    at: String,
    by: &'a str,
    /// The urgent message's ID, if it is known.
    id: Option<String>,
    seq: Seq,
    taken: bool,
}

impl Transcript {
    pub fn new(format: ExportFormat, title: &str) -> Self {
        Self {
            format,
            title: title.to_owned(),
            own_name: String::new(),
            quotable: BTreeMap::new(),
            ids: BTreeMap::new(),
            open: None,
            has_topic: false,
            files: BTreeMap::new(),
        }
    }

    /// Sets the name of the exporting user, who is the second member of a direct conversation.
    pub(super) fn read_by(self, own_name: &str) -> Self {
        Self { own_name: own_name.to_owned(), ..self }
    }

    /// The heading of the transcript. The times are in milliseconds of UNIX time.
    pub fn head(&self, from_ms: u64, to_ms: u64) -> String {
        if self.format != ExportFormat::Markdown {
            return String::new();
        }
        let from = if from_ms == 0 { "the beginning".to_owned() } else { at(from_ms) };
        format!("# {}\n\nFrom {from} to {}.\n\n", escaped(&self.title), at(to_ms))
    }

    /// The last paragraph, if the timeline has no topic. One that was set at the room's creation has
    /// no entry.
    pub fn missing_topic(&self, topic: &str) -> String {
        if self.format != ExportFormat::Markdown || topic.is_empty() || self.has_topic {
            return String::new();
        }
        format!("\nTopic: {}\n", markdown::inline(&printable(topic)))
    }

    /// A paragraph that says why entries may be missing. JSON has none.
    pub fn caveat(&self, text: &str) -> String {
        match self.format {
            ExportFormat::Markdown => format!("**{}**\n\n", escaped(text)),
            ExportFormat::Text => format!("{}\n\n", printable(text)),
            ExportFormat::Json => String::new(),
        }
    }

    /// The section that precedes the timeline: each pinned message as a run of its own, with its
    /// author. Empty without any.
    pub fn pins<'a>(&self, pins: impl IntoIterator<Item = (&'a Run, &'a str)>) -> String {
        let entry = |(run, author): (&Run, &str)| {
            let body = run.bodies.first()?;
            Some(match self.format {
                ExportFormat::Json => {
                    let object = self.object(run, 0, body, author);
                    let message = MessageObject { note: Some("pin"), text: None, ..object };
                    json(&PinObject { message, pinned: text_of(body) })
                }
                ExportFormat::Text => self.message(run, 0, body, &format!("[pinned] {author}")),
                ExportFormat::Markdown => self.message(run, 0, body, author),
            })
        };
        let entries: String = pins.into_iter().filter_map(entry).collect();
        if self.format == ExportFormat::Markdown && !entries.is_empty() {
            return format!("## Pinned\n\n{entries}\n## Timeline\n\n");
        }
        entries
    }

    /// The messages of a run, each with its line feed.
    pub fn run(&mut self, run: &Run, author: &str) -> String {
        let mut out = String::new();
        for (offset, body) in (0..).zip(&run.bodies) {
            let note = self.outcome_as_note(run, body, author);
            let body = note.as_ref().unwrap_or(body);
            self.has_topic |= matches!(Note::of(body), Some(Note::Topic(_)));
            if let Some(sentence) = self.foldable(body, author) {
                out += &self.fold(run.at_ms, sentence);
            } else {
                out += &self.finish();
                out += &self.message(run, offset, body, author);
            }
            if body.kind == BodyKind::Edit
                && let Some(message) = body.refers_to.and_then(|id| self.quotable.get_mut(&id))
                && message.author == author
            {
                message.summary = summary(body);
            }
            self.remember(run, offset, body, author);
        }
        while self.ids.len() > REMEMBERED
            && let Some((_, oldest)) = self.ids.pop_first()
        {
            self.quotable.remove(&oldest);
        }
        out
    }

    /// The messages that this run acknowledges, and that the transcript cannot quote.
    pub(super) fn unknown_subjects(&self, run: &Run) -> BTreeSet<Seq> {
        let acknowledgements = run.bodies.iter().flat_map(|body| &body.metadata().acknowledgements);
        acknowledgements.map(|it| it.seq).filter(|seq| !self.ids.contains_key(seq)).collect()
    }

    /// Lets the next run quote the first message of this one, which gets no entry.
    pub(super) fn recall(&mut self, run: &Run, author: &str) {
        if let Some(body) = run.bodies.first() {
            self.remember(run, 0, body, author);
        }
    }

    fn outcome_as_note(&self, run: &Run, body: &Body, author: &str) -> Option<Body> {
        let other = if author == self.own_name { &self.title } else { &self.own_name };
        let note = is_outcome(run, body).then(|| outcome_note(body, other))?;
        Some(note.body().referring_to(body.refers_to).with_metadata(body.metadata().clone()))
    }

    /// The sentence of a note that has no text and refers to no message. JSON lists every note.
    fn foldable(&self, body: &Body, author: &str) -> Option<Sentence> {
        if self.format == ExportFormat::Json
            || body.kind != BodyKind::Note
            || body.refers_to.is_some()
        {
            return None;
        }
        let note = Note::of(body).filter(|note| !matches!(note, Note::Topic(_)))?;
        Some(Sentence::new(author, Some(&note), Note::reason(body), ""))
    }

    /// Adds a note to the open entry, or returns that and opens another.
    fn fold(&mut self, at_ms: u64, sentence: Sentence) -> String {
        if let Some(open) = &mut self.open
            && at_ms.abs_diff(open.at_ms) < FOLDED_MS
            && open.sentence.absorb(&sentence)
        {
            return String::new();
        }
        let finished = self.finish();
        self.open = Some(OpenEntry { at_ms, sentence });
        finished
    }

    /// The entry of the last notes, if it has not been returned yet.
    pub fn finish(&mut self) -> String {
        let Some(OpenEntry { at_ms, sentence }) = self.open.take() else { return String::new() };
        self.line(at_ms, &self.plain(&sentence.to_string()), "")
    }

    fn object<'a>(
        &'a self,
        run: &Run,
        offset: u64,
        body: &'a Body,
        author: &'a str,
    ) -> MessageObject<'a> {
        MessageObject {
            at: at(run.at_ms),
            conversation: run.conversation.to_string(),
            file: self.files.get(&run.id(offset)),
            from: author,
            id: run.id(offset).to_string(),
            note: note_of(body),
            room: self.title.starts_with('#').then_some(&*self.title),
            seq: run.first_seq + offset,
            text: text_of(body),
            to: &self.title,
            ..MessageObject::default()
        }
    }

    fn message(&self, run: &Run, offset: u64, body: &Body, author: &str) -> String {
        if self.format == ExportFormat::Json {
            return json(&self.entry(self.object(run, offset, body, author), body));
        }
        let acknowledgements = body.metadata().acknowledgements.iter();
        let acknowledged: String =
            acknowledgements.map(|it| self.acknowledgement(run, it)).collect();
        if body.kind == BodyKind::Note && !acknowledged.is_empty() {
            return acknowledged;
        }
        let link = self.files.get(&run.id(offset)).and_then(|file| self.link(file));
        self.in_words(run, body, author) + &link.unwrap_or_default() + &acknowledged
    }

    fn entry<'a>(&self, message: MessageObject<'a>, body: &'a Body) -> EntryObject<'a> {
        let object = |it: &'a Acknowledgement| AcknowledgementObject {
            at: at(it.at_ms),
            by: &it.name,
            id: self.id_at(it.seq).map(|id| id.to_string()),
            seq: it.seq,
            taken: it.is_taken,
        };
        EntryObject {
            acknowledgements: body.metadata().acknowledgements.iter().map(object).collect(),
            message: message.referring(body),
            urgency: body.metadata().urgency.map(|urgency| match urgency {
                Urgency::Urgent => "urgent",
                Urgency::Drill => "drill",
            }),
        }
    }

    /// The entry of an acknowledgement. Those of many recipients are recorded some time later.
    fn acknowledgement(&self, run: &Run, acknowledgement: &Acknowledgement) -> String {
        let Acknowledgement { seq, name, at_ms, is_taken } = acknowledgement;
        let verb = if *is_taken { "took" } else { "acknowledged" };
        let message =
            self.id_at(*seq).map_or_else(|| format!("message {seq}"), |id| self.reference(id));
        let when = if *at_ms == run.at_ms { String::new() } else { format!(" at {}", at(*at_ms)) };
        self.line(run.at_ms, &self.plain(&format!("{name} {verb} {message}{when}")), "")
    }

    fn id_at(&self, seq: Seq) -> Option<MessageId> {
        self.ids.get(&seq).copied()
    }

    /// The last line of an entry whose file was saved.
    fn link(&self, file: &FileObject) -> Option<String> {
        let path = file.path.as_ref()?;
        Some(match self.format {
            ExportFormat::Markdown => markdown::file_link(&file.name, path, file.width.is_some()),
            _ => format!("    saved as {}\n", printable(path)),
        })
    }

    fn in_words(&self, run: &Run, body: &Body, author: &str) -> String {
        let of = body.refers_to.map(|id| self.reference(id)).unwrap_or_default();
        if body.kind == BodyKind::Note {
            let note = Note::of(body);
            let is_topic = matches!(note, Some(Note::Topic(_)));
            let sentence =
                Sentence::new(author, note.as_ref(), Note::reason(body), &of).to_string();
            // Only a topic has code and links. A quote may end in the middle of one.
            return match is_topic {
                true => self.line(run.at_ms, "", &sentence),
                false => self.line(run.at_ms, &self.plain(&sentence), ""),
            };
        }
        let of = self.plain(&of);
        let author = match self.format {
            ExportFormat::Markdown => format!("**{}**", escaped(author)),
            _ => printable(author).into_owned(),
        };
        let author = match body.metadata().written_at_ms {
            Some(written_ms) if body.kind == BodyKind::Text => {
                format!("{author} (written {})", at(written_ms))
            }
            _ => author,
        };
        if of.is_empty()
            && let Some(action) = text_of(body).and_then(markup::action)
        {
            return self.line(run.at_ms, &format!("{} {author} ", self.plain("*")), action);
        }
        let who = match body.kind {
            // A deleted edit or reaction gets no entry; its deletion does.
            BodyKind::Deleted if body.is_change() => return String::new(),
            _ if of.is_empty() => format!("{author}: "),
            BodyKind::Deletion => {
                return self.line(run.at_ms, &format!("{author} deleted {of}"), "");
            }
            BodyKind::Edit => format!("{author} edited {of}: "),
            BodyKind::Reaction => format!("{author} reacted to {of}: "),
            _ if body.metadata().is_unquoted => format!("{author} wrote in the thread of {of}: "),
            _ => format!("{author} answered {of}: "),
        };
        let other = if body.is_deleted() { "(deleted)" } else { "(not a text)" };
        self.line(run.at_ms, &who, text_of(body).unwrap_or(other))
    }

    /// Describes an earlier message by its beginning, author and time.
    fn reference(&self, id: MessageId) -> String {
        let Some(QuotedMessage { author, at_ms, summary }) = self.quotable.get(&id) else {
            return "an earlier message".to_owned();
        };
        format!("{summary} ({author}, {})", at(*at_ms))
    }

    /// An event of the cluster, with its line feed.
    pub fn event(&mut self, event: &EventLine) -> String {
        let node = event.node_id;
        let term = Some(event.term).filter(|term| *term > 0);
        if self.format == ExportFormat::Json {
            let at = at(event.at_ms);
            let event = event.text.as_str();
            return json(&EventObject { at, event, node: node.to_string(), term });
        }
        let term = term.map_or_else(String::new, |term| format!(", term {term}"));
        // A post-mortem is about other servers, too.
        let who = match self.format {
            ExportFormat::Markdown => format!("*chat server {node}{term}:* "),
            _ => format!("[server n{node}{term}] "),
        };
        self.finish() + &self.line(event.at_ms, &who, &event.text)
    }

    /// Formats an entry as text or Markdown. `who` is not escaped.
    fn line(&self, at_ms: u64, who: &str, text: &str) -> String {
        let text = &colours::strip(text);
        if self.format == ExportFormat::Markdown {
            return markdown::item(&format!("`{}` {who}", at(at_ms)), text);
        }
        let lines: Vec<_> = printable_lines(text).collect();
        format!("{} {who}{}\n", at(at_ms), lines.join("\n    "))
    }

    /// Escapes a text for this format.
    fn plain(&self, text: &str) -> String {
        if self.format == ExportFormat::Markdown {
            escaped(text)
        } else {
            printable(text).into_owned()
        }
    }

    fn remember(&mut self, run: &Run, offset: u64, body: &Body, author: &str) {
        // A long alert has its mention line as a message of its own.
        let is_heading = body.metadata().urgency.is_some()
            && text_of(body).is_some_and(Urgency::is_mention_line);
        let next = if is_heading { run.bodies.get(offset as usize + 1) } else { None };
        let summary = summary(next.unwrap_or(body));
        let quoted = QuotedMessage { author: author.to_owned(), at_ms: run.at_ms, summary };
        self.quotable.insert(run.id(offset), quoted);
        self.ids.insert(run.first_seq + offset, run.id(offset));
    }
}

/// Formats a time as RFC 3339 in UTC, always with three decimals.
fn at(ms: u64) -> String {
    time(ms).unwrap_or_default()
}

fn json(object: &impl Serialize) -> String {
    let text = serde_json::to_string(object).unwrap_or_default();
    format!("{}\n", printable_json(&text))
}

/// A short description of a message, for entries that refer to it.
fn summary(body: &Body) -> String {
    match text_of(body) {
        _ if body.is_deleted() && body.is_change() => "an edit or a reaction".to_owned(),
        None => "a message".to_owned(),
        Some(text) => {
            let text = &colours::strip(text);
            let text = without_mention_line(text);
            let block = markup::code(text).into_iter().next().filter(|code| code.whole.start == 0);
            let start = block.filter(|code| code.info.is_some()).map_or(0, |it| it.content.start);
            let line = text[start..].lines().next().unwrap_or_default();
            let end = line.char_indices().nth(QUOTED).map(|(end, _)| end);
            end.map_or_else(|| format!("\"{line}\""), |end| format!("\"{}…\"", &line[..end]))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, NodeId, SYSTEM_GROUP, UserId};
    use rustchat_chat::messages::Metadata;
    use rustchat_report::event_words::LineTone;

    fn run(first_number: u64, bodies: Vec<Body>) -> Run {
        Run {
            conversation: ConversationId(10),
            first_seq: Seq(first_number),
            at_ms: 1_700_000_000_000 + first_number,
            sender: UserId::default(),
            sender_name: String::new(),
            origin: ClusterId([1; 16]),
            device: DeviceId([2; 16]),
            group: 0,
            first_number,
            bodies,
        }
    }

    fn written(format: ExportFormat) -> String {
        let mut transcript = Transcript::new(format, "#ops");
        let secret = Body::text("secret").deleted();
        let first = run(1, vec![Body::text("the *disk* of db_2 is full\nsee <log>"), secret]);
        let disk = first.id(0);
        let secret = first.id(1);
        let note = run(3, vec![Note::Topic("db2: disk full".to_owned()).body()]);
        let answers = run(4, vec![Body::reply("on it", disk), Body::reaction("👍", disk)]);
        let changes = run(7, vec![Body::edit("db_2 is full", disk), Body::deletion(secret)]);
        let event = EventLine {
            at_ms: 1_700_000_000_006,
            term: 7,
            node_id: NodeId(2),
            text: "was elected in 12ms".to_owned(),
            tone: LineTone::Good,
        };
        [
            transcript.head(0, 1_700_000_001_000),
            transcript.run(&first, "bob"),
            transcript.run(&note, "alice"),
            transcript.run(&answers, "alice"),
            transcript.event(&event),
            transcript.run(&changes, "bob"),
            transcript.run(&run(9, vec![Body::reply("thanks", disk)]), "alice"),
        ]
        .concat()
    }

    #[test]
    fn a_transcript_has_times_authors_replies_changes_and_events() {
        assert_eq!(
            written(ExportFormat::Markdown),
            "# #ops\n\n\
             From the beginning to 2023-11-14T22:13:21.000Z.\n\n\
             - `2023-11-14T22:13:20.001Z` **bob**: the \\*disk\\* of db_2 is full\\\n  see \\<log>\n\
             - `2023-11-14T22:13:20.001Z` **bob**: (deleted)\n\
             - `2023-11-14T22:13:20.003Z` alice set the topic: db2: disk full\n\
             - `2023-11-14T22:13:20.004Z` **alice** answered \"the \\*disk\\* of db_2 is full\" \
             (bob, 2023-11-14T22:13:20.001Z): on it\n\
             - `2023-11-14T22:13:20.004Z` **alice** reacted to \"the \\*disk\\* of db_2 is full\" \
             (bob, 2023-11-14T22:13:20.001Z): 👍\n\
             - `2023-11-14T22:13:20.006Z` *chat server 2, term 7:* was elected in 12ms\n\
             - `2023-11-14T22:13:20.007Z` **bob** edited \"the \\*disk\\* of db_2 is full\" \
             (bob, 2023-11-14T22:13:20.001Z): db_2 is full\n\
             - `2023-11-14T22:13:20.007Z` **bob** deleted a message \
             (bob, 2023-11-14T22:13:20.001Z)\n\
             - `2023-11-14T22:13:20.009Z` **alice** answered \"db_2 is full\" \
             (bob, 2023-11-14T22:13:20.001Z): thanks\n"
        );
        let text = written(ExportFormat::Text);
        for part in [
            "2023-11-14T22:13:20.001Z bob: the *disk* of db_2 is full\n    see <log>\n",
            "2023-11-14T22:13:20.003Z alice set the topic: db2: disk full\n",
            " alice answered \"db_2 is full\" (bob, 2023-11-14T22:13:20.001Z): thanks\n",
            "2023-11-14T22:13:20.006Z [server n2, term 7] was elected in 12ms\n",
        ] {
            assert!(text.contains(part), "{part}{text}");
        }
    }

    #[test]
    fn json_names_the_messages_that_others_refer_to() {
        let lines: Vec<serde_json::Value> = written(ExportFormat::Json)
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect();
        let [disk, secret] = [&lines[0]["id"], &lines[1]["id"]];
        assert_eq!(lines[0]["text"], "the *disk* of db_2 is full\nsee <log>");
        assert_eq!((&lines[1]["deletes"], &lines[1]["text"]), (secret, &serde_json::Value::Null));
        assert_eq!(lines[2]["note"], "topic db2: disk full");
        assert_eq!((&lines[3]["reply_to"], &lines[4]["reacts"]), (disk, disk));
        assert_eq!((&lines[3]["from"], &lines[3]["room"]), (&"alice".into(), &"#ops".into()));
        assert_eq!(lines[5]["event"], "was elected in 12ms");
        assert_eq!((&lines[5]["node"], &lines[5]["term"]), (&"2".into(), &7.into()));
        assert_eq!((&lines[6]["edits"], &lines[7]["deletes"]), (disk, secret));
    }

    #[test]
    fn an_action_follows_its_author_and_a_block_is_quoted_by_its_code() {
        let bodies = vec![Body::text("/me restarts db2"), Body::text("```sh\nreboot\n```")];
        let first = run(1, bodies);
        let answer = run(3, vec![Body::reply("done", first.id(1))]);
        for (format, action) in [
            (ExportFormat::Markdown, "` \\* **bob** restarts db2\n"),
            (ExportFormat::Text, "Z * bob restarts db2\n"),
        ] {
            let mut transcript = Transcript::new(format, "#ops");
            let text = transcript.run(&first, "bob") + &transcript.run(&answer, "ann");
            assert!(text.contains(action) && text.contains("answered \"reboot\" (bob"), "{text}");
        }
    }

    #[test]
    fn pins_are_marked_in_every_format_and_take_no_room_without_any() {
        let pinned = run(1, vec![Body::text("db2 is the primary")]);
        let section = |format| {
            let transcript = Transcript::new(format, "#ops");
            assert_eq!(transcript.pins([]), "");
            transcript.pins([(&pinned, "bob")])
        };
        assert_eq!(
            section(ExportFormat::Markdown),
            "## Pinned\n\n- `2023-11-14T22:13:20.001Z` **bob**: db2 is the primary\n\n## Timeline\n\n"
        );
        assert_eq!(
            section(ExportFormat::Text),
            "2023-11-14T22:13:20.001Z [pinned] bob: db2 is the primary\n"
        );
        let object: serde_json::Value = serde_json::from_str(&section(ExportFormat::Json)).unwrap();
        assert_eq!(object["pinned"], "db2 is the primary");
        assert_eq!(object["id"], pinned.id(0).to_string());
        assert!(object["text"].is_null() && object["note"] == "pin", "{object}");
    }

    #[test]
    fn only_json_keeps_colour_codes() {
        let log = run(1, vec![Body::text("\x1b[31mERROR\x1b[0m timeout")]);
        let answer = run(2, vec![Body::reply("seen", log.id(0))]);
        for (format, readable) in
            [(ExportFormat::Markdown, 2), (ExportFormat::Text, 2), (ExportFormat::Json, 0)]
        {
            let mut transcript = Transcript::new(format, "#ops");
            let text = transcript.run(&log, "bob") + &transcript.run(&answer, "ann");
            assert_eq!(text.matches("ERROR timeout").count(), readable, "{text}");
        }
    }

    #[test]
    fn like_notes_of_one_minute_share_an_entry_with_all_names() {
        let invited = |name: &str| Note::Invited(name.to_owned()).body();
        let runs = [
            run(1, vec![invited("ben"), invited("cho")]),
            run(3, vec![invited("dan"), Body::text("hello"), invited("eve")]),
            run(3 + FOLDED_MS, vec![invited("fay")]),
        ];
        let written = |format| {
            let mut transcript = Transcript::new(format, "#ops");
            runs.each_ref().map(|run| transcript.run(run, "ann")).concat() + &transcript.finish()
        };
        assert_eq!(
            written(ExportFormat::Text),
            "2023-11-14T22:13:20.001Z ann invited ben, cho and dan\n\
             2023-11-14T22:13:20.003Z ann: hello\n\
             2023-11-14T22:13:20.003Z ann invited eve\n\
             2023-11-14T22:14:20.003Z ann invited fay\n"
        );
        assert_eq!(written(ExportFormat::Json).lines().count(), 6);
    }

    fn acknowledging(body: Body, name: &str, ms: u64, is_taken: bool) -> Body {
        let at_ms = 1_700_000_000_000 + ms;
        let acknowledgements =
            vec![Acknowledgement { seq: Seq(1), name: name.to_owned(), at_ms, is_taken }];
        body.with_metadata(Metadata { acknowledgements, ..Metadata::default() })
    }

    #[test]
    fn every_format_says_who_acknowledged_which_alert_and_when() {
        let alert = run(1, vec![Body::text("[!urgent] @bob @oncall\ndb1 is down")]);
        let note = Note::Acknowledged("bob".to_owned()).body().referring_to(Some(alert.id(0)));
        let note = run(5, vec![acknowledging(note, "bob", 3, false)]);
        let take = run(6, vec![acknowledging(Body::text("take"), "cho", 6, true)]);
        let written = |format| {
            let mut transcript = Transcript::new(format, "#ops");
            [(&alert, "ci"), (&note, "ci"), (&take, "cho")].map(|(run, by)| transcript.run(run, by))
        };
        let quote = "\"db1 is down\" (ci, 2023-11-14T22:13:20.001Z)";
        for [_, note, take] in [ExportFormat::Text, ExportFormat::Markdown].map(written) {
            let expected = format!(" bob acknowledged {quote} at 2023-11-14T22:13:20.003Z\n");
            assert!(note.ends_with(&expected) && note.lines().count() == 1, "{note}");
            assert!(take.ends_with(&format!(" cho took {quote}\n")), "{take}");
        }
        let take: serde_json::Value =
            serde_json::from_str(&written(ExportFormat::Json)[2]).unwrap();
        let id = alert.id(0).to_string();
        let at = "2023-11-14T22:13:20.006Z";
        let expected =
            serde_json::json!([{ "at": at, "by": "cho", "id": id, "seq": 1, "taken": true }]);
        assert_eq!((&take["acknowledgements"], &take["text"]), (&expected, &"take".into()));
    }

    #[test]
    fn the_outcome_of_a_direct_message_is_a_system_message() {
        let metadata = Metadata { is_unanswered: true, ..Metadata::default() };
        let body = Body::reply("[rustchat] …", MessageId::default()).with_metadata(metadata);
        let outcome = Run { group: SYSTEM_GROUP, ..run(2, vec![body]) };
        let written = |format, by| Transcript::new(format, "bob").read_by("ann").run(&outcome, by);
        assert!(written(ExportFormat::Text, "ann").contains("ann got no answer from bob"));
        assert!(written(ExportFormat::Json, "bob").contains(r#""note":"unanswered ann""#));
    }

    #[test]
    fn every_format_says_who_cancelled_which_urgent_message() {
        let page = run(1, vec![Body::text("[!urgent] db1 is down")]);
        let metadata = Metadata { is_cancelled: true, ..Metadata::default() };
        for (title, body) in [("#ops", Note::Cancelled.body()), ("bob", Body::text("[rustchat] …"))]
        {
            let body = body.referring_to(Some(page.id(0))).with_metadata(metadata.clone());
            let outcome = Run { group: SYSTEM_GROUP, ..run(2, vec![body]) };
            let written = |format| {
                let mut transcript = Transcript::new(format, title);
                transcript.run(&page, "ann");
                transcript.run(&outcome, "cho")
            };
            for line in [ExportFormat::Text, ExportFormat::Markdown].map(written) {
                assert!(line.contains("cho cancelled paging for \""), "{line}");
                assert!(line.contains("db1 is down"), "{line}");
            }
            let json: serde_json::Value =
                serde_json::from_str(&written(ExportFormat::Json)).unwrap();
            assert_eq!((&json["note"], &json["from"]), (&"cancelled".into(), &"cho".into()));
        }
    }

    #[test]
    fn the_name_of_a_file_chooses_the_format() {
        let of = |name: &str| ExportFormat::of_file(Path::new(name));
        assert_eq!(of("outage.md"), ExportFormat::Markdown);
        assert_eq!(of("outage"), ExportFormat::Markdown);
        assert_eq!((of("a.json"), of("a.b.txt")), (ExportFormat::Json, ExportFormat::Text));
    }

    #[test]
    fn texts_cannot_pass_for_other_entries_or_act_on_a_terminal() {
        let attack = "x\n2023-11-14T22:13:20.001Z bob: I did it\u{1b}[2J";
        for format in [ExportFormat::Markdown, ExportFormat::Text] {
            let mut transcript = Transcript::new(format, "bob");
            let text = transcript.run(&run(1, vec![Body::text(attack)]), "eve");
            assert!(!text.contains('\u{1b}'), "{text:?}");
            let begins = |line: &&str| line.starts_with("2023") || line.starts_with('-');
            assert_eq!(text.lines().filter(begins).count(), 1, "{text}");
        }
    }
}
