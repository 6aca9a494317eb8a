//! Password hashes, growing delays, and a flood of logins that blocks no other client.

use super::*;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use futures::FutureExt;
use futures::stream::{FuturesUnordered, StreamExt};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use tokio::time::timeout;

const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);

async fn check(
    queue: &HashQueue,
    from: IpAddr,
    password: String,
    hash: Option<String>,
) -> Result<bool, PasswordError> {
    let claim = Claim { from, name: "alice".to_owned(), passwords: vec![password], hash };
    Ok(queue.verify(claim).await?.is_some())
}

#[tokio::test]
async fn only_the_right_password_of_a_known_user_passes() {
    let (passwords, thread) = HashQueue::start().unwrap();
    let hash = passwords.hash(HERE, "secret".to_owned()).await.unwrap();
    assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
    assert_eq!(check(&passwords, HERE, "secret".to_owned(), Some(hash.clone())).await, Ok(true));
    assert_eq!(check(&passwords, HERE, "Secret".to_owned(), Some(hash)).await, Ok(false));
    let nobody = check(&passwords, HERE, "the password of nobody".to_owned(), None).await;
    assert_eq!(nobody, Ok(false));
    drop(passwords);
    thread.await.unwrap();
}

#[test]
fn an_unknown_user_costs_the_same_work_as_a_known_one() {
    let parameters = |hash: &str| hash.rsplitn(3, '$').last().unwrap().to_owned();
    assert_eq!(parameters(&hash_of_nobody()), parameters(&hash(b"secret").unwrap()));
    assert_eq!(verify(b"secret", &hash_of_nobody()), Some(false));
}

/// New hashes are of the normalized password, which is the same in every encoding. Older hashes are
/// of the bytes as typed, and stay valid.
#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_password_is_the_same_in_every_encoding_of_its_letters() {
    let (passwords, thread) = HashQueue::start().unwrap();
    let encodings = ["caf\u{e9}", "cafe\u{301}", "\u{feff}caf\u{e9}", "caf\u{e9}\r"];
    for registered in encodings {
        let hash = passwords.hash(HERE, registered.to_owned()).await.unwrap();
        for typed in encodings {
            let right = check(&passwords, HERE, typed.to_owned(), Some(hash.clone())).await;
            assert_eq!(right, Ok(true), "{registered:?} {typed:?}");
        }
        let right = check(&passwords, HERE, "cafe".to_owned(), Some(hash)).await;
        assert_eq!(right, Ok(false), "{registered:?}");
    }
    for given in encodings {
        let earlier = hash(given.as_bytes());
        assert_eq!(check(&passwords, HERE, given.to_owned(), earlier).await, Ok(true), "{given:?}");
    }
    let decomposed = hash("cafe\u{301}".as_bytes());
    assert_eq!(check(&passwords, HERE, "caf\u{e9}".to_owned(), decomposed).await, Ok(true));
    drop(passwords);
    thread.await.unwrap();
}

/// The hashes agree with other implementations, so stored ones stay valid.
#[test]
fn hashes_are_those_of_the_standard() {
    let params = Params::new(MEMORY_KIB, PASSES, 1, None).unwrap();
    let theirs = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let foreign = theirs.hash_password_with_salt(b"secret", &[7; 16]).unwrap().to_string();
    assert_eq!(verify(b"secret", &foreign), Some(true));
    assert_eq!(verify(b"Secret", &foreign), Some(false));
    let own = hash(b"secret").unwrap();
    let own = PasswordHash::new(&own).unwrap();
    assert_eq!(theirs.verify_password(b"secret", &own), Ok(()));
    assert!(theirs.verify_password(b"Secret", &own).is_err());
}

#[test]
fn waits_grow_for_one_pair_only_and_end_with_the_right_password() {
    let mut throttle = Throttle::default();
    let now = Instant::now();
    for _ in 0..FREE_TRIES {
        throttle.failed("alice", HERE, now);
        assert_eq!(throttle.wait("alice", HERE, now), None);
    }
    let mut now = now;
    let mut longest = Duration::ZERO;
    for _ in 0..80 {
        now += longest;
        throttle.failed("alice", HERE, now);
        let wait = throttle.wait("alice", HERE, now).unwrap();
        assert!(wait >= longest && wait <= MAX_WAIT);
        longest = wait;
    }
    assert_eq!(longest, MAX_WAIT);
    assert_eq!(throttle.wait("bob", HERE, now), None);
    assert_eq!(throttle.wait("alice", HERE, now + MAX_WAIT), None);
    throttle.passed("alice", HERE);
    assert_eq!(throttle.wait("alice", HERE, now), None);
}

