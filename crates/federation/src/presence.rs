//! Asks another cluster which of its users are online, between pulls and on the same connection.

use super::dial::{LinkConnection, LinkConnectionError};
use super::local_cluster::LocalCluster;
use rustchat_chat::limits;
use rustchat_chat::links::Link;
use rustchat_wire::link::{LinkAnswer, LinkAsk};
use tokio::time::Instant;

/// Requests the other cluster's presence if it is due. `next` is when to ask again; `None` if the
/// other cluster does not support the request.
pub(super) async fn ask(
    local: &dyn LocalCluster,
    connection: &mut LinkConnection,
    link: &Link,
    next: &mut Option<Instant>,
) -> Result<(), LinkConnectionError> {
    let now = Instant::now();
    if next.is_none_or(|next| next > now) {
        return Ok(());
    }
    *next = match connection.ask(&LinkAsk::Presence, limits::LINK_ANSWER).await? {
        LinkAnswer::Presence(presence) => {
            local.on_presence(link, &presence);
            Some(now + limits::PRESENCE_INTERVAL)
        }
        // Earlier releases do not know the request.
        _ => None,
    };
    Ok(())
}
