//! Reads through the client library, and has the model judge everything that comes back.

use crate::model::{Floor, Kind, Message, Person, Sight, Site};
use crate::world::World;
use crate::{observer, trace};
use rustchat_chat::files::FileInfo;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_client_core::export::transcript::ExportFormat;
use rustchat_client_core::export::{ExportRequest, export};
use rustchat_client_core::{Client, ClientError, FileError, SearchError, SearchPart, SearchQuery};

/// The sender of what stands in for lost messages.
const LOST: &str = "(lost)";

#[derive(Clone, Copy)]
pub(crate) struct Reader {
    pub world: &'static World,
    pub site: Site,
    pub person: Person,
    pub floor: Floor,
}

impl Reader {
    /// The same reader, with a server that has applied everything so far.
    pub(crate) fn up_to_date(self) -> Self {
        Self { floor: self.world.model.borrow().at(self.site).floor(), ..self }
    }

    /// Whether a restore or a recovery has come since the floor was taken.
    pub(crate) fn is_outdated(self) -> bool {
        self.up_to_date().floor.era != self.floor.era
    }

    pub(crate) fn check_text(self, path: &str, text: &str) {
        let verdict = self.world.model.borrow().shown(self.site, self.person, text, self.floor);
        if let Err(why) = verdict {
            fail!("{path}: {why}");
        }
    }

    /// Compares each message with the one that was applied at its seq.
    pub(crate) fn check_run(self, path: &str, run: &Run) {
        let model = self.world.model.borrow();
        let history = model.at(self.site);
        let person = self.person;
        for got in observer::messages(run) {
            let Some(applied) = history.message(got.conversation, got.seq) else {
                fail!("{path}: {person} got {got:?}, which was never applied");
            };
            let problem = if run.sender_name == LOST {
                (!history.losses.affect(applied))
                    .then_some("it is lost, although enough disks survived")
            } else if run.is_placeholder() {
                let is_cut = history.conversations[&got.conversation].is_cut(got.seq, u64::MAX);
                (!is_cut).then_some("retention has not removed it")
            } else {
                difference(&got, applied, model.sight(self.site, person, applied, self.floor))
            };
            if let Some(problem) = problem {
                fail!("{path}: {person} got {got:?} for {applied:?}: {problem}");
            }
        }
    }

    /// Reads a page, which must have no gap. Returns its runs, without later changes.
    pub(crate) async fn history(
        self,
        client: &Client,
        conversation: u64,
        from: u64,
        to: u64,
        is_current: bool,
    ) -> Result<Vec<Run>, ClientError> {
        let reader = if is_current { self.up_to_date() } else { self };
        let id = ConversationId(conversation);
        let seqs = SeqRange::new(Seq(from), Seq(to));
        let mut runs = client.history_with_changes(id, seqs, is_current).await?;
        if reader.is_outdated() {
            return Err(ClientError::Closed);
        }
        runs.iter().for_each(|run| reader.check_run("history", run));
        runs.retain(|run| run.first_seq <= seqs.to);
        ensure!(
            runs.first().is_some_and(|run| run.first_seq == seqs.from)
                || !reader.is_owed(conversation, from),
            "history: {} gets a page without c{conversation}#{from}",
            self.person
        );
        for pair in runs.windows(2) {
            let last = pair[0].last_seq();
            let next = pair[1].first_seq;
            ensure!(next == last + 1, "history: c{conversation}#{next} follows #{last}");
        }
        Ok(runs)
    }

    /// Whether the reader's server has this message, and must show it.
    fn is_owed(self, conversation: u64, seq: u64) -> bool {
        let model = self.world.model.borrow();
        let history = model.at(self.site);
        history.message(conversation, seq).is_some_and(|message| {
            message.index <= history.index_for(self.person, self.floor)
                && model.sight(self.site, self.person, message, self.floor) == Sight::Shown
        })
    }

