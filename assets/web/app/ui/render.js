// Draws the content of an element again only if it has changed, so that selections and focus stay.
//
// A view sees nothing but its props: a lint forbids it the variables around it, and props are plain
// data. So the comparison of the props covers all that the view shows.

import { fill } from "./dom.js";
import { runIfChanged } from "./props.js";

/** @import { Child } from "./dom.js" */

/**
 * Each element has one view.
 * @template {object} Props
 * @param {HTMLElement} element
 * @param {Props} props Primitives, arrays and literal objects; nodes that draw themselves; and
 *   listeners. The view's elements always call the listeners of the latest props.
 * @param {(props: Props) => Child[]} view
 */
export function render(element, props, view) {
  const children = runIfChanged(element, props, view);
  if (children) fill(element, ...children);
}
