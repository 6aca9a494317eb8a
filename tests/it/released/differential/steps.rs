//! Parses `steps.txt`, whose first lines describe the syntax.

use crate::support::project;
use std::path::PathBuf;

#[derive(Default)]
pub struct List {
    pub steps: Vec<Step>,
    pub excluded: Vec<String>,
}

pub struct Step {
    pub line: usize,
    pub command: String,
    /// The exit code with the release.
    pub code: i32,
    pub comparison: Comparison,
    pub accepted: Vec<String>,
    pub preparation: Option<Preparation>,
}

#[derive(Clone, Copy)]
pub enum Preparation {
    StartEast,
    StopWest,
}

#[derive(Clone, Copy)]
pub enum Comparison {
    Values,
    Types,
}

/// A file in this directory.
pub fn file(name: &str) -> PathBuf {
    project().join("tests/it/released/differential").join(name)
}

impl List {
    pub fn load() -> Self {
        Self::parse(&std::fs::read_to_string(file("steps.txt")).unwrap())
    }

    pub fn parse(text: &str) -> Self {
        let mut list = Self::default();
        let mut preparation = None;
        for (line, text) in (1..).zip(text.lines().map(str::trim)) {
            let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
            let justified = || {
                let parts = rest.split_once(" # ");
                parts.unwrap_or_else(|| panic!("steps.txt:{line} needs a reason")).0.to_owned()
            };
            match word {
                "" | "#" => {}
                "start-east" => preparation = Some(Preparation::StartEast),
                "stop-west" => preparation = Some(Preparation::StopWest),
                "exclude" => list.excluded.push(justified()),
                "accept" => list.steps.last_mut().unwrap().accepted.push(justified()),
                _ => list.steps.push(Step {
                    line,
                    command: rest.to_owned(),
                    code: word.trim_end_matches('~').parse().expect(text),
                    comparison: if word.ends_with('~') {
                        Comparison::Types
                    } else {
                        Comparison::Values
                    },
                    accepted: Vec::new(),
                    preparation: preparation.take(),
                }),
            }
        }
        list
    }
}

impl Step {
    /// Whether this step runs a subcommand, such as `user add`.
    pub fn runs(&self, subcommand: &str) -> bool {
        let wanted: Vec<_> = subcommand.split(' ').collect();
        let words: Vec<_> = self.command.split(' ').collect();
        (0..words.len()).any(|start| match &words[start..] {
            ["rustchat" | "east", rest @ ..] | ["as", _, rest @ ..] => rest.starts_with(&wanted),
            _ => false,
        })
    }
}
