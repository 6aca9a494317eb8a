//! Uploads, and the life of files.

use super::{BOT, OPS, change, team};
use crate::command::{AccountCommand, Command, HookPost, Send, SessionRef, Target, UserAction};
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::files::{FileCommand, FileInfo, FileLimits, FileRefusal, Upload, UploadId};
use crate::ids::{ConversationId, Format, MessageId};
use crate::limits::{DEVICE_UPLOADS, FILE_BYTES, FILE_CHUNK, UPLOAD_TIME};
use crate::messages::Body;
use crate::refusal::Refusal;
use crate::rows::Write;
use crate::scripts::{self, device, user};
use crate::space::{Adjustment, HistoryAdjustment, SpaceCommand};
use crate::state::State;
use std::cell::Cell;

const SIZE: u64 = FILE_CHUNK + 10;

fn apply(state: &mut State, command: Command) -> Vec<Event> {
    let events = state.apply(0, &[command]).events;
    assert_eq!(state.check(), Ok(()));
    events
}

/// The upload with this number by the device with this one, for `#ops`.
fn upload(state: &State, by: u8, number: u8, size: u64) -> Upload {
    let by = SessionRef { device: device(by), epoch: state.device(device(by)).unwrap().row.epoch };
    let info = FileInfo::new("trace.txt", size, [7; 32]);
    Upload { by, id: UploadId([number; 16]), to: Target::Conversation(OPS), info }
}

fn begin(state: &mut State, upload: &Upload) -> Result<u64, FileRefusal> {
    apply(state, Command::Files(FileCommand::Begin(upload.clone())));
    state.upload_outcome(upload).unwrap()
}

fn chunk(state: &mut State, upload: &Upload, offset: u64, length: u64) -> Option<u64> {
    let data = vec![1; length as usize].into();
    let command = FileCommand::Chunk { by: upload.by, upload: upload.id, offset, data };
    assert_eq!(apply(state, Command::Files(command)), []);
    state.uploaded(upload.by.device, upload.id)
}

fn complete(state: &mut State, by: u8, number: u8) -> Upload {
    let upload = upload(state, by, number, SIZE);
    assert_eq!(begin(state, &upload), Ok(0));
    chunk(state, &upload, 0, FILE_CHUNK);
    assert_eq!(chunk(state, &upload, FILE_CHUNK, 10), Some(SIZE));
    upload
}

/// Returns the message's ID and its stored body.
fn send(state: &mut State, by: u8, to: Target, body: Body) -> Result<(MessageId, Body), Refusal> {
    let device = device(by);
    let confirmed = state.sent(device, 0).map_or(0, |sent| sent.last_number);
    let first_number = confirmed + 1;
    let send = Send { device, epoch: 0, group: 0, first_number, confirmed, to, bodies: vec![body] };
    let result = apply(state, Command::Send(send)).into_iter().find_map(|event| match event {
        Event::Outcome { outcome: Outcome::Refused(refusal), .. } => Some(Err(refusal)),
        Event::Posted { runs, .. } => Some(Ok((runs[0].id(0), runs[0].bodies[0].clone()))),
        _ => None,
    });
    result.unwrap()
}

fn post(state: &mut State, by: u8, upload: &Upload) -> Result<(MessageId, Body), Refusal> {
    send(state, by, upload.to, Body::of_upload(upload.id, "see", None))
}

fn set_limits(state: &mut State, limits: FileLimits) {
    let settings = state.meta().space.settings;
    apply(state, Command::Space(SpaceCommand::SetFileLimits { settings, limits }));
}

/// Lets time pass, and returns the number of files that are left then.
fn expire(state: &mut State, after_ms: u64) -> usize {
    let at_ms = state.meta().last_at_ms + after_ms;
    let all = (1..=9).map(ConversationId::of_shelf).collect();
    let expected = state.file_usage().0 - state.expired_files(at_ms).count();
    state.apply(at_ms, &[Command::Files(FileCommand::Expire(all))]);
    assert_eq!(state.file_usage().0, expected);
    expected
}

#[test]
fn only_the_next_whole_chunk_of_the_current_session_counts() {
    let mut state = team(Format::CURRENT);
    let upload = upload(&state, 1, 1, SIZE);
    assert_eq!(chunk(&mut state, &upload, 0, FILE_CHUNK), None);
    assert_eq!(begin(&mut state, &upload), Ok(0));
    let stale = Upload { by: SessionRef { epoch: 9, ..upload.by }, ..upload.clone() };
    assert_eq!(chunk(&mut state, &stale, 0, FILE_CHUNK), Some(0));
    for (offset, length, stored) in [
        (FILE_CHUNK, 10, 0),
        (0, 10, 0),
        (0, FILE_CHUNK, FILE_CHUNK),
        (0, FILE_CHUNK, FILE_CHUNK),
        (FILE_CHUNK, 11, FILE_CHUNK),
        (FILE_CHUNK, 10, SIZE),
        (SIZE, 0, SIZE),
    ] {
        assert_eq!(chunk(&mut state, &upload, offset, length), Some(stored));
        assert_eq!(begin(&mut state, &upload), Ok(stored));
    }
    let other = Upload { info: FileInfo::new("other", SIZE, [7; 32]), ..upload };
    assert_eq!(begin(&mut state, &other), Err(Refusal::Protocol.into()));
}

