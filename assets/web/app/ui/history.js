// Changes the browser's history in order, and gives each open dialog an entry in it, so that Back
// closes the dialog. These entries lie on top of the current visit's entry (see navigation.js).

import { openDialogs } from "./dom.js";

/** The changes that wait until the browser has gone back. @type {(() => void)[] | undefined} */
let waiting;

/** The number of dialog entries from the visit's entry up to the current one. @returns {number} */
const dialogDepth = () => history.state?.dialogs ?? 0;

/**
 * Defers a change while the browser is going back, which would undo the change.
 * @param {() => void} change
 */
const inTurn = (change) => (waiting ? void waiting.push(change) : change());

/**
 * Goes back by one entry. Call this only within `changeHistory`.
 * @param {(() => void)[]} next The changes to make first afterwards.
 */
export function goBack(...next) {
  waiting = next;
  history.back();
}

/**
 * Goes back until at most `depth` dialog entries are left, and then makes the change.
 * @param {() => void} change
 */
export function changeHistory(change, depth = 0) {
  inTurn(() => (dialogDepth() > depth ? goBack(() => changeHistory(change, depth)) : change()));
}

/**
 * Adds the entry of a visit. It takes the place of a dialog's entry.
 * @param {object} state
 * @param {string} address
 */
export function pushEntry(state, address) {
  changeHistory(() => history[dialogDepth() ? "replaceState" : "pushState"](state, "", address), 1);
}

/** Keeps one history entry for each open dialog. Call this whenever one has opened or closed. */
export function syncDialogEntries() {
  inTurn(() => {
    const count = openDialogs().length;
    if (dialogDepth() > count) return goBack(syncDialogEntries);
    for (let dialogs = dialogDepth() + 1; dialogs <= count; dialogs++)
      history.pushState({ entry: history.state?.entry, dialogs }, "");
  });
}

/** Changes the address of the current visit without a new entry. @param {string} address */
export function replaceAddress(address) {
  const replace = () => history.replaceState(history.state, "", address);
  // Callers read the address at once, but the current entry may be that of a dialog.
  replace();
  if (waiting || dialogDepth() > 0) changeHistory(replace);
  syncDialogEntries();
}

/**
 * Loads another document. Going back for a closed dialog would cancel that, so no change follows.
 * @param {() => void} navigate
 */
export function leaveDocument(navigate) {
  inTurn(() => {
    waiting = [];
    navigate();
  });
}

/** @param {() => void} onArrive Called after Back or Forward, once no change is waiting. */
export function followHistory(onArrive) {
  // A reload has closed the dialogs.
  if (dialogDepth() > 0) history.replaceState({ entry: history.state.entry }, "");
  addEventListener("popstate", () => {
    const changes = waiting;
    waiting = undefined;
    if (changes) changes.forEach(inTurn);
    else for (const dialog of openDialogs().slice(dialogDepth()).reverse()) dialog.close();
    if (waiting) return;
    onArrive();
    // Forward may have led to the entry of a dialog that is closed.
    syncDialogEntries();
  });
}
