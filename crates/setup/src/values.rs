//! Hosts and other texts in the configuration files.

use rustchat_cli_core::config::{secrets, settings};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// A server's settings by their dotted keys, such as `log.level`.
pub(crate) type Values = BTreeMap<String, toml::Value>;

pub(crate) const COPY_SETTING: &str = "backup_copy";

/// The settings with the address of a listener.
pub(crate) const LISTENERS: [&str; 4] = ["web", "hooks", "irc", "admin"];

/// Whether a setting is given, and is not `off`.
pub(crate) fn is_on(settings: &Values, key: &str) -> bool {
    settings.get(key).is_some_and(|it| it.as_str() != Some("off"))
}

pub(crate) fn dotted(table: toml::Table) -> Values {
    let mut values = Values::new();
    for (key, value) in table {
        match value {
            toml::Value::Table(inner) => {
                values.extend(inner.into_iter().map(|(name, it)| (format!("{key}.{name}"), it)));
            }
            value => drop(values.insert(key, value)),
        }
    }
    values
}

/// Parses `KEY=VALUE`, with the value as a flag of `serve` has it.
pub(crate) fn parse_setting(text: &str) -> Result<(String, toml::Value), String> {
    let (key, value) = text.split_once('=').ok_or("write KEY=VALUE, such as capacity=2")?;
    let key = parse_key(key)?;
    // An unset shell variable must not turn encryption off.
    if key == "backup_recipients" && value.trim().is_empty() {
        return Err("write public keys, or [] to turn encryption off".to_owned());
    }
    let value = list_in_brackets(value).unwrap_or_else(|| value.to_owned());
    settings::check(&key, &value)?;
    Ok((key.clone(), settings::typed(&key, &value)?))
}

/// Converts `["a", "b"]`, as in the file, to `a,b`.
fn list_in_brackets(text: &str) -> Option<String> {
    let list: toml::Value = text.parse().ok()?;
    let items: Option<Vec<_>> = list.as_array()?.iter().map(toml::Value::as_str).collect();
    Some(items?.join(","))
}

/// Accepts the settings that `setup` can change.
pub(crate) fn parse_key(key: &str) -> Result<String, String> {
    match key {
        "store" | "store_file" => Err("use --store-file".to_owned()),
        "node" | "nodes" | "keys" => Err(format!("setup chooses {key}")),
        _ if settings::declaration(key).is_some() => Ok(key.to_owned()),
        _ => Err(format!("unknown key {key:?}; `rustchat config show` lists them")),
    }
}

/// A value without its secrets. Of a command, that leaves only the program.
pub(crate) fn shown(key: &str, value: &toml::Value) -> String {
    let is_secret = settings::declaration(key).is_some_and(|setting| setting.is_secret);
    match value.as_str().and_then(|text| text.split_once(' ')) {
        Some((program, _)) if is_secret && !program.contains(['=', ':']) => {
            format!("\"{program} {}\"", secrets::HIDDEN)
        }
        Some(_) if is_secret => secrets::HIDDEN.to_owned(),
        _ => secrets::hidden_in(&value.to_string()),
    }
}

pub(crate) fn parse_on_off(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "on" | "yes" | "y" | "true" => Ok(true),
        "off" | "no" | "n" | "false" => Ok(false),
        _ => Err("write on or off".to_owned()),
    }
}

pub(crate) fn quoted(text: &str) -> toml::Value {
    toml::Value::String(text.to_owned())
}

pub(crate) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_gets_the_type_that_the_file_needs() {
        let given =
            ["log.level=warn", "copies=3", "preferred_leader=true", "irc=off", "links=a:1,b:2"];
        let file = "log.level = 'warn'\ncopies = 3\n\
                    preferred_leader = true\nirc = 'off'\nlinks = ['a:1', 'b:2']";
        let parsed = Values::from(given.map(|text| parse_setting(text).unwrap()));
        assert_eq!(parsed, dotted(file.parse().unwrap()));
        let list = |text| parse_setting(text).unwrap().1.to_string();
        assert_eq!(list("links=['a:1', \"b:2\"]"), list("links=a:1,b:2"));
        assert_eq!([list("backup_recipients=[]"), list("audit_days=9")], ["[]", "9"]);
        for wrong in [
            "backup_recipients=",
            "capacity",
            "capacity=x",
            "capcity=1",
            "irc=6697",
            "node=1",
            "store=x",
        ] {
            assert!(parse_setting(wrong).is_err(), "{wrong}");
        }
    }
}
