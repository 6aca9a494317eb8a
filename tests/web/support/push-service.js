// A push service on loopback. It takes the servers' requests by RFC 8030 and RFC 8292, and passes
// them to Firefox in Mozilla's protocol. Like a real one, it cannot decrypt them.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import https from "node:https";
import { buffer } from "node:stream/consumers";
import { WebSocketServer } from "ws";
import { Cluster } from "./cluster.js";

const PAYLOAD_BYTES = 2048;
/** The header, the delimiter and the tag of RFC 8291. */
const ENCRYPTION_BYTES = 103;
const ES256 = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const decode = (text) => Buffer.from(text, "base64url");

export class PushService {
  /** The key of the servers, for each subscription. */
  channels = new Map();
  /** Firefox's answer to each push. It is 100 if the worker has got it. */
  answers = [];
  /** Runs for each valid request. It may wait, and may return a status that refuses it. */
  onPush = () => {};
  /** The messages that were posted to it as to an ntfy server. */
  ntfy = [];
  #browser;
  #faults = [];

  static async start(t) {
    const service = new PushService();
    await service.#listen(t);
    return service;
  }

  async #listen(t) {
    // A cluster that never runs supplies an address and a certificate for it.
    const owner = new Cluster(t, { size: 1, name: "service" });
    await owner.run(["keys", "init"]);
    await owner.run(["keys", "web"]);
    const pem = fs.readFileSync(owner.file("keys/web.pem"));
    const server = https.createServer({ key: pem, cert: pem }, (request, response) =>
      this.#onRequest(request).then(
        (status) => response.writeHead(status).end(),
        (error) => {
          this.#faults.push(error);
          response.writeHead(400).end();
        },
      ),
    );
    await once(server.listen(0, owner.host(1)), "listening");
    const sockets = new WebSocketServer({ host: "127.0.0.1", port: 0 });
    await once(sockets, "listening");
    sockets.on("connection", (socket) => {
      this.#browser = socket;
      socket.on("message", (frame) => this.#onFrame(JSON.parse(frame)));
    });
    t.after(() => {
      server.close().closeAllConnections();
      sockets.close();
    });
    this.host = `${owner.host(1)}:${server.address().port}`;
    const roots = owner.file("keys/web-authority.crt");
    this.settings = ["--push", "--push-hosts", this.host, "--https-roots", roots];
    this.preferences = {
      "dom.push.serverURL": `ws://127.0.0.1:${sockets.address().port}/`,
      "dom.push.testing.allowInsecureServerURL": true,
      // Automation turns the connection off, and so does a machine without a network.
      "dom.push.connection.enabled": true,
      "network.manage-offline-status": false,
      "permissions.default.desktop-notification": 1,
      "alerts.useSystemBackend": false,
    };
  }

  /** Fails if a real service would have refused one of the requests. */
  check() {
    assert.deepEqual(this.#faults, []);
  }

  #send(frame) {
    this.#browser.send(JSON.stringify(frame));
  }

  #onFrame({ messageType, uaid, channelID, key, updates }) {
    const answer = (fields) => this.#send({ messageType, status: 200, channelID, ...fields });
    switch (messageType) {
      case "hello":
        return answer({ uaid: uaid || randomUUID(), use_webpush: true });
      case "register":
        this.channels.set(channelID, decode(key));
        return answer({ pushEndpoint: `https://${this.host}/push?token=${channelID}` });
      case "unregister":
        this.channels.delete(channelID);
        return answer();
      case "ack":
        this.answers.push(...updates.map(({ code }) => code));
    }
  }

  async #onRequest(request) {
    const { url, headers } = request;
    const body = await buffer(request);
    const channelID = url.split("?token=")[1];
    if (!channelID && body.length > 0) {
      this.ntfy.push(JSON.parse(body));
      return (await this.onPush()) ?? 200;
    }
    if (!this.channels.has(channelID)) return 410;
    await this.#checkSignature(headers.authorization, this.channels.get(channelID));
    assert(headers.ttl > 0 && body.length <= PAYLOAD_BYTES + ENCRYPTION_BYTES);
    const refusal = await this.onPush();
    if (refusal) return refusal;
    this.#send({
      messageType: "notification",
      channelID,
      version: randomUUID(),
      data: body.toString("base64url"),
      headers: { encoding: headers["content-encoding"] },
    });
    return 201;
  }

  async #checkSignature(authorization, registered) {
    const [, signed, signature, named] = /^vapid t=(.+)\.(.+), ?k=(.+)$/.exec(authorization);
    assert.deepEqual(decode(named), registered);
    const key = await crypto.subtle.importKey("raw", registered, ES256, false, ["verify"]);
    assert(await crypto.subtle.verify(ES256, key, decode(signature), Buffer.from(signed)));
    assert.equal(JSON.parse(decode(signed.split(".")[1])).aud, `https://${this.host}`);
  }
}