#[test]
fn a_message_gets_only_a_complete_upload_of_its_device_and_only_once() {
    let mut state = team(Format::CURRENT);
    let partial = upload(&state, 1, 1, SIZE);
    begin(&mut state, &partial).unwrap();
    assert_eq!(post(&mut state, 1, &partial), Err(Refusal::UploadGone));
    let whole = complete(&mut state, 1, 2);
    assert_eq!(post(&mut state, 2, &whole), Err(Refusal::UploadGone));
    let (id, body) = post(&mut state, 1, &whole).unwrap();
    assert_eq!(body, Body::text("see\n[file: trace.txt, 64 KiB]"));
    assert_eq!(state.file_of(id).unwrap().stored(), SIZE);
    assert_eq!(post(&mut state, 1, &whole), Err(Refusal::UploadGone));
    let (typed, _) = send(&mut state, 1, whole.to, body).unwrap();
    assert_eq!(state.file_of(typed), None);
}

#[test]
fn each_limit_refuses_the_beginning_and_is_named() {
    let mut state = team(Format::CURRENT);
    let number = Cell::new(0);
    let attempt = |state: &mut State, by, size| {
        number.set(number.get() + 1);
        begin(state, &upload(state, by, number.get(), size))
    };
    assert_eq!(attempt(&mut state, 1, 0), Err(FileRefusal::Invalid));
    let too_large = Err(FileRefusal::TooLarge { limit: FILE_BYTES });
    assert_eq!(attempt(&mut state, 1, FILE_BYTES + 1), too_large);
    assert_eq!(attempt(&mut state, 1, u64::MAX), too_large);
    set_limits(&mut state, FileLimits { total_bytes: 5000, ..FileLimits::default() });
    assert_eq!(attempt(&mut state, 1, 3000), Ok(0));
    assert_eq!(attempt(&mut state, 2, 2001), Err(FileRefusal::ClusterFull { limit: 5000 }));
    let settings = state.meta().space.settings;
    apply(&mut state, Command::Space(SpaceCommand::SetQuota { settings, user: None, quota: 4000 }));
    assert_eq!(attempt(&mut state, 1, 1000), Err(FileRefusal::OverQuota { limit: 4000 }));
    assert_eq!(attempt(&mut state, 2, 1000), Ok(0));
    assert_eq!((state.bytes_of(user(1)), state.file_usage()), (3000, (2, 4000)));
    let nowhere =
        Upload { to: Target::Conversation(ConversationId(9)), ..upload(&state, 1, 99, 1) };
    assert_eq!(begin(&mut state, &nowhere), Err(Refusal::NoSuchConversation.into()));
}

#[test]
fn a_file_goes_with_the_deletion_of_its_message_and_its_shelf_is_used_again() {
    let mut state = team(Format::CURRENT);
    let first = complete(&mut state, 2, 1);
    let (id, _) = post(&mut state, 2, &first).unwrap();
    let used = state.bytes_of(user(2));
    assert_eq!(send(&mut state, 3, first.to, Body::deletion(id)), Err(Refusal::NotAuthor));
    send(&mut state, 2, Target::User(user(3)), Body::deletion(id)).unwrap();
    assert!(state.file_of(id).is_some(), "a deletion elsewhere leaves the text, too");
    send(&mut state, 2, first.to, Body::deletion(id)).unwrap();
    assert_eq!((state.file_of(id), state.bytes_of(user(2))), (None, used - SIZE));
    let second = complete(&mut state, 3, 1);
    let (id, _) = post(&mut state, 3, &second).unwrap();
    let shelf = state.file_of(id).unwrap();
    assert_eq!((shelf.id, state.removals()), (ConversationId::of_shelf(1), 2));
    assert_eq!(shelf.chunks(FILE_CHUNK, 1).from.0, 4);
}

#[test]
fn files_expire_by_a_cut_an_age_a_refusal_or_a_silent_device() {
    let day_ms = UPLOAD_TIME.as_secs() * 1000;
    let mut state = team(Format::CURRENT);
    let [cut, aged, refused, _idle] = [1, 2, 3, 4].map(|number| complete(&mut state, 1, number));
    let (id, _) = post(&mut state, 1, &cut).unwrap();
    let remove_upto = state.last_seq(OPS).unwrap();
    post(&mut state, 1, &aged).unwrap();
    assert_eq!(expire(&mut state, 1), 4);
    let refused = Upload { to: Target::User(user(99)), ..refused };
    assert_eq!(post(&mut state, 1, &refused), Err(Refusal::NoSuchUser));
    assert_eq!(expire(&mut state, 1), 3);
    let histories =
        vec![HistoryAdjustment { conversation: OPS, remove_upto, ..Default::default() }];
    let cut = Adjustment { histories, ..Adjustment::default() };
    apply(&mut state, Command::Space(SpaceCommand::Adjust(cut)));
    assert_eq!(state.file_of(id), None);
    assert_eq!(expire(&mut state, 1), 2);
    assert_eq!(expire(&mut state, day_ms), 1);
    set_limits(&mut state, FileLimits { max_age_s: 2 * day_ms / 1000, ..FileLimits::default() });
    assert_eq!(expire(&mut state, day_ms / 2), 1);
    assert_eq!(expire(&mut state, day_ms / 2), 0);
}

