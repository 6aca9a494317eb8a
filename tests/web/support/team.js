// An invented team of 25 with 20 rooms, in the middle of an incident.

import assert from "node:assert/strict";
import fs from "node:fs";
import { passwordOf } from "./cluster.js";

const PEOPLE = `Alice Moreau, Carol Diaz, Dave Okafor, Eva Lindqvist, Farid Haddad, Grace Chen,
  Hana Sato, Ivan Petrov, Jonas Müller, Kavya Raman, Liam Byrne, Marta Kowalska, Nia Mensah,
  Omar Farouk, Paula Ribeiro, Quinn Taylor, Rosa Álvarez, Sam Whitfield, Tomas Novák, Uma Iyer,
  Viktor Horváth, Wei Zhang, Yara Khalil, Zoe Papadopoulou`.split(/,\s+/);
const ROOMS = `alerts announcements backend billing data db deploys design frontend general
  inc-checkout mobile network oncall payments platform random security support`.split(/\s+/);
export const INCIDENT = "#inc-checkout";

const PODS = `\`\`\`
NAME                        READY   STATUS             RESTARTS   AGE
checkout-7d9f8b6c5d-2xkqp   0/1     CrashLoopBackOff   14         32m
checkout-7d9f8b6c5d-9wz4n   1/1     Running            0          32m
pgbouncer-0                 1/1     Running            3          41d
\`\`\``;
const IMPACT = `| region | failed | total |
|---|--:|--:|
| eu-west | 4,120 | 9,800 |
| us-east | 87 | 12,400 |`;
const PLAN = `> Is it DNS?
~~DNS~~ No, the pool is full. The plan:
1. Roll \`payments\` back to 4.11
2. Raise \`max_client_conn\`, see #db`;

const loginOf = (fullName) => fullName.split(" ")[0].toLowerCase();

function poolLog() {
  const lines = Array.from({ length: 5000 }, (_, n) => {
    const time = new Date(Date.now() - (5000 - n) * 200).toISOString().slice(11, 23);
    const event =
      n % 7 ? "LOG login attempt: db=checkout" : "ERROR no more connections allowed (50 of 50)";
    return `${time} ${event} client=10.2.${n % 9}.${n % 250}\n`;
  });
  return lines.join("");
}

/** Posts as Alertmanager does. */
async function alert(url, status, alertname, summary) {
  const labels = { alertname, instance: "checkout-1:9100", severity: "critical" };
  const query = encodeURIComponent('rate(http_requests_total{code=~"5.."}[5m]) > 0.2');
  const one = {
    status,
    labels,
    annotations: { summary },
    startsAt: new Date(Date.now() - 600_000).toISOString(),
    endsAt: status === "resolved" ? new Date().toISOString() : "0001-01-01T00:00:00Z",
    generatorURL: `https://prom.example/graph?g0.expr=${query}&g0.tab=1`,
  };
  const group = { version: "4", groupKey: alertname, receiver: "chat", status, alerts: [one] };
  const response = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ...group, commonLabels: labels, externalURL: "https://am.example" }),
  });
  assert(response.ok, await response.text());
}

/** Adds to bob and #ops, which every cluster of the tests has. */
export async function addTeam(cluster) {
  const rows = PEOPLE.map((name) => `${loginOf(name)},${name},${passwordOf(loginOf(name))}\n`);
  await cluster.run(["user", "import", "-"], {
    input: `user,full name,password\n${rows.join("")}`,
  });
  for (const room of ROOMS) {
    const kind = room === "security" ? ["--private"] : [];
    await cluster.run(["rooms", "add", room, "--owner", "alice", ...kind]);
    if (kind.length === 0) await cluster.run(["rooms", "join", room, "--everybody"]);
  }
}

/**
 * Server 1 must accept webhooks. `reply` writes in a thread, which scripts cannot do. `hookOptions`
 * are further options of `hook add`.
 */
export async function playIncident(cluster, chartBytes, reply, ...hookOptions) {
  const say = async (name, to, text, ...options) =>
    (await cluster.send(name, to, [text], "--whole", ...options))[0].id;
  const attach = (name, file, content, caption) => {
    fs.writeFileSync(cluster.file(file), content);
    return cluster.send(name, INCIDENT, [], "--file", file, "--caption", caption);
  };
  const topic = "SEV1: checkout returns 502 in eu-west · call: https://meet.example/inc-checkout";
  await cluster.run(["rooms", "set", INCIDENT, "--topic", topic]);
  const hook = (
    await cluster.run(["hook", "add", INCIDENT, "--name", "alertmanager", ...hookOptions])
  ).trim();

  await alert(hook, "firing", "CheckoutErrors", "5xx above 20% for 5 minutes");
  await alert(hook, "firing", "PoolExhausted", "All 50 connections are in use");
  await say("eva", INCIDENT, "**SEV1 declared.** @alice leads, next update in 15 minutes.");
  await attach("carol", "latency.png", chartBytes, "It began with the deploy of `payments` 4.12");
  await attach("dave", "pgbouncer.log", poolLog(), "The last quarter of an hour");
  await say("dave", INCIDENT, PODS);
  await reply("grace", "CrashLoopBackOff", "Only the new pod crashes?");
  await reply("dave", "CrashLoopBackOff", "Yes, it gets no connection.");
  await say("nia", INCIDENT, IMPACT);
  const plan = await say("grace", INCIDENT, PLAN);
  for (const name of ["eva", "dave", "nia"])
    await cluster.send(name, INCIDENT, ["👍"], "--react", plan);
  await alert(hook, "resolved", "PoolExhausted", "All 50 connections are in use");

  await say("nia", "#support", "@alice may we tell customers that a fix is on its way?");
  await say("dave", "#deploys", "All deploys are frozen.");
  await cluster.send("eva", "#general", ["Checkout is down.", `Follow it in ${INCIDENT}.`]);
  await say("carol", "alice", "Shall I write the summary afterwards?");
}
