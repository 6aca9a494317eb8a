//! Follows dotted paths such as `data.alerts.id`. A path leads through every item of a list, unless
//! a number selects one.

use crate::value::Value;

/// A document in which some lists are narrowed to one item: the view of one alert.
#[derive(Clone)]
pub(super) struct View<'a> {
    document: &'a Value,
    /// Lists and their chosen items, outermost first.
    chosen: Vec<(&'a Value, &'a Value)>,
}

/// Values that one path yields for one alert.
const VALUES: usize = 64;

impl<'a> View<'a> {
    pub(super) const fn whole(document: &'a Value) -> Self {
        Self { document, chosen: Vec::new() }
    }

    /// The innermost chosen item.
    pub(super) fn item(&self) -> Option<&'a Value> {
        self.chosen.last().map(|(_, item)| *item)
    }

    /// One view for each item of the lists that the path leads through.
    pub(super) fn split(&self, path: &str) -> Vec<Self> {
        self.split_below(self.document, &dotted(path))
    }

    fn split_below(&self, value: &'a Value, path: &str) -> Vec<Self> {
        if let Some((child, rest)) = step(value, path) {
            return self.split_below(child, rest);
        }
        if value.is_object() || value.is_leaf() {
            return vec![self.clone()];
        }
        let of_item = |item| {
            let mut view = self.clone();
            view.chosen.push((value, item));
            view.split_below(item, path)
        };
        value.items().iter().flat_map(of_item).collect()
    }

    /// The values at a path that are not blank. Empty if there are too many to describe one alert.
    pub(super) fn find(&self, path: &str) -> Vec<&'a Value> {
        let mut found = Vec::new();
        if !path.is_empty() {
            self.collect(self.document, &dotted(path), &mut found);
        }
        let is_bounded = found.len() <= VALUES;
        found.retain(|value| is_bounded && !value.peek().is_empty());
        found
    }

    fn collect(&self, value: &'a Value, path: &str, found: &mut Vec<&'a Value>) {
        if let Some((child, rest)) = step(value, path) {
            self.collect(child, rest, found);
        } else if let Some((_, item)) = self.chosen.iter().find(|it| std::ptr::eq(it.0, value)) {
            self.collect(item, path, found);
        } else if value.is_object() || value.items().is_empty() {
            // A dead end counts towards the limit, too.
            found.push(if path.is_empty() { value } else { &value[path] });
        } else {
            for item in value.items() {
                if found.len() > VALUES {
                    return;
                }
                self.collect(item, path, found);
            }
        }
    }
}

/// Accepts the notations of jq and JSONPath: `.a[].b`, `$.a[*].b` and `a[0].b`.
fn dotted(path: &str) -> String {
    let names = path.trim().split(['.', '[', ']']).filter(|it| !matches!(*it, "" | "*" | "$"));
    names.collect::<Vec<_>>().join(".")
}

/// The child that a path begins with, and the rest of the path. A field's name may contain dots.
fn step<'a, 'p>(value: &'a Value, path: &'p str) -> Option<(&'a Value, &'p str)> {
    if !value.is_object() {
        let (index, rest) = path.split_once('.').unwrap_or((path, ""));
        return Some((value.items().get(index.parse::<usize>().ok()?)?, rest));
    }
    let children = value.fields().iter().filter_map(|(name, child)| {
        let rest = path.strip_prefix(name.as_str())?;
        Some((child, if rest.is_empty() { rest } else { rest.strip_prefix('.')? }))
    });
    children.min_by_key(|(_, rest)| rest.len())
}
