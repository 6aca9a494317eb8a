//! Writes the descriptors of `proto/`, which `rustchat proto` gives to programs in other languages,
//! and what `src/page` embeds: the list of the page's files, and the protocol as JavaScript.

use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

const PAGE: &str = "assets/web";
/// Frames that never pass between the page and a server.
const NOT_FOR_BROWSERS: [&str; 6] =
    ["Status", "Where", "Certify", "Certified", "Visit", "Visiting"];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto");
    println!("cargo::rerun-if-changed={PAGE}");
    let files = ["client.proto", "log.proto", "discovery.proto", "peer.proto", "link.proto"];
    let descriptors = protox::compile(files, ["proto"])?;
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("rustchat.fds"), prost::Message::encode_to_vec(&descriptors))?;
    fs::write(out.join("schema.js"), schema(&descriptors)?)?;
    fs::write(out.join("page_files.rs"), format!("&[{}]", page_files(Path::new(PAGE))?))?;
    Ok(())
}

/// The elements of a Rust array: each file's path in the page, and its content.
fn page_files(dir: &Path) -> io::Result<String> {
    let mut paths: Vec<_> =
        fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<_>>()?;
    paths.sort();
    let mut list = String::new();
    for path in paths {
        if path.is_dir() {
            list += &page_files(&path)?;
        } else if !path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")) {
            let name = path.strip_prefix(PAGE).unwrap_or(&path);
            let source = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/\", {path:?})");
            list += &format!("({name:?}, include_bytes!({source})),\n");
        }
    }
    Ok(list)
}

/// A JSDoc type and a table of fields for each message of the clients' protocol.
fn schema(descriptors: &FileDescriptorSet) -> Result<String, String> {
    let all = descriptors.file.iter().flat_map(|file| &file.message_type);
    let all: BTreeMap<_, _> = all.map(|message| (message.name(), message)).collect();
    let mut used = BTreeMap::new();
    let mut open = vec!["ClientFrame", "ServerFrame"];
    while let Some(name) = open.pop() {
        if let Some(message) = all.get(name)
            && used.insert(name, *message).is_none()
        {
            open.extend(fields(message).map(type_name));
        }
    }
    let mut types = String::new();
    let mut tables = String::new();
    for (name, message) in used {
        let properties: Vec<_> = fields(message).map(property).collect::<Result<_, _>>()?;
        types += &format!("/** @typedef {{{{{}}}}} {name} */\n", properties.join(", "));
        tables += &format!("  {name}: [{}],\n", table(message));
    }
    Ok(format!(
        "{types}/** @type {{Record<string, ([string, string, (\"optional\" | \"repeated\")?] | \
         undefined)[]>}} */\nexport const MESSAGES = {{\n{tables}}};\n"
    ))
}

fn fields(message: &DescriptorProto) -> impl Iterator<Item = &FieldDescriptorProto> {
    message.field.iter().filter(|field| !NOT_FOR_BROWSERS.contains(&type_name(field)))
}

/// The name of a message without its package, or that of a scalar, such as `TYPE_BYTES`.
fn type_name(field: &FieldDescriptorProto) -> &str {
    match field.type_name().rsplit_once('.') {
        Some((_, message)) => message,
        None => field.r#type().as_str_name(),
    }
}

fn label(field: &FieldDescriptorProto) -> &'static str {
    match (field.label(), field.r#type(), field.oneof_index) {
        (Label::Repeated, ..) => "repeated",
        (_, Type::Message, _) | (_, _, Some(_)) => "optional",
        _ => "plain",
    }
}

/// Fails for a type that `assets/web/app/protocol/codec.js` cannot encode.
fn property(field: &FieldDescriptorProto) -> Result<String, String> {
    let name = field.json_name();
    let of = match field.r#type() {
        Type::Bool => "boolean",
        Type::Uint32 => "number",
        Type::Uint64 => "bigint",
        Type::String => "string",
        Type::Bytes => "Uint8Array<ArrayBuffer>",
        Type::Message => type_name(field),
        _ => return Err(format!("the page cannot encode {name}, a {}", type_name(field))),
    };
    Ok(match label(field) {
        "repeated" => format!("{name}: {of}[]"),
        "optional" => format!("{name}?: {of}"),
        _ => format!("{name}: {of}"),
    })
}

/// The elements of an array, indexed by field number. Numbers and the usual label are left out,
/// because the login form waits for these tables.
fn table(message: &DescriptorProto) -> String {
    let last = fields(message).map(FieldDescriptorProto::number).max().unwrap_or(0);
    let row = |number| fields(message).find(|field| field.number() == number).map(table_row);
    let rows = (0..=last).map(|number| row(number).unwrap_or_else(|| "undefined".to_owned()));
    rows.collect::<Vec<_>>().join(",")
}

fn table_row(field: &FieldDescriptorProto) -> String {
    let name = field.json_name();
    match label(field) {
        "plain" => format!("[{name:?},{:?}]", type_name(field)),
        label => format!("[{name:?},{:?},{label:?}]", type_name(field)),
    }
}