    /// Asks for the description of a message's file, and maybe for its bytes. An error means that
    /// a file which the reader may have could not be read now.
    pub(crate) async fn file(
        self,
        client: &Client,
        message: &Message,
        with_bytes: bool,
    ) -> Result<(), FileError> {
        let answer = fetch_file(client, message, with_bytes).await;
        if self.is_outdated() {
            return Ok(());
        }
        let model = self.world.model.borrow();
        let path = format!("the file of {message:?} for {}", self.person);
        match (answer, model.file_sight(self.site, self.person, message, self.floor)) {
            (Ok(Some(_)), Sight::Hidden(why)) => fail!("{path} is given out, although {why}"),
            (Ok(Some((info, bytes))), _) => {
                let sent = model.file_of(message).unwrap();
                let is_described = info.name == sent.name && info.size == sent.size as u64;
                ensure!(is_described, "{path} is {info:?}, not {sent:?}");
                ensure!(!with_bytes || bytes == sent.bytes(), "{path} has other bytes");
                trace::record_event("file:Download");
            }
            (Ok(None), Sight::Shown) if self.is_owed(message.conversation, message.seq) => {
                let history = model.at(self.site);
                let conversation = &history.conversations[&message.conversation];
                let floor = history.index_for(self.person, self.floor);
                let stays = conversation.readable(self.person, floor);
                // A user leaves a copy before the room's owner writes the note about that.
                let may_have_left =
                    conversation.is_copy() || stays.iter().any(|seqs| *seqs.end() < u64::MAX);
                ensure!(may_have_left, "{path} is withheld");
                return Err(FileError::NoFile);
            }
            (Err(error @ FileError::Damaged), _) | (Err(error @ FileError::Lost), Sight::Shown) => {
                fail!("{path}: {error}")
            }
            (Err(error), Sight::Shown) => return Err(error),
            (Ok(None) | Err(_), _) => {}
        }
        Ok(())
    }

    /// Returns the conversation and seq of each result.
    pub(crate) async fn search(
        self,
        client: &Client,
        word: &str,
    ) -> Result<Vec<(u64, u64)>, SearchError> {
        let query =
            SearchQuery { words: vec![word.to_owned()], limit: 1000, ..SearchQuery::default() };
        let mut search = client.search(query).await?;
        let mut found = Vec::new();
        while let Some(part) = search.next().await {
            let SearchPart::Found { runs, .. } = part? else { break };
            for message in runs.iter().flat_map(observer::messages) {
                if !self.is_outdated() {
                    self.check_text("search", &message.text);
                }
                found.push((message.conversation, message.seq));
            }
        }
        Ok(found)
    }

    /// Exports the conversation of this name.
    pub(crate) async fn export(
        self,
        client: &Client,
        conversation: String,
    ) -> Result<String, String> {
        let request = ExportRequest {
            conversation,
            own_name: self.person.to_string(),
            from_ms: 0,
            to_ms: u64::MAX,
            format: ExportFormat::Json,
        };
        let mut output = Vec::new();
        let result = export(client, &request, &mut output).await;
        let text = String::from_utf8(output).unwrap();
        if !self.is_outdated() {
            self.check_text("export", &text);
        }
        result.map(|_| text).map_err(|error| error.to_string())
    }
}

/// `None` if the server says that there is no such file.
async fn fetch_file(
    client: &Client,
    message: &Message,
    with_bytes: bool,
) -> Result<Option<(FileInfo, Vec<u8>)>, FileError> {
    let fetch = async {
        let mut download = client.download(observer::message_id(message.id)).await?;
        let mut bytes = Vec::new();
        while with_bytes && let Some(part) = download.next().await? {
            bytes.extend_from_slice(&part);
        }
        Ok((download.info().clone(), bytes))
    };
    match fetch.await {
        Err(FileError::NoFile | FileError::NoMessage) => Ok(None),
        result => result.map(Some),
    }
}

fn difference(got: &Message, applied: &Message, sight: Sight) -> Option<&'static str> {
    if got.id != applied.id {
        return Some("it is another message");
    }
    let is_same = (got.kind, &got.text, got.refers_to)
        == (applied.kind, &applied.text, applied.refers_to)
        && got.metadata == applied.metadata;
    match sight {
        Sight::Shown if !is_same => Some("they may see it"),
        _ if got.kind == Kind::Tombstone => None,
        _ if !is_same => Some("it has changed"),
        // A deletion has no content.
        Sight::Hidden(why) if got.kind != Kind::Deletion => Some(why),
        _ => None,
    }
}
