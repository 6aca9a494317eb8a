// The rows above the input: the reply or edit, the attached files, and further drafts.

import { readContent } from "../../client/contents.js";
import { commandIn, usage } from "../../commands/parse.js";
import { problemOf } from "../../model/draft.js";
import { rarePart } from "../../parts.js";
import { sizeInWords } from "../../text/file-line.js";
import { openRare } from "../dialogs/rare.js";
import { arrange, h } from "../dom.js";
import { icon, iconButton } from "../icons.js";
import { render } from "../render.js";
import { excerpt, excerptElement } from "../text.js";
import { button, foreign } from "../widgets.js";

/** @import { Attached, Attachment, Subject } from "../../client/storage.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Draft } from "../../model/draft.js" */
/** @import { Drafts } from "../../model/drafts.js" */

const SOURCES = {
  clipboard: "from the clipboard",
  dropped: "dropped here",
  chosen: "chosen on this device",
  text: "from your text",
};
const EXCERPT_LENGTH = 200;

/** The sign of a file stays until its preview is ready. @param {Attachment} [file] */
function preview(file) {
  if (!file) return h("span", { class: "preview" }, icon("file"));
  const { name } = file.info;
  const click = () =>
    openRare((rare) => rare.showFile({ name, load: () => readContent(file, 0, Infinity) }));
  const attributes = { type: "button", class: "preview", name: "preview", click };
  const element = h("button", { ...attributes, title: `View ${name}` }, icon("file"));
  const show = async () => {
    const content = await (await rarePart.load()).previewOf(file);
    if (content) element.replaceChildren(content);
  };
  // The file may have been sent or removed meanwhile.
  show().catch(() => {});
  return element;
}

/** @type {(title: string, details: string, hint?: HTMLElement | false) => HTMLElement} */
const twoLines = (title, details, hint) =>
  h("div", { class: "lines" }, foreign(title), h("small", {}, foreign(details)), hint);

export class Extras {
  element = h("div", { class: "extras" });
  #drafts;
  #conversation;
  /** @type {WeakMap<object, HTMLElement>} */
  #rows = new WeakMap();
  /** By content, since each key in another tab replaces the draft. @type {Map<unknown, HTMLElement>} */
  #previews = new Map();
  #files = h("div", { class: "attached" });
  #hint = h("div", { class: "hint" });

  /**
   * @param {Drafts} drafts
   * @param {Conversation} conversation
   */
  constructor(drafts, conversation) {
    this.#drafts = drafts;
    this.#conversation = conversation;
  }

  /** @param {string} [advice] Takes the place of the help for a command. */
  draw(advice) {
    const { current, others, leaving } = this.#drafts;
    const apart = others.filter(
      (draft) => draft !== leaving || draft.attached.length > 0 || draft.typedNames.length > 0,
    );
    const attached = current.isEdit ? [] : current.attached;
    this.#drawFiles(attached);
    const hint = this.#hintText(advice);
    render(this.#hint, { hint }, ({ hint }) => [hint]);
    arrange(this.element, [
      ...apart.map((draft) => this.#draftRow(draft)),
      ...(current.subject ? [this.#subjectRow(current.subject)] : []),
      ...(attached.length > 0 ? [this.#files] : []),
      ...(hint ? [this.#hint] : []),
    ]);
  }

  /** @param {string} [advice] */
  #hintText(advice) {
    const { current, problem } = this.#drafts;
    if (problem && !current.isEmpty) return `This draft is not saved. ${problem}`;
    if (advice) return advice;
    const command = /\s/.test(current.text) && !current.isEdit && commandIn(current.text);
    if (!command) return "";
    if (current.isLiteral) return "This was pasted, so it is sent as text.";
    return `${usage(command)} · ${command.help}`;
  }

  /** @param {object} shown */
  #row(shown) {
    const row = this.#rows.get(shown) ?? h("div", { class: "extra" });
    this.#rows.set(shown, row);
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
    const row = this.#row(subject);
    render(row, { mode: subject.mode, text, cancel }, ({ mode, text, cancel }) => [
      icon(mode),
      excerptElement(text),
      iconButton("close", "Cancel", cancel),
    ]);
    return row;
  }

  /** @param {Attached[]} attached */
  #drawFiles(attached) {
    const isLonger = attached.length > this.#files.children.length;
    const known = this.#previews;
    this.#previews = new Map();
    const cards = attached.map((one) => {
      const key = one.file?.contentId ?? one;
      const shown = known.get(key) ?? preview(one.file);
      this.#previews.set(key, shown);
      return this.#fileCard(one, shown);
    });
    arrange(this.#files, cards);
    if (isLonger) this.#files.scrollLeft = this.#files.scrollWidth;
  }

  /**
   * @param {Attached} attached
   * @param {HTMLElement} shown
   */
  #fileCard(attached, shown) {
    const { name, size, source, file } = attached;
    const drafts = this.#drafts;
    const problem = problemOf(attached);
    const details =
      problem ?? `${sizeInWords(size)}, ${SOURCES[source]}${file ? "" : ", reading…"}`;
    const remove = () =>
      drafts.change({ attached: drafts.current.attached.filter((one) => one !== attached) });
    const row = this.#row(attached);
    const mayHaveGps = !problem && Boolean(attached.mayKeepLocation);
    const props = { shown, name, details, mayHaveGps, remove };
    render(row, props, ({ shown, name, details, mayHaveGps, remove }) => [
      shown,
      twoLines(name, details, mayHaveGps && h("small", {}, "GPS data may remain")),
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
    const lacksEmoji = draft.isSubmitted && draft.typedNames.length > 0;
    const awaited = lacksEmoji
      ? "the list of emoji has loaded"
      : draft.isReading && "its files are read";
    const waiting = awaited ? `Is sent once ${awaited}` : "Sending…";
    const props = {
      title,
      state: draft.isSubmitted ? waiting : "Another draft, not sent",
      skip: lacksEmoji && (() => draft.endWait?.(true)),
      cancel: draft.isSubmitted && awaited !== false && (() => draft.endWait?.(false)),
      select: !draft.isSubmitted && (() => drafts.select(draft)),
      discard: () => drafts.discard(draft),
    };
    const row = this.#row(draft);
    render(row, props, ({ title, state, skip, cancel, select, discard }) => [
      icon(select ? "edit" : "send"),
      twoLines(title, state),
      skip && button("Send as typed", skip, { class: "link-button" }),
      cancel && button("Cancel", cancel, { class: "link-button" }),
      select && button("Continue", select, { class: "link-button" }),
      select && iconButton("delete", "Discard this draft", discard),
    ]);
    return row;
  }
}
