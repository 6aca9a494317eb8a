// The input of one conversation. A text leaves it only after it is in the outbox.

import { LIMITS } from "../generated.js";
import * as storage from "../client/storage.js";
import { prepare } from "../files/transfer.js";
import { toUtf8 } from "../protocol/bytes.js";
import { Kind, explain } from "../protocol/codes.js";
import { sizeInWords } from "../text/file-line.js";
import { Completion } from "./completion.js";
import { confirm } from "./dialogs/dialog.js";
import { h, isComposing, update } from "./dom.js";
import { warn } from "./notices.js";
import { excerpt } from "./text.js";
import { foreign, icon, iconButton } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @typedef {{text: string, files: File[], subject: storage.Subject | undefined}} Taken */

const MOST_FILES = 8;
/** The line that names a file must fit into its message, too. */
const FILE_LINE_BYTES = 2 * LIMITS.fileNameBytes;
const touch = matchMedia("(pointer: coarse)");

/** @param {DataTransfer | null} clipboard */
function pastedFiles(clipboard) {
  // Spreadsheets and word processors add a picture of the text that is copied.
  const isText = ["text/plain", "text/html"].every((type) => clipboard?.types.includes(type));
  return isText ? [] : [...(clipboard?.files ?? [])];
}

export class Composer {
  onSent = () => {};
  onSelectLast = () => {};
  input = h("textarea", { name: "message", rows: 1, dir: "auto" });
  #chat;
  #conversation;
  #completion;
  #extras = h("div", { class: "extras" });
  /** @type {storage.Subject | undefined} */
  #subject;
  /** @type {File[]} */
  #files = [];
  /** The beginning of the input that is being stored. The user may type on meanwhile. */
  #taken = "";
  #writes = Promise.resolve();
  #writing = 0;
  #toldAt = -Infinity;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  constructor(chat, conversation) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.#completion = new Completion(this.input, () => chat.model?.people.active ?? []);
    const picker = h("input", { type: "file", multiple: true, hidden: true });
    picker.addEventListener("change", () => {
      this.attach([...(picker.files ?? [])]);
      picker.value = "";
    });
    const send = iconButton("send", "Send", () => this.#submit());
    // The input keeps the focus, and a phone its keyboard.
    send.addEventListener("mousedown", (event) => event.preventDefault());
    const line = h(
      "div",
      { class: "line" },
      iconButton("attach", "Attach files", () => picker.click()),
      this.input,
      send,
      picker,
    );
    this.element = h("div", { class: "composer" }, this.#completion.element, this.#extras, line);
    this.input.addEventListener("input", () => this.#onInput());
    this.input.addEventListener("keydown", (event) => this.#onKey(event));
    this.input.addEventListener("paste", (event) => this.#onPaste(event));
    void this.#loadDraft();
  }

  draw() {
    this.#drawExtras();
    const label = `Message ${this.#conversation.title}`;
    if (this.input.placeholder !== label) this.input.placeholder = this.input.ariaLabel = label;
  }

  /** @param {File[]} files */
  attach(files) {
    if (this.#subject?.mode === "edit") return warn("An edit cannot add a file. Finish it first.");
    if (this.#files.length + files.length > MOST_FILES)
      return warn(`Send at most ${MOST_FILES} files at a time.`);
    this.#files = [...this.#files, ...files];
    this.#drawExtras();
    this.input.focus();
  }

  /**
   * @param {"reply" | "edit"} mode
   * @param {Message} message
   */
  compose(mode, message) {
    this.#dropSubject();
    // The draft is stored, so it gets no text of others, which they may delete.
    const label =
      this.#chat.model?.nameOf(this.#conversation, message.senderKey, message.senderName) ?? "";
    this.#subject = {
      mode,
      id: message.id,
      label,
      before: mode === "edit" ? this.input.value : "",
    };
    if (mode === "edit") this.input.value = message.text;
    this.#onChange();
    this.input.focus();
  }

  #dropSubject() {
    if (this.#subject?.mode === "edit") this.input.value = this.#subject.before;
    this.#subject = undefined;
    this.#onChange();
  }

  async #loadDraft() {
    const draft = await storage.loadDraft(this.#conversation.key).catch(() => undefined);
    if (!draft) return;
    this.input.value = draft.text + this.input.value;
    this.#subject ??= draft.subject;
    this.#drawExtras();
    this.#resize();
  }

  #onChange() {
    this.#drawExtras();
    this.#resize();
    this.#saveDraft();
  }

  #saveDraft() {
    if (this.#writing > 0) return;
    // A failure shows when the text is sent, and it stays in the input until then.
    storage
      .saveDraft(this.#conversation.key, { text: this.input.value, subject: this.#subject })
      .catch(() => {});
  }

  #resize() {
    if (CSS.supports("field-sizing", "content")) return;
    this.input.style.height = "";
    this.input.style.height = `${this.input.scrollHeight}px`;
  }

  #drawExtras() {
    const subject = this.#subject;
    const answered = subject?.mode === "reply" && this.#conversation.timeline?.find(subject.id);
    const quoted = answered ? `: ${excerpt(answered)}` : "";
    const text =
      subject?.mode === "edit" ? "Editing your message" : `Replying to ${subject?.label}${quoted}`;
    update(this.#extras, [text, ...this.#files.map(({ name }) => name)], () =>
      this.#extraElements(text),
    );
  }

  /** @param {string} text Describes the reply or the edit. */
  #extraElements(text) {
    const subject = this.#subject;
    const cancel = () => {
      this.#dropSubject();
      this.input.focus();
    };
    const files = this.#files.map((file) => {
      const remove = () => {
        this.#files = this.#files.filter((other) => other !== file);
        this.attach([]);
      };
      return h(
        "div",
        { class: "extra" },
        icon("file"),
        foreign(`${file.name}, ${sizeInWords(file.size)}`),
        iconButton("close", "Remove this file", remove),
      );
    });
    const head =
      subject &&
      h(
        "div",
        { class: "extra" },
        icon(subject.mode),
        foreign(text),
        iconButton("close", "Cancel", cancel),
      );
    return [head, ...files];
  }

