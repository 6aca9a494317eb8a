// The entry of the part that shows conversations. It loads while the user logs in.

export { Notifications } from "./ui/notifications.js";
export { Shell } from "./ui/shell.js";
export { Banner } from "./ui/status.js";
