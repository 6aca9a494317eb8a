//! The terminal of the chat screen: draws the model in a theme, lends the terminal to the user's
//! editor, and handles output other than drawing, such as the title and notifications.

use super::notifications::NotifyMethods;
use super::programs;
use super::runner::EffectRunner;
use crate::backend::usable;
use crate::chat::effect::{DisplayChange, Notification};
use crate::chat::model::Model;
use crate::chat::model::viewer::{Picture, Viewer};
use crate::chat::msg::{FileMsg, Msg};
use crate::chat::settings::{Graphics, NotifyMethod, Reload};
use crate::chat::view;
use crate::input::Input;
use crate::queries::{Answer, AnswerFilter, Background, Query};
use crate::terminal::Screen;
use crate::theme::Theme;
use crossterm::event::Event;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use tokio::process::Command;

/// The program that shows notifications on a Linux desktop.
const NOTIFIER: &str = "notify-send";
/// Timeout for that program.
const NOTIFIER_TIMEOUT: Duration = Duration::from_secs(10);

/// The output of the chat: a screen, or lines.
pub(crate) trait Surface {
    /// Draws everything again.
    fn redraw(&mut self);

    /// Carries out a change. Returns any resulting message.
    fn apply(&mut self, change: DisplayChange, model: &Model, runner: &EffectRunner)
    -> Option<Msg>;
}

pub(crate) struct Display {
    pub screen: Screen,
    theme: Theme,
    /// Name of the theme that the user has chosen.
    theme_name: Option<String>,
    background: Option<Background>,
    answers: AnswerFilter,
    /// The terminal has said which it is.
    is_identified: bool,
    /// The image on the screen.
    picture: Option<Arc<Picture>>,
    notify_methods: NotifyMethods,
    reload: Option<Reload>,
}

/// Reads an environment variable.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

impl Display {
    /// Takes over the terminal.
    ///
    /// # Errors
    /// The terminal cannot be set up.
    pub(crate) fn open(theme: Theme, model: &Model, reload: Option<Reload>) -> io::Result<Self> {
        let mut display = Self {
            screen: Screen::open()?,
            theme,
            theme_name: None,
            background: None,
            answers: AnswerFilter::default(),
            is_identified: false,
            picture: None,
            notify_methods: notify_methods(),
            reload,
        };
        display.screen.set_mouse(model.settings.mouse);
        display.set_theme(model.settings.theme.clone());
        Ok(display)
    }

    /// Draws one frame, unless the user's editor has the terminal. Takes the terminal back once the
    /// editor has ended.
    ///
    /// # Errors
    /// The terminal is gone, or was restored because a thread panicked.
    pub(crate) fn draw(&mut self, model: &mut Model, input: &mut Input) -> io::Result<()> {
        if model.terminal.is_composing {
            return Ok(());
        }
        if self.screen.is_lent() {
            self.screen.take_back()?;
            input.resume()?;
            model.terminal.size = self.screen.size();
        }
        self.prepare_picture(model);
        let theme = &self.theme;
        let model = &*model;
        self.screen.draw(|frame| view::draw(model, theme, frame))
    }

    /// Asks the terminal what it can show once a file is opened, and erases an image that is no
    /// longer shown: text that is drawn over it would not.
    fn prepare_picture(&mut self, model: &Model) {
        let viewer = model.overlays.viewer();
        if viewer.is_some() && model.settings.images.is_none() && !self.is_identified {
            self.ask(Query::Name);
        }
        let picture = viewer.and_then(Viewer::picture);
        if picture.map(Arc::as_ptr) != self.picture.as_ref().map(Arc::as_ptr) {
            if let Some(shown) = std::mem::replace(&mut self.picture, picture.cloned()) {
                self.screen.write(&shown.erase);
            }
            self.screen.clear();
        }
    }

    fn ask(&mut self, query: Query) {
        if self.notify_methods.is_modern() {
            self.screen.write(self.answers.ask(query));
        }
    }

    /// Lends the terminal to the user's editor. Messages are still sent and received meanwhile.
    pub(crate) async fn lend(&mut self, input: &mut Input) {
        input.pause().await;
        self.screen.lend();
    }

    /// Converts a terminal event, unless it is part of the answer to a query.
    pub(crate) fn messages(&mut self, event: Event) -> Vec<Msg> {
        let (events, answer) = self.answers.take(event);
        let mut messages: Vec<_> = events.into_iter().filter_map(to_msg).collect();
        match answer {
            Some(Answer::Background(background)) => {
                self.background = Some(background);
                let theme_name = self.theme_name.take();
                self.set_theme(theme_name);
            }
            Some(Answer::Name(name)) => {
                self.is_identified = true;
                messages.push(Msg::File(FileMsg::Graphics(Graphics::of_terminal(&name))));
            }
            None => {}
        }
        messages
    }

