//! Hashes passwords with Argon2id, one at a time on a low-priority thread, so that a burst of
//! logins cannot starve Raft of processor time. Delays logins after failed attempts. That thread
//! also checks and counts the attempts, so guesses gain nothing by waiting in its queue together.

use super::fair_queue::FairQueue;
use super::origin::ClientNetwork;
use argon2::password_hash::phc::{Output, ParamsString, PasswordHash, Salt};
use argon2::{Algorithm, Argon2, Block, Params, Version};
use parking_lot::Mutex;
use rustchat_chat::limits;
use rustchat_chat::users::password::{forms, prepared};
use rustchat_os::priority::lower_priority_moderately;
use rustchat_os::threads;
use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

/// Argon2id with OWASP's minimum parameters: 19 MiB, two passes, one lane.
const MEMORY_KIB: u32 = 19 * 1024;
const PASSES: u32 = 2;
/// The blocks are allocated in one piece of this many bytes, of which only those in use are ever
/// touched. When a large piece is freed, glibc raises its thresholds to that size, and from then on
/// keeps up to twice as much freed memory on every thread. Pieces above 32 MiB do not raise the
/// thresholds and are returned to the system at once.
const PIECE: usize = 33 << 20;

/// Failed attempts without a delay: people mistype.
const FREE_TRIES: u32 = 3;
/// The delay after the first attempt that is not free. It doubles up to `MAX_WAIT`.
const FIRST_WAIT: Duration = Duration::from_secs(1);
const MAX_WAIT: Duration = Duration::from_secs(60);
/// Wrong passwords from one address, under any names, without a delay. An office shares an address.
const FREE_TRIES_PER_ADDRESS: u32 = 20;
/// An address gets one of them back in this time: faster than a few clients with an outdated
/// password use them up.
const ADDRESS_REFILL: Duration = Duration::from_secs(6);

/// After a wrong password the thread pauses for this many times as long as the check took, so that
/// guessing takes at most a quarter of a core.
const PAUSE_FACTOR: u32 = 3;
/// The longest such pause.
const MAX_PAUSE: Duration = Duration::from_millis(200);

/// Why a password was not checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PasswordError {
    /// Too many passwords are queued, overall or from this address: retry later.
    Full,
    /// After wrong passwords, this name or address must wait for this long.
    Delayed(Duration),
    /// Argon2 failed.
    Failed,
}

impl PasswordError {
    pub(crate) fn retry_after_ms(self) -> u32 {
        match self {
            Self::Delayed(wait) => u32::try_from(wait.as_millis()).unwrap_or(u32::MAX),
            Self::Full | Self::Failed => 1_000,
        }
    }
}

/// One attempt to prove who somebody is.
pub(crate) struct Claim {
    pub from: IpAddr,
    pub name: String,
    /// It is enough that one of them is right.
    pub passwords: Vec<String>,
    /// `None` for an unknown user. The same work is done then, so that the response time does not
    /// reveal whether the user exists.
    pub hash: Option<String>,
}

/// The index of the claim's first password that is right.
type Verdict = Result<Option<usize>, PasswordError>;

enum Job {
    Hash { password: String, answer: oneshot::Sender<Option<String>> },
    Verify { claim: Claim, answer: oneshot::Sender<Verdict> },
}

/// The jobs for the thread.
struct Queue {
    jobs: FairQueue<Job>,
    /// No more jobs can be added.
    closed: bool,
}

struct JobQueue {
    queue: Mutex<Queue>,
    changed: Notify,
    throttle: Mutex<Throttle>,
}

impl JobQueue {
    fn check_throttle(&self, from: IpAddr, name: &str) -> Result<(), PasswordError> {
        let wait = self.throttle.lock().wait(name, from, Instant::now());
        wait.map_or(Ok(()), |wait| Err(PasswordError::Delayed(wait)))
    }

    /// Waits for the next job; `None` once the queue is closed and empty.
    async fn next(&self) -> Option<Job> {
        loop {
            {
                let mut queue = self.queue.lock();
                let job = queue.jobs.pop();
                if job.is_some() || queue.closed {
                    return job;
                }
            }
            self.changed.notified().await;
        }
    }
}

