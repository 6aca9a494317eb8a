// Chooses an emoji for the input, or a reaction. It draws one group at a time, to open quickly on a
// phone. The quick choices and words work before the list of emoji has loaded.

import { recentEmoji, rememberEmoji } from "../../model/recent-emoji.js";
import { emojiPart } from "../../parts.js";
import { h, isComposing } from "../dom.js";
import { drawLoading } from "../loading.js";
import { render } from "../render.js";
import { button, verbatimInput } from "../widgets.js";
import { form, openDialog } from "./dialog.js";

/** @typedef {{emoji: string, name?: string}} Cell */

const QUICK = "👍 ✅ 👀 ❤️ 🎉 😂 🙏 🔥 🚀 🤔 😢 👎 ⚠️ 🚨 ❌ ❓ 💯 👏".split(" ");
const GROUP_SIGNS = [..."😀👋🐻🍔🚗⚽💡🔣🏁"];
const MOST_FOUND = 120;
/** Shorter words, such as `no`, begin the name of some emoji by chance. */
const TELLING_LENGTH = 3;
/** A sentence that was meant for the input is no reaction, and neither is an unknown `:name`. */
const WORD = /^(?!:([a-z\d_+-]{2,}|[\w+-]*:)?$)\S{1,20}$/u;

/** @param {{title: string, all: Cell[], marksFirst: boolean, pick: (emoji: string) => void}} props */
function emojiSection({ title, all, marksFirst, pick }) {
  const cells = all.map(({ emoji, name }, at) =>
    button(emoji, () => pick(emoji), {
      class: marksFirst && at === 0 ? "emoji is-default" : "emoji",
      title: name && `:${name}:`,
      tabindex: at === 0 ? 0 : -1,
      autofocus: at === 0,
    }),
  );
  const grid = h("div", { class: "emojis", role: "group", "aria-label": title }, ...cells);
  return all.length > 0 ? [h("h3", {}, title), grid] : [];
}

/**
 * The button that an arrow key leads to. Rows differ in length, so this goes by position.
 * @param {HTMLElement[]} cells
 * @param {HTMLElement} from
 * @param {string} key
 */
function neighbour(cells, from, key) {
  const at = cells.indexOf(from);
  if (key === "ArrowLeft") return cells[at - 1];
  if (key === "ArrowRight") return cells[at + 1];
  const ahead = key === "ArrowDown" ? cells.slice(at) : cells.slice(0, at).reverse();
  const top = ahead.find(({ offsetTop }) => offsetTop !== from.offsetTop)?.offsetTop;
  return cells.findLast((cell) => cell.offsetTop === top && cell.offsetLeft <= from.offsetLeft);
}

export class EmojiPicker {
  #input = verbatimInput({ name: "reaction", "data-typing": true, enterkeyhint: "done" });
  #groups = h("div", { class: "emoji-groups", role: "group", "aria-label": "Groups" });
  #sections = [h("div"), h("div"), h("div")];
  #note = h("div", { class: "emoji-note", role: "status" });
  #loading = h("div");
  #list = h("div", { class: "emoji-list" }, ...this.#sections, this.#loading);
  /** @type {string[]} */
  #recent = [];
  #group = 0;
  #isReaction;
  #onChoice;
  #dialog;

