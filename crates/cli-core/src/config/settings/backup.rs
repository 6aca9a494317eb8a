//! The settings of the nightly backup job.

use super::layers::Layers;
use crate::config::error::Given;
use crate::config::values::switch;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupSettings {
    /// Public age keys. Those from the variable are unchecked; `backup create` rejects bad ones.
    pub recipients: Given<Vec<String>>,
    pub compress: Given<bool>,
    /// A shell command, which may contain secrets.
    pub copy: Given<Option<String>>,
}

pub(super) fn read(layers: &mut Layers) -> BackupSettings {
    BackupSettings {
        recipients: layers
            .of_variable("backup_recipients", any_recipients)
            .or_else(|| layers.take("backup_recipients", recipients))
            .unwrap_or_else(|| Given::default_of(Vec::new())),
        compress: layers
            .of_variable("backup_compress", any_switch)
            .or_else(|| layers.take("backup_compress", switch))
            .unwrap_or_else(|| Given::default_of(false)),
        copy: layers.take("backup_copy", command).unwrap_or_else(|| Given::default_of(None)),
    }
}

fn any_recipients(text: &str) -> Vec<String> {
    text.replace(',', " ").split_whitespace().map(str::to_owned).collect()
}

/// The error does not quote the text, which may be the private key.
pub(super) fn recipients(text: &str) -> Result<Vec<String>, String> {
    let all = any_recipients(text);
    match all.iter().all(|key| key.starts_with("age1")) {
        true => Ok(all),
        false => Err("write public keys from `age-keygen`, which begin with \"age1\"".to_owned()),
    }
}

/// The same words as clap's `FalseyValueParser`.
fn any_switch(text: &str) -> bool {
    !["n", "no", "f", "false", "off", "0"].contains(&text.to_lowercase().as_str())
}

fn command(text: &str) -> Result<Option<String>, String> {
    Ok(Some(text.to_owned()).filter(|text| !matches!(text.trim(), "" | "off")))
}