/// Closes the queue when dropped.
struct QueueHandle(Arc<JobQueue>);

impl Drop for QueueHandle {
    fn drop(&mut self) {
        self.0.queue.lock().closed = true;
        self.0.changed.notify_one();
    }
}

/// A handle to the hashing thread. Cheap to clone; the thread ends with the last clone.
#[derive(Clone)]
pub(crate) struct HashQueue {
    queue_handle: Arc<QueueHandle>,
}

/// The hash function. Tests replace it.
trait Hashing: Send + 'static {
    /// Hashes a password with a new salt into a PHC string.
    fn hash(&self, password: &[u8]) -> Option<String>;
    /// Checks a password against a PHC string.
    fn verify(&self, password: &[u8], hash: &str) -> Option<bool>;
}

struct Argon;

impl Hashing for Argon {
    fn hash(&self, password: &[u8]) -> Option<String> {
        hash(password)
    }

    fn verify(&self, password: &[u8], hash: &str) -> Option<bool> {
        verify(password, hash)
    }
}

impl HashQueue {
    /// Starts the thread. The receiver resolves when it has ended.
    ///
    /// # Errors
    /// The system cannot create another thread.
    pub(crate) fn start() -> io::Result<(Self, oneshot::Receiver<()>)> {
        Self::start_with(Argon)
    }

    fn start_with(hashing: impl Hashing) -> io::Result<(Self, oneshot::Receiver<()>)> {
        let jobs = FairQueue::new(limits::PASSWORDS, limits::PASSWORDS_PER_ADDRESS);
        let queue = Mutex::new(Queue { jobs, closed: false });
        let waiting =
            Arc::new(JobQueue { queue, changed: Notify::new(), throttle: Mutex::default() });
        let work = work(Arc::clone(&waiting), hashing);
        let handle = threads::spawn("passwords", lower_priority_moderately, work)?;
        Ok((Self { queue_handle: Arc::new(QueueHandle(waiting)) }, handle))
    }

    /// Hashes a new password from this address into a PHC string.
    ///
    /// # Errors
    /// See [`PasswordError`].
    pub(crate) async fn hash(
        &self,
        from: IpAddr,
        password: String,
    ) -> Result<String, PasswordError> {
        let (answer, hashed) = oneshot::channel();
        self.submit(from, Job::Hash { password, answer });
        hashed.await.map_err(|_| PasswordError::Full)?.ok_or(PasswordError::Failed)
    }

    /// Fails if this name and address must wait before another attempt.
    pub(crate) fn check_throttle(&self, from: IpAddr, name: &str) -> Result<(), PasswordError> {
        self.queue_handle.0.check_throttle(from, name)
    }

    /// Checks a claim, and counts it if it is wrong.
    pub(crate) async fn verify(&self, claim: Claim) -> Verdict {
        let (answer, verified) = oneshot::channel();
        self.submit(claim.from, Job::Verify { claim, answer });
        verified.await.map_err(|_| PasswordError::Full)?
    }

    /// Queues a job. A job that is rejected or evicted is dropped, which closes the channel for its
    /// answer.
    fn submit(&self, from: IpAddr, job: Job) {
        let QueueHandle(waiting) = &*self.queue_handle;
        drop(waiting.queue.lock().jobs.push(ClientNetwork::of(from), job));
        waiting.changed.notify_one();
    }
}

async fn work(queue: Arc<JobQueue>, hashing: impl Hashing) {
    while let Some(job) = queue.next().await {
        match job {
            // Skip the job if its session has gone away.
            Job::Hash { password, answer } => {
                if !answer.is_closed() {
                    drop(answer.send(hashing.hash(prepared(&password).as_bytes())));
                }
            }
            Job::Verify { claim, answer } => {
                if !answer.is_closed() {
                    let begin = Instant::now();
                    let verdict = judge(&queue, &hashing, claim);
                    if answer.send(verdict).is_err() {
                        tracing::debug!("nobody waits for this password any more");
                    }
                    if matches!(verdict, Ok(None) | Err(PasswordError::Failed)) {
                        // Guessing costs processor time and memory bandwidth at any thread
                        // priority.
                        tokio::time::sleep((begin.elapsed() * PAUSE_FACTOR).min(MAX_PAUSE)).await;
                    }
                }
            }
        }
    }
}

