// Sends the input's draft, or runs it as a command. Whatever fails returns to the user.

import { commandIn, parse } from "../../commands/parse.js";
import { prepare } from "../../files/transfer.js";
import { Draft } from "../../model/draft.js";
import { emojiPart, rarePart } from "../../parts.js";
import { Feature, explain } from "../../protocol/codes.js";
import { emojiReplacements, replaced } from "../../text/emoji.js";
import { normalizeFences } from "../../text/fences.js";
import { URGENT, URGENT_DRAFT, isUrgentDraft } from "../../text/urgency.js";
import { confirm } from "../dialogs/dialog.js";
import { showHelp } from "../dialogs/help.js";
import { openRare } from "../dialogs/rare.js";
import { showSwitcher } from "../dialogs/switcher.js";
import { openThread } from "../jumps.js";
import { warn } from "../notices.js";
import { excerpt } from "../text.js";
import { remarksOf } from "./remarks.js";

/** @import { Screen } from "../../commands/context.js" */
/** @import { Call } from "../../commands/parse.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Drafts } from "../../model/drafts.js" */
/** @import { Thread } from "../../model/thread.js" */
/** @import { Navigation } from "../navigation.js" */
/** @import { Remarks } from "./remarks.js" */

/** The user has chosen not to go on. */
class Cancelled extends Error {}

export class Submitter {
  onSent = () => {};
  #chat;
  #here;
  #navigation;
  #drafts;
  #remarks;
  #thread;
  /** The command that is about to open another conversation. @type {Draft | undefined} */
  #opening;
  /** The pasted command that the user was warned of. */
  #warnedOf = "";
  /** The urgent messages when the user began to type the draft. @type {Screen["shown"]} */
  #shown;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Navigation} navigation
   * @param {{drafts: Drafts, remarks: Remarks, thread?: Thread}} input
   */
  constructor(chat, conversation, navigation, { drafts, remarks, thread }) {
    this.#chat = chat;
    this.#here = conversation;
    this.#navigation = navigation;
    this.#drafts = drafts;
    this.#remarks = remarks;
    this.#thread = thread;
  }

  onTypingBegan() {
    this.#shown = rarePart.exports?.shownNow();
  }

