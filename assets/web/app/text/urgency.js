// The marker with which an urgent text begins, as in crates/chat/src/push/urgent.rs.

export const URGENT = "[!urgent] ";

/** `marker` and its `word`, such as `URGENT`, are empty for a plain text. @param {string} text */
export function splitUrgency(text) {
  const [marker = "", word = ""] = /^\[!(urgent|drill)\] /.exec(text) ?? [];
  return { marker, word: word.toUpperCase(), rest: text.slice(marker.length) };
}

/** Whether a text only names its recipients, like the line before a webhook's alert. @param {string} text */
export const isMentionLine = (text) => !/(?:^|\s)[^@\s]/.test(splitUrgency(text).rest);

/** The part of a text with which a quote of it begins. @param {string} text */
export function withoutMentionLine(text) {
  const [first] = text.split("\n", 1);
  return (isMentionLine(first) && text.slice(first.length).trimStart()) || text;
}

/** Matches the command or marker of a draft that will ring. */
export const URGENT_DRAFT = /^(?:\/[Uu]rgent(?:\s+|$)|\n*\[!urgent\] )/;

/** @param {{text: string, isEdit: boolean, isLiteral?: boolean}} draft */
export const isUrgentDraft = ({ text, isEdit, isLiteral }) =>
  !isEdit && !isLiteral && URGENT_DRAFT.test(text);
