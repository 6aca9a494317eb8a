//! Random keys, events and sizes: nothing panics, text from others never controls the terminal, and
//! borders stay straight. A failure names its seed; `RUSTCHAT_SEED=n` runs only that one.

use super::*;
use crate::chat::model::overlay::Layer;
use crate::chat::view::layout::Layout;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::Notify;
use rustchat_client_core::{ClientError, FoundUser, Presence, SearchError, SearchPart};

const HOSTILE: [&str; 12] = [
    "\x1b[2J\x1b[1;1Hgone",
    "\x1b]52;c;aGFja2Vk\x07",
    "\u{9b}31mred\u{9d}0;title\u{9c}",
    "a\rb\x08\x08c\x00\x7f",
    "user\u{202e}gpj.exe\u{2066}x",
    "👨‍👩‍👧‍👦 👩🏽‍🚀 ❤️ 🇨🇭 ☺ 日本語 ﷽ 한국어",
    "z\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}\u{30d}",
    "\u{200d}\u{200d}\u{feff}\u{200b}\u{ad}",
    "مرحبا שלום नमस्ते क्षत्रिय ﾊﾞﾟ",
    "\t\tcode\n\n\n    indented\r\nend",
    "https://example.org/a/very/long/path/without/any/blank/at/all/that/goes/on/and/on/and/on",
    "\u{1b}P+q544e\u{1b}\\ \u{1b}_Gq\u{1b}\\",
];

fn seeds(count: u64) -> impl Iterator<Item = u64> {
    let one = std::env::var("RUSTCHAT_SEED").ok().and_then(|seed| seed.parse().ok());
    one.map_or(0..count, |seed: u64| seed..seed + 1)
}

fn pick(rng: &mut StdRng) -> &'static str {
    HOSTILE[rng.random_range(0..HOSTILE.len())]
}

/// A room as no honest server would describe it.
fn strange_room(rng: &mut StdRng) -> ConversationInfo {
    use RoomRole::{Banned, Invited, Member, Moderator, None, Owner};
    let who: Vec<u64> = (1..rng.random_range(2..6)).collect();
    let last = rng.random_range(0..400);
    let read = rng.random_range(0..=last);
    let mut info = room(rng.random_range(11..14), pick(rng), &who, last, read);
    if rng.random_bool(0.3) {
        info.members.clear();
    }
    let details = info.room.as_mut().unwrap();
    details.topic = pick(rng).to_owned();
    details.role =
        [Banned, None, Invited, Member, Member, Moderator, Owner][rng.random_range(0..7)];
    details.notify = [Notify::All, Notify::Mentions, Notify::Nothing][rng.random_range(0..3)];
    details.members = rng.random_range(0..600);
    details.unread = rng.random_range(0..=last);
    details.mentions = rng.random_range(0..17);
    details.visible_from = Seq(rng.random_range(0..last + 2));
    details.switches.set(Switch::Archived, rng.random());
    details.switches.set(Switch::Moderated, rng.random());
    info
}

/// Answers a random request of this type, however old it is.
fn answer_any<R: Request>(b: &mut Bench, rng: &mut StdRng, output: R::Output) {
    let all: Vec<_> = b.requests.iter().filter(|it| it.get::<R>().is_some()).collect();
    if !all.is_empty() {
        let answer = all[rng.random_range(0..all.len())].answer::<R>(output);
        b.msg(Msg::Answer(answer.unwrap()));
    }
}