#[test]
fn the_open_uploads_of_a_deleted_user_expire_at_once() {
    let mut state = team(Format::CURRENT);
    complete(&mut state, 2, 1);
    complete(&mut state, 3, 1);
    change(&mut state, 2, UserAction::Delete).unwrap();
    assert_eq!(expire(&mut state, 1), 1);
}

#[test]
fn a_further_upload_replaces_the_idlest_one_of_its_device() {
    let mut state = team(Format::CURRENT);
    let all: Vec<_> = (0..=DEVICE_UPLOADS as u8).map(|n| upload(&state, 1, n, SIZE)).collect();
    let (last, earlier) = all.split_last().unwrap();
    earlier.iter().for_each(|upload| assert_eq!(begin(&mut state, upload), Ok(0)));
    chunk(&mut state, &all[0], 0, FILE_CHUNK);
    begin(&mut state, last).unwrap();
    let closed = all.iter().filter(|upload| state.uploaded(device(1), upload.id).is_none());
    assert_eq!(closed.collect::<Vec<_>>(), [&all[1]]);
}

#[test]
fn only_the_idlest_uploads_whose_space_helps_are_in_the_way() {
    let mut state = team(Format::CURRENT);
    for (by, number) in [(2, 1), (1, 2), (1, 3)] {
        let open = upload(&state, by, number, 1000);
        begin(&mut state, &open).unwrap();
    }
    let in_the_way = |state: &State, by, size, most_awaited| {
        let files = state.uploads_in_the_way(&upload(state, by, 9, size), most_awaited)?;
        Some(files.iter().map(|file| file.upload.0[0]).collect::<Vec<_>>())
    };
    assert_eq!(in_the_way(&state, 1, 1000, 3000), Some(vec![]));
    assert_eq!(in_the_way(&state, 1, 1000, 2999), Some(vec![1]));
    set_limits(&mut state, FileLimits { total_bytes: 3500, ..FileLimits::default() });
    assert_eq!(in_the_way(&state, 3, 2000, 3000), Some(vec![1, 2]));
    assert_eq!(in_the_way(&state, 3, 3501, 3000), None);
    let settings = state.meta().space.settings;
    apply(&mut state, Command::Space(SpaceCommand::SetQuota { settings, user: None, quota: 2500 }));
    assert_eq!(in_the_way(&state, 1, 1000, 3000), Some(vec![2]));
    assert_eq!(in_the_way(&state, 1, 2500, 3000), None);
}

#[test]
fn a_hook_posts_a_file_without_a_quota_and_never_the_body_of_a_lost_one() {
    let mut state = team(Format::CURRENT);
    apply(&mut state, Command::Space(SpaceCommand::SetQuota { settings: 0, user: None, quota: 1 }));
    let upload = complete(&mut state, BOT, 1);
    let mut post = |id| {
        let bodies = vec![Body::of_upload(upload.id, "", None)];
        let device = device(BOT);
        let token_hash = [BOT; 32];
        let post = HookPost {
            device,
            token_hash,
            id,
            subject: id,
            key: id,
            window_ms: 0,
            only_if_first: false,
            alert: None,
            report: None,
            bodies,
        };
        apply(&mut state, Command::Account(AccountCommand::HookPost(post.clone())));
        state.hook_outcome(&post).unwrap()
    };
    assert_eq!([post(1), post(1), post(2)], [Ok(()), Ok(()), Err(Refusal::UploadGone)]);
    assert_eq!(expire(&mut state, UPLOAD_TIME.as_secs() * 2000), 1);
}

#[test]
fn before_the_upgrade_there_are_no_files_and_their_kind_means_nothing() {
    let mut state = team(Feature::Shards.since());
    let upload = upload(&state, 1, 1, SIZE);
    assert_eq!(begin(&mut state, &upload), Err(Refusal::OldServers.into()));
    set_limits(&mut state, FileLimits { file_bytes: 1, ..FileLimits::default() });
    assert_eq!(state.meta().space.files, FileLimits::default());
    let (_, body) = post(&mut state, 1, &upload).unwrap();
    assert_eq!(body, Body::of_upload(upload.id, "see", None));
}

#[test]
fn random_logs_post_and_remove_files() {
    let mut posted = 0;
    let mut removed = 0;
    scripts::seeds(60, |rng| {
        let mut state = State::default();
        for (at_ms, commands) in scripts::log(rng, 80) {
            for write in state.apply(at_ms, &commands).writes {
                let Write::Shelf(shelf) = write else { continue };
                posted += shelf.file.iter().filter(|file| file.seq.0 > 0).count();
            }
        }
        removed += state.removals();
    });
    assert!(posted > 5 && removed > 5, "{posted} posted, {removed} chunks removed");
}
