// The drafts of one conversation. One is in the input. Others are on their way to the outbox, have
// failed while the user typed on, or come from another tab; they are never joined into one text.

import * as storage from "../client/storage.js";
import { explain } from "../protocol/codes.js";
import { Draft, read } from "./draft.js";

/**
 * @typedef {object} Store
 * @property {string} user
 * @property {(step: () => Promise<void>) => Promise<void>} inTurn
 * @property {() => Promise<void>} load
 * @property {() => void} announce
 */

export class Drafts {
  /** Called at once, since the next key must find the input up to date. */
  onChange = () => {};
  current = new Draft();
  /** @type {Draft[]} */
  others = [];
  /** Submitted, but in the input until it is stored or the user types on. @type {Draft | undefined} */
  leaving;
  /** Why the last save has failed. */
  problem = "";
  #place;
  #store;

  /**
   * @param {string} place
   * @param {Store} store
   */
  constructor(place, store) {
    this.#place = place;
    this.#store = store;
  }

  get all() {
    return [this.current, ...this.others];
  }

  /** Whether there is something that the user has yet to send. */
  get isWaiting() {
    return this.all.some((draft) => !draft.isEmpty && !draft.isSubmitted);
  }

  /** Returns an unused key for the record of a draft in this conversation. */
  newKey() {
    return `${this.#place} ${crypto.randomUUID()}`;
  }

  /** @param {Partial<storage.Draft>} fields */
  change(fields, draft = this.current) {
    Object.assign(draft, fields);
    if (draft === this.current) this.leaving = undefined;
    this.#save(draft);
    this.onChange();
  }

  /**
   * @param {storage.Attached} attached
   * @param {Promise<storage.Attachment>} prepared
   */
  attach(attached, prepared, draft = this.current) {
    void read(attached, prepared).then(() => this.#onFileChange(attached));
    this.change({ attached: [...draft.attached, attached] }, draft);
  }

  /** @param {storage.Attached} attached */
  warnOfLocation(attached) {
    attached.mayKeepLocation = true;
    this.#onFileChange(attached);
  }

  /** @param {storage.Attached} attached */
  #onFileChange(attached) {
    const holder = this.all.find((one) => one.attached.includes(attached));
    if (holder) this.#save(holder);
    this.onChange();
  }

  /** Puts a draft into the input, and sets aside what is there. @param {Draft} draft */
  select(draft) {
    this.others = this.all.filter((one) => one !== draft && !one.isEmpty);
    this.current = draft;
    this.leaving = undefined;
    this.onChange();
  }

  /** Fills an empty input, when the user comes to this conversation or tab. */
  resume() {
    const draft = this.others.findLast((one) => !one.isSubmitted);
    if (draft && this.current.isEmpty && !this.leaving) this.select(draft);
  }

  /** @param {Draft} draft */
  discard(draft) {
    this.#drop(draft);
    this.#save(draft);
  }

  /**
   * Takes the input's draft, until `send`, `discard` or `restore`.
   * @param {boolean} isCommand It leaves the files and the reply to the next message.
   */
  submit(isCommand) {
    const draft = this.current;
    const { subject, attached, isEdit } = draft;
    const rest = isEdit ? draft.withoutSubject : { subject };
    this.current = new Draft(isEdit || isCommand ? { ...rest, attached } : {});
    this.others.push(draft);
    this.leaving = draft;
    draft.isSubmitted = true;
    if (!this.current.isEmpty) {
      this.#save(this.current);
      // This is not saved: with a record of its own, a second tab could send it as well.
      draft.subject = isEdit && subject ? { ...subject, before: "", reply: undefined } : undefined;
      draft.attached = [];
    }
    this.onChange();
    return draft;
  }

  /**
   * @param {Draft} draft
   * @param {(change: storage.DraftChange) => Promise<void>} write Adds it to the outbox.
   */
  async send(draft, write) {
    draft.isSending = true;
    await this.#store.inTurn(async () => {
      await write({ remove: draft.key ? [draft.key] : [] });
      if (draft.key) this.#store.announce();
      this.problem = "";
      this.#drop(draft);
    });
  }

  /** Returns a submitted draft to the input, unless the user has typed on. @param {Draft} draft */
  restore(draft) {
    const { current } = this;
    draft.isSubmitted = false;
    draft.isSending = false;
    if (draft.unsavedChanges > 0) this.#save(draft);
    if (this.leaving === draft && !draft.isEdit && !current.isEmpty) {
      this.change({ text: draft.text, typedNames: draft.typedNames });
      this.discard(draft);
    } else if (this.leaving === draft || (current.isEmpty && !this.leaving)) {
      this.select(draft);
    }
    this.onChange();
    // Another tab may have sent it.
    void this.#store.load();
  }

  /** @param {Map<string, storage.Draft>} records All that are stored for this conversation. */
  onLoaded(records) {
    const added = [...records]
      .filter(([key]) => !this.all.some((draft) => draft.key === key))
      .map(([key, record]) => new Draft(record, key));
    const gone = this.all.filter((one) => one.key && !records.has(one.key) && !one.isSubmitted);
    this.others.push(...added);
    for (const draft of gone) {
      draft.key = undefined;
      if (!draft.isStored) continue;
      const successor = added.find(({ id }) => id === draft.id);
      if (successor && draft === this.current) this.select(successor);
      this.#drop(draft);
    }
    if (added.length > 0) this.onChange();
  }

  /** @param {Draft} draft */
  #drop(draft) {
    this.others = this.others.filter((one) => one !== draft);
    if (this.current === draft) this.current = new Draft();
    if (this.leaving === draft) this.leaving = undefined;
    this.onChange();
  }

  /** @param {Draft} draft */
  #save(draft) {
    draft.unsavedChanges++;
    void this.#store.inTurn(async () => {
      const changes = draft.unsavedChanges;
      if (changes === 0 || draft.isSending) return;
      const isKept = !draft.isEmpty && this.all.includes(draft);
      const key = isKept ? this.newKey() : undefined;
      try {
        await storage.changeDrafts(this.#store.user, {
          put: key ? [[key, draft.record]] : [],
          remove: draft.key ? [draft.key] : [],
        });
        draft.key = key;
        draft.unsavedChanges -= changes;
        this.problem = "";
        this.#store.announce();
      } catch (error) {
        this.problem = explain(error);
      }
      this.onChange();
    });
  }
}