fn step_in_rooms(b: &mut Bench, rng: &mut StdRng) {
    const COMMANDS: [&str; 8] = [
        "/join enter",
        "/leave enter enter",
        "/who enter",
        "/rooms_o enter",
        "/topic enter",
        "/notify_none enter",
        "/create_#ops_private enter",
        "/msg_#ops_hello enter",
    ];
    let id = conversation(rng.random_range(11..14));
    match rng.random_range(0..7) {
        0 => b.tell(ClientEvent::Conversation(strange_room(rng))),
        1 => {
            let name = pick(rng).to_owned();
            let notes = [Note::Joined, Note::Left, Note::Removed(name.clone()), Note::Topic(name)];
            let body = |rng: &mut StdRng| {
                let about = run(id.0, ALICE, rng.random_range(1..300), &[]).id(0);
                match rng.random_range(0..10) {
                    n @ 0..4 => notes[n].body(),
                    4 => Body::reply(pick(rng), about),
                    5 => Body::edit(pick(rng), about),
                    6 => Body::reaction(pick(rng), about),
                    7 => Body::deletion(about),
                    _ => Body::text(format!("@alice {}", pick(rng))),
                }
            };
            let bodies = (0..rng.random_range(1..40)).map(|_| body(rng)).collect();
            let from = rng.random_range(1..5);
            let first = rng.random_range(1..300);
            b.post(id.0, from, first, bodies);
        }
        2 => {
            let result = Ok(vec![strange_room(rng), strange_room(rng)]);
            answer_any::<requests::Rooms>(b, rng, result);
        }
        3 => {
            let members = strange_room(rng).members;
            answer_any::<requests::Members>(b, rng, Ok(members));
        }
        4 => {
            let missing = ClientError::Refused(Refusal::NoSuchConversation);
            let result = if rng.random() { Ok(id) } else { Err(missing) };
            answer_any::<requests::Join>(b, rng, result);
        }
        5 => {
            let presence = Presence {
                is_known: rng.random(),
                online: (0..5).filter(|_| rng.random_bool(0.5)).map(user).collect(),
                rooms: [(id, rng.random_range(0..600))].into(),
                writing: (0..5)
                    .filter(|_| rng.random_bool(0.5))
                    .map(|who| (id, user(who)))
                    .collect(),
            };
            b.tell(ClientEvent::Presence(presence));
        }
        _ => b.keys(COMMANDS[rng.random_range(0..COMMANDS.len())]),
    }
}

fn step(b: &mut Bench, rng: &mut StdRng) {
    const KEYS: &str = "abé日👩/ _\u{301}\u{200d}";
    let n = rng.random_range(1..4);
    let number = rng.random_range(1..9);
    match rng.random_range(0..31) {
        0..=5 => {
            let bindings = keymap::BINDINGS;
            let keys = bindings[rng.random_range(0..bindings.len())].keys;
            b.keys(keys[rng.random_range(0..keys.len())]);
        }
        6 | 7 => {
            let typed: Vec<char> = KEYS.chars().collect();
            let c = typed[rng.random_range(0..typed.len())];
            b.msg(Msg::Key(KeyEvent::new(KeyCode::Char(c), KeyModifiers::NONE)));
        }
        8 => b.msg(Msg::Paste(pick(rng).repeat(rng.random_range(1..30)))),
        9 => {
            let w = rng.random_range(1..=300);
            let h = rng.random_range(1..=100);
            b.msg(Msg::Resize(w, h));
        }
        10 => b.msg(Msg::Focus(rng.random())),
        11 | 12 => {
            let texts = vec![pick(rng); rng.random_range(1..20)];
            b.say(n, rng.random_range(1..5), rng.random_range(1..300), &texts);
        }
        13 => b.talk(n, &[ALICE, n + 1], rng.random_range(0..400), rng.random_range(0..400)),
        14 => b.queue(n, number, pick(rng)),
        15 => b.commit(n, number, rng.random_range(1..500)),
        16 => b.mark(n, rng.random_range(1..5), rng.random_range(0..500), rng.random_range(0..500)),
        17 => b.cluster(rng.random_bool(0.7).then_some(2), number, rng.random_range(0..4)),
        18 => {
            let why = String::from(pick(rng));
            b.tell(ClientEvent::Connection(match rng.random_range(0..6) {
                5 => Connection::Away { home: why.clone(), via: why, retry_ms: 100 },
                0 => Connection::Discovering,
                1 => Connection::Connecting { to: why },
                2 => Connection::Failed(ClientError::State(why)),
                _ => Connection::Waiting { retry_ms: 1500, why },
            }));
        }
        19 => b.ready(2),
        20 => {
            let texts = vec![pick(rng); 30];
            let result = if rng.random() {
                Ok(vec![run(1, BOB, rng.random_range(1..300), &texts)])
            } else {
                Err(ClientError::Timeout)
            };
            answer_any::<requests::History>(b, rng, result);
        }
        21..28 => step_in_rooms(b, rng),
        30 => {
            let runs = vec![run(rng.random_range(1..14), n, number, &[pick(rng)])];
            let part =
                SearchPart::Found { runs, back_to_ms: number, searched: number, rooms: Vec::new() };
            let part = if rng.random() { Ok(part) } else { Err(SearchError::Older) };
            let number = rng.random_range(1..4);
            b.msg(Msg::SearchPart { number, part });
        }
        _ => {
            b.after(rng.random_range(0..90_000));
            let name = pick(rng).to_owned();
            b.write(Recipient::Named(name.clone()), number + 20, pick(rng));
            let found = FoundUser { user: user(number), name, conversation: None };
            let missing = ClientError::Refused(Refusal::NoSuchUser);
            let result = if rng.random() { Ok(found) } else { Err(missing) };
            answer_any::<requests::Lookup>(b, rng, result);
        }
    }
}

