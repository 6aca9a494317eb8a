// The file of a message: a card to open or save it, and the picture if it is one. Nothing is
// requested before it comes into view.

import { loadImage } from "../files/images.js";
import { describe, download } from "../files/transfer.js";
import { explain } from "../protocol/codes.js";
import { sizeInWords } from "../text/file-line.js";
import { printable } from "../text/printable.js";
import { openRare } from "./dialogs/rare.js";
import { h } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { save } from "./save.js";
import { foreign } from "./widgets.js";

/** @import { FileInfo, MessageId } from "../generated.js" */
/** @import { Reader } from "../client/client.js" */
/** @import { Transfer } from "../files/transfer.js" */
/** @import { Chat } from "../model/chat.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/** @import { ViewedFile } from "./viewer/viewer.js" */

/** Larger images are fetched only on request. */
const INLINE_BYTES = 10 << 20;
const PICTURE_NAME = /\.(png|jpe?g|gif|webp)$/i;
/** These are meant for other apps, so a click saves them at once. */
export const DOCUMENT_NAME =
  /\.(pdf|docx?|xlsx?|pptx?|svg|heic|mp[34]|mov|zip|7z|tar(\.gz)?|xz|bz2|zst|tgz|bin|pcap)$/i;

/** @type {WeakMap<Element, ViewedFile>} */
const files = new WeakMap();

/** The pictures in the same list of messages. @param {Element} element */
const picturesAround = (element) =>
  [...(element.closest(".message")?.parentElement?.querySelectorAll(".attachment") ?? [])]
    .flatMap((other) => files.get(other) ?? [])
    .filter(({ isPicture }) => isPicture);

export class Attachment {
  /** False while it is unknown whether a picture will need room. */
  hasItsHeight = false;
  #chat;
  #message;
  #name = h("span", { class: "name" });
  #state = h("small");
  #card;
  #saveButton = iconButton("download", "Save", () => this.#save());
  #removed = new AbortController();
  /** Reports on the card. @type {Transfer} */
  #transfer = {
    signal: this.#removed.signal,
    onDelay: (why) => {
      this.#state.textContent = `${printable(explain(why))} Trying again…`;
      this.#settle();
    },
    onProgress: (received, total) => {
      const part = received < total ? `${Math.floor((100 * received) / total)} % of ` : "";
      this.#state.textContent = part + sizeInWords(total);
    },
  };
  /** @type {ViewedFile} */
  #file;
  /** @type {FileInfo | undefined} */
  #info;
  #isRequested = false;
  /** @type {Promise<Bytes> | undefined} */
  #imageBytes;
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
    const click = () => (DOCUMENT_NAME.test(this.#file.name) ? this.#save() : this.#open());
    this.#card = h(
      "button",
      { type: "button", class: "file", name: "file", click },
      icon("file"),
      this.#name,
      this.#state,
    );
    const row = h("div", { class: "file-row" }, this.#card, this.#saveButton);
    this.element = h("div", { class: "attachment" }, row);
    this.#file = {
      name: line.name,
      isPicture: PICTURE_NAME.test(line.name),
      signal: this.#removed.signal,
      load: (transfer) => this.#load(transfer),
      save: () => this.#save(),
      gallery: () => picturesAround(this.element),
    };
    files.set(this.element, this.#file);
  }

  onInView() {
    if (this.#isRequested) return;
    this.#isRequested = true;
    void this.#attempt(async () => {
      const info = await this.#describe(this.#transfer).finally(() => this.#settle());
      if (info.width > 0 && info.size <= INLINE_BYTES) await this.#showImage(info);
    });
  }

  #settle() {
    this.hasItsHeight = true;
    this.#chat.onChange();
  }

  dispose() {
    this.#removed.abort();
    for (const { src } of this.element.querySelectorAll("img")) URL.revokeObjectURL(src);
  }

  #open() {
    openRare((rare) => {
      rare.showFile(this.#file);
      this.#chat.onChange();
    });
  }

  async #save() {
    if (this.#isSaving) return;
    this.#isSaving = true;
    await this.#attempt(() =>
      this.#load(this.#transfer).then((bytes) => save(this.#file.name, bytes)),
    );
    this.#isSaving = false;
  }

  /** @param {() => Promise<void>} action */
  #attempt(action) {
    return action().catch((error) => (this.#state.textContent = printable(explain(error))));
  }

  /** @param {Reader} reader */
  async #describe(reader) {
    const info = (this.#info ??= await describe(this.#chat.client, this.#message, reader));
    if (!info) {
      this.#card.disabled = this.#saveButton.hidden = true;
      throw new Error("the servers do not have this file");
    }
    // The line in the text can be edited, the description cannot.
    this.#file.name = info.name;
    this.#file.size = Number(info.size);
    this.#file.isPicture ||= info.width > 0;
    this.#name.replaceChildren(foreign(info.name));
    this.#state.textContent = sizeInWords(info.size);
    return info;
  }

  /** @param {Transfer} transfer */
  async #load(transfer) {
    if (this.#imageBytes) return this.#imageBytes;
    const described = this.#describe(transfer);
    if (!this.#chat.status.server) transfer.onDelay(new Error("no server can be reached"));
    return download(this.#chat.client, { message: this.#message, info: await described }, transfer);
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
      click: () => this.#open(),
    });
    frame.style.setProperty("--width", String(info.width));
    frame.style.setProperty("--height", String(info.height || 1));
    this.element.prepend(frame);
    try {
      this.#imageBytes = this.#load(this.#transfer);
      const image = await loadImage(await this.#imageBytes);
      if (!image) return;
      image.alt = printable(info.name);
      frame.append(image);
      frame.disabled = false;
    } finally {
      if (frame.disabled) {
        frame.remove();
        this.#imageBytes = undefined;
      }
      if (this.#removed.signal.aborted) this.dispose();
    }
  }
}