fn judge(queue: &JobQueue, hashing: &impl Hashing, claim: Claim) -> Verdict {
    let Claim { from, name, passwords, hash } = claim;
    queue.check_throttle(from, &name)?;
    // The bot of a webhook has no password.
    let hash = hash.filter(|hash| !hash.is_empty());
    let has_password = hash.is_some();
    let hash = hash.unwrap_or_else(hash_of_nobody);
    for (index, password) in passwords.iter().enumerate() {
        if verify_forms(hashing, password, &hash).ok_or(PasswordError::Failed)? && has_password {
            queue.throttle.lock().passed(&name, from);
            return Ok(Some(index));
        }
    }
    queue.throttle.lock().failed(&name, from, Instant::now());
    Ok(None)
}

/// Simulations and scenarios would spend much of their time on hashes. Only the builds of
/// `cargo test` and `cargo demo` have the feature `simulation`, so no variable weakens an installed
/// server's hashes.
fn memory_kib() -> u32 {
    let is_cheap = cfg!(feature = "simulation")
        && (rustchat_os::simulation::is_active()
            || std::env::var_os("RUSTCHAT_TEST_HASHES").is_some_and(|cost| cost == "cheap"));
    if is_cheap { Params::MIN_M_COST } else { MEMORY_KIB }
}

/// A hash that costs as much to check as a user's.
fn hash_of_nobody() -> String {
    let salt = "A".repeat(22);
    let output = "A".repeat(43);
    format!("$argon2id$v=19$m={},t={PASSES},p=1${salt}${output}", memory_kib())
}

/// Checks each form of the password against the hash. Most passwords have one form.
fn verify_forms(hashing: &impl Hashing, password: &str, hash: &str) -> Option<bool> {
    let mut is_correct = None;
    for form in forms(password) {
        is_correct = hashing.verify(form.as_bytes(), hash);
        if is_correct != Some(false) {
            break;
        }
    }
    is_correct
}

/// Runs Argon2 in memory that is returned to the system at once.
fn compute(argon2: &Argon2<'_>, password: &[u8], salt: &Salt, length: usize) -> Option<Output> {
    let count = argon2.params().block_count();
    let mut blocks = Vec::with_capacity(count.max(PIECE / Block::SIZE));
    blocks.resize(count, Block::default());
    let mut output = vec![0; length];
    argon2.hash_password_into_with_memory(password, salt, &mut output, &mut blocks).ok()?;
    Output::new(&output).ok()
}

/// Hashes a new password on this thread.
pub fn hash_password(password: &str) -> Option<String> {
    hash(prepared(password).as_bytes())
}

/// Whether a hash from elsewhere costs as much to check as one of ours.
pub fn is_usual_hash(hash: &str) -> bool {
    let nobody = hash_of_nobody();
    let parameters = |hash| str::split(hash, '$').take(4);
    parameters(hash).eq(parameters(&nobody))
        && PasswordHash::new(hash).is_ok_and(|hash| hash.hash.is_some())
}

fn hash(password: &[u8]) -> Option<String> {
    let params = Params::new(memory_kib(), PASSES, 1, None).ok()?;
    let algorithm = Algorithm::Argon2id;
    let version = Version::V0x13;
    let salt = Salt::new(&rand::random::<[u8; 16]>()).ok()?;
    let written = ParamsString::try_from(&params).ok()?;
    let argon2 = Argon2::new(algorithm, version, params);
    let output = compute(&argon2, password, &salt, Params::DEFAULT_OUTPUT_LEN)?;
    let hash = PasswordHash {
        algorithm: algorithm.ident(),
        version: Some(version.into()),
        params: written,
        salt: Some(salt),
        hash: Some(output),
    };
    Some(hash.to_string())
}