  async submit() {
    const drafts = this.#drafts;
    const { text, attached, isEdit, subject } = drafts.current;
    const hasFile = isEdit ? subject?.fileLine : attached.length > 0;
    if (drafts.leaving || (!text.trim() && !hasFile)) return;
    if (this.#opening) {
      drafts.change({ text: `${text}\n` });
      return warn("Not sent: the conversation was not open yet. Your text stays in the input.");
    }
    this.#remarks.clearAnswers();
    // The servers post a typed marker that pages nobody as an ordinary message.
    if (text.startsWith("/") && this.whomItRings(drafts.current)?.isInVain)
      return this.#remarks.add("refusal unrung", "Not sent: that would ring nobody.");
    let draft;
    let meant;
    try {
      meant = this.#meaning(drafts.current);
      draft = drafts.submit(typeof meant !== "string" && meant.command.sends !== "here");
      if (typeof meant !== "string" && meant.command.opens) this.#opening = draft;
      if (draft.typedNames.length > 0) {
        await this.#waitForEmoji(draft);
        meant = draft.isLiteral ? draft.text : parse(draft.text);
      }
      if (typeof meant === "string") await this.#send(draft, this.#here, meant);
      else await this.#run(draft, meant);
    } catch (error) {
      // The response must be typed again, so that a held Enter cannot repeat it.
      const isOutdated = rarePart.exports && error instanceof rarePart.exports.TargetChanged;
      if (draft && isOutdated && !draft.attached.length) drafts.discard(draft);
      else if (draft) this.#restore(draft);
      if (error instanceof Cancelled) return;
      if (typeof meant === "string") warn(`Not sent. ${explain(error)}`);
      else this.#remarks.add("refusal", explain(error));
    } finally {
      if (this.#opening === draft) this.#opening = undefined;
    }
  }

  /**
   * Returns nothing for a plain draft, and until rare-part.js and the thread's root have loaded.
   * @param {Draft} draft
   */
  whomItRings(draft) {
    if (!isUrgentDraft(draft)) return undefined;
    const { text, subject } = draft;
    const chat = this.#chat;
    const thread = this.#thread;
    const root = thread?.messages.find(({ key }) => key === thread.rootKey);
    const answered =
      subject?.label ?? (root && chat.model?.nameOf(this.#here, root.senderKey, root.senderName));
    if (thread && !answered) return undefined;
    return rarePart.exports?.whomItRings(
      chat,
      this.#here,
      normalizeFences(text.replace(URGENT_DRAFT, "")),
      answered,
    );
  }

  /** Later texts pass it, as they pass a file that is being read. @param {Draft} draft */
  async #waitForEmoji(draft) {
    if (!(await draft.waitFor(emojiPart.load()))) throw new Cancelled();
    const replacements = emojiReplacements(draft, (name) => emojiPart.exports?.emojiNamed(name));
    // This is not saved: with a new record, a second tab could send the draft as well.
    draft.text = replacements.reduce(replaced, draft.text);
    draft.typedNames = [];
    this.#drafts.onChange();
  }

  /** @param {Conversation} conversation */
  #remarksIn(conversation) {
    return conversation === this.#here ? this.#remarks : remarksOf(this.#chat, conversation);
  }

  /** @param {Draft} draft */
  #restore(draft) {
    const drafts = this.#drafts;
    const { text, isEdit } = drafts.current;
    if (this.#opening !== draft || !text || isEdit) return drafts.restore(draft);
    // This text was meant for another conversation. Behind the command, Enter cannot send it here.
    drafts.change({ text: `${draft.text}\n${text}`, isLiteral: false });
    drafts.discard(draft);
  }

  /** @param {Draft} draft */
  #meaning({ text, isLiteral, isEdit, attached }) {
    const { title } = this.#here;
    if (isLiteral && commandIn(text.trim())?.sends === "elsewhere" && this.#warnedOf !== text) {
      this.#warnedOf = text;
      throw new Error(`a pasted command is not run. Send it again, and ${title} gets it as text`);
    }
    const meant = isLiteral ? text : parse(text);
    if (typeof meant === "string" || meant.command.sends === "here") return meant;
    if (isEdit) throw new Error("an edit runs no command: cancel it, or begin with // for a slash");
    if (meant.command.sends && meant.values.at(-1) && attached.length > 0)
      throw new Error(`the attached files are for ${title}: send or remove them first`);
    return meant;
  }

