// The input of one conversation: it shows the draft, and turns keys, pastes and files into changes.

import { LIMITS } from "../generated.js";
import { mayKeepLocation } from "../files/location-warning.js";
import { prepare } from "../files/transfer.js";
import { mayWrite } from "../model/member-rights.js";
import { emojiPart } from "../parts.js";
import { emojiReplacements, trackNames } from "../text/emoji.js";
import { hasOpenFence } from "../text/fences.js";
import { fileLine, safeName } from "../text/file-line.js";
import { URGENT_DRAFT, isUrgentDraft } from "../text/urgency.js";
import { Completion } from "./composer/completion.js";
import {
  formatSelection,
  markOfKey,
  originOf,
  pastedFiles,
  replaceAll,
  replaceRange,
} from "./composer/editing.js";
import { Extras } from "./composer/extras.js";
import { Remarks, remarksOf } from "./composer/remarks.js";
import { Submitter } from "./composer/submit.js";
import { openRare } from "./dialogs/rare.js";
import { h, isComposing, touch } from "./dom.js";
import { iconButton } from "./icons.js";
import { warn } from "./notices.js";
import { urgencyOf } from "./text.js";

/** @import { Attached } from "../client/storage.js" */
/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Navigation } from "./navigation.js" */
/** @import { Origin } from "./composer/editing.js" */

/** @param {string} text */
const beginsWithSlash = (text) => /^[\s\p{Cf}]*\//u.test(text);

