// What the tab with the connection tells all tabs. Each builds its own model from that.

/** @import { Cluster, Run, ServerFrame, Welcome } from "../generated.js" */
/**
 * @typedef {object} Status
 * @property {"logged-out" | "logging-in" | "connecting" | "live" | "read-only"} phase
 * @property {{code?: number, text: string}} [problem]
 * @property {string} [loginDelay] Why a login waits, while it is retried without a time limit.
 * @property {{url: string, seat: number, cluster: Cluster | undefined}} [server]
 */
/**
 * A session begins with "ready", which has the frames that describe all conversations. "outbox"
 * says that the stored one has changed; `sent` has left it, and has become `runs`. "copy" says that
 * the saved copy was removed, or switched on.
 * @typedef {{type: "status", status: Status}
 *   | {type: "ready", device: Omit<import("./storage.js").Device, "keys" | "token">,
 *      welcome: Welcome, frames: ServerFrame[]}
 *   | {type: "frame", frame: ServerFrame}
 *   | {type: "outbox", sent?: (number | undefined)[], runs?: Run[]}
 *   | {type: "copy"}
 *   | {type: "upload", key: number | undefined, fraction: number}
 *   | {type: "warning", text: string}} ClientEvent
 */

export {};
