// Saves a conversation as a file.

import { exportConversation, formatOf } from "../../model/export/export.js";
import { explain } from "../../protocol/codes.js";
import { safeName, sizeInWords } from "../../text/file-line.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { save } from "../save.js";
import { toast } from "../toast.js";
import { button, counted, field, foreign, zoneOffset } from "../widgets.js";
import { form, openDialog } from "./dialog.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @typedef {{name: string, summary: string, caveats: string[], save: () => void}} Result */

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const CHOSEN = "chosen";
const RANGES = [
  [Infinity, "The whole conversation"],
  [2 * HOUR_MS, "The last 2 hours"],
  [DAY_MS, "The last 24 hours"],
  [7 * DAY_MS, "The last 7 days"],
  [CHOSEN, "Choose the times…"],
];
const EXTENSIONS = { markdown: ".md", text: ".txt", json: ".jsonl" };
const FORMATS = [
  [EXTENSIONS.markdown, "Markdown, for a document"],
  [EXTENSIONS.text, "Plain text"],
  [EXTENSIONS.json, "JSON, one object per line"],
];
const CONTENT =
  "The file has the pins and the messages that you may read, with reactions and all earlier " +
  "versions of edited texts. Attached files are only named. Its times are in UTC.";

/** @type {(name: string, options: (string | number)[][]) => HTMLSelectElement} */
const select = (name, options) =>
  h("select", { name }, ...options.map(([value, label]) => h("option", { value }, String(label))));

/** Returns a local time such as 2026-12-01T14:30. @param {number} ms */
const localTime = (ms) => new Date(ms - zoneOffset(ms) * MINUTE_MS).toISOString().slice(0, 16);

/** @param {{state: string, result?: Result}} props */
function statusView({ state, result }) {
  if (!result) return [state && h("p", {}, foreign(state))];
  const { name, summary, caveats, save } = result;
  return [
    h("strong", {}, foreign(name)),
    h("p", {}, `${summary} `, button("Save again", save, { class: "link-button" })),
    caveats.length > 0 && h("p", { class: "caution" }, `Incomplete. ${caveats.join(" ")}`),
  ];
}

class ExportDialog {
  #chat;
  #conversation;
  #dialog;
  #range = select("range", RANGES);
  #format = select("format", FORMATS);
  #from = h("input", {
    name: "from",
    type: "datetime-local",
    value: localTime(Date.now() - DAY_MS),
  });
  #until = h("input", { name: "until", type: "datetime-local" });
  #times = [
    field("From", this.#from, "In your own time zone."),
    field("Until", this.#until, "Without a time, up to the last message."),
  ];
  #progress = h("progress", { "aria-label": "Export" });
  #count = h("small");
  #status = h("div", { class: "export-status", role: "status" });
  #cancel = button("Cancel", () => this.#dialog.close());
  #submit = h("button", { class: "button primary", name: "Export" }, "Export");
  /** @type {AbortController | undefined} */
  #running;
  #delay = "";
  /** @type {Result | undefined} */
  #result;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  constructor(chat, conversation) {
    this.#chat = chat;
    this.#conversation = conversation;
    const content = form(
      () => this.start(),
      field("Time", this.#range),
      ...this.#times,
      field("Format", this.#format),
      h("small", {}, CONTENT),
      this.#progress,
      this.#count,
      this.#status,
      h("div", { class: "buttons" }, this.#cancel, this.#submit),
    );
    content.className = "stack";
    content.addEventListener("change", () => this.#draw());
    this.#dialog = openDialog(`Export ${conversation.title}`, [content], "small");
    this.#dialog.element.addEventListener("close", () => {
      this.#running?.abort();
      if (this.#running) toast("The export was cancelled. Nothing was saved.");
    });
    this.#dialog.follow(() => this.#draw());
  }

  /** @param {string} [fileName] Its extension chooses the format. */
  async start(fileName) {
    if (this.#running) return;
    if (fileName) this.#format.value = EXTENSIONS[formatOf(fileName)];
    const [today] = localTime(Date.now()).split("T");
    const usual = `${this.#conversation.name.replace("#", "")}-${today}${this.#format.value}`;
    const { signal } = (this.#running = new AbortController());
    this.#result = undefined;
    this.#onProgress(0, 0);
    await this.#dialog.attempt(() => this.#export(safeName(fileName ?? usual), signal));
    this.#running = undefined;
    this.#draw();
  }

  #chosenTimes() {
    const range = this.#range.value;
    const isChosen = range === CHOSEN;
    const fromMs = isChosen ? Date.parse(this.#from.value) || 0 : Date.now() - Number(range);
    const untilMs = isChosen && this.#until.value ? Date.parse(this.#until.value) : Infinity;
    // Users copy the time of the last message that they want, which is shown without seconds.
    return { fromMs: Math.max(fromMs, 0), toMs: untilMs + MINUTE_MS };
  }

  /** @type {(fileName: string, signal: AbortSignal) => Promise<void>} */
  async #export(fileName, signal) {
    const request = { ...this.#chosenTimes(), format: formatOf(fileName) };
    const exported = await exportConversation(this.#chat, this.#conversation, request, {
      signal,
      onProgress: (count, fraction) => this.#onProgress(count, fraction),
      onDelay: (why) => {
        this.#delay = `${explain(why)} The export keeps trying.`;
        this.#draw();
      },
    });
    const { contents, count, caveats } = exported;
    if (count === 0)
      throw new Error(["No messages were found in this time.", ...caveats].join(" "));
    // JSON has no place for a caveat, and the file will be passed on without this dialog.
    const name = caveats.length > 0 ? fileName.replace(/(\.\w+)?$/, "-incomplete$&") : fileName;
    const bytes = contents();
    const summary = `${counted(count, "message")}, ${sizeInWords(bytes.length)}.`;
    const saveAgain = () => this.#dialog.attempt(async () => save(name, contents()));
    this.#result = { name, summary, caveats, save: saveAgain };
    save(name, bytes);
  }

  /** @type {(count: number, fraction: number) => void} */
  #onProgress(count, fraction) {
    this.#delay = "";
    this.#progress.value = fraction;
    this.#count.textContent = `${counted(count, "message")} so far`;
    this.#draw();
  }

  get #state() {
    if (this.#chat.status.server) return this.#running ? this.#delay : "";
    if (this.#running) return "No server answers. The export continues when one does.";
    return "No server answers, so only the messages in this browser can be exported.";
  }

  #draw() {
    if (this.#chat.model?.find(this.#conversation.key) !== this.#conversation)
      return this.#dialog.close();
    for (const time of this.#times) time.hidden = this.#range.value !== CHOSEN;
    // A half-typed time that is hidden would keep the form from being submitted.
    for (const input of [this.#from, this.#until]) input.disabled = this.#range.value !== CHOSEN;
    for (const one of [this.#progress, this.#count, this.#cancel]) one.hidden = !this.#running;
    this.#submit.ariaDisabled = this.#running ? "true" : null;
    render(this.#status, { state: this.#state, result: this.#result }, statusView);
  }
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string} [fileName] With it, the export of the whole conversation begins at once.
 */
export function showExport(chat, conversation, fileName) {
  const dialog = new ExportDialog(chat, conversation);
  if (fileName) void dialog.start(fileName);
}