fn check(b: &Bench, seed: u64, at: usize) {
    let buf = b.draw();
    let (w, h) = b.model.terminal.size;
    for cell in buf.content() {
        let bad = |c: char| {
            c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        };
        assert!(!cell.symbol().contains(bad), "RUSTCHAT_SEED={seed} step {at}: {cell:?}");
    }
    if !b.model.overlays.has(Layer::FullScreen)
        && let Some(layout) = Layout::of(&b.model)
    {
        let edges = [layout.sidebar.map(|a| a.right() - 1), layout.members.map(|a| a.x)];
        for x in edges.into_iter().flatten() {
            for y in 0..layout.rule.y {
                let symbol = buf[(x, y)].symbol();
                assert!(
                    "│├┤".contains(symbol),
                    "RUSTCHAT_SEED={seed} step {at}: {x},{y} of {w}x{h}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn random_keys_events_and_sizes_never_panic_or_break_the_borders() {
    for seed in seeds(24) {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut b = Bench::new(80, 24, 30);
        for at in 0..150 {
            step(&mut b, &mut rng);
            if at % 5 == 0 {
                check(&b, seed, at);
            }
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn every_size_can_be_drawn() {
    let mut b = Bench::new(80, 24, 40);
    b.keys("ctrl+n");
    for (seq, text) in (1..).zip(HOSTILE) {
        b.say(1, BOB, seq, &[text]);
        b.queue(1, seq, text);
    }
    let ops = room(11, "ops", &[ALICE, BOB, 3], 0, 0);
    b.tell(ClientEvent::Conversation(ops));
    for (seq, text) in (1..).step_by(2).zip(HOSTILE) {
        b.post(11, 3, seq, vec![Note::Topic(text.into()).body(), Body::text(text)]);
    }
    for open in ["alt+1", "alt+2"] {
        b.keys(open);
        b.keys("pgup a_draft alt+enter of_lines");
        let columns = (1..=120).chain((121..=300).step_by(17));
        for w in columns {
            for h in (1..=12).chain([24, 40, 100]) {
                b.model.terminal.size = (w, h);
                check(&b, 0, usize::from(w) * 1000 + usize::from(h));
            }
        }
        b.model.terminal.size = (80, 24);
    }
    b.keys("f1");
    for (w, h) in [(40, 8), (41, 9), (300, 100)] {
        b.model.terminal.size = (w, h);
        check(&b, 0, 0);
    }
}

/// Sends hostile text through the real backend into a terminal: it is shown, and has no effect.
#[test]
fn hostile_text_has_no_effect_on_a_real_terminal() {
    use ratatui::backend::CrosstermBackend;
    use ratatui::{TerminalOptions, Viewport};
    let mut b = Bench::new(100, 60, 0);
    b.keys("ctrl+n");
    for (seq, text) in (1..).zip(HOSTILE) {
        b.say(1, BOB, seq, &[text]);
    }
    b.write(Recipient::Known(Target::User(user(3))), 1, HOSTILE[1]);
    b.msg(Msg::Paste(HOSTILE.concat()));
    let area = ratatui::layout::Rect::new(0, 0, 100, 60);
    let mut bytes = Vec::new();
    {
        let options = TerminalOptions { viewport: Viewport::Fixed(area) };
        let backend = CrosstermBackend::new(&mut bytes);
        let mut terminal = Terminal::with_options(backend, options).unwrap();
        terminal.draw(|frame| view::draw(&b.model, &b.theme, frame)).unwrap();
    }
    for command in ["\x1b]", "\x1bP", "\x1b_", "\x1b[2J", "\u{9b}", "\u{9d}", "\x07", "\x08"] {
        assert!(!String::from_utf8_lossy(&bytes).contains(command), "{command:?} came through");
    }
    let mut parser = vt100::Parser::new(60.try_into().unwrap(), 100.try_into().unwrap(), 0);
    parser.process(&bytes);
    let shown = parser.screen().contents();
    assert!(shown.contains("[2J") && shown.contains("gpj.exe"), "{shown}");
    let symbol = |x| parser.screen().cell(3, x).map(|cell| cell.contents().to_owned());
    assert_eq!(symbol(21).as_deref(), Some("│"), "{shown}");
}
