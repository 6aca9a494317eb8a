//! Every module that logs has its released target, and filters for targets reach their modules.

use super::{target_of, with_modules};
use std::collections::BTreeSet;
use std::path::Path;
use tracing::Level;
use tracing_subscriber::filter::Targets;

/// The targets of version 0.2.0 under which something is still logged.
const RELEASED: &str = include_str!("released.txt");

fn collect_logging_modules(path: &Path, module: &str, found: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(path).unwrap() {
        let path = entry.unwrap().path();
        let inner = match path.file_stem().unwrap().to_str().unwrap() {
            "tests" => continue,
            "lib" | "mod" => module.to_owned(),
            name => format!("{module}::{name}"),
        };
        if path.is_dir() {
            collect_logging_modules(&path, &inner, found);
            continue;
        }
        let text = std::fs::read_to_string(&path).unwrap();
        let code = text.split("\nmod tests {").next().unwrap();
        let levels = ["error", "warn", "info", "debug", "trace"];
        if levels.iter().any(|level| code.contains(&format!("{level}!("))) {
            found.insert(inner);
        }
    }
}

fn logging_modules() -> BTreeSet<String> {
    let project = rustchat_testing::project();
    let mut found = BTreeSet::new();
    collect_logging_modules(&project.join("src"), "rustchat", &mut found);
    let entries = std::fs::read_dir(project.join("crates")).unwrap().map(Result::unwrap);
    for entry in entries.filter(|entry| entry.path().is_dir()) {
        let name = format!("rustchat_{}", entry.file_name().display()).replace('-', "_");
        collect_logging_modules(&entry.path().join("src"), &name, &mut found);
    }
    found
}

#[test]
fn every_released_target_is_still_used() {
    let targets: BTreeSet<String> =
        logging_modules().iter().map(|module| target_of(module).into_owned()).collect();
    let lost: Vec<_> = RELEASED.lines().filter(|target| !targets.contains(*target)).collect();
    assert!(lost.is_empty(), "add the modules that have taken their place to TARGETS: {lost:#?}");
    // A support bundle leaves out the text of all other lines.
    let foreign: Vec<_> = targets.iter().filter(|it| !it.starts_with("rustchat::")).collect();
    assert!(foreign.is_empty(), "add these to TARGETS: {foreign:#?}");
}

#[test]
fn a_filter_selects_the_modules_whose_targets_it_names() {
    let modules = logging_modules();
    let targets: Vec<_> = modules.iter().map(|module| target_of(module)).collect();
    let parents = targets.iter().flat_map(|it| it.match_indices("::").map(|(end, _)| &it[..end]));
    let named: BTreeSet<&str> = parents.chain(targets.iter().map(AsRef::as_ref)).collect();
    for target in named {
        for filter in [
            format!("warn,{target}=debug"),
            format!("{target}=off,rustchat=debug"),
            format!("{target},rustchat::server=info,rustchat::store=off,rustchat::raft=debug"),
        ] {
            let for_targets: Targets = filter.parse().unwrap();
            let for_modules: Targets = with_modules(&filter).parse().unwrap();
            for (module, target) in modules.iter().zip(&targets) {
                let expected = for_targets.would_enable(target, &Level::DEBUG);
                let enabled = for_modules.would_enable(module, &Level::DEBUG);
                assert_eq!(enabled, expected, "{module} with {filter}");
            }
        }
    }
}

#[test]
fn libraries_keep_their_targets_and_filters() {
    assert_eq!(target_of("openraft::core"), "openraft::core");
    assert_eq!(target_of("rustchat_raftish"), "rustchat_raftish");
    assert_eq!(with_modules("info,openraft[append]=off"), "info,openraft[append]=off");
}
