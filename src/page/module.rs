//! Turns a JavaScript module into a function that runs once and returns its exports.
//!
//! It reads lines as Prettier writes them, and refuses each form of `import` and `export` that it
//! does not know. `tests/web/tree.test.js` checks its output against a real parser.

/// The variable with the exports of all modules that have run, by their paths.
pub(super) const REGISTRY: &str = "$modules";
/// Importers get a copy of each value, so `let` cannot be exported.
const DECLARATIONS: [&str; 4] = ["const ", "class ", "function ", "async function "];

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SourceError {
    #[error(
        "{file}:{line} is not supported: import {{ names }} or * as a name from a relative path, \
         and export a const, a class, a function or {{ names }} from such a path"
    )]
    Unsupported { file: String, line: usize },
    #[error("{file} has an @import that is not supported: use @import \"./PATH\"; in an entry")]
    StyleImport { file: String },
    #[error("{file} is imported, but is missing or not UTF-8")]
    Missing { file: String },
    #[error("{file} imports {name}, which {from} does not export")]
    NotExported { file: String, name: String, from: String },
    #[error("{} import each other: move what they share into another file", .files.join(", "))]
    Circle { files: Vec<String> },
}

pub(super) struct Import {
    pub(super) from: String,
    /// Empty if the module is imported as a whole.
    pub(super) names: Vec<String>,
}

#[derive(Default)]
pub(super) struct Module {
    file: String,
    pub(super) imports: Vec<Import>,
    pub(super) exports: Vec<String>,
    /// The properties of the object that the function returns.
    properties: Vec<String>,
    /// The declarations of the imported names, which are valid in the whole module.
    head: String,
    body: String,
}

impl Module {
    pub(super) fn parse(file: &str, source: &str) -> Result<Self, SourceError> {
        let mut module = Self { file: file.to_owned(), ..Self::default() };
        let code = without_comments(source);
        let mut lines = code.lines().map(str::trim_start).zip(1..);
        while let Some((text, line)) = lines.next() {
            let unsupported = || SourceError::Unsupported { file: file.to_owned(), line };
            if text.starts_with("import ") || text.starts_with("export {") {
                let mut statement = text.to_owned();
                while !statement.contains(';') {
                    let (more, _) = lines.next().ok_or_else(unsupported)?;
                    statement.push_str(more);
                    module.body.push('\n');
                }
                module.add_import(&statement).ok_or_else(unsupported)?;
            } else if let Some(declaration) = text.strip_prefix("export ") {
                let name = declared_name(declaration).ok_or_else(unsupported)?;
                module.exports.push(name.to_owned());
                module.properties.push(name.to_owned());
                module.body.push_str(declaration);
            } else {
                module.body.push_str(text);
            }
            module.body.push('\n');
        }
        Ok(module)
    }

    /// Takes an `import … from` or an `export … from`.
    fn add_import(&mut self, statement: &str) -> Option<()> {
        let (keyword, rest) = statement.split_once(' ')?;
        let (clause, path) = rest.strip_suffix("\";")?.split_once(" from \"")?;
        let from = resolve(&self.file, path)?;
        let object = format!("{REGISTRY}[{from:?}]");
        if let Some(alias) = clause.strip_prefix("* as ") {
            self.head += &format!("const {alias}={object};");
            self.imports.push(Import { from, names: Vec::new() });
            return Some(());
        }
        let list = clause.strip_prefix('{')?.strip_suffix('}')?.trim();
        let mut names = Vec::new();
        for item in list.split_terminator(',').map(str::trim) {
            let (name, alias) = item.split_once(" as ").unwrap_or((item, item));
            names.push(name.to_owned());
            if keyword == "export" {
                self.exports.push(alias.to_owned());
                self.properties.push(format!("{alias}:{object}.{name}"));
            }
        }
        if keyword == "import" {
            self.head += &format!("const {{{}}}={object};", list.replace(" as ", ":"));
        }
        self.imports.push(Import { from, names });
        Some(())
    }

    /// Line N of the source is N lines below the module's path, for stack traces. A script may
    /// arrive twice after a retry, so a module that has run is kept.
    pub(super) fn definition(&self) -> String {
        let Self { file, head, body, .. } = self;
        let properties = self.properties.join(",");
        format!("{REGISTRY}[{file:?}]??=(()=>{{{head}\n{body}return{{{properties}}}}})();\n")
    }
}

fn declared_name(declaration: &str) -> Option<&str> {
    let rest = DECLARATIONS.iter().find_map(|keyword| declaration.strip_prefix(keyword))?;
    let (name, _) = rest.split_once([' ', '('])?;
    name.starts_with(char::is_alphabetic).then_some(name)
}

/// `None` unless `path` is relative, and stays within the page.
pub(super) fn resolve(importer: &str, path: &str) -> Option<String> {
    if !path.starts_with('.') {
        return None;
    }
    let mut segments: Vec<_> = importer.split('/').collect();
    segments.pop();
    for segment in path.split('/') {
        if segment == ".." {
            segments.pop()?;
        } else if segment != "." {
            segments.push(segment);
        }
    }
    Some(segments.join("/"))
}

/// Drops indentation, and the comments that begin a line. Lines keep their numbers.
pub(super) fn without_comments(source: &str) -> String {
    let mut code = String::new();
    let mut is_in_comment = false;
    for line in source.lines().map(str::trim_start) {
        is_in_comment |= line.starts_with("/*");
        if is_in_comment && let Some((_, rest)) = line.split_once("*/") {
            is_in_comment = false;
            code.push_str(rest);
        } else if !is_in_comment && !line.starts_with("//") {
            code.push_str(line);
        }
        code.push('\n');
    }
    code
}
