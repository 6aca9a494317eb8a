// The kinds of arguments, and how each is read. Cases: tests/shared/commands.json.

/**
 * A "name" is a user or a conversation. An "other-room" stands in place of the open one, and needs
 * its `#`. A "reason" does not begin like a name, which would be a misplaced argument.
 * @typedef {"name" | "user" | "users" | "room" | "other-room" | "command" | "choice" | "text"
 *   | "reason" | "word" | "number" | "team"} Kind
 */
/** @typedef {{label: string, kind: Kind, isRequired?: boolean}} Parameter */

/** The first word, and what follows it. @param {string} text */
export function firstWord(text) {
  const [word] = text.split(/\s/, 1);
  return [word, text.slice(word.length).trim()];
}

/** @param {Parameter} parameter */
export const choicesOf = ({ label }) => label.split("|");

/**
 * Splits a text into this argument, which is empty if the text begins with none, and the rest.
 * @param {Parameter} parameter
 * @param {string} text
 */
export function split(parameter, text) {
  const [word, rest] = firstWord(text);
  const absent = ["", text];
  switch (parameter.kind) {
    case "other-room":
      return word.startsWith("#") ? [word, rest] : absent;
    case "number":
      return /^\d+$/.test(word) ? [word, rest] : absent;
    case "choice":
      return choicesOf(parameter).includes(word.toLowerCase())
        ? [word.toLowerCase(), rest]
        : absent;
    case "users": {
      const [names] = text.split(" #", 1);
      return [names.trim(), text.slice(names.length).trim()];
    }
    case "reason":
      return /^[#@]/.test(word) ? absent : [text, ""];
    case "text":
      return [text, ""];
    default:
      return [word, rest];
  }
}

/**
 * The parameter of a word that is being typed after the arguments in `text`.
 * @param {Parameter[]} parameters
 * @param {string} text
 * @param {string} word
 */
export function parameterAfter(parameters, text, word) {
  return parameters.find((parameter) => {
    const { kind } = parameter;
    const [argument, rest] = split(parameter, text);
    const isReached = !text || (["users", "text", "reason"].includes(kind) && argument === text);
    text = rest;
    if (!isReached) return false;
    if (kind === "choice") return choicesOf(parameter).some((one) => one.startsWith(word));
    return word.startsWith("#") ? kind !== "users" : kind !== "other-room";
  });
}