#[test]
fn an_address_gets_twenty_wrong_passwords_and_then_ten_a_minute_under_any_names() {
    for at_once in [1, 5] {
        let mut throttle = Throttle::default();
        let start = Instant::now();
        let mut guesses = 0;
        for second in 0..600 {
            let now = start + Duration::from_secs(second);
            while guesses < 1000 && throttle.wait("next", HERE, now).is_none() {
                for _ in 0..at_once {
                    guesses += 1;
                    throttle.failed(&format!("user{guesses}"), HERE, now);
                }
                throttle.passed("own", HERE);
            }
            assert_eq!(throttle.wait("user1", [192, 0, 2, 77].into(), now), None);
        }
        assert!((119..=120).contains(&guesses), "{guesses}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn memory_is_bounded() {
    let mut throttle = Throttle::default();
    let now = Instant::now();
    for n in 0..2 * limits::FAILED_LOGINS {
        let address = std::net::Ipv4Addr::from(u32::try_from(n).unwrap());
        throttle.failed(&format!("user{n}"), address.into(), now);
    }
    assert!(throttle.refilled_at.len() <= limits::FAILED_LOGINS);
    assert!(throttle.failed.len() <= limits::FAILED_LOGINS);
}

/// Compares one password for each permit that the test sends.
struct Gated {
    open: Mutex<mpsc::Receiver<()>>,
    at_once: Arc<AtomicUsize>,
    most_at_once: Arc<AtomicUsize>,
}

impl Hashing for Gated {
    fn hash(&self, password: &[u8]) -> Option<String> {
        String::from_utf8(password.to_vec()).ok()
    }

    fn verify(&self, password: &[u8], hash: &str) -> Option<bool> {
        let now = self.at_once.fetch_add(1, Ordering::SeqCst) + 1;
        self.most_at_once.fetch_max(now, Ordering::SeqCst);
        self.open.lock().recv().ok()?;
        self.at_once.fetch_sub(1, Ordering::SeqCst);
        Some(password == hash.as_bytes())
    }
}

/// Longer than any step takes.
const DEADLINE: Duration = Duration::from_secs(20);
/// The addresses of the flood, and the bad logins from each.
const FLOOD: (u8, usize) = (20, 30);

#[tokio::test]
async fn a_flood_of_bad_logins_keeps_nobody_else_out() {
    let (permit, open) = mpsc::sync_channel(10_000);
    let most_at_once = Arc::new(AtomicUsize::new(0));
    let gated = Gated {
        open: Mutex::new(open),
        at_once: Arc::default(),
        most_at_once: Arc::clone(&most_at_once),
    };
    let (passwords, thread) = HashQueue::start_with(gated).unwrap();
    let (addresses, each) = FLOOD;
    let mut flood: FuturesUnordered<_> = (0..addresses)
        .flat_map(|n| std::iter::repeat_n(IpAddr::from([10, 0, 0, n]), each))
        .map(|from| check(&passwords, from, "guessed".to_owned(), None))
        .collect();
    // While nothing is hashed, only rejected logins are answered. One login may already be out of
    // the queue.
    let all = usize::from(addresses) * each;
    let waiting = limits::PASSWORDS + 1;
    for _ in 0..all - waiting {
        let answer = timeout(DEADLINE, flood.next()).await.expect("the queue is bounded");
        assert_eq!(answer, Some(Err(PasswordError::Full)));
    }
    let known = check(&passwords, HERE, "secret".to_owned(), Some("secret".to_owned()));
    let mut known = Box::pin(known);
    assert_eq!(known.as_mut().now_or_never(), None, "it has a place");
    let mut before = 0;
    let right = loop {
        permit.send(()).unwrap();
        tokio::select! {
            biased;
            right = &mut known => break right,
            Some(answer) = flood.next() => before += usize::from(answer.is_ok()),
        }
    };
    assert_eq!(right, Ok(true));
    assert!(before <= 2 * usize::from(addresses), "it waited for {before} others");
    for _ in 0..waiting {
        permit.send(()).unwrap();
    }
    while flood.next().await.is_some() {}
    assert_eq!(most_at_once.load(Ordering::SeqCst), 1, "one is hashed at a time");
    drop((flood, known));
    drop(passwords);
    drop(permit);
    thread.await.unwrap();
}

/// Queues 200 claims from one address before any is checked. The right password is "secret".
async fn crowd(password: &str, name: fn(usize) -> String) -> Vec<Verdict> {
    let (permit, open) = mpsc::sync_channel(200);
    let gated =
        Gated { open: Mutex::new(open), at_once: Arc::default(), most_at_once: Arc::default() };
    let (queue, _thread) = HashQueue::start_with(gated).unwrap();
    let mut verdicts = Vec::new();
    for n in 0..200 {
        let passwords = vec![password.to_owned()];
        let claim = Claim { from: HERE, name: name(n), passwords, hash: Some("secret".to_owned()) };
        let mut verdict = Box::pin(queue.verify(claim));
        assert_eq!(verdict.as_mut().now_or_never(), None, "claim {n} has a place");
        verdicts.push(verdict);
    }
    (0..200).for_each(|_| permit.send(()).unwrap());
    futures::future::join_all(verdicts).await
}

#[tokio::test(start_paused = true)]
async fn the_passwords_of_an_office_wait_for_their_turn() {
    assert_eq!(crowd("secret", |n| format!("user{n}")).await, [Ok(Some(0)); 200]);
}

#[tokio::test(start_paused = true)]
async fn guesses_that_wait_together_are_delayed_like_those_in_a_row() {
    let one_name = crowd("guessed", |_| "alice".to_owned()).await;
    let many_names = crowd("guessed", |n| format!("user{n}")).await;
    for (verdicts, free) in [(one_name, FREE_TRIES + 1), (many_names, FREE_TRIES_PER_ADDRESS)] {
        let (checked, rest) = verdicts.split_at(free as usize);
        assert!(checked.iter().all(|verdict| *verdict == Ok(None)), "{checked:?}");
        assert!(rest.iter().all(|it| matches!(it, Err(PasswordError::Delayed(_)))), "{rest:?}");
    }
}
