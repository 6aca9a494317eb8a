// Reads a time as people type it. Cases: tests/shared/search.json.

export const DAY_MS = 86_400_000;
/** @type {[RegExp, number][]} */
const UNITS = [
  [/^(y|years?)$/, 365 * DAY_MS],
  [/^(w|weeks?)$/, 7 * DAY_MS],
  [/^(d|days?)$/, DAY_MS],
  [/^(h|hours?)$/, 3_600_000],
  [/^(m|min|minutes?)$/, 60_000],
  [/^(s|sec|seconds?)$/, 1000],
  [/^(ms|milliseconds?)$/, 1],
];
const DURATION = /^([\d.]+[a-y]+)+$/;
const DATE = /^(\d{4}|\+00\d{4})(-?)(\d\d)\2(\d\d)(?:T(.+))?$/i;
const CLOCK = /^([01]\d|2[0-3])(?:(:?)([0-5]\d)(?:\2([0-5]\d|60)(?:[.,](\d{1,9}))?)?)?$/;
const OFFSET = /Z$|([+-])([01]\d|2[0-5])(?:(:?)([0-5]\d)(?:\3([0-5]\d))?)?$/i;
/** RFC 9557 lets the name of a zone follow. It has no effect. */
const ZONE_NAME = /\[[a-z._][\w.+-]*(\/[a-z._][\w.+-]*)*\]$/i;

/** Returns NaN for a text that is no duration. @param {string} text Such as `1h30m`. */
export function durationMs(text) {
  if (!DURATION.test(text)) return NaN;
  let ms = 0;
  for (const [, number, unit] of text.matchAll(/([\d.]+)([a-z]*)/g)) {
    const unitMs = UNITS.find(([names]) => names.test(unit))?.[1] ?? NaN;
    ms += Number(number) * unitMs;
  }
  return ms < 2 ** 64 ? Math.floor(ms) : NaN;
}

/**
 * @param {string} text
 * @returns {[hours: number, minutes: number, seconds: number, ms: number]}
 */
function clockOf(text) {
  const [, hours, , minutes = 0, seconds = 0, fraction = ""] =
    CLOCK.exec(text.replace(OFFSET, "")) ?? [];
  const ms = fraction.padEnd(3, "0").slice(0, 3);
  return [Number(hours), Number(minutes), Math.min(Number(seconds), 59), Number(ms)];
}

/** @param {string[]} match Of `DATE`. */
function dateMs([, year, , month, day, time = "00"]) {
  const date = /** @type {const} */ ([Number(year), Number(month) - 1, Number(day)]);
  // `Date` would take 30 February for a day in March.
  const real = new Date(Date.UTC(...date));
  if (real.getUTCFullYear() !== date[0] || real.getUTCMonth() !== date[1]) return NaN;
  const [offset, sign, hours = 0, , minutes = 0, seconds = 0] = OFFSET.exec(time) ?? [];
  if (!offset) return new Date(...date, ...clockOf(time)).getTime();
  const offsetMs = (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000;
  return Date.UTC(...date, ...clockOf(time)) + (sign === "-" ? offsetMs : -offsetMs);
}

/**
 * Unix time in milliseconds, or NaN.
 * @param {string} typed `2h` (ago), `14:30` (the last one), a local date or RFC 3339.
 * @param {number} nowMs
 */
export function pointInTime(typed, nowMs) {
  if (DURATION.test(typed)) return Math.max(nowMs - durationMs(typed), 0);
  const text = typed.replace(ZONE_NAME, "");
  const date = DATE.exec(text);
  if (date) return dateMs(date);
  if (!/^T?\d\d?:/i.test(text) || /Z$/i.test(text)) return NaN;
  const clock = clockOf(text.replace(/^\d:/, "0$&").replace(/^T/i, ""));
  const now = new Date(nowMs);
  const [today, yesterday] = [now.getDate(), now.getDate() - 1].map((day) =>
    new Date(now.getFullYear(), now.getMonth(), day, ...clock).getTime(),
  );
  return today <= nowMs ? today : yesterday;
}

/**
 * The end of a period in Unix milliseconds, or NaN.
 * @param {string} typed `8h` (from now), `17:00` (the next one), a local date or RFC 3339.
 * @param {number} nowMs
 */
export function endOfPeriod(typed, nowMs) {
  if (DURATION.test(typed)) return nowMs + durationMs(typed);
  const time = new Date(pointInTime(typed, nowMs));
  return DATE.test(typed.replace(ZONE_NAME, ""))
    ? time.getTime()
    : time.setDate(time.getDate() + 1);
}