  /**
   * @param {Draft} draft
   * @param {Conversation} to
   * @param {string} typed
   */
  async #send(draft, to, typed, { mustPage } = { mustPage: false }) {
    const chat = this.#chat;
    let text = typed.replace(/^\n+/, "").trimEnd();
    const isUrgent = text.startsWith(URGENT);
    const before = draft.subject && to.timeline?.find(draft.subject.id)?.text;
    // A message without a badge shows its marker in the input.
    const keepsMarker = !draft.subject?.marker && before?.startsWith(URGENT);
    if (isUrgent && draft.isEdit && !keepsMarker)
      throw new Error("an edit rings nobody: send a new message");
    text = normalizeFences((draft.subject?.marker ?? "") + text);
    const why = draft.whyTooLong(text);
    if (why) {
      if (draft.isEdit || isUrgent || to !== this.#here) throw new Error(`${why} Shorten it.`);
      if (!(await confirm("Send this text as a file?", why, "Send as a file")))
        throw new Cancelled();
      const source = new File([typed], "message.txt");
      const file = await prepare(source);
      const attached = draft.attached.toSpliced(0, 0, {
        name: source.name,
        size: source.size,
        source: "text",
        file,
      });
      text = "";
      this.#drafts.change({ text, attached }, draft);
    }
    if (draft.isReading && !(await draft.waitForFiles())) throw new Cancelled();
    const bodies = draft.bodies(text, to === this.#here ? this.#thread?.root : undefined);
    bodies[0].refersTo ??= rarePart.exports?.targetOfText(chat, to, this.#shown, text);
    if (mustPage) Object.assign(bodies[0], { mustPage });
    const located = draft.attached.filter((one) => one.mayKeepLocation).map(({ name }) => name);
    await this.#drafts.send(draft, (change) => chat.write(to, bodies, change));
    if (!draft.isEdit) {
      if (chat.open === this.#here) this.onSent();
      void this.#remarksIn(to).checkMentions(text);
      // A quick sender has not seen the warning on the file's card.
      if (located.length > 0) {
        const warning = `GPS data may remain in ${located.join(", ")}. Delete what you sent if that matters.`;
        this.#remarksIn(to).add("untold", warning);
      }
      if (isUrgent && chat.model?.features && !chat.model.supports(Feature.PUSH))
        this.#remarksIn(to).add("untold", "This will not repeat: that needs newer servers.");
    } else {
      void this.#remarks.checkEdit(before ?? "", text);
    }
  }

  /**
   * @param {Draft} draft
   * @param {Call} call
   */
  async #run(draft, { command, values }) {
    const chat = this.#chat;
    if (!chat.model) throw new Cancelled();
    const context = { chat, model: chat.model, here: this.#here, screen: this.#screen(draft) };
    const question = command.asks && (await command.asks(context, ...values));
    if (question && !(await confirm(...question))) throw new Cancelled();
    const answer = await command.run(context, ...values);
    this.#drafts.discard(draft);
    if (answer) this.#remarksIn(chat.open ?? this.#here).add("answer", answer);
  }

  /**
   * @param {Draft} draft
   * @returns {Screen}
   */
  #screen(draft) {
    const chat = this.#chat;
    const navigation = this.#navigation;
    return {
      open: (key) => this.#open(key, draft),
      close: () => chat.open === this.#here && navigation.close(),
      send: (to, text, options) => this.#send(draft, to, text, options),
      showSwitcher: (typed) => showSwitcher(chat, navigation, typed),
      showSearch: (words) => openRare((rare) => rare.showSearch(chat, navigation, words)),
      showRoom: (room) => openRare((rare) => rare.showRoom(chat, room, navigation)),
      isInThread: this.#thread !== undefined,
      showThread: (message) => openThread(navigation, this.#here, message),
      showMentions: () => openRare((rare) => rare.showMentions(chat, navigation)),
      showPush: (test) => openRare((rare) => rare.showPush(chat, test)),
      showPins: (room) => openRare((rare) => rare.showPins(chat, room, navigation)),
      showExport: (name) => openRare((rare) => rare.showExport(chat, this.#here, name)),
      confirmDeletion: async (message) => {
        if (!(await confirm("Delete this for everybody?", excerpt(message), "Delete")))
          throw new Cancelled();
      },
      showHelp,
      shown: this.#shown,
      urgentCommands: () => rarePart.load(),
    };
  }

  /**
   * Takes along what was typed since the command. A user who has gone elsewhere stays there.
   * @param {string} key
   * @param {Draft} command
   */
  #open(key, command) {
    if (this.#opening === command) this.#opening = undefined;
    if (this.#chat.open !== this.#here || key === this.#here.key) return;
    const { text, isLiteral, typedNames, isEdit } = this.#drafts.current;
    if (isEdit) return;
    if (text) {
      const there = this.#chat.drafts.of(key);
      there.select(new Draft());
      there.change({ text, isLiteral, typedNames });
      this.#drafts.change({ text: "", typedNames: [] });
    }
    this.#navigation.open(key);
  }
}
