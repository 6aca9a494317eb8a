// The entry of the part that the first room does not need. Views use it through ui/dialogs/rare.js.

export { SavedCopy } from "./model/copy/saved-copy.js";
export { showAccount } from "./ui/dialogs/account.js";
export { showExport } from "./ui/dialogs/export.js";
export { showConversationMenu, showListMenu } from "./ui/dialogs/conversation-menu.js";
export { showMentions } from "./ui/dialogs/mentions.js";
export { showPins } from "./ui/dialogs/pins.js";
export { offerRoom } from "./ui/dialogs/room-link.js";
export { showRoom } from "./ui/dialogs/room.js";
export { showSearch } from "./ui/dialogs/search.js";
export { previewOf } from "./ui/composer/preview.js";
export { EmojiPicker } from "./ui/dialogs/emoji-picker.js";
export { createGroup, createRoom } from "./ui/dialogs/new-room.js";
export { showReactions, showSender, showTopic } from "./ui/dialogs/details.js";
export { openMessageLink } from "./ui/dialogs/message-link.js";
export { ThreadView } from "./ui/thread-view.js";
export { showFile } from "./ui/viewer/viewer.js";
export { offduty, team } from "./commands/duty.js";
export { ack, calloff, take } from "./commands/urgent.js";
export { awaitingMe } from "./model/urgent.js";
export { addsMention, warningOnOldServers } from "./model/untold.js";
export { whomItRings } from "./model/urgent-draft.js";
export { TargetChanged, shownNow, targetOfText } from "./model/urgent-target.js";
export { drawAnswers } from "./ui/urgent/answers.js";
export { UrgentBar } from "./ui/urgent/bar.js";
export { Push } from "./model/push.js";
export { showPush } from "./ui/push/dialog.js";
export { pushOffer } from "./ui/push/offer.js";
