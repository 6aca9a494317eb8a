// The entry of the part that shows conversations. It loads while the user logs in.

export { HomeScreen } from "./ui/home-screen.js";
export { Notifications } from "./ui/notifications.js";
export { Shell } from "./ui/shell.js";
export { Banner } from "./ui/status.js";
