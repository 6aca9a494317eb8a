//! The options of `setup set` that change the choices of `setup`.

use crate::args::SetArgs;
use crate::web::{Certificate, WebPlan};
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::outcome::Failure;
use std::path::PathBuf;

/// `None` keeps a choice, and an empty text removes it.
#[derive(Default, PartialEq, Eq)]
pub(super) struct WebChanges {
    pub certificate: Option<Certificate>,
    pub name: Option<String>,
    pub acme: Option<String>,
    pub acme_email: Option<String>,
    pub https_roots: Option<String>,
    pub push: Option<bool>,
}

impl WebChanges {
    pub(super) fn of(args: &SetArgs) -> Result<Self, Failure> {
        // As for `setup`, but a variable alone must not change a running cluster.
        let variable = |name| match args.web {
            Some(Certificate::Acme) => std::env::var(name).ok().filter(|value| !value.is_empty()),
            _ => None,
        };
        let roots =
            args.https_roots.clone().or(variable("RUSTCHAT_HTTPS_ROOTS").map(PathBuf::from));
        let read =
            |file: PathBuf| std::fs::read_to_string(&file).map_err(|why| failed(&file, &why));
        Ok(Self {
            certificate: args.web,
            name: args.web_name.clone(),
            acme: args.acme.clone().or(variable("RUSTCHAT_ACME")),
            acme_email: args.acme_email.clone(),
            https_roots: roots.map(read).transpose()?,
            push: args.push,
        })
    }

    pub(super) fn applied_to(&self, old: &WebPlan) -> WebPlan {
        let certificate = self.certificate.unwrap_or(old.certificate);
        let choose = |new: &Option<String>, old: &Option<String>| {
            new.clone().or(old.clone()).filter(|text| !text.is_empty())
        };
        let name = match certificate {
            Certificate::Off => None,
            _ => choose(&self.name, &old.name),
        };
        let plan = WebPlan {
            certificate,
            name,
            push: self.push.unwrap_or(old.push),
            ..WebPlan::default()
        };
        if certificate != Certificate::Acme {
            return plan;
        }
        WebPlan {
            acme: choose(&self.acme, &old.acme).or(Some("letsencrypt".to_owned())),
            acme_email: choose(&self.acme_email, &old.acme_email),
            https_roots: choose(&self.https_roots, &old.https_roots),
            ..plan
        }
    }

    /// Rejects options that would have no effect with these choices.
    pub(super) fn check_fits(&self, new: &WebPlan) -> Result<(), Failure> {
        let is_for_acme =
            self.acme.is_some() || self.acme_email.is_some() || self.https_roots.is_some();
        if is_for_acme && new.certificate != Certificate::Acme {
            return Err(Failure::usage("--acme, --acme-email and --https-roots need --web acme"));
        }
        if self.acme.as_deref() == Some("off") {
            return Err(Failure::usage("--acme names a CA: choose another --web instead"));
        }
        if self.name.is_some() && new.certificate == Certificate::Off {
            return Err(Failure::usage("--web-name needs the web UI: add --web"));
        }
        Ok(())
    }
}
