//! The planted bugs in `tests/planted` can still be planted.

use super::{files, none, read, sources};

/// The file of each hunk of a patch, with the lines that the hunk expects there.
fn hunks(patch: &str) -> Vec<(&str, Vec<&str>)> {
    let mut file = "";
    let mut hunks: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in patch.lines() {
        if let Some(name) = line.strip_prefix("--- a/") {
            file = name;
        } else if line.starts_with("@@ ") {
            hunks.push((file, Vec::new()));
        } else if let Some(expected) = line.strip_prefix([' ', '-'])
            && let Some((_, lines)) = hunks.last_mut()
        {
            lines.push(expected);
        }
    }
    hunks
}

/// Each patch must fit the code in exactly one place, and the tests that catch them must exist.
#[test]
fn planted_bugs_fit_the_code_and_name_tests_that_exist() {
    let all = sources();
    let mut broken = Vec::new();
    for patch in files("tests/planted", ".patch") {
        for (file, expected) in hunks(&patch.text) {
            let source = all.iter().find(|source| source.name == file);
            let lines: Vec<&str> =
                source.into_iter().flat_map(|source| source.text.lines()).collect();
            let found = (0..lines.len()).filter(|at| lines[*at..].starts_with(&expected)).count();
            if found != 1 {
                broken.push(format!(
                    "{}: {file} has the lines of a hunk {found} times, not once: make the same \
                     mistake there by hand, save `git diff -U1` as the patch, and undo the mistake",
                    patch.name
                ));
            }
        }
    }
    let readme = read("tests/planted/README.md");
    for test in readme.split('`').skip(1).step_by(2).filter(|word| word.contains("::")) {
        let function = format!("fn {}(", test.rsplit("::").next().unwrap_or(test));
        let exists = all.iter().filter(|source| source.text.contains(&function)).any(|source| {
            let path = source.name.rsplit("src/").next().unwrap().trim_start_matches("tests/it/");
            let module = path.trim_end_matches(".rs").trim_end_matches("/mod").replace('/', "::");
            test.starts_with(&format!("{module}::"))
        });
        if !exists {
            broken.push(format!("tests/planted/README.md: no test {test}: write its present name"));
        }
    }
    none("planted bugs that cannot be planted or caught", broken);
}
