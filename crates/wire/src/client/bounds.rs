//! The maximum lengths of the lists in frames, by their paths of field numbers.

use crate::value_limits::Bound;
use rustchat_chat::limits;

/// Maximum numbers of values in a frame from a client: what a well-behaved client needs.
pub(super) const CLIENT_BOUNDS: &[Bound] = &[
    Bound::new(&[5, 2], limits::RESUME_CONVERSATIONS, "number of conversations"),
    Bound::new(&[5, 1, 3], limits::CLIENT_POSITIONS, "number of positions"),
    Bound::new(&[6, 1], limits::WINDOW_MESSAGES as usize, "number of runs"),
    Bound::new(&[6, 1, 5], limits::WINDOW_MESSAGES as usize, "number of messages"),
    Bound::new(&[7, 1], limits::MARKS_PER_FRAME, "number of marks"),
    Bound::new(&[19, 2], limits::SEARCH_WORDS, "number of words"),
];

/// Maximum numbers of values in a frame from a server: many times what a server sends.
pub(super) const SERVER_BOUNDS: &[Bound] = &[
    Bound::new(&[1, 7], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[1, 10], limits::STATUS_ITEMS, "number of former clusters"),
    Bound::new(&[3, 4], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[4, 14], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[4, 28], limits::STATUS_ITEMS, "number of reasons"),
    Bound::new(&[4, 33], limits::STATUS_ITEMS, "number of peers"),
    Bound::new(&[4, 34], limits::STATUS_ITEMS, "number of members"),
    Bound::new(&[4, 37], limits::STATUS_ITEMS, "number of events"),
    Bound::new(&[4, 40], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[4, 70, 6], limits::STATUS_ITEMS, "number of holders"),
    Bound::new(&[4, 80, 10], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[4, 80, 11], limits::STATUS_ITEMS, "number of old copies"),
    Bound::new(&[4, 80, 41], limits::STATUS_ITEMS, "number of URLs"),
    Bound::new(&[4, 80, 42], limits::STATUS_ITEMS, "number of gateways"),
    Bound::new(&[4, 80, 42, 5], limits::STATUS_ITEMS, "number of problems"),
    Bound::new(&[4, 80, 42, 6], limits::STATUS_ITEMS, "number of URLs"),
    Bound::new(&[7, 1], limits::STATUS_ITEMS, "number of groups"),
    Bound::new(&[7, 4, 3], limits::CLIENT_POSITIONS, "number of positions"),
    Bound::new(&[8, 1], limits::STATUS_ITEMS, "number of conversations"),
    Bound::new(&[8, 1, 3], limits::RUNS_PER_FRAME, "number of members"),
    Bound::new(&[9, 1], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[9, 1, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[10, 3], limits::RUNS_PER_FRAME, "number of outcomes"),
    Bound::new(&[11, 1], limits::RUNS_PER_FRAME, "number of marks"),
    Bound::new(&[12, 5], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[12, 5, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[18, 2], limits::DEVICES_LISTED, "number of devices"),
    Bound::new(&[22, 2], limits::STATUS_ITEMS, "number of rooms"),
    Bound::new(&[22, 2, 3], limits::RUNS_PER_FRAME, "number of members"),
    Bound::new(&[23, 3], limits::STATUS_ITEMS, "number of members"),
    Bound::new(&[23, 6], limits::STATUS_ITEMS, "number of members"),
    Bound::new(&[24, 2], limits::RUNS_PER_FRAME, "number of runs"),
    Bound::new(&[24, 2, 9], limits::BODIES_PER_FRAME, "number of messages"),
    Bound::new(&[28, 1], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[28, 2], limits::STATUS_ITEMS, "number of clusters"),
    Bound::new(&[28, 3], limits::RUNS_PER_FRAME, "number of rooms"),
    Bound::new(&[28, 4], limits::RUNS_PER_FRAME, "number of writers"),
    Bound::new(&[30, 2], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[30, 6], limits::STATUS_ITEMS, "number of tokens"),
    Bound::new(&[32, 3], limits::STATUS_ITEMS, "number of pins"),
    Bound::new(&[33, 1], limits::RUNS_PER_FRAME, "number of people"),
    Bound::new(&[34, 2], limits::DEVICES_LISTED, "number of devices"),
    Bound::new(&[40, 2], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[40, 3], limits::STATUS_ITEMS, "number of servers"),
    Bound::new(&[41, 2], limits::STATUS_ITEMS, "number of URLs"),
];
