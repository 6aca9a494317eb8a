// The sections of conversations. Rows stand still while the user aims at one, and a button at the
// edge points to those that need the user and are out of sight.

import { isFolded, setFolded } from "../model/bookmarks.js";
import { alertsIn, inSections } from "../model/sections.js";
import { openRare } from "./dialogs/rare.js";
import { arrange, h, touch } from "./dom.js";
import { icon } from "./icons.js";
import { ListRow, tally } from "./list-row.js";
import { render } from "./render.js";
import { foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { SectionName } from "../model/sections.js" */
/** @import { Navigation } from "./navigation.js" */

/** @type {[SectionName, string][]} */
const TITLES = [
  ["needs", "Needs you"],
  ["favourites", "Favourites"],
  ["rooms", "Rooms"],
  ["people", "People"],
];
/** Rows stand still for this long after the user's last move. */
const HOLD_MS = 1000;

/** @param {{title: string, count: number, isUrgent: boolean}} props */
const headingView = ({ title, count, isUrgent }) => [icon("next"), title, tally(count, isUrgent)];

/** @param {{side: "up" | "down", titles: string[]}} props */
const signpostView = ({ side, titles: [first = "", ...more] }) => [
  icon(side),
  foreign(first),
  more.length > 0 ? ` and ${more.length} more need you` : " needs you",
];

export class ConversationList {
  #chat;
  #navigation;
  #scroller = h("div", { class: "lists" });
  #sections = inSections([], {});
  #parts = TITLES.map(([name, title]) => {
    const click = () => this.#fold(name, !isFolded(this.#chat, name));
    const toggle = h("button", { type: "button", class: "entry", name: title, click });
    const list = h("ul", { "aria-label": title });
    return { name, title, toggle, list, element: h("div", {}, h("h2", {}, toggle), list) };
  });
  #signposts = /** @type {const} */ (["up", "down"]).map((side) => {
    const click = () => this.#reveal(side);
    return { side, element: h("button", { type: "button", class: `signpost ${side}`, click }) };
  });
  /** @type {WeakMap<Conversation, ListRow>} */
  #rows = new WeakMap();
  #isPressed = false;
  /** @type {number | undefined} */
  #holdTimer;
  #hasServer = false;
  #wasShown = false;
  /** Any other position is the result of the user's scrolling. */
  #drawnTop = 0;

  /**
   * @param {Chat} chat
   * @param {Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
    const scroller = this.#scroller;
    scroller.append(...this.#parts.map(({ element }) => element));
    const [up, down] = this.#signposts;
    this.element = h("div", { class: "list-frame" }, up.element, scroller, down.element);
    scroller.addEventListener("pointerdown", () => (this.#isPressed = true));
    for (const name of ["pointerup", "pointercancel", "contextmenu"]) {
      addEventListener(name, () => {
        if (this.#isPressed) this.#hold();
        this.#isPressed = false;
      });
    }
    for (const name of ["pointermove", "pointerleave", "keydown"])
      scroller.addEventListener(name, () => this.#hold());
    scroller.addEventListener("scroll", () => {
      if (scroller.scrollTop !== this.#drawnTop) this.#hold();
      this.#drawSignposts();
    });
    addEventListener("resize", () => chat.onChange());
  }

  /**
   * Opens the previous or next conversation.
   * @param {number} step
   * @param {boolean} toUnread Folded sections count only then.
   */
  move(step, toUnread) {
    const chat = this.#chat;
    const shown = TITLES.flatMap(([name]) => (isFolded(chat, name) ? [] : this.#sections[name]));
    const all = [...new Set([...this.#listed, ...this.#all])].filter(
      (one) =>
        one === chat.open || (toUnread ? one.alerts + one.listedUnread : shown.includes(one)),
    );
    const at = all.findIndex((one) => one === chat.open);
    const next = all.at(Math.max(at + step, -1) % all.length);
    if (!next) return;
    this.#hold();
    this.#navigation.open(next.key);
    this.#row(next).element.scrollIntoView({ block: "nearest" });
  }

  get #all() {
    return [...(this.#chat.model?.conversations.values() ?? [])];
  }

  get #listed() {
    return Object.values(this.#sections).flat();
  }

  draw() {
    const { open, status } = this.#chat;
    const scroller = this.#scroller;
    // A new session counts direct messages only once it has pushed them again.
    if (status.server && !this.#hasServer && this.#sections.needs.length > 0) this.#hold();
    this.#hasServer = status.server !== undefined;
    const isUnlisted = open ? !this.#listed.includes(open) : this.#listed.length === 0;
    if (isUnlisted || !scroller.offsetParent || !this.#wasShown) this.#release();
    this.#wasShown = scroller.offsetParent !== null;
    const focused = document.activeElement;
    // A menu stands beside the row that it is about.
    const hasMenu = document.querySelector("dialog.menu[open]") !== null;
    const isHeld = hasMenu || this.#isPressed || this.#holdTimer !== undefined;
    const restoreScroll = isHeld ? undefined : this.#anchor();
    if (!isHeld) this.#sort();
    this.#drawSections();
    restoreScroll?.();
    // A row loses the focus when it moves to another section.
    if (focused instanceof HTMLElement && focused !== document.activeElement)
      focused.focus({ preventScroll: true });
    this.#drawnTop = scroller.scrollTop;
    this.#drawSignposts();
  }

  #sort() {
    const { needs } = this.#sections;
    const keepsRead = !touch.matches && this.#scroller.matches(":hover");
    this.#sections = inSections(this.#all, { needs, open: this.#chat.open, keepsRead });
    if (this.#sections.needs.some((one) => !needs.includes(one))) this.#fold("needs", false);
  }

  /** Returns a function that keeps the rows of a scrolled list in place, as far as they stay. */
  #anchor() {
    const top = this.#scroller.scrollTop;
    const rows = top > 0 ? [...this.#scroller.querySelectorAll("li")] : [];
    const before = rows.map((row) => ({ row, list: row.parentNode, y: row.offsetTop }));
    return () => {
      const kept = before.find(({ row, list, y }) => y >= top && row.parentNode === list);
      // Any assignment ends the momentum of a swipe.
      if (kept?.row.offsetParent && kept.row.offsetTop !== kept.y)
        this.#scroller.scrollTop = top + kept.row.offsetTop - kept.y;
    };
  }

  #drawSections() {
    const chat = this.#chat;
    const all = new Set(this.#all);
    for (const { name, title, toggle, list, element } of this.#parts) {
      const members = this.#sections[name].filter((one) => all.has(one));
      const isUrgent = name === "needs";
      element.hidden = members.length === 0 && (isUrgent || name === "favourites");
      list.hidden = isFolded(chat, name);
      toggle.ariaExpanded = String(!list.hidden);
      const folded = list.hidden ? members : [];
      const unread = folded.reduce((sum, one) => sum + one.listedUnread, 0);
      render(toggle, { title, isUrgent, count: isUrgent ? alertsIn(folded) : unread }, headingView);
      for (const one of members) this.#row(one).draw(chat, one);
      const rows = members.map((one) => this.#row(one).element);
      arrange(list, rows);
    }
  }

  /** @param {"up" | "down"} side */
  #outOfSight(side) {
    const { scrollTop, clientHeight } = this.#scroller;
    return [...new Set([...this.#sections.needs, ...this.#all])].filter((one) => {
      if (one.alerts === 0 || one === this.#chat.open || clientHeight === 0) return false;
      const isFirstSection = this.#sections.needs.includes(one);
      const [{ list, toggle }] = this.#parts;
      const sign = isFirstSection && list.hidden ? toggle : this.#row(one).element;
      const y = sign.offsetTop + sign.offsetHeight / 2 - scrollTop;
      if (sign.offsetParent && y > 0 && y < clientHeight) return false;
      return side === (isFirstSection && y > 0 ? "down" : "up");
    });
  }

  #drawSignposts() {
    for (const { side, element } of this.#signposts) {
      const titles = this.#outOfSight(side).map(({ title }) => title);
      element.hidden = titles.length === 0;
      render(element, { side, titles }, signpostView);
    }
  }

  /** @param {"up" | "down"} side */
  #reveal(side) {
    const [first] = this.#outOfSight(side);
    this.#release();
    this.#fold("needs", false);
    this.draw();
    const opener = first && this.#row(first).element.querySelector("button");
    opener?.scrollIntoView({ block: "center" });
    opener?.focus();
  }

  /** @type {(name: SectionName, on: boolean) => void} */
  #fold(name, on) {
    setFolded(this.#chat, name, on);
    this.#chat.onChange();
  }

  #hold() {
    clearTimeout(this.#holdTimer);
    this.#holdTimer = setTimeout(() => {
      this.#release();
      this.#chat.onChange();
    }, HOLD_MS);
  }

  #release() {
    clearTimeout(this.#holdTimer);
    this.#holdTimer = undefined;
  }

  /** @param {Conversation} conversation */
  #row(conversation) {
    const navigation = this.#navigation;
    const row =
      this.#rows.get(conversation) ??
      new ListRow(
        () => navigation.open(conversation.key),
        (anchor) =>
          openRare((rare) =>
            rare.showConversationMenu(this.#chat, conversation, navigation, anchor),
          ),
      );
    this.#rows.set(conversation, row);
    return row;
  }
}
