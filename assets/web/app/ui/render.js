// Draws the content of an element again only if it has changed, so that selections and focus stay.
//
// A view sees nothing but its props: a lint forbids it the variables around it, and props are plain
// data. So the comparison of the props covers all that the view shows.

import { fill } from "./dom.js";

/** @import { Child } from "./dom.js" */

/** Stands for any function in a snapshot. */
const LISTENER = Symbol("listener");

/** @type {WeakMap<HTMLElement, {snapshot: unknown, props: any}>} */
const drawn = new WeakMap();
let isDrawing = false;

/**
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
const isContainer = (value) =>
  Array.isArray(value) || (value instanceof Object && value.constructor === Object);

/**
 * Copies props, and replaces their functions.
 * @param {unknown} value
 * @param {(path: string[]) => unknown} replace
 * @param {string[]} path
 * @returns {any}
 */
function copy(value, replace, path = []) {
  if (typeof value === "function") return replace(path);
  if (typeof value !== "object" || value === null || value instanceof Node) return value;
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
  return (
    keys.length === Object.keys(snapshot).length &&
    keys.every((key) => key in snapshot && matches(snapshot[key], value[key]))
  );
}

/**
 * Each element has one view.
 * @template {object} Props
 * @param {HTMLElement} element
 * @param {Props} props Primitives, arrays and literal objects; nodes that draw themselves; and
 *   listeners. The view's elements always call the listeners of the latest props.
 * @param {(props: Props) => Child[]} view
 */
export function render(element, props, view) {
  const last = drawn.get(element);
  if (last && matches(last.snapshot, props)) {
    last.props = props;
    return;
  }
  const current = { snapshot: copy(props, () => LISTENER), props };
  const given = copy(props, (path) => (/** @type {unknown[]} */ ...values) => {
    if (isDrawing) throw new TypeError(`a view calls ${path.join(".")}: pass its result instead`);
    return path.reduce((/** @type {any} */ part, key) => part[key], current.props)(...values);
  });
  let children;
  isDrawing = true;
  try {
    children = view(given);
  } finally {
    isDrawing = false;
  }
  drawn.set(element, current);
  fill(element, ...children);
}
