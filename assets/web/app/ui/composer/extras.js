// The rows above the input: the reply or edit, the attached files, and further drafts.

import { readContent } from "../../client/contents.js";
import { commandIn, usage } from "../../commands/parse.js";
import { loadImage } from "../../files/images.js";
import { problemOf } from "../../model/draft.js";
import { sizeInWords } from "../../text/file-line.js";
import { arrange, h, update } from "../dom.js";
import { icon, iconButton } from "../icons.js";
import { excerpt } from "../text.js";
import { button, foreign } from "../widgets.js";

/** @import { Attached, Attachment, Subject } from "../../client/storage.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Draft } from "../../model/draft.js" */
/** @import { Drafts } from "../../model/drafts.js" */
/** @import { Child } from "../dom.js" */

const SOURCES = {
  clipboard: "from the clipboard",
  dropped: "dropped here",
  chosen: "chosen on this device",
  text: "from your text",
};
const PREVIEW_BYTES = 10 << 20;
const EXCERPT_LENGTH = 200;

/** The picture once it has loaded; else the sign of a file. @param {Attachment} [file] */
function preview(file) {
  const sign = icon("file");
  if (!file?.info.width || file.info.size > PREVIEW_BYTES) return sign;
  const show = async () => {
    const image = await loadImage(await readContent(file, 0, PREVIEW_BYTES));
    if (!image) return;
    image.alt = "";
    sign.replaceWith(image);
    URL.revokeObjectURL(image.src);
  };
  // The file may have been sent or removed meanwhile.
  show().catch(() => {});
  return sign;
}

/** @type {(title: string, details: string) => HTMLElement} */
const twoLines = (title, details) =>
  h("div", { class: "lines" }, foreign(title), h("small", {}, foreign(details)));

export class Extras {
  element = h("div", { class: "extras" });
  #drafts;
  #conversation;
  /** @type {WeakMap<object, HTMLElement>} */
  #rows = new WeakMap();
  #hint = h("div", { class: "hint" });

  /**
   * @param {Drafts} drafts
   * @param {Conversation} conversation
   */
  constructor(drafts, conversation) {
    this.#drafts = drafts;
    this.#conversation = conversation;
  }

  draw() {
    const { current, others, leaving } = this.#drafts;
    const apart = others.filter((draft) => draft !== leaving || draft.attached.length > 0);
    const hint = this.#hintText();
    update(this.#hint, [hint], () => [hint]);
    arrange(this.element, [
      ...apart.map((draft) => this.#draftRow(draft)),
      ...(current.subject ? [this.#subjectRow(current.subject)] : []),
      ...(current.isEdit ? [] : current.attached.map((one) => this.#fileRow(one))),
      ...(hint ? [this.#hint] : []),
    ]);
  }

  #hintText() {
    const { current, problem } = this.#drafts;
    if (problem && !current.isEmpty) return `This draft is not saved. ${problem}`;
    const command = /\s/.test(current.text) && !current.isEdit && commandIn(current.text);
    if (!command) return "";
    if (current.isLiteral) return "This was pasted, so it is sent as text.";
    return `${usage(command)} · ${command.help}`;
  }

  /**
   * @param {object} shown
   * @param {unknown[]} state
   * @param {() => Child[]} children
   */
  #row(shown, state, children) {
    const row = this.#rows.get(shown) ?? h("div", { class: "extra" });
    this.#rows.set(shown, row);
    update(row, state, children);
    return row;
  }

  /** @param {Subject} subject */
  #subjectRow(subject) {
    const answered = subject.mode === "reply" && this.#conversation.timeline?.find(subject.id);
    const quoted = answered ? `: ${excerpt(answered)}` : "";
    const edited = subject.fileLine ? `the caption of ${subject.fileLine}` : "your message";
    const text =
      subject.mode === "edit" ? `Editing ${edited}` : `Replying to ${subject.label}${quoted}`;
    const cancel = () => this.#drafts.change(this.#drafts.current.withoutSubject);
    return this.#row(subject, [text], () => [
      icon(subject.mode),
      foreign(text),
      iconButton("close", "Cancel", cancel),
    ]);
  }

  /** @param {Attached} attached */
  #fileRow(attached) {
    const { name, size, source, file } = attached;
    const drafts = this.#drafts;
    const problem = problemOf(attached);
    const details =
      problem ?? `${sizeInWords(size)}, ${SOURCES[source]}${file ? "" : ", reading…"}`;
    const remove = () =>
      drafts.change({ attached: drafts.current.attached.filter((one) => one !== attached) });
    const row = this.#row(attached, [details], () => [
      preview(file),
      twoLines(name, details),
      iconButton("close", "Remove this file", remove),
    ]);
    row.classList.toggle("refusal", Boolean(problem));
    return row;
  }

  /** @param {Draft} draft */
  #draftRow(draft) {
    const drafts = this.#drafts;
    const parts = [draft.text.slice(0, EXCERPT_LENGTH), ...draft.attached.map(({ name }) => name)];
    const title = parts.filter(Boolean).join(" · ").replace(/\s+/g, " ");
    const waiting = draft.isReading ? "Is sent once its files are read" : "Sending…";
    const state = draft.isSubmitted ? waiting : "Another draft, not sent";
    const link = { class: "link-button" };
    return this.#row(draft, [title, state], () => [
      icon(draft.isSubmitted ? "send" : "edit"),
      twoLines(title, state),
      draft.isSubmitted && draft.isReading && button("Cancel", () => draft.cancel?.(), link),
      !draft.isSubmitted && button("Continue", () => drafts.select(draft), link),
      !draft.isSubmitted && iconButton("delete", "Discard this draft", () => drafts.discard(draft)),
    ]);
  }
}
