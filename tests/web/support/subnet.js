// Gives each user of loopback addresses a subnet that no other test has, even in another process.

import { randomInt } from "node:crypto";
import net from "node:net";

/** Binds an abstract socket, which stays bound until this process ends. */
function reserve(subnet) {
  const lock = net.createServer().on("error", () => {});
  return lock.listen(`\0rustchat-web-${subnet}`).unref().listening;
}

/** Returns the first three numbers of the addresses. */
export function reserveSubnet() {
  for (let attempt = 0; attempt < 1000; attempt++) {
    const subnet = `127.${randomInt(200, 255)}.${randomInt(256)}`;
    if (reserve(subnet)) return subnet;
  }
  throw new Error("no loopback subnet can be reserved");
}
