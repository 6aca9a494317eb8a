// The file of a message: a card to save it, and the picture if it is one. Nothing is requested
// before it comes into view.

import { loadImage } from "../files/images.js";
import { describe, download } from "../files/transfer.js";
import { explain } from "../protocol/codes.js";
import { sizeInWords } from "../text/file-line.js";
import { printable } from "../text/printable.js";
import { openDialog } from "./dialogs/dialog.js";
import { h } from "./dom.js";
import { icon } from "./icons.js";
import { save } from "./save.js";
import { button, foreign } from "./widgets.js";

/** @import { FileInfo, MessageId } from "../generated.js" */
/** @import { Reader } from "../client/client.js" */
/** @import { Chat } from "../model/chat.js" */
/** @import { Bytes } from "../protocol/bytes.js" */

/** Larger images are fetched only on request. */
const INLINE_BYTES = 10 << 20;

export class Attachment {
  /** False while it is unknown whether a picture will need room. */
  hasItsHeight = false;
  #chat;
  #message;
  #name = h("span", { class: "name" });
  #state = h("small");
  #card;
  #removed = new AbortController();
  /** @type {Reader} */
  #reader = {
    signal: this.#removed.signal,
    onDelay: (why) => {
      this.#state.textContent = `${printable(explain(why))} Trying again…`;
      this.#settle();
    },
  };
  #isRequested = false;
  /** @type {Bytes | undefined} */
  #imageBytes;
  #isBusy = false;
  /** Further clicks while the file is awaited must not save further copies. */
  #isSaving = false;

  /**
   * @param {Chat} chat
   * @param {MessageId} message
   * @param {{name: string, size: string}} line
   */
  constructor(chat, message, line) {
    this.#chat = chat;
    this.#message = message;
    this.#name.append(foreign(line.name));
    this.#state.textContent = line.size;
    const click = () => this.#run("save");
    this.#card = h(
      "button",
      { type: "button", class: "file", name: "file", title: "Save", click },
      icon("file"),
      this.#name,
      this.#state,
    );
    this.element = h("div", { class: "attachment" }, this.#card);
  }

  onInView() {
    if (!this.#isRequested) void this.#run("show");
  }

  #settle() {
    this.hasItsHeight = true;
    this.#chat.onChange();
  }

  dispose() {
    this.#removed.abort();
    for (const { src } of this.element.querySelectorAll("img")) URL.revokeObjectURL(src);
  }

  /** @param {"show" | "save"} purpose */
  async #run(purpose) {
    this.#isRequested = true;
    if (this.#isBusy || this.#isSaving) return;
    this.#isSaving = purpose === "save";
    try {
      const info = await describe(this.#chat.client, this.#message, this.#reader).finally(() =>
        this.#settle(),
      );
      if (!info) {
        this.#card.disabled = true;
        throw new Error("the servers do not have this file");
      }
      // The line in the text can be edited, the description cannot.
      this.#name.replaceChildren(foreign(info.name));
      this.#state.textContent = sizeInWords(info.size);
      if (purpose === "save") save(info.name, this.#imageBytes ?? (await this.#download(info)));
      else if (info.width > 0 && info.size <= INLINE_BYTES) await this.#showImage(info);
    } catch (error) {
      this.#state.textContent = printable(explain(error));
    }
    if (purpose === "save") this.#isSaving = false;
  }

  /** @param {FileInfo} info */
  async #download(info) {
    const size = sizeInWords(info.size);
    const onProgress = (/** @type {number} */ done) => {
      this.#state.textContent = done < 1 ? `${Math.floor(100 * done)} % of ${size}` : size;
    };
    this.#isBusy = true;
    try {
      return await download(
        this.#chat.client,
        { message: this.#message, info },
        this.#reader,
        onProgress,
      );
    } finally {
      this.#isBusy = false;
    }
  }

  /** @param {FileInfo} info */
  async #showImage(info) {
    // The frame has its final size at once, so that no message moves when the picture arrives.
    const frame = h("button", {
      type: "button",
      class: "picture",
      name: "picture",
      title: "Enlarge",
      disabled: true,
    });
    frame.style.setProperty("--width", String(info.width));
    frame.style.setProperty("--height", String(info.height || 1));
    this.element.prepend(frame);
    try {
      const bytes = await this.#download(info);
      const image = await loadImage(bytes);
      if (!image) return;
      this.#imageBytes = bytes;
      image.alt = printable(info.name);
      frame.append(image);
      frame.disabled = false;
      frame.addEventListener("click", () => this.#enlarge(image, () => save(info.name, bytes)));
    } finally {
      if (frame.disabled) frame.remove();
      if (this.#removed.signal.aborted) this.dispose();
    }
  }

  /**
   * @param {HTMLImageElement} image
   * @param {() => void} onSave
   */
  #enlarge({ src, alt }, onSave) {
    const { close } = openDialog(alt, [h("img", { src, alt }), button("Save", onSave)], "viewer");
    this.#removed.signal.addEventListener("abort", close);
  }
}