fn verify(password: &[u8], hash: &str) -> Option<bool> {
    let hash = PasswordHash::new(hash).ok()?;
    // The parameters are taken from the hash itself.
    let algorithm = Algorithm::try_from(hash.algorithm.as_str()).ok()?;
    let version = hash.version.map(Version::try_from).transpose().ok()?.unwrap_or_default();
    let argon2 = Argon2::new(algorithm, version, Params::try_from(&hash).ok()?);
    let salt = hash.salt?;
    let expected = hash.hash?;
    // `Output` compares in constant time.
    Some(compute(&argon2, password, &salt, expected.len())? == expected)
}

#[derive(Clone, Copy, Debug)]
struct FailedAttempts {
    tries: u32,
    until: Instant,
}

/// Failed logins per name and address, and per address. They cause delays, never a ban, and never
/// for the name alone: an attacker elsewhere cannot lock a user out.
#[derive(Debug, Default)]
struct Throttle {
    failed: BTreeMap<(String, ClientNetwork), FailedAttempts>,
    /// When each address has all its free attempts again.
    refilled_at: BTreeMap<ClientNetwork, Instant>,
}

impl Throttle {
    /// How long this name must still wait before its next attempt from this address.
    fn wait(&self, name: &str, address: IpAddr, now: Instant) -> Option<Duration> {
        let origin = ClientNetwork::of(address);
        let pair = self.failed.get(&(name.to_owned(), origin));
        let for_name = pair.map(|failed| failed.until.saturating_duration_since(now));
        let others_refill = ADDRESS_REFILL * (FREE_TRIES_PER_ADDRESS - 1);
        let refilled_at = self.refilled_at.get(&origin);
        let for_address = refilled_at.map(|at| at.saturating_duration_since(now + others_refill));
        for_name.max(for_address).filter(|wait| !wait.is_zero())
    }

    /// Counts a wrong password and sets the delay before the next attempt.
    fn failed(&mut self, name: &str, address: IpAddr, now: Instant) {
        self.charge(ClientNetwork::of(address), now);
        if self.failed.len() >= limits::FAILED_LOGINS {
            self.evict_oldest(now);
        }
        let fresh = FailedAttempts { tries: 0, until: now };
        let failed =
            self.failed.entry((name.to_owned(), ClientNetwork::of(address))).or_insert(fresh);
        failed.tries = failed.tries.saturating_add(1);
        let doublings = failed.tries.saturating_sub(FREE_TRIES);
        if doublings > 0 {
            let factor = 1u32.checked_shl(doublings - 1).unwrap_or(u32::MAX);
            failed.until = now + FIRST_WAIT.saturating_mul(factor).min(MAX_WAIT);
        }
    }

    fn charge(&mut self, origin: ClientNetwork, now: Instant) {
        let at = self.refilled_at.entry(origin).or_insert(now);
        *at = now.max(*at) + ADDRESS_REFILL;
        if self.refilled_at.len() > limits::FAILED_LOGINS {
            let first = self.refilled_at.iter().min_by_key(|(_, at)| **at);
            if let Some(first) = first.map(|(origin, _)| *origin) {
                self.refilled_at.remove(&first);
            }
        }
    }

    /// Forgets the name's failed attempts after a correct password. Those of the address stay, or
    /// one account would be enough to guess without a limit.
    fn passed(&mut self, name: &str, address: IpAddr) {
        self.failed.remove(&(name.to_owned(), ClientNetwork::of(address)));
    }

    fn evict_oldest(&mut self, now: Instant) {
        self.failed.retain(|_, failed| failed.until + MAX_WAIT > now);
        while self.failed.len() >= limits::FAILED_LOGINS {
            let oldest = self.failed.iter().min_by_key(|(_, failed)| failed.until);
            let Some(key) = oldest.map(|(key, _)| key.clone()) else { return };
            self.failed.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests;
