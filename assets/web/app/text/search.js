// Reads what is typed into the search, with the words and conditions of `rustchat search`.

/** @type {Record<string, number>} */
const UNIT_MS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };

/**
 * @param {string} text A time before now such as `2h`, the last `14:30`, or a date.
 * @param {number} nowMs
 */
function parseTime(text, nowMs) {
  const ago = /^(\d{1,6})([smhdw])$/.exec(text);
  if (ago) return nowMs - Number(ago[1]) * UNIT_MS[ago[2]];
  const clock = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text);
  if (clock) {
    const date = new Date(nowMs);
    const today = date.setHours(Number(clock[1]), Number(clock[2]), 0, 0);
    return today > nowMs ? date.setDate(date.getDate() - 1) : today;
  }
  // Without a time, a date would be read as UTC.
  return /^\d{4}-/.test(text) ? Date.parse(text.includes("T") ? text : `${text}T00:00`) : NaN;
}

/**
 * @param {string} text
 * @param {number} nowMs
 */
function timeOf(text, nowMs) {
  const ms = parseTime(text, nowMs);
  if (Number.isNaN(ms)) {
    throw new Error(`“${text}” is not a time: write it like 2h, 14:30 or 2026-12-24`);
  }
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
