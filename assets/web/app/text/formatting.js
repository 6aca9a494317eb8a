// Puts the marks for bold, italic or code around a selection, or takes them away.

const FENCE = "```";

/**
 * Returns a replacement, and the part of its text to select.
 * @param {string} whole
 * @param {number} start
 * @param {number} end
 * @param {string} mark
 */
export function toggleMark(whole, start, end, mark) {
  const isBlock = mark === "`" && /[\n`]/.test(whole.slice(start, end).trim());
  // A mark beside a blank has no effect, but a block keeps its indentation.
  while (!isBlock && start < end && /\s/.test(whole[start])) start++;
  while (start < end && /\s/.test(whole[end - 1])) end--;
  const inner = whole.slice(start, end);
  let [open, close] = isBlock ? [`${FENCE}\n`, `\n${FENCE}`] : [mark, mark];
  const selected = (/** @type {string} */ text) => ({ start, end, text, from: 0, to: text.length });
  // The underscores within a name are no marks.
  const isInName = mark === "_" && /[a-z\d]/i.test(whole.charAt(end + 1));
  const isClosed = whole.startsWith(close, end) && !isInName;
  if (isClosed && whole.endsWith(open, start))
    return { ...selected(inner), start: start - open.length, end: end + close.length };
  // The same key ends the style that it has begun.
  if (isClosed && !inner)
    return { ...selected(close), end: end + close.length, from: close.length };

  const lines = inner.split("\n").filter((line) => line.trim());
  /** @param {string} line */
  const isMarked = (line) => {
    const pieces = line.trim().split(mark);
    return pieces.length === 3 && !pieces[0] && !pieces[2];
  };
  if (inner && lines.every(isMarked)) return selected(inner.replaceAll(mark, ""));
  // Emphasis ends with its line.
  if (!isBlock && lines.length > 1)
    return selected(inner.replace(/\S(.*\S)?/g, `${mark}$&${mark}`));
  if (isBlock && start > 0 && whole[start - 1] !== "\n") open = `\n${open}`;
  if (isBlock && end < whole.length && whole[end] !== "\n") close += "\n";
  return {
    start,
    end,
    text: open + inner + close,
    from: open.length,
    to: open.length + inner.length,
  };
}
