//! `rustchat devices add`: makes a link that logs one browser in, without the password.

use crate::cli::chat::second_factor::SecondFactor;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::text::units::in_words;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::qr_code::qr_code;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_client_core::Client;
use rustchat_server::device_link::NewLink;
use rustchat_wire::message::NewToken;
use serde_json::json;

/// Exits with 69 if no server has a page.
pub(super) async fn add(client: &Client, factor: &mut SecondFactor, as_json: bool) -> Outcome {
    let Some(url) = client.web_urls().await?.into_iter().next() else {
        let why = "no server has a page for browsers: an administrator can set web = \
                   \"0.0.0.0:443\" in the settings of each server";
        return Err(Failure::text(Kind::Unavailable, why));
    };
    let new = NewLink { device: DeviceId(rand::random()), secret: rand::random() };
    factor.request(async |code| client.add_token(NewToken { code, ..new.token() }).await).await??;
    let link = new.url(&url);
    let valid = limits::DEVICE_LINK_TIME;
    // The code comes last, since it fills a small terminal.
    let text = format!(
        "Scan or open this within {}. It logs one browser in as you: show it to nobody.\n{link}\n{}",
        in_words(valid),
        qr_code(&link)
    );
    let device = new.device.to_string();
    print(as_json, &json!({ "device": device, "link": link, "valid_s": valid.as_secs() }), &text)
}
