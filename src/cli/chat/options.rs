//! Turns the user's settings into those of the chat screen. Flags override them.

use super::args::ChatArgs;
use super::connect::own_settings;
use rustchat_cli_core::config::ConfigError;
use rustchat_cli_core::config::chat_settings::ChatSettings;
use rustchat_cli_core::outcome::Failure;
use rustchat_tui::chat::ChatOptions;
use rustchat_tui::chat::settings::{
    Clock, Graphics, Notifications, NotifyMethod, Panes, PresenceChoice, Reading, Settings, When,
};
use rustchat_tui::keymap::Keymap;
use rustchat_tui::theme::Theme;
use std::path::Path;
use std::sync::Arc;

/// The options of the chat, which can be read again while it runs.
pub(super) fn chat_options(args: &ChatArgs) -> Result<ChatOptions, Failure> {
    let own = own_settings(&args.connect)?;
    let is_dumb = std::env::var("TERM").is_ok_and(|term| term == "dumb");
    let plain = args.plain || own.switch("plain")?.unwrap_or(is_dumb);
    let settings = read(args, &own)?;
    let args = args.clone();
    let again = move || {
        let settings = own_settings(&args.connect).and_then(|own| read(&args, &own));
        settings.map_err(|errors| errors.iter().map(short).collect::<Vec<_>>().join("; "))
    };
    Ok(ChatOptions { settings, reload: Some(Arc::new(again)), plain, offers_factor_setup: true })
}

fn read(args: &ChatArgs, own: &ChatSettings) -> Result<Settings, Vec<ConfigError>> {
    let mut errors = Vec::new();
    let usual = Notifications::default();
    let theme = or_record(&mut errors, own.get("theme", theme));
    let notifications = Notifications {
        via: or_record(&mut errors, own.get("notify.via", NotifyMethod::list)).unwrap_or(usual.via),
        when: or_record(&mut errors, own.get("notify.when", When::parse)).unwrap_or(usual.when),
        preview: or_record(&mut errors, own.switch("notify.preview")).unwrap_or(usual.preview),
    };
    let mut is_on = |key, usual: bool| or_record(&mut errors, own.switch(key)).unwrap_or(usual);
    let panes = Panes {
        bare: is_on("bare", false),
        no_list: !is_on("sidebar", true),
        members: is_on("members", false),
    };
    let reading = Reading {
        markdown: is_on("markdown", true),
        folds: is_on("fold", true),
        emoji_names: !is_on("emoji", true),
    };
    let mouse = is_on("mouse", false);
    let presence = PresenceChoice {
        me: or_record(&mut errors, own.switch("presence.me")),
        others: or_record(&mut errors, own.switch("presence.others")),
    };
    let mut keymap = Keymap::default();
    for line in &own.keys {
        let (key, action) = &line.value;
        errors.extend(keymap.set(key, action).err().map(|why| line.origin.error(why)));
    }
    let settings = Settings {
        theme: args.theme.clone().or(theme),
        clock: or_record(&mut errors, own.get("time", Clock::new)).unwrap_or_default(),
        mouse,
        images: or_record(&mut errors, own.get("images", Graphics::parse)).flatten(),
        panes,
        reading,
        notifications,
        presence,
        keymap,
        warnings: own.warnings.iter().map(short).collect(),
    };
    if errors.is_empty() { Ok(settings) } else { Err(errors) }
}

/// Returns the value, or records the error.
fn or_record<T>(errors: &mut Vec<ConfigError>, value: Result<Option<T>, ConfigError>) -> Option<T> {
    value.unwrap_or_else(|why| {
        errors.push(why);
        None
    })
}

fn theme(name: &str) -> Result<String, String> {
    Theme::choose(Some(name), |_| None).map(|_| name.to_owned()).map_err(|why| why.to_string())
}

/// Formats the error with the file name instead of the path, so that it fits on the screen.
fn short(why: &ConfigError) -> String {
    match why {
        ConfigError::Line { file, line, text } => {
            let name = Path::new(file).file_name().unwrap_or_default().to_string_lossy();
            format!("{name}:{line}: {text}")
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::{Cli, Command};
    use clap::Parser;

    /// The arguments of `chat` with this settings file.
    fn args(file: &Path, words: &[&str]) -> ChatArgs {
        let file = file.to_str().unwrap();
        let words = ["rustchat", "chat", "--config", file].into_iter().chain(words.iter().copied());
        match Cli::try_parse_from(words).unwrap().command {
            Command::Chat(args) => *args,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_documented_defaults_change_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("chat.toml");
        let settings = |text: &str| {
            std::fs::write(&file, text).unwrap();
            format!("{:?}", chat_options(&args(&file, &[])).unwrap().settings)
        };
        let page = include_str!("../../../docs/reference/chat-settings.md");
        let rows = page.lines().filter_map(|line| {
            let (key, rest) = line.strip_prefix("| `")?.split_once("` | `")?;
            Some(format!("{key} = {}\n", rest.split_once("` |")?.0))
        });
        let defaults: String = rows.collect();
        assert!(defaults.contains("notify.when = "), "{defaults}");
        assert_eq!(settings(&defaults), settings(""));
    }

    #[test]
    fn flags_win_over_the_file_and_mistakes_name_their_line() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("chat.toml");
        std::fs::write(
            &file,
            "theme = \"dark\"\ntime = \"12h\"\nplain = true\nsize = 3\nfold = false\n\
             sidebar = false\n[notify]\nvia = [\"bell\"]\n[presence]\nme = false\n",
        )
        .unwrap();
        let options = chat_options(&args(&file, &[])).unwrap();
        assert_eq!(options.settings.theme.as_deref(), Some("dark"));
        assert_eq!(options.settings.clock, Clock::new("12h").unwrap());
        assert_eq!(options.settings.notifications.via, [NotifyMethod::Bell]);
        assert_eq!(options.settings.reading, Reading { folds: false, ..Reading::default() });
        assert_eq!(options.settings.panes, Panes { bare: false, no_list: true, members: false });
        assert_eq!(options.settings.presence, PresenceChoice { me: Some(false), others: None });
        assert!(options.plain);
        assert!(options.settings.warnings[0].starts_with("chat.toml:4: unknown key \"size\""));
        let options = chat_options(&args(&file, &["--theme", "mono"])).unwrap();
        assert_eq!(options.settings.theme.as_deref(), Some("mono"));

        std::fs::write(
            &file,
            "theme = \"pink\"\ntime = \"%\"\n[keys]\nctrl-t = \"switcher\"\n\"ctrl+T\" = \"help\"\n\
             f5 = \"fly\"\n",
        )
        .unwrap();
        let again = options.reload.unwrap()().unwrap_err();
        for why in [
            "chat.toml:1: theme: no theme \"pink\"",
            "chat.toml:2: time: \"%\" is not a time format",
            "chat.toml:5: \"ctrl+T\" is the same key as \"ctrl+t\" above",
            "chat.toml:6: no action \"fly\"",
        ] {
            assert!(again.contains(why), "{why}: {again}");
        }
        assert_eq!(again.matches("chat.toml:").count(), 4, "{again}");
    }
}
