// Finds code in a text, as crates/chat/src/text/markup.rs does: blocks between fences, and spans between
// backticks.

/** @typedef {{start: number, end: number}} Span Offsets in a text; the end is not part of it. */
/** @typedef {{whole: Span, content: Span, info?: string}} Code Only a block has `info`. */

/**
 * The lines of a text, without their line feeds.
 * @param {string} text
 */
export function lines(text) {
  let next = 0;
  return text.split("\n").map((line) => {
    const start = next;
    next += line.length + 1;
    return { start, line };
  });
}

/**
 * The text after the backticks, if the line can begin a block.
 * @param {string} line
 */
function fenceInfo(line) {
  const info = line.trim().replace(/^`{3,}/, "");
  return line.trim().startsWith("```") && !info.includes("`") ? info.trimStart() : undefined;
}

/**
 * Both ends of a span have the same number of backticks.
 * @param {string} line
 * @param {number} offset
 */
function spans(line, offset) {
  const ticks = Array.from(line.matchAll(/`+/g), (run) => ({
    at: run.index,
    length: run[0].length,
  }));
  /** @type {Code[]} */
  const found = [];
  for (let index = 0; index < ticks.length; index++) {
    const { at, length } = ticks[index];
    let close = index + 1;
    while (close < ticks.length && ticks[close].length !== length) close++;
    if (close === ticks.length) continue;
    index = close;
    const end = ticks[close].at;
    if (!line.slice(at + length, end).trim()) continue;
    found.push({
      whole: { start: offset + at, end: offset + end + length },
      content: { start: offset + at + length, end: offset + end },
    });
  }
  return found;
}

/**
 * A fence that is never closed is ordinary text, and a span ends in its line.
 * @param {string} text
 */
export function findCode(text) {
  /** @type {Code[]} */
  const found = [];
  if (!text.includes("`")) return found;
  const all = lines(text);
  const lastEnd = all.findLastIndex(({ line }) => fenceInfo(line) === "");
  for (let index = 0; index < all.length; index++) {
    const { start, line } = all[index];
    const info = index < lastEnd ? fenceInfo(line) : undefined;
    if (info === undefined) {
      found.push(...spans(line, start));
      continue;
    }
    do index++;
    while (fenceInfo(all[index].line) !== "");
    const last = all[index];
    const whole = { start, end: last.start + last.line.length };
    found.push({ whole, content: { start: start + line.length + 1, end: last.start }, info });
  }
  return found;
}

/** Whether a text that is still being written ends in an open span or block. @param {string} text */
export function endsInCode(text) {
  const last = findCode(text + "\n```").at(-1)?.whole.end ?? 0;
  return last > text.length || text.includes("`", Math.max(last, text.lastIndexOf("\n") + 1));
}
