//! Joins the page's modules and styles into a few files, since each request costs a round trip.
//! Each has the path and the exports of its entry, so the sources also run as they are.

use super::module::{Module, REGISTRY, SourceError, resolve, without_comments};
use std::collections::BTreeMap;

/// Texts by their paths below `assets/web/app`.
pub(super) type Sources<'a> = BTreeMap<&'a str, &'a str>;

/// One script for each entry, with the modules that it needs and no earlier script has. The page
/// must run them in this order.
pub(super) fn scripts(sources: &Sources<'_>, entries: &[&str]) -> Result<Vec<String>, SourceError> {
    let mut linker = Linker { sources, exports: BTreeMap::new(), importers: Vec::new() };
    let mut scripts = Vec::new();
    for entry in entries {
        let mut script = if scripts.is_empty() {
            format!("export const {REGISTRY}={{}};\n")
        } else {
            format!("import {{{REGISTRY}}} from \"./{}\";\n", entries[0])
        };
        // Aliases, since a name at the top of the script would hide a global from its modules.
        for name in linker.append(entry, &mut script)? {
            script += &format!("const ${name}$={REGISTRY}[{entry:?}].{name};");
            script += &format!("export {{${name}$ as {name}}};\n");
        }
        scripts.push(script);
    }
    Ok(scripts)
}

struct Linker<'a> {
    sources: &'a Sources<'a>,
    /// The exported names of the modules that are in a script already.
    exports: BTreeMap<String, Vec<String>>,
    /// The chain of imports from the entry to the present module.
    importers: Vec<String>,
}

impl Linker<'_> {
    /// Appends a module after its imports, as a browser would run them. Returns its exports.
    fn append(&mut self, file: &str, script: &mut String) -> Result<Vec<String>, SourceError> {
        if let Some(exports) = self.exports.get(file) {
            return Ok(exports.clone());
        }
        if let Some(first) = self.importers.iter().position(|importer| importer == file) {
            return Err(SourceError::Circle { files: self.importers.split_off(first) });
        }
        let module = Module::parse(file, source(self.sources, file)?)?;
        self.importers.push(file.to_owned());
        for import in &module.imports {
            let exports = self.append(&import.from, script)?;
            if let Some(name) = import.names.iter().find(|name| !exports.contains(name)) {
                return Err(SourceError::NotExported {
                    file: file.to_owned(),
                    name: name.clone(),
                    from: import.from.clone(),
                });
            }
        }
        self.importers.pop();
        script.push_str(&module.definition());
        self.exports.insert(file.to_owned(), module.exports.clone());
        Ok(module.exports)
    }
}

/// Replaces each `@import "./PATH";` of the entry with that file.
pub(super) fn styles(sources: &Sources<'_>, entry: &str) -> Result<String, SourceError> {
    let mut styles = String::new();
    for line in source(sources, entry)?.lines() {
        let path = line.strip_prefix("@import \"").and_then(|rest| rest.strip_suffix("\";"));
        let imported = path.and_then(|path| resolve(entry, path));
        let text = match &imported {
            Some(file) => source(sources, file)?,
            None => line,
        };
        if text.contains("@import") {
            return Err(SourceError::StyleImport {
                file: imported.unwrap_or_else(|| entry.to_owned()),
            });
        }
        styles.push_str(text);
        styles.push('\n');
    }
    Ok(without_comments(&styles))
}

fn source<'a>(sources: &Sources<'a>, file: &str) -> Result<&'a str, SourceError> {
    sources.get(file).copied().ok_or_else(|| SourceError::Missing { file: file.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_of(main: &str) -> SourceError {
        let sources = [
            ("main.js", main),
            ("a.js", "export const a = 1;"),
            ("ui/back.js", "import * as main from \"../main.js\";"),
        ];
        scripts(&sources.into(), &["main.js"]).unwrap_err()
    }

    #[test]
    fn a_module_is_only_in_the_first_script_that_needs_it() {
        let sources = [
            ("main.js", "import {\r\n  a as b,\r\n} from \"./ui/a.js\";\r\nb();"),
            ("late.js", "export { a as c } from \"./ui/a.js\";"),
            ("ui/a.js", "// Does nothing.\nexport function a() {}"),
            ("unused.js", "export {};"),
        ];
        let main = r#"export const $modules={};
$modules["ui/a.js"]??=(()=>{

function a() {}
return{a}})();
$modules["main.js"]??=(()=>{const {a:b,}=$modules["ui/a.js"];



b();
return{}})();
"#;
        let late = r#"import {$modules} from "./main.js";
$modules["late.js"]??=(()=>{

return{c:$modules["ui/a.js"].a}})();
const $c$=$modules["late.js"].c;export {$c$ as c};
"#;
        assert_eq!(scripts(&sources.into(), &["main.js", "late.js"]).unwrap(), [main, late]);
    }

    #[test]
    fn unknown_forms_are_refused_with_their_line() {
        for statement in [
            "export let a = 1;",
            "export default 1;",
            "export const { a } = b;",
            "export { a };",
            "export * from \"./a.js\";",
            "import \"./a.js\";",
            "import a from \"./a.js\";",
            "import { a } from \"a.js\";",
            "import { a } from \"../a.js\";",
            "import { a } from \"./a.js\" with { type: \"json\" };",
            "import {",
        ] {
            let expected = SourceError::Unsupported { file: "main.js".into(), line: 2 };
            assert_eq!(error_of(&format!("// A comment.\n{statement}")), expected, "{statement}");
        }
    }

    #[test]
    fn missing_files_and_names_and_circles_are_refused() {
        let import = |path| error_of(&format!("import {{ b }} from \"./{path}\";"));
        assert_eq!(import("b.js"), SourceError::Missing { file: "b.js".into() });
        assert!(matches!(import("a.js"), SourceError::NotExported { name, .. } if name == "b"));
        let files = vec!["main.js".into(), "ui/back.js".into()];
        assert_eq!(import("ui/back.js"), SourceError::Circle { files });
    }

    #[test]
    fn styles_keep_their_order_and_only_the_entry_imports() {
        let entry = "@import \"./b.css\";\n@import \"./a.css\";";
        let mut sources = Sources::from([("all.css", entry), ("a.css", "a {}"), ("b.css", "b {}")]);
        assert_eq!(styles(&sources, "all.css").unwrap(), "b {}\na {}\n");
        sources.insert("a.css", entry);
        let expected = SourceError::StyleImport { file: "a.css".into() };
        assert_eq!(styles(&sources, "all.css"), Err(expected));
    }
}