  #onInput() {
    this.#resize();
    this.#saveDraft();
    const { id: conversation } = this.#conversation;
    if (
      !conversation ||
      !this.input.value ||
      performance.now() - this.#toldAt < LIMITS.writingIntervalMs
    )
      return;
    this.#toldAt = performance.now();
    this.#chat.client.send({ writing: { conversation } });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (isComposing(event) || event.altKey) return;
    const sends = event.ctrlKey || event.metaKey || !(event.shiftKey || touch.matches);
    if (this.#completion.onKey(event.key)) event.stopPropagation();
    else if (event.key === "Enter" && sends) this.#submit();
    else if (event.key === "Escape" && this.#subject) this.#dropSubject();
    else if (event.key === "ArrowUp" && !this.input.value) this.onSelectLast();
    else return;
    event.preventDefault();
  }

  /** @param {string} text Goes in at the caret. */
  insert(text) {
    const { input } = this;
    input.focus();
    input.setRangeText(text, input.selectionStart, input.selectionEnd, "end");
    input.dispatchEvent(new Event("input"));
  }

  /** @param {DataTransfer | null} clipboard Pasted while the focus was elsewhere. */
  paste(clipboard) {
    const files = pastedFiles(clipboard);
    if (files.length > 0) this.attach(files);
    else this.insert(clipboard?.getData("text/plain") ?? "");
  }

  /** @param {ClipboardEvent} event */
  #onPaste(event) {
    if (pastedFiles(event.clipboardData).length === 0) return;
    event.preventDefault();
    this.paste(event.clipboardData);
  }

  #submit() {
    const { value } = this.input;
    const text = value.startsWith(this.#taken) ? value.slice(this.#taken.length) : value;
    const subject = this.#subject;
    const files = subject?.mode === "edit" ? [] : this.#files;
    if (!text.trim() && files.length === 0) return;
    this.#taken = value;
    this.#subject = undefined;
    this.#files = this.#files.filter((file) => !files.includes(file));
    this.#writing++;
    this.#writes = this.#writes.then(() => this.#write({ text, files, subject }));
  }

  /** @param {Taken} taken */
  async #write(taken) {
    const { text, files, subject } = taken;
    try {
      const bodies = await this.#bodies(taken);
      if (!bodies) throw new Kept();
      await this.#chat.write(this.#conversation, bodies, this.#conversation.key);
      const at = this.input.value.indexOf(text);
      if (at >= 0) this.input.setRangeText(subject?.before ?? "", at, at + text.length);
      this.#taken = this.#taken.replace(text, "");
      this.#toldAt = -Infinity;
      if (subject?.mode !== "edit") this.onSent();
    } catch (error) {
      if (!(error instanceof Kept)) warn(`Not sent. ${explain(error)}`);
      this.#subject ??= subject;
      this.#files = [...files, ...this.#files];
    }
    if (--this.#writing === 0) this.#taken = "";
    this.#onChange();
  }

  /**
   * Missing if the user wants to shorten the text.
   * @param {Taken} taken
   */
  async #bodies({ text: typed, files, subject }) {
    let text = typed.replace(/^\n+/, "").trimEnd();
    const kind = subject?.mode === "edit" ? Kind.EDIT : Kind.TEXT;
    const limit = LIMITS.bodyBytes - (files.length > 0 ? FILE_LINE_BYTES : 0);
    const size = toUtf8(text).length;
    const all = [...files];
    if (size > limit) {
      const why = `It has ${sizeInWords(size)}, and a message at most ${sizeInWords(LIMITS.bodyBytes)}.`;
      if (kind === Kind.EDIT) throw new Error(`${why} Shorten it.`);
      if (!(await confirm("Send this text as a file?", why, "Send as a file"))) return undefined;
      all.unshift(new File([typed], "message.txt"));
      text = "";
    }
    if (all.length === 0) return [{ kind, text, refersTo: subject?.id }];
    const bodies = [];
    for (const [index, file] of all.entries()) {
      const first = index === 0 ? { text, refersTo: subject?.id } : { text: "" };
      bodies.push({ kind, ...first, file: await prepare(file) });
    }
    return bodies;
  }
}

/** The user has chosen not to send the text. */
class Kept extends Error {}
