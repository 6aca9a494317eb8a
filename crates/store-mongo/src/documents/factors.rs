//! The parts of documents about second factors and the origins of devices.

use super::forms::{Date, Sparse};
use super::layout::document;
use super::values::{Value, value, words};
use rustchat_chat::rows::LinkOrigin;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::device_access::{AcceptedCode, DeviceAccess};
use rustchat_chat::users::factor::{Factor, TotpSecret, WrongCodes};
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};

document!(LoginPolicy { second_factor, min_password_chars, version });

document!(Factor {
    secret,
    enrolled_at_ms as "enrolled_at": Date,
    last_step,
    recovery_hashes,
    wrong: Sparse,
});

document!(WrongCodes { count, at_ms as "at": Date, attempt });

document!(LinkOrigin { at_ms as "at": Date, by });

document!(DeviceAccess {
    added_by: Sparse,
    granted_at_ms: Sparse,
    announced_at_ms: Sparse,
    told_upto_ms: Sparse,
    code: Sparse,
});

document!(AcceptedCode { digest, at_ms as "at": Date, enrolled_at_ms as "enrolled_at": Date, is_recovery });

words!(FactorPolicy { "off": Off, "operators": Operators, "all": Everyone });
value!(Secret<[u8; 32]>, |hash| hash.0.to_bson(), |bson| Value::from_bson(bson).ok().map(Self));
value!(TotpSecret as text, |secret| hex::encode(secret.0.0), |text| {
    hex::FromHex::from_hex(text).ok().map(Secret).map(Self)
});