    /// Sets the theme. If it depends on the background colour and the environment does not specify
    /// that, queries the terminal.
    fn set_theme(&mut self, theme_name: Option<String>) {
        let name = match (Theme::pick(theme_name.as_deref(), &variable), self.background) {
            ("auto", Some(Background::Light)) => "light",
            ("auto", Some(Background::Dark)) => "dark",
            (name, _) => name,
        };
        if name == "auto" {
            self.ask(Query::Background);
        }
        if let Ok(theme) = Theme::choose(Some(name), variable) {
            self.theme = theme;
        }
        self.theme_name = theme_name;
    }
}

impl Surface for Display {
    fn redraw(&mut self) {
        self.screen.clear();
    }

    fn apply(
        &mut self,
        change: DisplayChange,
        model: &Model,
        runner: &EffectRunner,
    ) -> Option<Msg> {
        match change {
            DisplayChange::Title(title) if self.notify_methods.is_modern() => {
                self.screen.set_title(&title)
            }
            DisplayChange::Title(_) => {}
            DisplayChange::Notify(notification) => {
                let via = &model.settings.notifications.via;
                self.screen.write(&self.notify_methods.text(via, &notification));
                if via.contains(&NotifyMethod::Bell) {
                    self.screen.ring_if_lent();
                }
                if self.notify_methods.uses_desktop(via) {
                    runner.spawn(show_on_desktop(notification));
                }
            }
            DisplayChange::Copy(text) => {
                let write = |sequence: &str| self.screen.write(sequence);
                return copy(text, self.notify_methods, runner, write);
            }
            DisplayChange::Mouse(on) => self.screen.set_mouse(on),
            DisplayChange::Theme(name) => self.set_theme(name),
            DisplayChange::Reload => return Some(reload_settings(self.reload.as_ref())),
        }
        None
    }
}

/// Detects the notification methods that are available on this machine.
pub(crate) fn notify_methods() -> NotifyMethods {
    let path = variable("PATH").unwrap_or_default();
    let has_notifier = path.split(':').any(|dir| Path::new(dir).join(NOTIFIER).is_file());
    NotifyMethods::of(variable, has_notifier)
}

/// Copies a text to the clipboards of both the terminal and the desktop. `write` sends an escape
/// sequence to the terminal.
pub(crate) fn copy(
    text: String,
    notify_methods: NotifyMethods,
    runner: &EffectRunner,
    write: impl FnOnce(&str),
) -> Option<Msg> {
    if !notify_methods.is_modern() && !programs::has_clipboard() {
        let why = "Nothing was copied: neither this terminal nor the desktop has a clipboard";
        return Some(Msg::EffectDone(Err(why.to_owned())));
    }
    write(&notify_methods.copy(&text));
    runner.spawn(programs::copy(text));
    None
}

pub(crate) fn reload_settings(reload: Option<&Reload>) -> Msg {
    let none = || Err("This chat has no settings file to reload".to_owned());
    Msg::Settings(Box::new(reload.map_or_else(none, |reload| reload())))
}

/// Shows a notification on the desktop of this machine. Errors are ignored: the terminal's title
/// says what is unread, too.
pub(crate) async fn show_on_desktop(notification: Notification) {
    let mut command = Command::new(NOTIFIER);
    let body = desktop_body(&notification.text);
    command.args(["--app-name=rustchat", "--", &notification.title, &body]);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true);
    drop(tokio::time::timeout(NOTIFIER_TIMEOUT, command.status()).await);
}

/// Escapes the body of a notification for both of its readers: [`NOTIFIER`] decodes the escapes of
/// C, and the desktop may interpret the result as HTML. Neither does so with the title.
fn desktop_body(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('\\', r"\\")
}

/// Converts a terminal event.
fn to_msg(event: Event) -> Option<Msg> {
    match event {
        Event::Key(key) => Some(Msg::Key(key)),
        Event::Paste(text) => Some(Msg::Paste(text)),
        Event::Resize(columns, rows) => {
            let (columns, rows) = usable((columns, rows));
            Some(Msg::Resize(columns, rows))
        }
        Event::FocusGained => Some(Msg::Focus(true)),
        Event::FocusLost => Some(Msg::Focus(false)),
        Event::Mouse(event) => Some(Msg::Mouse(event)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_desktop_gets_neither_markup_nor_escapes() {
        assert_eq!(desktop_body(r"C:\new \074b\076 <b> &"), r"C:\\new \\074b\\076 &lt;b&gt; &amp;");
    }
}
