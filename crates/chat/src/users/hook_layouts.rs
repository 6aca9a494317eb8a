//! The layout of each webhook, and how it survives upgrades.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{DeviceId, Format};
use crate::rows::HookLayout;
use crate::state::State;

impl State {
    /// The layout of a webhook; `None` if the device is not a webhook.
    pub fn hook_layout(&self, hook: DeviceId) -> Option<HookLayout> {
        let token = self.device(hook)?.row.token.as_ref().filter(|token| token.hook.is_some())?;
        Some(self.layout_of_old_format().unwrap_or(token.layout))
    }

    /// While 0.2.0 or 0.3.0 can still be a member, every server must use the layout of that release.
    fn layout_of_old_format(&self) -> Option<HookLayout> {
        if self.supports(Feature::Headlines) {
            None
        } else if self.supports(Feature::FieldLists) {
            Some(HookLayout::List)
        } else {
            Some(HookLayout::Json)
        }
    }

    pub(crate) fn set_hook_layout(
        &mut self,
        changes: &mut Changes,
        hook: DeviceId,
        layout: HookLayout,
    ) {
        self.edit_device(hook, |row| {
            if let Some(token) = &mut row.token {
                token.layout = layout;
            }
        });
        changes.devices.insert(hook);
    }

    /// Stores the layout of the existing webhooks before the format rises to `next`. A cluster that
    /// stops at format 7 runs 0.4.0, which switches all webhooks to headlines.
    pub(crate) fn keep_hook_layouts(&mut self, changes: &mut Changes, next: Format) {
        let Some(layout) = self.layout_of_old_format() else { return };
        if !next.supports(Feature::HookLayouts) {
            return;
        }
        let hooks: Vec<_> = self.room_hooks.iter().map(|(_, hook)| *hook).collect();
        for hook in hooks {
            self.set_hook_layout(changes, hook, layout);
        }
    }
}
