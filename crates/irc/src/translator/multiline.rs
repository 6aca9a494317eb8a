//! Collects the lines of a `draft/multiline` batch into one message.

use super::messages::refers_to;
use super::{Refusable, Translator};
use crate::capabilities::{Cap, MULTILINE_LINES};
use crate::input::Message;
use crate::line::Line;
use crate::model::multiline::Multiline;
use rustchat_chat::limits;

impl Translator {
    pub(super) fn on_batch(&mut self, message: &Message) -> Refusable {
        let is_multiline = message.param(1) == "draft/multiline" && self.caps.has(Cap::Multiline);
        match (message.param(0).split_at_checked(1), self.multiline.take()) {
            (Some(("+", reference)), None) if is_multiline => {
                self.multiline = Some(Box::new(Multiline {
                    reference: reference.to_owned(),
                    label: self.out.take_label(),
                    target: message.param(2).to_owned(),
                    refers_to: refers_to(message),
                    ..Multiline::default()
                }));
                Ok(())
            }
            (Some(("-", reference)), Some(batch)) if batch.reference == reference => {
                self.out.end_response();
                self.out.begin_response(batch.label);
                batch.refusal.map_or(Ok(()), Err)?;
                self.draft_text(&batch.target, &batch.text, batch.is_notice, batch.refers_to)
            }
            _ => Err(self.invalid_batch("Send one draft/multiline batch at a time")),
        }
    }

    pub(super) fn on_batched(&mut self, reference: &str, message: &Message) -> Refusable {
        let batch = self.multiline.take_if(|batch| batch.reference == reference);
        let mut batch = batch.ok_or_else(|| self.invalid_batch("No such batch is open"))?;
        if batch.refusal.is_none() {
            batch.refusal = self.add_line(&mut batch, message).err();
        }
        self.multiline = Some(batch);
        Ok(())
    }

    fn add_line(&self, batch: &mut Multiline, message: &Message) -> Refusable {
        let target = message.param(0);
        let text = message.param(1);
        let continues = message.tag("draft/multiline-concat").is_some();
        if batch.lines == 0 {
            batch.is_notice = message.command == "NOTICE";
        } else if !continues {
            batch.text.push('\n');
        }
        batch.text.push_str(text);
        batch.lines += 1;
        let too_long = |code: &str, most: usize| {
            Err(self.fail(&["BATCH", code, &most.to_string()], "The message is too long"))
        };
        if message.flaw.is_some() {
            Err(self.invalid_batch("A line is too long or not UTF-8"))
        } else if message.command != if batch.is_notice { "NOTICE" } else { "PRIVMSG" } {
            Err(self.invalid_batch("A batch has only PRIVMSG or only NOTICE"))
        } else if continues && text.is_empty() {
            Err(self.invalid_batch("An empty line cannot continue another one"))
        } else if !target.eq_ignore_ascii_case(&batch.target) {
            let params = ["BATCH", "MULTILINE_INVALID_TARGET", &batch.target, target];
            Err(self.fail(&params, "All lines must have the target of their batch"))
        } else if batch.lines > MULTILINE_LINES {
            too_long("MULTILINE_MAX_LINES", MULTILINE_LINES)
        } else if batch.text.len() > limits::BODY_BYTES {
            too_long("MULTILINE_MAX_BYTES", limits::BODY_BYTES)
        } else {
            Ok(())
        }
    }

    fn invalid_batch(&self, why: &str) -> Line {
        self.fail(&["BATCH", "MULTILINE_INVALID"], why)
    }
}
