//! An account at an authority.

use super::directory::Directory;
use super::error::AcmeError;
use super::issued::Issued;
use super::order::Order;
use super::retries::Retries;
use super::transport::Transport;
use crate::https::HttpsClient;
use instant_acme::{Identifier, Key, NewOrder};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use std::ops::Range;
use std::time::Duration;

/// All that must be kept of an account, since the authority finds it by its key.
pub struct AccountKey {
    encoded: PrivatePkcs8KeyDer<'static>,
}

impl AccountKey {
    pub fn generate() -> Result<Self, AcmeError> {
        Ok(Self { encoded: Key::generate_pkcs8()?.1 })
    }

    pub fn from_pem(text: &str) -> Option<Self> {
        let encoded = PrivatePkcs8KeyDer::from_pem_slice(text.as_bytes()).ok()?;
        Key::from_pkcs8_der(encoded.clone_key()).is_ok().then_some(Self { encoded })
    }

    pub fn to_pem(&self) -> String {
        pem::encode(&pem::Pem::new("PRIVATE KEY", self.encoded.secret_pkcs8_der()))
    }
}

/// An authority's renewal information (ARI, RFC 9773).
pub struct RenewalAdvice {
    /// The time for renewing, in seconds of UNIX time.
    pub window_s: Range<u64>,
    pub ask_again_in: Duration,
}

pub struct Account {
    inner: instant_acme::Account,
    directory: Directory,
}

impl Account {
    /// Finds the account, or creates it and so accepts the authority's terms.
    pub async fn open(
        client: HttpsClient,
        directory: Directory,
        key: AccountKey,
    ) -> Result<Self, AcmeError> {
        let open = || async {
            let transport = Box::new(Transport(client.clone()));
            let signer = Key::from_pkcs8_der(key.encoded.clone_key())?;
            let key = (signer, key.encoded.clone_key().into());
            let builder = instant_acme::Account::builder_with_http(transport);
            builder.create_from_key(key, directory.url().to_owned()).await
        };
        let (inner, _) = repeat(open).await?;
        Ok(Self { inner, directory })
    }

    pub async fn set_email(&self, email: &str) -> Result<(), AcmeError> {
        let contact = format!("mailto:{email}");
        let contacts = [contact.as_str()];
        repeat(|| self.inner.update_contacts(&contacts)).await
    }

    pub async fn renewal_advice(&self, issued: &Issued) -> Result<RenewalAdvice, AcmeError> {
        let id = issued.id.as_ref().ok_or(AcmeError::WrongCertificate)?;
        let (info, ask_again_in) = repeat(|| self.inner.renewal_info(id)).await?;
        let start = u64::try_from(info.suggested_window.start.unix_timestamp()).unwrap_or(0);
        let end = u64::try_from(info.suggested_window.end.unix_timestamp()).unwrap_or(0);
        Ok(RenewalAdvice { window_s: start..end, ask_again_in })
    }

    pub async fn order(
        &self,
        names: &[String],
        replaces: Option<&Issued>,
    ) -> Result<Order, AcmeError> {
        let identifiers: Vec<_> = names.iter().cloned().map(Identifier::Dns).collect();
        let order = |inner| Order { inner, directory: self.directory.clone(), names: names.into() };
        // A replacement is spared the rate limits. It is refused by authorities without ARI, and
        // after an interrupted one.
        if let Some(id) = replaces.and_then(|issued| issued.id.clone()) {
            let request = NewOrder::new(&identifiers).replaces(id);
            match repeat(|| self.inner.new_order(&request)).await {
                Ok(inner) => return Ok(order(inner)),
                Err(error) if error.is_deferral() => return Err(error),
                Err(_) => {}
            }
        }
        let request = NewOrder::new(&identifiers);
        repeat(|| self.inner.new_order(&request)).await.map(order)
    }
}

/// Repeats a step while the authority is briefly busy.
async fn repeat<T, Step: Future<Output = Result<T, instant_acme::Error>>>(
    step: impl Fn() -> Step,
) -> Result<T, AcmeError> {
    let mut retries = Retries::before_validation();
    loop {
        match step().await {
            Ok(done) => return Ok(done),
            Err(error) => retries.wait(error).await?,
        }
    }
}
