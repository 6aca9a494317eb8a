// A room in the middle of an incident, with something of every kind in it.

import fs from "node:fs";
import { Tab } from "./browser.js";
import { chart } from "./pictures.js";
import { becomes } from "./wait.js";

/** Returns alice's tab, with #ops open. */
export async function incident(t, cluster, options) {
  for (const name of ["carol", "dave"]) await cluster.send(name, name, []);
  const alice = await Tab.join(t, cluster, "alice", options);
  await cluster.run(["rooms", "set", "ops", "--topic", "Checkout is slow · commander: bob"]);
  await cluster.run(["rooms", "role", "ops", "alice", "moderator"]);
  for (const room of [["deploys"], ["security", "--private"], ["support"]])
    await cluster.run(["rooms", "add", ...room, "--owner", "alice"]);
  await cluster.run(["rooms", "join", "support", "dave"]);
  await cluster.send("bob", "#ops", [
    "Status: 12 % of checkouts time out. Next update in 15 minutes.",
  ]);
  fs.writeFileSync(cluster.file("latency.png"), await chart(alice));
  const [graph] = await cluster.send(
    "carol",
    "#ops",
    [],
    "--file",
    "latency.png",
    "--caption",
    "It began with the deploy of `payments` 4.12",
  );
  await cluster.send("bob", "#ops", ["👀"], "--react", graph.id);
  await cluster.send(
    "dave",
    "#ops",
    [
      "The pool is exhausted:",
      "```",
      "FATAL: remaining connection slots are reserved (db-2, 200 of 200)",
      "```",
    ],
    "--whole",
  );
  await cluster.send("bob", "#ops", [
    "@alice can you roll it back? https://deploy.example/payments",
  ]);
  await alice.act("Status:", "p");
  await alice.act("roll it back", "r");
  await alice.say("Rolling back now, about two minutes.");
  const [{ id }] = await cluster.waitForStored("alice", 1);
  for (const name of ["bob", "carol"]) await cluster.send(name, "#ops", ["🙏"], "--react", id);
  await cluster.send("dave", "#support", [
    "Three customers have asked.",
    "I have updated the status page.",
  ]);
  await cluster.send("carol", "alice", ["Shall I write the summary afterwards?"]);
  await becomes(() => alice.count(".picture, .pin button, .badge, .reactions"), 6);
  return alice;
}