  /**
   * @param {"input" | "reaction"} purpose A reaction may also be a word.
   * @param {(text: string) => unknown} onChoice
   */
  constructor(purpose, onChoice) {
    const input = this.#input;
    this.#isReaction = purpose === "reaction";
    this.#onChoice = onChoice;
    input.placeholder = input.ariaLabel = this.#isReaction ? "Search, or type a word" : "Search";
    input.addEventListener("input", () => this.#showGroup(0));
    this.#draw();
    const content = [form(() => this.#submit(), input), this.#groups, this.#note, this.#list];
    this.#dialog = openDialog(this.#isReaction ? "React" : "Emoji", content, "small emoji-picker");
    this.#dialog.element.addEventListener("keydown", (event) => this.#onKey(event));
    this.#dialog.follow(() => emojiPart.exports || drawLoading(this.#loading, emojiPart));
    void emojiPart.load().then(() => this.#draw());
    void recentEmoji().then((recent) => {
      this.#recent = recent;
      this.#draw();
    });
  }

  /** Enter takes `emoji` if there is one, and otherwise `word`. @param {string} typed */
  #search(typed) {
    const found = (typed && emojiPart.exports?.findEmoji(typed).slice(0, MOST_FOUND)) || [];
    const word = this.#isReaction && WORD.test(typed) ? typed : "";
    const begun = typed.toLowerCase();
    // A quick choice is the likely meaning of a word in its name, such as `check`.
    const best = found.find(
      ({ name, emoji }) =>
        name === begun || (QUICK.includes(emoji) && name.split("_").includes(begun)),
    );
    if (best) return { found: [...new Set([best, ...found])], word, emoji: best.emoji };
    const { name = "", emoji = "" } = found.at(0) ?? {};
    const isNamed = begun.length >= TELLING_LENGTH && name.startsWith(begun);
    return { found, word, emoji: !word || isNamed ? emoji : "" };
  }

  #submit() {
    const typed = this.#input.value.trim();
    const decide = async () => {
      if (/\w/.test(typed)) await emojiPart.load();
      const { emoji, word } = this.#search(typed);
      const advice = this.#isReaction
        ? "choose one, or type one word of at most 20 letters"
        : "try another word";
      if (!emoji && !word) throw new Error(`no emoji has this name: ${advice}`);
      return emoji || word;
    };
    if (typed) void this.#dialog.finish(decide, (text) => this.#pick(text));
  }

  /** @param {string} text */
  #pick(text) {
    this.#dialog.close();
    if (/^\P{L}*[\p{Emoji_Presentation}\ufe0f]$/u.test(text)) void rememberEmoji(text);
    this.#onChoice(text);
  }

  /** @param {number} index */
  #showGroup(index) {
    this.#group = index;
    this.#draw();
    this.#list.scrollTop = 0;
  }

  #draw() {
    const typed = this.#input.value.trim();
    const groups = emojiPart.exports?.EMOJI_GROUPS ?? [];
    const { found, word, emoji } = this.#search(typed);
    const pick = (/** @type {string} */ text) => this.#pick(text);
    /** @param {string[]} all */
    const atStart = (all) => (typed || this.#group > 0 ? [] : all.map((emoji) => ({ emoji })));
    const results = { title: emoji ? `Enter takes :${found[0].name}:` : "Results", all: found };
    const sections = [
      { title: "Quick choices", all: atStart(QUICK) },
      { title: "Recently used", all: atStart(this.#recent) },
      (!typed && groups.at(this.#group)) || results,
    ];
    for (const [at, section] of sections.entries())
      render(this.#sections[at], { ...section, marksFirst: emoji !== "", pick }, emojiSection);

    const tabs = groups.map(({ title, all }, at) => ({
      title,
      sign: GROUP_SIGNS[at] ?? all[0].emoji,
      isShown: at === this.#group,
      show: () => this.#showGroup(at),
    }));
    render(this.#groups, { tabs }, ({ tabs }) =>
      tabs.map(({ title, sign, isShown, show }) => {
        const state = { "aria-pressed": String(isShown), tabindex: isShown ? 0 : -1 };
        return button(sign, show, { class: "", name: title, title, "aria-label": title, ...state });
      }),
    );
    const isInVain = typed !== "" && groups.length > 0 && found.length === 0;
    render(this.#note, { word, emoji, isInVain, pick }, ({ word, emoji, isInVain, pick }) => {
      const attributes = { name: "React", class: emoji ? "button" : "button is-default" };
      if (word) return [button(`React with “${word}”`, () => pick(word), attributes)];
      return [isInVain && "No emoji found."];
    });
    this.#groups.hidden = typed !== "";
    this.#loading.hidden = groups.length > 0;
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { key, target } = event;
    if (!key?.startsWith("Arrow") || isComposing(event) || !(target instanceof HTMLElement)) return;
    const cells = [...this.#list.querySelectorAll("button")];
    let next;
    if (this.#list.contains(target)) next = neighbour(cells, target, key);
    else if (key === "ArrowDown") next = cells.at(0);
    else if (this.#groups.contains(target))
      next = neighbour([...this.#groups.querySelectorAll("button")], target, key);
    else return;
    event.preventDefault();
    (next ?? (key === "ArrowUp" ? this.#input : target)).focus();
  }
}