export class Composer {
  onSent = () => {};
  onSelectLast = () => {};
  onEditLast = () => {};
  input = h("textarea", { name: "message", rows: 1, dir: "auto" });
  #chat;
  #conversation;
  #drafts;
  #completion;
  #extras;
  #remarks;
  #submitter;
  #urgent = iconButton("urgent", "Urgent: ring until they answer", () => this.#toggleUrgent());
  /** The input's value as the draft knows it. */
  #shown = "";
  /** The offset of the pending change, if the browser has said so. @type {number | undefined} */
  #changedAt;
  /** The page itself is changing the input, and ignores the events of that. */
  #isEditing = false;
  #isInThread;
  #sizedFor = "";
  #toldAt = -Infinity;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Navigation} navigation
   * @param {import("../model/thread.js").Thread} [thread] Makes it the input of this thread.
   */
  constructor(chat, conversation, navigation, thread) {
    const { input } = this;
    this.#chat = chat;
    this.#conversation = conversation;
    this.#drafts = chat.drafts.of(conversation.key + (thread ? `/${thread.rootKey}` : ""));
    this.#isInThread = thread !== undefined;
    this.#completion = new Completion(input, chat, conversation);
    this.#completion.onAccept = (change) => this.#edit(() => replaceRange(input, change));
    this.#extras = new Extras(this.#drafts, conversation);
    this.#remarks = thread ? new Remarks(chat, conversation) : remarksOf(chat, conversation);
    this.#submitter = new Submitter(chat, conversation, navigation, {
      drafts: this.#drafts,
      remarks: this.#remarks,
      thread,
    });
    this.#submitter.onSent = () => this.onSent();
    const above = [this.#completion, this.#remarks, this.#extras].map(({ element }) => element);
    this.element = h("div", { class: "composer" }, ...above, this.#line());
    this.#extras.element.addEventListener("click", () => input.focus());
    input.addEventListener("beforeinput", () => (this.#changedAt = input.selectionStart));
    input.addEventListener("input", (event) => {
      if (this.#isEditing) return;
      this.#onInput(originOf(event));
      // A change would end the word that an input method is composing.
      if (!(event instanceof InputEvent && event.isComposing)) this.#replaceNames();
    });
    input.addEventListener("keydown", (event) => this.#onKey(event));
    input.addEventListener("paste", (event) => this.#onPaste(event));
    this.#drafts.onChange = () => this.draw();
    this.#drafts.resume();
    this.draw();
  }

  draw() {
    const { input } = this;
    const { text } = this.#drafts.leaving ?? this.#drafts.current;
    this.element.hidden = !mayWrite(this.#conversation);
    if (text !== this.#shown) {
      input.value = text;
      this.#shown = text;
      this.#completion.close();
    }
    const { current } = this.#drafts;
    const isUrgent = isUrgentDraft(current);
    this.#urgent.hidden = current.isEdit;
    if (this.#urgent.ariaPressed !== String(isUrgent)) this.#urgent.ariaPressed = String(isUrgent);
    const ringing = this.#submitter.whomItRings(current);
    if (!ringing?.isInVain) this.#remarks.clearUnrung();
    this.#remarks.refresh();
    this.#extras.draw(ringing?.advice);
    this.#resize();
    const label = this.#isInThread ? "Reply in thread" : `Message ${this.#conversation.title}`;
    if (input.ariaLabel === label) return;
    input.ariaLabel = label;
    // A phone has no room for the name, and a placeholder gets no ellipsis.
    input.placeholder = touch.matches && !this.#isInThread ? "Write a message" : label;
  }

  /** @param {string} text Goes in at the caret. */
  insert(text, isPasted = false) {
    const { input } = this;
    input.focus();
    const { selectionStart: start, selectionEnd: end } = input;
    // A paste may be long, and the command that can be undone inserts line by line.
    if (isPasted) this.#edit(() => input.setRangeText(text, start, end, "end"), "pasted");
    else this.#edit(() => replaceRange(input, { start, end, text }));
  }

  /** @param {DataTransfer | null} clipboard Pasted while the focus was elsewhere. */
  paste(clipboard) {
    const files = pastedFiles(clipboard);
    if (files.length > 0) this.attach(files, "clipboard");
    else this.insert(clipboard?.getData("text/plain") ?? "", true);
  }

  /**
   * @param {File[]} files
   * @param {Attached["source"]} source
   */
  attach(files, source) {
    const { isEdit, attached } = this.#drafts.current;
    if (isEdit) return warn("An edit cannot add a file. Finish it first.");
    if (attached.length + files.length > LIMITS.uploads)
      return warn(`Send at most ${LIMITS.uploads} files at a time.`);
    for (const file of files) this.#attachOne(file, source);
    this.input.focus();
  }

  /**
   * @param {File} file
   * @param {Attached["source"]} source
   */
  #attachOne(file, source) {
    const drafts = this.#drafts;
    const attached = { name: safeName(file.name), size: file.size, source };
    const prepared = mayKeepLocation(file).then((mayKeep) => {
      if (mayKeep) drafts.warnOfLocation(attached);
      return prepare(file);
    });
    drafts.attach(attached, prepared);
  }

  /**
   * @param {"reply" | "edit"} mode
   * @param {Message} message
   */
  compose(mode, message) {
    const { id, senderKey, senderName } = message;
    const { marker, rest: text } = urgencyOf(this.#conversation, message);
    const { current } = this.#drafts;
    if (current.isEdit) this.#drafts.change(current.withoutSubject);
    // The draft is stored, so it gets no text of others, which they may delete.
    const label = this.#chat.model?.nameOf(this.#conversation, senderKey, senderName) ?? "";
    if (mode === "reply") {
      this.#drafts.change({ subject: { mode, id, label, before: "" } });
    } else {
      const caption = fileLine(text)?.caption ?? text;
      const kept = {
        before: current.text,
        wasLiteral: current.isLiteral,
        typedNames: current.typedNames,
        reply: current.subject,
      };
      const subject = {
        mode,
        id,
        label,
        ...kept,
        marker,
        fileLine: text.slice(caption.length).trim(),
      };
      this.#drafts.change({
        subject,
        text: caption,
        typedNames: [],
        isLiteral: beginsWithSlash(caption),
      });
    }
    this.input.focus();
  }

  #line() {
    const picker = h("input", { type: "file", multiple: true, hidden: true });
    picker.addEventListener("change", () => {
      this.attach([...(picker.files ?? [])], "chosen");
      picker.value = "";
    });
    const attach = iconButton("attach", "Attach files", () => picker.click());
    const emoji = iconButton("react", "Emoji", () =>
      openRare((rare) => new rare.EmojiPicker("input", (text) => this.insert(text))),
    );
    emoji.name = "emoji";
    const send = iconButton("send", "Send", () => this.#submit());
    // The input keeps the focus, and a phone its keyboard.
    for (const button of [this.#urgent, send])
      button.addEventListener("mousedown", (event) => event.preventDefault());
    return h("div", { class: "line" }, attach, this.input, emoji, this.#urgent, send, picker);
  }

  /** The command is part of the text, so the stored draft stays urgent. */
  #toggleUrgent() {
    const { text, isLiteral } = this.#drafts.current;
    const rest = text.replace(URGENT_DRAFT, "");
    const isOn = isLiteral || rest === text;
    this.#drafts.change({
      text: isOn ? `/urgent ${rest}` : rest,
      isLiteral: !isOn && beginsWithSlash(rest),
      typedNames: [],
    });
    this.input.focus();
  }

  #resize() {
    const { input } = this;
    if (CSS.supports("field-sizing", "content") || !input.isConnected) return;
    const content = `${input.offsetWidth} ${input.value}`;
    if (content === this.#sizedFor) return;
    this.#sizedFor = content;
    // The line keeps its height meanwhile, or the messages above would scroll.
    const line = input.parentElement ?? input;
    line.style.minHeight = `${line.offsetHeight}px`;
    input.style.height = "";
    input.style.height = `${input.scrollHeight}px`;
    line.style.minHeight = "";
  }

  /**
   * @param {() => void} change
   * @param {Origin} origin
   */
  #edit(change, origin = "other") {
    const changedAt = this.input.selectionStart;
    this.#isEditing = true;
    change();
    this.#isEditing = false;
    this.#changedAt = changedAt;
    this.#onInput(origin);
  }

  #replaceNames() {
    const { input } = this;
    const { current, leaving } = this.#drafts;
    if (leaving || current.typedNames.length === 0) return;
    if (!emojiPart.exports) return void emojiPart.load();
    const replacements = emojiReplacements(current, emojiPart.exports.emojiNamed);
    current.typedNames = [];
    if (replacements.length > 0) this.#edit(() => replaceAll(input, replacements));
  }

  /** @param {Origin} origin */
  #onInput(origin) {
    const isPasted = origin === "pasted";
    const { input } = this;
    const { current, leaving } = this.#drafts;
    const keepsLeaving = leaving && (this.#changedAt ?? Infinity) >= leaving.text.length;
    if (keepsLeaving && input.value.startsWith(leaving.text))
      input.setRangeText(current.text, 0, leaving.text.length);
    else if (leaving) input.setRangeText(current.text, 0, 0);
    const text = (this.#shown = input.value);
    // A paste never begins a command: it may be a path, or a comment in code.
    const at = leaving ? current.text.length : (this.#changedAt ?? 0);
    const from = leaving ? at : (this.#changedAt ?? Infinity);
    const isAtStart = !text.slice(0, at).trim();
    if (isAtStart) this.#submitter.onTypingBegan();
    const isLiteral = beginsWithSlash(text) && (isAtStart ? isPasted : current.isLiteral);
    this.#changedAt = undefined;
    const change = { from, to: input.selectionEnd, isTyped: origin === "typed" };
    this.#drafts.change({ text, isLiteral, typedNames: trackNames(current, text, change) });
    if (isPasted) this.#completion.close();
    else this.#completion.offer(isLiteral);
    if (text && (isLiteral || !beginsWithSlash(text))) this.#tellWriting();
  }

  #tellWriting() {
    const { id: conversation } = this.#conversation;
    if (!conversation || performance.now() - this.#toldAt < LIMITS.writingIntervalMs) return;
    this.#toldAt = performance.now();
    this.#chat.client.send({ writing: { conversation } });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (isComposing(event) || event.altKey) return;
    const { current } = this.#drafts;
    const mark = !this.#drafts.leaving && markOfKey(event);
    if (this.#completion.onKey(event)) event.stopPropagation();
    else if (mark) this.#edit(() => formatSelection(this.input, mark));
    else if (event.key === "Enter" && this.#sendsOnEnter(event)) this.#submit();
    else if (event.key === "Escape" && current.subject) this.#drafts.change(current.withoutSubject);
    else if (event.key === "Escape") return this.#remarks.clear();
    else if (event.key === "ArrowUp" && !this.input.value) this.#onArrowUp(event);
    else return;
    event.preventDefault();
  }

  /**
   * Edits the last message, or selects it if an edit would replace the draft's file or quote.
   * @param {KeyboardEvent} event
   */
  #onArrowUp({ shiftKey }) {
    if (shiftKey || !this.#drafts.current.isEmpty) this.onSelectLast();
    else this.onEditLast();
  }

  /** Whether Enter sends, instead of starting a new line. @param {KeyboardEvent} event */
  #sendsOnEnter({ ctrlKey, metaKey, shiftKey }) {
    if (ctrlKey || metaKey) return true;
    const { value, selectionStart } = this.input;
    // A message that was just sent stays in the input until it is stored.
    const isInCode = !this.#drafts.leaving && hasOpenFence(value.slice(0, selectionStart));
    return !shiftKey && !touch.matches && !isInCode;
  }

  /** @param {ClipboardEvent} event */
  #onPaste(event) {
    if (pastedFiles(event.clipboardData).length === 0) return;
    event.preventDefault();
    this.paste(event.clipboardData);
  }

  #submit() {
    // A browser's extension may change the value without an event.
    if (this.input.value !== this.#shown) this.#onInput("other");
    this.#completion.close();
    this.#toldAt = -Infinity;
    void this.#submitter.submit();
  }
}
