//! Real servers with databases that fail in every possible way, while users chat through them.

mod downloads;
mod fixture;
mod full_disk;
mod late;
mod login;
mod outages;
mod refused;
mod replica_set;
mod takeover;
