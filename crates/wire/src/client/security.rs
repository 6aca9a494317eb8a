//! The messages about second factors and new devices.

use crate::convert::conversion;
use crate::convert::with::{or_none, required};
use crate::message::{
    ChangeFactor, DeviceSummary, FactorChange, FactorInput, FactorOffer, Security,
};
use crate::pb;
use crate::pb::change_factor::Action;
use bytes::Bytes;
use rustchat_chat::users::factor::FactorSeed;

conversion!(newtype FactorSeed = Bytes: _);

conversion!(struct FactorInput = pb::FactorInput {
    code: _,
    seed: or_none,
    device: or_none,
    signature,
});
conversion!(struct FactorOffer = pb::FactorOffer {
    request,
    seed: _,
    secret,
    uri,
    qr_width,
    qr,
    recovery_codes,
});
conversion!(struct ChangeFactor = pb::ChangeFactor {
    request,
    password: _,
    code: _,
    action: required("change of a second factor"),
});
conversion!(enum FactorChange = Action {
    Enrol { seed: _, code: _ } = Enrol(pb::EnrolFactor),
    Remove {} = Remove(pb::RemoveFactor),
    Confirm {} = Confirm(pb::ConfirmDevice),
});
conversion!(struct Security = pb::Security {
    request,
    is_enrolled,
    is_required,
    recovery_codes,
    is_device_confirmed,
    min_password_chars,
    wrong_codes,
    new_devices: _,
    factor_reset_at_ms,
    password_reset_at_ms,
    has_left_access,
});
conversion!(struct DeviceSummary = pb::DeviceSummary {
    id: _,
    name,
    added_at_ms,
    added_by: or_none,
    is_token,
    is_unused,
    is_revoked,
});
