// The file of a message: a card to save it, and the picture if it is one. Nothing is requested
// before it comes into view.

import { loadImage } from "../files/images.js";
import { describe, download, save } from "../files/transfer.js";
import { explain } from "../protocol/codes.js";
import { sizeInWords } from "../text/file-line.js";
import { printable } from "../text/printable.js";
import { openDialog } from "./dialogs/dialog.js";
import { h } from "./dom.js";
import { button, foreign, icon } from "./widgets.js";

/** @import { FileInfo, MessageId } from "../generated.js" */
/** @import { Client, Reader } from "../client/client.js" */
/** @import { Bytes } from "../protocol/bytes.js" */

/** Larger images are fetched only on request. */
const INLINE_BYTES = 10 << 20;

export class Attachment {
  #client;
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
    },
  };
  #observer = new IntersectionObserver(
    (entries) => entries.some((entry) => entry.isIntersecting) && this.#run("show"),
  );
  /** @type {Bytes | undefined} */
  #imageBytes;
  #isBusy = false;
  /** Further clicks while the file is awaited must not save further copies. */
  #isSaving = false;

  /**
   * @param {Client} client
   * @param {MessageId} message
   * @param {{name: string, size: string}} line
   */
  constructor(client, message, line) {
    this.#client = client;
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
    this.#observer.observe(this.element);
  }

  dispose() {
    this.#observer.disconnect();
    this.#removed.abort();
    for (const { src } of this.element.querySelectorAll("img")) URL.revokeObjectURL(src);
  }

  /** @param {"show" | "save"} purpose */
  async #run(purpose) {
    this.#observer.disconnect();
    if (this.#isBusy || this.#isSaving) return;
    this.#isSaving = purpose === "save";
    try {
      const info = await describe(this.#client, this.#message, this.#reader);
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
        this.#client,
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
    const bytes = await this.#download(info);
    const image = await loadImage(bytes);
    if (!image) return;
    this.#imageBytes = bytes;
    image.alt = printable(info.name);
    const click = () => {
      const large = h("img", { src: image.src, alt: image.alt });
      const { close } = openDialog(
        image.alt,
        [large, button("Save", () => save(info.name, bytes))],
        "viewer",
      );
      this.#removed.signal.addEventListener("abort", close);
    };
    this.element.prepend(
      h(
        "button",
        { type: "button", class: "picture", name: "picture", title: "Enlarge", click },
        image,
      ),
    );
    if (this.#removed.signal.aborted) this.dispose();
  }
}
