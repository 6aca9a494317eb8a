//! Makes the plan of a stopped server, and reads and writes plans as files.

use rustchat_backup::recovery::plan::{MergedPlans, Plan, SCHEMA};
use rustchat_chat::text::printable_json;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::data_location::{ServerData, refused};
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::stores;
use rustchat_os::clock::now_ms;
use rustchat_store::check::Survey;
use serde::Serialize;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::Path;

/// Makes the plan of a stopped server.
pub(super) fn make_plan(
    ServerData { location, options }: &ServerData,
) -> Result<(Plan, Survey), Failure> {
    let _owner = KeepOwner::of_data(location);
    let _meter = Meter::step("reading the server's data");
    let survey = stores::survey(location).map_err(refused)?;
    let plan = Plan::of(location, &survey, rfc3339(now_ms()))?;
    Ok((Plan { options: options.clone(), ..plan }, survey))
}

/// Reads the plans in a file, which holds one plan or several merged ones.
pub(super) fn read(path: &Path) -> Result<Vec<Plan>, Failure> {
    let bytes = fs::read(path)
        .map_err(|why| Failure::text(Kind::Io, format!("{}: {why}", path.display())))?;
    let plans = match serde_json::from_slice::<MergedPlans>(&bytes) {
        Ok(merged) => merged.plans,
        Err(_) => vec![serde_json::from_slice::<Plan>(&bytes).map_err(|why| {
            Failure::text(Kind::Data, format!("{} is not a plan: {why}", path.display()))
        })?],
    };
    match plans.iter().find(|plan| plan.schema != SCHEMA) {
        None => Ok(plans),
        Some(plan) => Err(Failure::text(
            Kind::Data,
            format!(
                "{} has format {}: use the newer version of rustchat that wrote it",
                path.display(),
                plan.schema
            ),
        )),
    }
}

/// Writes a document to a new file and syncs it. Fails if the file exists.
pub(crate) fn write(path: &Path, document: &impl Serialize) -> Result<(), Failure> {
    let failed = |why: std::io::Error| {
        let kind = match why.kind() {
            std::io::ErrorKind::AlreadyExists => Kind::Refused,
            _ => Kind::Io,
        };
        Failure::text(kind, format!("{}: {why}", path.display()))
    };
    let text =
        serde_json::to_string_pretty(document).map_err(|why| Failure::text(Kind::Bug, why))?;
    let mut file = OpenOptions::new().create_new(true).write(true).open(path).map_err(failed)?;
    file.write_all(printable_json(&text).as_bytes()).map_err(failed)?;
    file.write_all(b"\n").map_err(failed)?;
    file.sync_all().map_err(failed)
}
