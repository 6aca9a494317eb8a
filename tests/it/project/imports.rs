//! Finds the files of a crate that import each other in a circle.
//!
//! A file imports another one if it has a path to an item that is defined there. Re-exports are
//! followed, and are no imports themselves. A method needs no path, so its calls are not seen.

use std::collections::{BTreeMap, BTreeSet};

/// The segments of a path. That of a module begins with `crate`.
type Path<'a> = Vec<&'a str>;

#[derive(Default)]
struct Module<'a> {
    file: &'a str,
    defined: BTreeSet<&'a str>,
    /// The paths that `use` brings into scope, each with its name or `*`.
    in_scope: Vec<(&'a str, Path<'a>)>,
    used: Vec<Path<'a>>,
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Words, `::` and single other characters.
fn tokens(mut code: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while let Some(first) = code.chars().next() {
        let length = match first {
            _ if is_word(first) => code.find(|c| !is_word(c)).unwrap_or(code.len()),
            _ if code.starts_with("::") => 2,
            _ => first.len_utf8(),
        };
        tokens.push(&code[..length]);
        code = code[length..].trim_start();
    }
    tokens
}

/// The names and paths in a tree such as `a::{b, c::{self, d as e}};`.
fn leaves<'a>(tree: &[&'a str]) -> Vec<(&'a str, Path<'a>)> {
    let mut leaves = Vec::new();
    let mut path = Vec::new();
    let mut prefixes = vec![0];
    let mut name = None;
    for (at, token) in tree.iter().copied().enumerate() {
        match token {
            "::" | "as" => {}
            "{" => prefixes.push(path.len()),
            "," | "}" | ";" => {
                leaves.extend(name.take().map(|name| (name, path.clone())));
                if token == "}" {
                    prefixes.pop();
                }
                path.truncate(prefixes.last().copied().unwrap_or(0));
            }
            "self" => name = path.last().copied(),
            _ if token == "*" || tree[..at].ends_with(&["as"]) => name = Some(token),
            _ => {
                name = Some(token);
                path.push(token);
            }
        }
    }
    leaves
}

impl<'a> Module<'a> {
    fn parse(file: &'a str, code: &'a str) -> Self {
        let mut module = Self { file, ..Self::default() };
        let tokens = tokens(code);
        let mut at = 0;
        while at < tokens.len() {
            let (before, rest) = tokens.split_at(at);
            at += match rest {
                ["use", _, "::", ..] => {
                    let end = rest.iter().position(|token| *token == ";").unwrap();
                    let leaves = leaves(&rest[1..=end]);
                    if !matches!(before, [.., "pub" | ")"]) {
                        module.used.extend(leaves.iter().map(|(_, path)| path.clone()));
                    }
                    module.in_scope.extend(leaves);
                    end
                }
                ["struct" | "enum" | "trait" | "type" | "fn" | "const", name, ..]
                    if *name != "fn" =>
                {
                    module.defined.insert(name);
                    2
                }
                [".", _, "(", ..] => 2,
                [first, next, ..] if matches!(*next, "::" | "(") || is_capitalized(first) => {
                    let (pairs, _) = rest[1..].as_chunks::<2>();
                    let more = pairs.iter().take_while(|pair| pair[0] == "::").count();
                    module.used.push(rest.iter().step_by(2).take(1 + more).copied().collect());
                    1 + 2 * more
                }
                _ => 1,
            };
        }
        module
    }
}

fn is_capitalized(word: &str) -> bool {
    word.starts_with(char::is_uppercase)
}

struct Crate<'a>(BTreeMap<Path<'a>, Module<'a>>);

impl<'a> Crate<'a> {
    /// The module that defines the item at `path`, as seen from the module `from`. `steps` ends the
    /// search among names that refer to each other.
    fn resolve(&self, from: &[&'a str], path: &[&'a str], steps: u8) -> Option<&Module<'a>> {
        let steps = steps.checked_sub(1)?;
        let (first, rest) = path.split_first()?;
        let module = self.0.get(from)?;
        let next = match *first {
            "crate" => vec!["crate"],
            "self" => from.to_vec(),
            "super" => from[..from.len() - 1].to_vec(),
            _ => [from, &[first]].concat(),
        };
        if self.0.contains_key(&next) && !rest.is_empty() {
            return self.resolve(&next, rest, steps);
        }
        if let Some((_, target)) = module.in_scope.iter().find(|(name, _)| name == first) {
            return self.resolve(from, &[target, rest].concat(), steps);
        }
        if module.defined.contains(first) {
            return Some(module);
        }
        let is_own = |start| {
            matches!(start, "crate" | "super") || self.0.contains_key(&[from, &[start]].concat())
        };
        let mut globs = module.in_scope.iter().filter(|(name, to)| *name == "*" && is_own(to[0]));
        globs.find_map(|(_, target)| self.resolve(from, &[target, path].concat(), steps))
    }
}

/// Describes each import that is part of a circle. `files` has the code of one crate without
/// comments, by the paths below its `src`.
pub(super) fn circular(files: &BTreeMap<String, String>) -> Vec<String> {
    let modules = files.iter().map(|(file, code)| {
        let parts = file.trim_end_matches(".rs").split('/');
        let parts = parts.filter(|part| !["mod", "lib", "main"].contains(part));
        (std::iter::once("crate").chain(parts).collect(), Module::parse(file, code))
    });
    let all = Crate(modules.collect());
    let mut imports: BTreeMap<&str, BTreeMap<&str, String>> = BTreeMap::new();
    for (name, module) in &all.0 {
        let imported = imports.entry(module.file).or_default();
        for path in &module.used {
            if let Some(other) = all.resolve(name, path, 20)
                && other.file != module.file
            {
                imported.entry(other.file).or_insert_with(|| path.join("::"));
            }
        }
    }
    let leads_to = |from, to| {
        let mut seen = BTreeSet::new();
        let mut open = vec![from];
        while let Some(file) = open.pop() {
            open.extend(imports[file].keys().copied().filter(|next| seen.insert(*next)));
        }
        seen.contains(to)
    };
    let mut found = Vec::new();
    for (file, imported) in &imports {
        let back = imported.iter().filter(|(other, _)| leads_to(**other, *file));
        found.extend(back.map(|(other, path)| format!("{file} -> {other} ({path})")));
    }
    found
}

#[test]
fn circles_are_found_through_re_exports_which_make_none_themselves() {
    let count = |root: &str, a: &str, b: &str| {
        let files = [("lib.rs", root), ("a.rs", a), ("b/mod.rs", b)];
        circular(&files.map(|(file, code)| (file.to_owned(), code.to_owned())).into()).len()
    };
    let a = "use crate::{b::{B as Other}, Root}; pub struct A;";
    let root = "pub use a::A; pub struct Root;";
    assert_eq!(count(root, a, "pub struct B;"), 0);
    assert_eq!(count(root, a, "use super::A; pub struct B;"), 2);
    assert_eq!(count(root, a, "pub struct B(crate::a::A);"), 2);
    assert_eq!(count(root, a, "use crate::a; pub struct B(a::A);"), 2);
    assert_eq!(count("pub use a::*;", a, "pub struct B(crate::A);"), 2);
    assert_eq!(count("pub use a::A; pub struct Root(A);", a, "pub struct B;"), 2);
}
