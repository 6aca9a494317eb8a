//! The VAPID key that a client was told. It must not change during a connection.

pub(crate) struct AnnouncedKey {
    /// See [`rustchat_chat::push::ClusterPush::key_number`].
    pub number: u32,
    pub public: Vec<u8>,
}
