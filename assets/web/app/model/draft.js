// A message that is being written: its text, its files, and the message that it answers or edits.

import { LIMITS } from "../generated.js";
import { toUtf8 } from "../protocol/bytes.js";
import { Kind, explain } from "../protocol/codes.js";
import { editedText, sizeInWords } from "../text/file-line.js";

/** @import { Attached, Attachment, Draft as Stored } from "../client/storage.js" */

/** The line that names a file must fit into its message, too. */
const FILE_LINE_BYTES = 2 * LIMITS.fileNameBytes;

/** The files that this tab is reading. @type {WeakMap<Attached, Promise<void>>} */
const reads = new WeakMap();

/**
 * @param {Attached} attached
 * @param {Promise<Attachment>} prepared
 */
export function read(attached, prepared) {
  const ended = prepared
    .then((file) => (attached.file = file))
    .catch((/** @type {unknown} */ error) => (attached.problem = explain(error)))
    .then(() => void reads.delete(attached));
  reads.set(attached, ended);
  return ended;
}

/** @param {Attached} attached */
export function problemOf(attached) {
  if (attached.file || reads.has(attached)) return undefined;
  return attached.problem ?? `“${attached.name}” is not stored: remove it, and attach it again.`;
}

export class Draft {
  unsavedChanges = 0;
  /** From Enter until it is in the outbox, or has failed. */
  isSubmitted = false;
  /** Its write to the outbox is queued, so a save would only delay it. */
  isSending = false;
  /** Set while it is submitted and waits. @type {((goesOn: boolean) => void) | undefined} */
  endWait;

  /**
   * @param {Partial<Stored>} [stored]
   * @param {string} [key] That of its record.
   */
  constructor(stored = {}, key) {
    this.key = key;
    this.id = stored.id ?? key ?? crypto.randomUUID();
    this.text = stored.text ?? "";
    this.isLiteral = stored.isLiteral ?? false;
    this.typedNames = stored.typedNames ?? [];
    this.subject = stored.subject;
    this.attached = stored.attached ?? [];
  }

  /** @returns {Stored} */
  get record() {
    const { id, text, isLiteral, typedNames, subject } = this;
    const attached = this.attached.map((one) => ({ ...one }));
    const files = attached.flatMap(({ file }) => file ?? []);
    return { id, text, isLiteral, typedNames, subject, attached, files };
  }

  get isEmpty() {
    return !this.text && !this.subject && this.attached.length === 0;
  }

  get isEdit() {
    return this.subject?.mode === "edit";
  }

  get isReading() {
    return this.attached.some((one) => reads.has(one));
  }

  get isStored() {
    return this.unsavedChanges === 0 && !this.isReading;
  }

  /** The draft without its reply, or as it was before its edit. */
  get withoutSubject() {
    const { subject, text, isLiteral } = this;
    if (subject?.mode !== "edit") return { text, isLiteral, subject: undefined };
    const { before, wasLiteral, typedNames = [], reply } = subject;
    return { text: before, isLiteral: wasLiteral, typedNames, subject: reply };
  }

  /**
   * Resolves to false if the user cancels first.
   * @param {Promise<unknown>} needed
   * @returns {Promise<boolean>}
   */
  waitFor(needed) {
    return new Promise((resolve) => {
      this.endWait = resolve;
      void needed.then(() => resolve(true));
    }).finally(() => (this.endWait = undefined));
  }

  waitForFiles() {
    return this.waitFor(Promise.all(this.attached.map((one) => reads.get(one))));
  }

  /** Says why the text does not fit into its message, if so. @param {string} text */
  whyTooLong(text) {
    const hasFile = this.attached.length > 0 || this.subject?.fileLine;
    const limit = LIMITS.bodyBytes - (hasFile ? FILE_LINE_BYTES : 0);
    const size = toUtf8(text).length;
    if (size <= limit) return undefined;
    return `It has ${sizeInWords(size)}, and a message at most ${sizeInWords(limit)}.`;
  }

  /**
   * One message for each file; the first has the text.
   * @param {string} text
   * @param {import("../generated.js").MessageId} [root] That of the thread in which it was written.
   * @returns {Parameters<import("./chat.js").Chat["write"]>[1]}
   */
  bodies(text, root) {
    const problem = this.attached.map(problemOf).find(Boolean);
    if (problem) throw new Error(problem);
    const [file, ...more] = this.attached.map((one) => one.file);
    // The servers find the root of a quoted message's thread.
    const thread = root ?? (this.isEdit ? undefined : this.subject?.id);
    const inThread = thread && { refersTo: thread, isUnquoted: true };
    const first = {
      kind: this.isEdit ? Kind.EDIT : Kind.TEXT,
      text: editedText(this.subject?.fileLine ?? "", text),
      ...(this.subject ? { refersTo: this.subject.id } : inThread),
      file,
    };
    return [first, ...more.map((file) => ({ kind: Kind.TEXT, text: "", ...inThread, file }))];
  }
}
