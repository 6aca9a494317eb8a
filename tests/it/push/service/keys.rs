//! A device's side of RFC 8291. It shares no code with the servers' encryption.

use anyhow::{Context, ensure};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ring::agreement::{ECDH_P256, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral};
use ring::{aead, hmac};

pub struct Keys {
    private: [u8; 32],
    pub auth: [u8; 16],
}

impl Keys {
    pub fn random() -> Self {
        Self { private: rand::random(), auth: rand::random() }
    }

    #[expect(deprecated, reason = "ring has no other way to use a private key twice")]
    fn private(&self) -> EphemeralPrivateKey {
        let fixed = ring::test::rand::FixedSliceRandom { bytes: &self.private };
        EphemeralPrivateKey::generate(&ECDH_P256, &fixed).unwrap()
    }

    pub fn public(&self) -> Vec<u8> {
        self.private().compute_public_key().unwrap().as_ref().to_vec()
    }

    pub fn decrypt(&self, body: &[u8]) -> anyhow::Result<String> {
        let (header, record) = body.split_at_checked(86).context("the header is cut off")?;
        let salt = &header[..16];
        let record_size = u32::from_be_bytes(header[16..20].try_into()?);
        ensure!(record.len() <= record_size as usize, "there is more than one record");
        ensure!(header[20] == 65, "the key ID is no uncompressed point");
        let sender = &header[21..];
        let point = UnparsedPublicKey::new(&ECDH_P256, sender);
        let shared = agree_ephemeral(self.private(), &point, <[u8]>::to_vec);
        let shared = shared.ok().context("the sender's key is invalid")?;
        let info = [&b"WebPush: info\0"[..], &self.public(), sender].concat();
        let secret = hkdf(&self.auth, &shared, &info);
        let key = hkdf(salt, &secret, b"Content-Encoding: aes128gcm\0");
        let key = aead::UnboundKey::new(&aead::AES_128_GCM, &key[..16]).unwrap();
        let nonce = hkdf(salt, &secret, b"Content-Encoding: nonce\0");
        let nonce = aead::Nonce::assume_unique_for_key(nonce[..12].try_into()?);
        let mut record = record.to_vec();
        let plain =
            aead::LessSafeKey::new(key).open_in_place(nonce, aead::Aad::empty(), &mut record);
        let padded =
            std::str::from_utf8(plain.ok().context("it is encrypted for another device")?)?;
        let text = padded.trim_end_matches('\0').strip_suffix('\u{2}');
        Ok(text.context("the last record's delimiter is missing")?.to_owned())
    }
}

/// The first block of HKDF with SHA-256.
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> Vec<u8> {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat()).as_ref().to_vec()
}

#[test]
fn the_example_of_rfc_8291_is_decrypted() {
    let bytes = |text: &str| BASE64_URL_SAFE_NO_PAD.decode(text).unwrap();
    let keys = Keys {
        private: bytes("q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94").try_into().unwrap(),
        auth: bytes("BTBZMqHH6r4Tts7J_aSIgg").try_into().unwrap(),
    };
    let body = bytes(
        "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWA\
         mS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxs\
         j_Qulcy4a-fN",
    );
    assert_eq!(keys.decrypt(&body).unwrap(), "When I grow up, I want to be a watermelon");
    assert!(Keys { auth: [0; 16], ..keys }.decrypt(&body).is_err());
}
