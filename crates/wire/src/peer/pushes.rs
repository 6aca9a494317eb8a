//! The devices whose pushes a server offers to take over, and those that another cedes to it.

use crate::convert::{self, Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::DeviceId;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PushDevices {
    pub devices: Vec<DeviceId>,
}

impl PushDevices {
    pub fn encode(&self) -> Bytes {
        convert::encode::<pb::PushDevices>(self)
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        Self::from_pb(convert::read::<pb::PushDevices>(bytes)?)
    }
}

conversion!(struct PushDevices = pb::PushDevices { devices: _ });
