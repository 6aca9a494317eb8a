// Reads what is typed into the search, with the words and conditions of `rustchat search`.

/** @type {Record<string, number>} */
const UNIT_MS = { m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/**
 * @param {string} text A date, or a time before now such as `2h`.
 * @param {number} nowMs
 */
function timeOf(text, nowMs) {
  const ago = /^(\d{1,6})([mhdw])$/.exec(text);
  const date = /^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00` : text;
  const ms = ago
    ? nowMs - Number(ago[1]) * UNIT_MS[ago[2]]
    : /^\d{4}-/.test(date)
      ? Date.parse(date)
      : NaN;
  if (Number.isNaN(ms))
    throw new Error(`“${text}” is not a time: write it like 2h, 3d or 2026-12-24`);
  return BigInt(Math.max(ms, 1));
}

/**
 * @param {string} typed
 * @param {number} nowMs
 */
export function parseSearch(typed, nowMs) {
  const search = {
    words: /** @type {string[]} */ ([]),
    author: "",
    place: "",
    afterMs: 0n,
    beforeMs: 0n,
  };
  for (const [word, phrase] of typed.matchAll(/"([^"]*)"?|\S+/g)) {
    const [, condition, value] = /^(from|in|after|before):(.+)$/.exec(word) ?? [];
    if (condition === "from") search.author = value.replace(/^@/, "");
    else if (condition === "in") search.place = value.replace(/^@/, "");
    else if (condition === "after") search.afterMs = timeOf(value, nowMs);
    else if (condition === "before") search.beforeMs = timeOf(value, nowMs);
    else if (phrase !== "") search.words.push(phrase ?? word);
  }
  return search;
}
