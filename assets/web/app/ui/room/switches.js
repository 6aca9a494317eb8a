// Lists the settings of a room that are on or off, as crates/chat/src/rooms/switch.rs does.

import { LIMITS } from "../../generated.js";
import { Role } from "../../protocol/codes.js";

/**
 * @typedef {object} Switch
 * @property {"private" | "sharedHistory" | "moderated" | "openTopic" | "openMentions" | "archived"} key
 * @property {number} role This is the lowest role that may set it.
 * @property {string} label
 * @property {string} about
 * @property {[question: string, details: string, label: string]} [beforeOn]
 * @property {[question: string, details: string, label: string]} [beforeOff]
 */

const HIDES_HISTORY =
  "People who join later can never read the messages so far, even if you undo this.";

/** @type {Switch[]} */
export const ROOM_SWITCHES = [
  {
    key: "private",
    role: Role.OWNER,
    label: "Private",
    about: "Only invited people can find and join the room.",
    beforeOn: [
      "Make this room private?",
      `Its members stay, but invitations of whole clusters end. ${HIDES_HISTORY}`,
      "Make private",
    ],
    beforeOff: [
      "Make this room public?",
      "Everybody can then see its topic and members, join it, and read all that is written " +
        "from now on. Earlier messages stay hidden from them.",
      "Make public",
    ],
  },
  {
    key: "sharedHistory",
    role: Role.OWNER,
    label: "History for new members",
    about: "They can read what was written since this was turned on.",
    beforeOn: [
      "Share the history?",
      "People who join later can read all that is written from now on. Earlier messages stay hidden.",
      "Share",
    ],
    beforeOff: ["Hide the history?", HIDES_HISTORY, "Hide"],
  },
  {
    key: "moderated",
    role: Role.OWNER,
    label: "Moderated",
    about: "Only owners, moderators and members whom they allow can write.",
  },
  {
    key: "openTopic",
    role: Role.MODERATOR,
    label: "Topic and pins for all",
    about: "Every member can set the topic and pin messages.",
  },
  {
    key: "openMentions",
    role: Role.OWNER,
    label: "@all for all",
    about: `Otherwise only moderators can notify more than ${LIMITS.smallRoom} members at once.`,
  },
  {
    key: "archived",
    role: Role.OWNER,
    label: "Archived",
    about: "Members can still read and search, but nobody can write or join.",
    beforeOn: [
      "Archive this room?",
      "Nobody can write in it or join it, and webhooks cannot post to it, until an owner undoes this.",
      "Archive",
    ],
  },
];
