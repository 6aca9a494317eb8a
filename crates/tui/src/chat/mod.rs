//! The chat screen: a list of conversations, the timeline, the input, and a status line that
//! reports the state of the connection and the cluster.
//!
//! A `Msg` goes through `input`, which changes the `model` and returns `Effect`s. `effects` carries
//! those out and answers with further messages, and `view` draws the model. `screen` is the loop
//! around them; `plain` is the same loop for line mode.
//!
//! Imports go one way: `text` and `settings`, then `model`, then `view`, then `effects`, then
//! `input`. From `effects`, `input` imports only the `requests`, which it describes but never runs.

mod effect;
mod effects;
mod ending;
mod event_loop;
mod input;
mod model;
mod msg;
mod plain;
mod request;
mod screen;
pub mod settings;
#[cfg(test)]
mod tests;
mod text;
mod view;

pub use effects::memory_file::erase_texts;
pub use effects::push;
pub use text::{emoji, off_duty};

use crate::theme::Theme;
use effects::display;
use effects::memory_file::MemoryFile;
use jiff::tz::TimeZone;
use model::Model;
use model::memory::presence_settings;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Client, ClientConfig, ClientError, ClientEvent, StartOptions};
use rustchat_os::clock::now_ms;
use settings::{Reload, Settings};
use std::path::PathBuf;
use std::time::Duration;
use tokio::sync::mpsc::Receiver;

/// The user is asked before an older queued message is sent: it may no longer be true, or safe to
/// act on.
const CONFIRM_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

#[derive(Clone, Default)]
pub struct ChatOptions {
    pub settings: Settings,
    /// Reads the settings again, for `/reload`.
    pub reload: Option<Reload>,
    /// Write one line for each event, without moving the cursor.
    pub plain: bool,
    /// The caller handles [`Ended::FactorSetup`].
    pub offers_factor_setup: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The user quit, or a signal ended the program.
    Quit {
        /// Own messages still in the outbox, as count and recipient. They are sent when the user
        /// comes back.
        unsent: Vec<(u64, String)>,
    },
    /// The user wants to set up a second factor, and then to return to the chat.
    FactorSetup,
    /// The client failed permanently.
    Failed(ClientError),
}

/// Runs the chat screen until the user, a signal or a permanent failure ends it, and restores the
/// terminal.
///
/// # Errors
/// The terminal cannot be used, or the theme is not known.
pub async fn run(config: ClientConfig, options: ChatOptions) -> anyhow::Result<Ended> {
    match Chat::start(config, options)? {
        Ok(chat) => chat.run().await,
        Err(error) => Ok(Ended::Failed(error)),
    }
}

/// A chat whose client has started, but which has not taken over the terminal yet.
pub struct Chat {
    client: Client,
    events: Receiver<ClientEvent>,
    model: Model,
    theme: Theme,
    file: Option<MemoryFile>,
    /// The user's part of the state directory.
    dir: Option<PathBuf>,
    reload: Option<Reload>,
    plain: bool,
}

impl Chat {
    /// Starts the client. The inner error is the client's, as in [`Ended::Failed`].
    ///
    /// # Errors
    /// The theme is not known.
    pub fn start(
        config: ClientConfig,
        options: ChatOptions,
    ) -> anyhow::Result<Result<Self, ClientError>> {
        let ChatOptions { settings, reload, plain, offers_factor_setup } = options;
        let theme = Theme::choose(settings.theme.as_deref(), display::variable)?;
        let name = config.account.name.clone();
        let dir = config.state_dir.as_ref().map(|state| state.join(&name));
        let (file, memory) = dir.as_deref().map(MemoryFile::open).unzip();
        let mut memory = memory.unwrap_or_default();
        settings.presence.apply(&mut memory);
        // Local data is shown before any server answers.
        let start = StartOptions::new()
            .recent(true)
            // Plain mode prints every message, in order.
            .newest_first(!plain)
            .read_in_outage(true)
            .presence(presence_settings(&memory));
        let start = start
            .read_invitations(true)
            .read_public_rooms(true)
            .report_delays(true)
            .report_details(true)
            .report_waiting(true)
            .watch_security(true)
            .confirm_after(CONFIRM_AFTER)
            .device_name(rustchat_net::dns::host_name());
        let (client, events) = match Client::start_with(config, &start) {
            Ok(started) => started,
            Err(error) => return Ok(Err(error)),
        };
        client.watch_people();
        let mut model = Model::new(name, TimeZone::system(), (80, 24), now_ms());
        model.network.is_new_device = client.is_new_device();
        model.terminal.offers_factor_setup = offers_factor_setup;
        model.restore(memory);
        model.use_settings(settings);
        Ok(Ok(Self { client, events, model, theme, file, dir, reload, plain }))
    }

    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// Runs the screen as [`run`] does, and closes the client.
    ///
    /// # Errors
    /// The terminal cannot be used.
    pub async fn run(self) -> anyhow::Result<Ended> {
        let Self { client, events, mut model, theme, file, dir, reload, plain } = self;
        let had_token = !model.network.is_new_device;
        let failed = match plain {
            true => plain::show(&client, events, &mut model, file, reload).await,
            false => screen::show(&client, events, theme, &mut model, file, reload).await,
        };
        let unsent = client.waiting_for();
        let is_logged_out = had_token && client.is_new_device();
        client.close().await;
        let is_disabled = matches!(failed, Ok(Some(ClientError::Refused(Refusal::Disabled))));
        let is_revoked = matches!(failed, Ok(Some(ClientError::Refused(Refusal::UnknownDevice))));
        if (is_logged_out || is_disabled || is_revoked)
            && let Some(dir) = dir
        {
            // The client has erased its offline cache. The input history has sent messages too.
            // A failure must not hide why the chat has ended.
            drop(erase_texts(&dir, false));
        }
        Ok(match failed? {
            Some(error) => Ended::Failed(error),
            None if model.terminal.wants_factor_setup => Ended::FactorSetup,
            None => {
                let named = unsent.into_iter().map(|(to, count)| {
                    let key = model.chat_for(&to);
                    let title = model.chats.by_key_mut(key).map(|chat| chat.title.clone());
                    (count, title.unwrap_or_default())
                });
                Ended::Quit { unsent: named.collect() }
            }
        })
    }
}
