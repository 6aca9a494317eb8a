// Changes of a room in words. proto/types.proto lists the notes.

/** @type {Record<string, string | undefined>} */
const SETTINGS = {
  "mention-all on": "allowed every member to use @all",
  "mention-all off": "limited @all to moderators",
  "private on": "made the room private",
  "private off": "made the room public",
  "moderated on": "allowed only moderators to write",
  "moderated off": "allowed everybody to write",
  "shared-history on": "let new members read the history from here on",
  "shared-history off": "hid earlier messages from new members",
  "default on": "made this a default room for new users",
  "default off": "stopped adding new users to this room",
  "archived on": "archived the room",
  "archived off": "reopened the room",
  "deleted on": "deleted the room",
};

/** @param {string} line */
function action(line) {
  const [word, ...others] = line.split(" ");
  const [name, value] = others;
  const rest = others.join(" ");
  switch (word) {
    case "created":
      return "created the room";
    case "role":
      return `made ${name} ${value === "owner" ? "an" : "a"} ${value}`;
    case "voice":
      return value === "on" ? `gave voice to ${name}` : `took voice from ${name}`;
    case "topic":
      return rest ? `set the topic: ${rest}` : "removed the topic";
    case "renamed":
      return `renamed the room to #${rest}`;
    case "set":
      return SETTINGS[rest] ?? `turned ${name} ${value}`;
    case "pinned":
    case "unpinned":
      return `${word} a message`;
    default:
      return line;
  }
}

/**
 * What follows the name of the note's sender.
 * @param {string} note
 */
export function noteInWords(note) {
  const [line, reason] = note.split("\n");
  return reason ? `${action(line)} (${reason})` : action(line);
}
