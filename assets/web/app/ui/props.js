// Decides whether a view must be drawn again. This half of render.js needs no document.

/** Stands for any function in a snapshot. */
const LISTENER = Symbol("listener");

let runningViews = 0;

/**
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
const isContainer = (value) =>
  Array.isArray(value) ||
  value instanceof Uint8Array ||
  (value instanceof Object && Object.getPrototypeOf(value) === Object.prototype);

/**
 * Copies props, and replaces their functions.
 * @param {unknown} value
 * @param {(path: string[]) => unknown} replace
 * @param {string[]} path
 * @returns {any}
 */
function copy(value, replace, path = []) {
  if (typeof value === "function") return replace(path);
  if (typeof value !== "object" || value === null || "nodeType" in value) return value;
  if (value instanceof Uint8Array) return value.slice();
  if (!isContainer(value)) throw new TypeError(`the prop ${path.join(".")} is not plain data`);
  const entries = Object.entries(value).map(([key, one]) => [
    key,
    copy(one, replace, [...path, key]),
  ]);
  return Array.isArray(value) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
}

/**
 * @param {unknown} snapshot
 * @param {unknown} value
 * @returns {boolean}
 */
function matches(snapshot, value) {
  if (typeof value === "function") return snapshot === LISTENER;
  if (!isContainer(snapshot) || !isContainer(value)) return Object.is(snapshot, value);
  const keys = Object.keys(value);
  const oldKeys = Object.keys(snapshot);
  return (
    Array.isArray(snapshot) === Array.isArray(value) &&
    keys.length === oldKeys.length &&
    keys.every((key, index) => key === oldKeys[index] && matches(snapshot[key], value[key]))
  );
}

/** @type {WeakMap<object, {snapshot: unknown, props: any, zone: number}>} */
const drawn = new WeakMap();

/**
 * Runs the view, unless it has run for this owner with equal props.
 * @template Props, Result
 * @param {object} owner
 * @param {Props} props
 * @param {(props: Props) => Result} view
 */
export function runIfChanged(owner, props, view) {
  const last = drawn.get(owner);
  // Any view may show a time, and a phone changes its zone.
  const zone = new Date().getTimezoneOffset();
  if (last?.zone === zone && matches(last.snapshot, props)) {
    last.props = props;
    return undefined;
  }
  const current = { snapshot: copy(props, () => LISTENER), props, zone };
  const given = copy(props, (path) => (/** @type {unknown[]} */ ...values) => {
    if (runningViews > 0)
      throw new TypeError(`a view calls ${path.join(".")}: pass its result instead`);
    return path.reduce((/** @type {any} */ part, key) => part[key], current.props)(...values);
  });
  runningViews++;
  try {
    const result = view(given);
    drawn.set(owner, current);
    return result;
  } finally {
    runningViews--;
  }
}
