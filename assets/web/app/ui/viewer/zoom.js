// The scale and the position of a picture in its frame. Points count from the frame's centre.

/** @typedef {{x: number, y: number}} Point */

/** A small picture fills the frame only up to this scale, since it blurs. */
const LARGEST_FIT = 2;
const LARGEST = 8;

/** @type {(value: number, least: number, most: number) => number} */
const clamp = (value, least, most) => Math.min(Math.max(value, least), most);

export class Zoom {
  x = 0;
  y = 0;
  scale = 1;
  /** The scale at which the whole picture is seen. */
  fit = 1;
  #picture;
  #frame;

  /** @param {Point} picture Its size. */
  constructor(picture) {
    this.#picture = this.#frame = picture;
  }

  get isZoomed() {
    return this.scale > 1.001 * this.fit;
  }

  /** @param {Point} frame Its size. */
  resize(frame) {
    const factor = this.isZoomed ? 1 : 0;
    this.#frame = frame;
    this.fit = Math.min(frame.x / this.#picture.x, frame.y / this.#picture.y, LARGEST_FIT) || 1;
    this.change(factor);
  }

  /**
   * Scales, and moves the picture's point at `from` to `to`, as far as its edges allow.
   * @param {number} factor With 0, the picture fits again.
   */
  change(factor, from = { x: 0, y: 0 }, to = from) {
    const scale = clamp(this.scale * factor, this.fit, LARGEST);
    for (const axis of /** @type {const} */ (["x", "y"])) {
      const slack = Math.max(this.#picture[axis] * scale - this.#frame[axis], 0) / 2;
      const offset = to[axis] + ((this[axis] - from[axis]) * scale) / this.scale;
      this[axis] = clamp(offset, -slack, slack);
    }
    this.scale = scale;
  }
}
