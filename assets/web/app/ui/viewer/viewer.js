// Shows a file on the whole screen. Its content decides whether it is a picture or a text.

import { imageType, loadImage } from "../../files/images.js";
import { HEAD_BYTES, VIEWED_BYTES, isText } from "../../files/log.js";
import { explain } from "../../protocol/codes.js";
import { sizeInWords } from "../../text/file-line.js";
import { printable } from "../../text/printable.js";
import { openDialog } from "../dialogs/dialog.js";
import { fill, h } from "../dom.js";
import { iconButton } from "../icons.js";
import { render } from "../render.js";
import { save } from "../save.js";
import { restFocus } from "../typing.js";
import { button, foreign } from "../widgets.js";
import { LogView } from "./log-view.js";
import { PictureView } from "./picture-view.js";

/** @import { Transfer } from "../../files/transfer.js" */
/** @import { Bytes } from "../../protocol/bytes.js" */
/**
 * @typedef {object} ViewedFile
 * @property {string} name
 * @property {(transfer: Transfer) => Promise<Bytes>} load
 * @property {number} [size] Is needed if `load` may return only the beginning.
 * @property {boolean} [isPicture] Is a guess, until the content has arrived.
 * @property {AbortSignal} [signal] Closes the viewer when the file is gone.
 * @property {() => void} [save] Fetches and saves the whole file without the viewer.
 * @property {() => ViewedFile[]} [gallery] Returns the pictures among which this one stands.
 */

const PROGRESS_MS = 250;
const NOT_SHOWN = "this file is neither a text nor a picture: save it to open it in another app";

class Viewer {
  #content = h("div", { class: "shown", tabindex: -1, autofocus: true });
  #zoom = h("div");
  #steps = h("div");
  #foot = h("div", { class: "foot" }, this.#steps, this.#zoom);
  #dialog = openDialog("", [this.#content, this.#foot], "viewer");
  #file;
  /** Ends all work for the file that is shown. */
  #left = new AbortController();
  /** @type {Bytes | undefined} */
  #wholeFile;
  /** @type {LogView | PictureView | undefined} */
  #view;

  /** @param {ViewedFile} file */
  constructor(file) {
    this.#file = file;
    const { element, heading, follow } = this.#dialog;
    heading.after(iconButton("download", "Save", () => this.#save()));
    element.addEventListener("keydown", (event) => this.#onKey(event));
    element.addEventListener("close", () => this.#left.abort());
    follow(() => this.#drawSteps());
    void this.#show(file);
  }

  /** @param {ViewedFile} file */
  async #show(file) {
    this.#left.abort();
    this.#left = new AbortController();
    const { signal } = this.#left;
    this.#file = file;
    this.#wholeFile = undefined;
    file.signal?.addEventListener("abort", this.#dialog.close, { signal });
    this.#dialog.element.setAttribute("aria-label", printable(file.name));
    fill(this.#dialog.heading, foreign(file.name));
    const state = h("div", { class: "empty" });
    const log = file.isPicture ? undefined : new LogView(signal);
    this.#setView(log, state);
    try {
      const { bytes, isCut } = await this.#load(state, signal);
      if (imageType(bytes)) return await this.#showPicture(bytes, isCut, signal);
      const view = log ?? new LogView(signal);
      if (!log) this.#setView(view, state);
      await view.show(bytes, isCut);
      if (state.contains(document.activeElement)) this.#content.focus();
      state.remove();
    } catch (error) {
      if (signal.aborted) return;
      const offer = button("Save", () => this.#save(), { class: "button primary" });
      fill(state, h("p", { role: "alert" }, foreign(explain(error))), offer);
      this.#setView(undefined, state);
    }
  }

  /**
   * Stops as soon as the beginning of the file proves that it cannot be shown.
   * @param {HTMLElement} state Gets the progress.
   * @param {AbortSignal} signal
   */
  async #load(state, signal) {
    const bar = h("progress", { "aria-label": "Loaded" });
    const words = h("p", {}, "Loading…");
    fill(state, bar, words, button("Cancel", this.#dialog.close));
    let drawnAt = 0;
    let isChecked = false;
    const check = async (/** @type {Bytes} */ beginning) => {
      if (isChecked) return;
      isChecked = true;
      if (!imageType(beginning) && !(await isText(beginning, signal))) throw new Error(NOT_SHOWN);
    };
    const bytes = await this.#file.load({
      signal,
      limit: VIEWED_BYTES,
      onDelay: (why) => fill(words, foreign(`${explain(why)} Trying again…`)),
      async onProgress(received, total, beginning) {
        if (beginning.length >= HEAD_BYTES) await check(beginning);
        if (received < total && performance.now() < drawnAt + PROGRESS_MS) return;
        drawnAt = performance.now();
        bar.value = received / total;
        fill(words, `${sizeInWords(received)} of ${sizeInWords(total)}`);
      },
    });
    signal.throwIfAborted();
    const isCut = bytes.length < (this.#file.size ?? 0);
    if (!isCut) this.#wholeFile = bytes;
    await check(bytes);
    signal.throwIfAborted();
    return { bytes, isCut };
  }

  /**
   * @param {Bytes} bytes
   * @param {boolean} isCut
   * @param {AbortSignal} signal
   */
  async #showPicture(bytes, isCut, signal) {
    const image = !isCut && (await loadImage(bytes));
    if (!image) throw new Error("this picture is too large or damaged: save it to try another app");
    const release = () => URL.revokeObjectURL(image.src);
    if (signal.aborted) return release();
    signal.addEventListener("abort", release);
    image.alt = printable(this.#file.name);
    this.#setView(new PictureView(image, (step) => this.#step(step), signal));
  }

  /**
   * @param {LogView | PictureView | undefined} view
   * @param {HTMLElement} [state]
   */
  #setView(view, state) {
    this.#view = view;
    if (this.#zoom.contains(document.activeElement)) this.#content.focus();
    fill(this.#content, view?.element, state);
    fill(this.#zoom, ...(view instanceof PictureView ? view.buttons : []));
    this.#drawSteps();
    restFocus();
  }

  #drawSteps() {
    const all = this.#file.gallery?.() ?? [];
    const step = (/** @type {number} */ by) => this.#step(by);
    const props = { at: all.indexOf(this.#file), count: all.length, step };
    render(this.#steps, props, ({ at, count, step }) => {
      if (at < 0 || count < 2) return [];
      return [
        iconButton("back", "Previous picture", () => step(-1)),
        h("small", { role: "status" }, `${at + 1} of ${count}`),
        iconButton("next", "Next picture", () => step(1)),
      ];
    });
  }

  /** @param {number} step */
  #step(step) {
    const all = this.#file.gallery?.() ?? [];
    const at = all.indexOf(this.#file);
    if (at >= 0 && all.length > 1) void this.#show(all[(at + step + all.length) % all.length]);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.altKey) return;
    if (this.#view?.onKey(event)) return event.preventDefault();
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step && !(this.#view instanceof LogView)) this.#step(step);
  }

  #save() {
    const file = this.#file;
    if (this.#wholeFile) return save(file.name, this.#wholeFile);
    // The message's card shows the progress.
    this.#dialog.close();
    file.save?.();
  }
}

/** @param {ViewedFile} file */
export function showFile(file) {
  if (!file.signal?.aborted) new Viewer(file);
}
