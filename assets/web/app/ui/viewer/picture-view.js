// A picture that fingers, a mouse and keys can zoom and move.

import { h } from "../dom.js";
import { iconButton } from "../icons.js";
import { button } from "../widgets.js";
import { Zoom } from "./zoom.js";

/** @import { Point } from "./zoom.js" */

const STEP = 1.5;
const TAP_FACTOR = 2.5;
const DOUBLE_TAP_MS = 400;
const TAP_PIXELS = 24;
const SWIPE_PIXELS = 60;
const KEY_PIXELS = 80;
/** A wheel doubles the scale over this distance. A touchpad reports a pinch as a wheel with Ctrl. */
const DOUBLING_PIXELS = { wheel: 300, pinch: 70 };

/** @type {(a: Point, b: Point) => number} */
const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);
/** @type {(a: Point, b: Point) => Point} */
const middle = (a, b) => ({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 });

export class PictureView {
  #image;
  #zoom;
  #onSwipe;
  #percent = button("", () => this.#toggle(), { class: "icon-button", name: "fit" });
  /** @type {Map<number, Point>} */
  #pointers = new Map();
  /** The point at which a gesture of a single pointer began. @type {Point | undefined} */
  #start;
  /** @type {{point: Point, ms: number} | undefined} */
  #lastTap;

  /**
   * @param {HTMLImageElement} image
   * @param {(step: number) => void} onSwipe
   * @param {AbortSignal} closed
   */
  constructor(image, onSwipe, closed) {
    this.#image = image;
    this.#onSwipe = onSwipe;
    this.#zoom = new Zoom({ x: image.naturalWidth, y: image.naturalHeight });
    image.draggable = false;
    const stage = h("div", { class: "stage" }, image);
    stage.addEventListener("pointerdown", (event) => this.#onDown(event));
    stage.addEventListener("pointermove", (event) => this.#onMove(event));
    stage.addEventListener("pointerup", (event) => this.#onUp(event));
    stage.addEventListener("pointercancel", ({ pointerId }) => this.#pointers.delete(pointerId));
    stage.addEventListener("wheel", (event) => this.#onWheel(event), { passive: false });
    const observer = new ResizeObserver(() => {
      this.#zoom.resize({ x: stage.clientWidth, y: stage.clientHeight });
      this.#change(1);
    });
    observer.observe(stage);
    closed.addEventListener("abort", () => observer.disconnect());
    this.element = stage;
    this.buttons = [
      iconButton("minus", "Zoom out", () => this.#change(1 / STEP)),
      this.#percent,
      iconButton("plus", "Zoom in", () => this.#change(STEP)),
    ];
  }

  /** Returns whether the key was used. A bare + or - is text. @param {KeyboardEvent} event */
  onKey({ key, ctrlKey, metaKey }) {
    const factor = { "+": STEP, "=": STEP, "-": 1 / STEP, 0: 0 }[key];
    const x = { ArrowLeft: KEY_PIXELS, ArrowRight: -KEY_PIXELS }[key] ?? 0;
    const y = { ArrowUp: KEY_PIXELS, ArrowDown: -KEY_PIXELS }[key] ?? 0;
    if ((ctrlKey || metaKey) && factor !== undefined) this.#change(factor);
    else if ((x || y) && this.#zoom.isZoomed) this.#change(1, undefined, { x, y });
    else return false;
    return true;
  }

  /** @param {Parameters<Zoom["change"]>} change */
  #change(...change) {
    this.#zoom.change(...change);
    const { x, y, scale, isZoomed } = this.#zoom;
    this.#image.style.transform = `translate(${x}px, ${y}px) scale(${scale})`;
    this.element.classList.toggle("zoomed", isZoomed);
    this.#percent.textContent = `${Math.round(100 * scale)} %`;
    this.#percent.title = isZoomed ? "Show the whole picture" : "Enlarge";
  }

  /** @param {Point} [point] */
  #toggle(point) {
    const { isZoomed, fit } = this.#zoom;
    this.#change(isZoomed ? 0 : Math.max(TAP_FACTOR, 1 / fit / devicePixelRatio), point);
  }

  /** @param {MouseEvent} event */
  #pointOf({ clientX, clientY }) {
    const { x, y, width, height } = this.element.getBoundingClientRect();
    return { x: clientX - x - width / 2, y: clientY - y - height / 2 };
  }

  /** @param {WheelEvent} event */
  #onWheel(event) {
    event.preventDefault();
    const doublings = -event.deltaY / DOUBLING_PIXELS[event.ctrlKey ? "pinch" : "wheel"];
    this.#change(Math.min(Math.max(2 ** doublings, 1 / STEP), STEP), this.#pointOf(event));
  }

  /** @param {PointerEvent} event */
  #onDown(event) {
    if (event.button !== 0) return;
    // The browser's own menu may have taken the end of the last gesture.
    if (event.isPrimary) this.#pointers.clear();
    this.element.setPointerCapture(event.pointerId);
    this.#pointers.set(event.pointerId, this.#pointOf(event));
    this.#start = this.#pointers.size === 1 ? this.#pointOf(event) : undefined;
  }

  /** @param {PointerEvent} event */
  #onMove(event) {
    const from = this.#pointers.get(event.pointerId);
    if (!from) return;
    const to = this.#pointOf(event);
    const other = [...this.#pointers.values()].find((point) => point !== from);
    this.#pointers.set(event.pointerId, to);
    if (!other) return this.#change(1, from, to);
    const factor = distance(to, other) / (distance(from, other) || 1);
    this.#change(factor, middle(from, other), middle(to, other));
  }

  /** @param {PointerEvent} event */
  #onUp(event) {
    const start = this.#start;
    if (!this.#pointers.delete(event.pointerId) || !start) return;
    const point = this.#pointOf(event);
    const last = this.#lastTap;
    this.#lastTap = undefined;
    if (distance(start, point) > TAP_PIXELS) {
      const across = start.x - point.x;
      const isSwipe = Math.abs(across) > Math.max(SWIPE_PIXELS, Math.abs(start.y - point.y));
      if (isSwipe && !this.#zoom.isZoomed) this.#onSwipe(Math.sign(across));
    } else if (
      last &&
      event.timeStamp - last.ms < DOUBLE_TAP_MS &&
      distance(last.point, point) < 2 * TAP_PIXELS
    ) {
      this.#toggle(point);
    } else {
      this.#lastTap = { point, ms: event.timeStamp };
    }
  }
}
