//! The result of a step, in a form that can be compared.

use super::steps::{Comparison, file};
use crate::harness::ends;
use serde_json::{Deserializer, Value};
use std::collections::BTreeMap;
use std::io::Write;
use std::process::Command;
use tempfile::NamedTempFile;

/// The type of `null` and of empty arrays, whose content is unknown.
const EMPTY: &str = "empty";

#[derive(Default)]
pub struct Outcome {
    pub code: i32,
    /// The first line of standard error. It explains a failure, and is not compared.
    pub error: String,
    /// By `line N` or JSON path. A JSON document counts as one line.
    values: BTreeMap<String, String>,
    /// By JSON path, without array indexes.
    types: BTreeMap<String, &'static str>,
}

impl Outcome {
    pub fn new(code: i32, stdout: &str, stderr: &str) -> Self {
        let error = stderr.lines().next().unwrap_or_default().to_owned();
        let mut outcome = Self { code, error, ..Self::default() };
        let mut rest = stdout;
        let mut line = 0;
        while !rest.is_empty() {
            line += 1;
            let mut documents = Deserializer::from_str(rest).into_iter::<Value>();
            let text = if rest.starts_with('{')
                && let Some(Ok(document)) = documents.next()
            {
                outcome.add_json(&format!("json {line}"), "json", &document);
                let (json, after) = rest.split_at(documents.byte_offset());
                rest = after.strip_prefix('\n').unwrap_or(after);
                if json.contains('\n') { "multi-line JSON" } else { "one-line JSON" }
            } else {
                let (text, after) = rest.split_once('\n').unwrap_or((rest, ""));
                rest = after;
                text
            };
            outcome.values.insert(format!("line {line}"), text.to_owned());
        }
        outcome.mask_volatile_values();
        outcome.values.insert("lines".to_owned(), line.to_string());
        outcome
    }

    fn add_json(&mut self, path: &str, type_path: &str, value: &Value) {
        let (kind, text) = match value {
            Value::Object(fields) => {
                for (key, field) in fields {
                    self.add_json(&format!("{path}.{key}"), &format!("{type_path}.{key}"), field);
                }
                ("object", "an object".to_owned())
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.add_json(&format!("{path}.{index}"), &format!("{type_path}.*"), item);
                }
                (if items.is_empty() { EMPTY } else { "array" }, format!("{} items", items.len()))
            }
            Value::Null => (EMPTY, value.to_string()),
            Value::Bool(_) => ("boolean", value.to_string()),
            Value::Number(_) => ("number", value.to_string()),
            Value::String(_) => ("string", value.to_string()),
        };
        self.values.insert(path.to_owned(), text);
        let known = self.types.entry(type_path.to_owned()).or_insert(EMPTY);
        if *known == EMPTY {
            *known = kind;
        }
    }

    fn mask_volatile_values(&mut self) {
        if self.values.is_empty() {
            return;
        }
        let mut input = NamedTempFile::new().unwrap();
        self.values.iter().for_each(|(key, value)| writeln!(input, "{key} = {value}").unwrap());
        let mut sed = Command::new("sed");
        sed.env("LC_ALL", "C").arg("-Ef").arg(file("volatile.sed")).arg(input.path());
        let masked = ends(&sed.output().unwrap(), 0);
        for (value, line) in self.values.values_mut().zip(masked.lines()) {
            line.split_once(" = ").unwrap().1.clone_into(value);
        }
    }

    /// Keys that only `new` has are no difference.
    pub fn differences(&self, new: &Self, comparison: Comparison) -> Vec<String> {
        if self.code != new.code {
            return vec![format!("exit code: {} -> {} ({})", self.code, new.code, new.error)];
        }
        let changed_value = |(key, old): (&String, &String)| {
            let value = new.values.get(key).map_or("(missing)", String::as_str);
            (old != value).then(|| format!("{key}: {old} -> {value}"))
        };
        let changed_type = |(path, old): (&String, &&str)| match new.type_of(path) {
            Some(kind) if kind == *old || kind == EMPTY || *old == EMPTY => None,
            kind => Some(format!("{path}: {old} -> {}", kind.unwrap_or("(missing)"))),
        };
        match comparison {
            Comparison::Values => self.values.iter().filter_map(changed_value).collect(),
            Comparison::Types => self.types.iter().filter_map(changed_type).collect(),
        }
    }

    fn type_of(&self, path: &str) -> Option<&'static str> {
        let inside_empty = || self.type_of(path.rsplit_once('.')?.0).filter(|kind| *kind == EMPTY);
        self.types.get(path).copied().or_else(inside_empty)
    }
}
