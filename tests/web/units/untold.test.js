// The warnings about mentions that the web UI gives in the place of old servers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { People } from "../../../assets/web/app/model/people.js";
import { warningOnOldServers } from "../../../assets/web/app/model/untold.js";
import { Feature, Role } from "../../../assets/web/app/protocol/codes.js";

function warningFor(text, features) {
  const room = { title: "#ops", isRoom: true };
  const members = [
    { name: "bob", role: Role.OWNER },
    { name: "cho", role: Role.INVITED },
  ];
  const model = {
    myName: "ann",
    device: {},
    people: new People(),
    find: () => room,
    supports: (feature) => features.includes(feature),
  };
  const client = { request: async () => ({ memberList: { members } }) };
  return warningOnOldServers({ model, client, status: { server: {} } }, room, text);
}

test("on old servers, the writer learns of every name that is not a member's login", async () => {
  const text = "@bob @cho @all @Jürgen ＠bob `@Zoë` ann@exämple.org";
  assert.match(await warningFor(text, []), /^Not notified: @cho, @Jürgen, ＠bob\./);
  assert.equal(await warningFor("@bob @ann", []), "");
  assert.equal(await warningFor(text, [Feature.THREADS]), "");
});
