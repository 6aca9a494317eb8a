// Files, and all that other people's texts and files could do to the page.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { test } from "node:test";
import zlib from "node:zlib";
import { Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { chart } from "./support/pictures.js";
import { becomes } from "./support/wait.js";

/** WebKit's canvas cannot make this format. */
const GREY_WEBP = Buffer.from(
  "UklGRiQAAABXRUJQVlA4IBgAAABQAQCdASoIAAgAAgA0JaQABHQAAP5oAAA=",
  "base64",
);

async function sendFile(cluster, name, bytes) {
  fs.writeFileSync(cluster.file(name), bytes);
  return (await cluster.send("bob", "#ops", [], "--file", name))[0];
}

const withDownloads = (t, cluster) =>
  profile(t, { downloadBehavior: { policy: "allow", downloadPath: cluster.file("saved") } });

function pngChunk(kind, data) {
  const content = Buffer.concat([Buffer.from(kind), data]);
  const [length, checksum] = [data.length, zlib.crc32(content)].map((n) =>
    Buffer.from(n.toString(16).padStart(8, "0"), "hex"),
  );
  return Buffer.concat([length, content, checksum]);
}

test("a pasted image is shown, and a dropped file survives a dead server and a reload", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol", {
    context: await withDownloads(t, cluster),
    url: cluster.url(2),
  });
  await alice.installed();
  await alice.give("paste", "image.png", await chart(alice));
  await alice.say("look");
  for (const tab of [alice, carol]) {
    await tab.page.bringToFront();
    await becomes(() => tab.page.$eval(".picture img", (image) => image.naturalWidth), 480);
  }

  // The network stalls until the reload, so the upload cannot end before its server does.
  await alice.page.evaluate(() => {
    const { send } = WebSocket.prototype;
    let bytesLeft = 1 << 20;
    WebSocket.prototype.send = function (bytes) {
      bytesLeft -= bytes.length;
      if (bytesLeft > 0) send.call(this, bytes);
    };
  });
  const large = randomBytes(4 << 20);
  await alice.give("drop", "../core.bin", large);
  await alice.say("the dump");
  await becomes(() => alice.text(".unsent .state"), /Uploading, [1-9]/);
  await cluster.kill(await alice.server());
  await alice.page.reload();
  await becomes(() => carol.texts(".file .name"), ["image.png", "core.bin"]);
  const stored = await cluster.waitForStored("alice", 2);
  assert.equal(stored[1].text, "the dump\n[file: core.bin, 4 MiB]");
  await carol.press("file", ".message:last-of-type");
  await becomes(() => fs.readFileSync(cluster.file("saved/core.bin")).equals(large), true);

  await carol.press("picture");
  await carol.page.waitForSelector("dialog img");
  await alice.act("look", "d");
  await alice.press("Delete");
  await becomes(() => carol.count("img[src^=blob]"), 0);
});

test("a tab saves a file through the connection of another", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const first = await Tab.join(t, cluster, "alice", { context: await withDownloads(t, cluster) });
  const bytes = randomBytes(700_001);
  await sendFile(cluster, "dump", bytes);
  await becomes(() => first.count(".file"), 1);
  const second = await Tab.open(t, first.context, cluster.url(1));
  await becomes(() => second.count(".file"), 1);
  await first.page.$eval("[name=download]", (button) => button.click());
  await becomes(() => fs.readFileSync(cluster.file("saved/dump")).equals(bytes), true);
});

test("a file that is refused says why, and a long text is offered as a file", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.run(["retention", "set", "--file-size", "64KiB"]);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.give("drop", "empty", Buffer.alloc(0));
  await alice.keys("Enter");
  await becomes(() => alice.text(".warnings"), /“empty” is empty/);
  await alice.press("close", ".extras");
  await alice.give("drop", "large", randomBytes(100_000));
  await alice.say("too large");
  await becomes(() => alice.text(".unsent .state"), /Not sent.*64 KiB/);
  await alice.press("Discard");

  const log = "a line of a log\n".repeat(2000);
  await alice.page.$eval("textarea", (input, log) => (input.value = log), log);
  await alice.page.focus("textarea");
  await alice.keys("Enter");
  await alice.press("Cancel");
  assert.equal(await alice.input(), log);
  await alice.keys("Enter");
  await alice.press("Send as a file");
  await becomes(() => alice.texts(".file .name"), ["message.txt"]);
  assert.equal(String(await cluster.download((await cluster.stored("alice"))[0])), log);
  await becomes(() => alice.count(".unsent"), 0);
});

test("a photo loses its position, exactly as in the terminal client", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const latitude = "three rational numbers..";
  const main = "4d4d002a00000008 0002 011200030000000100060000 882500040000000100000026 00000000";
  const gps = "0002 00010002000000024e000000 000200050000000300000044 00000000";
  const exif = Buffer.concat([
    Buffer.from((main + gps).replaceAll(" ", ""), "hex"),
    Buffer.from(latitude),
  ]);
  const xmp = `<rdf:D exif:GPSLatitude="52,31N" dji:Longitude = '52,31N'><exif:GPSLongitude>52,31N</exif:GPSLongitude>kept</rdf:D>`;
  const segment = (...parts) => {
    const data = Buffer.concat(parts.map((part) => Buffer.from(part)));
    return Buffer.concat([
      Buffer.of(0xff, 0xe1, (data.length + 2) >> 8, (data.length + 2) & 0xff),
      data,
    ]);
  };
  const riff = (kind, data) =>
    Buffer.concat([
      Buffer.from(kind),
      Buffer.of(data.length, 0, 0, 0),
      data,
      Buffer.alloc(data.length % 2),
    ]);
  const insert = (image, at, ...parts) =>
    Buffer.concat([image.subarray(0, at), ...parts, image.subarray(at)]);
  const photos = {
    "a.jpg": insert(
      await chart(alice, "image/jpeg"),
      2,
      segment("Exif\0\0", exif),
      segment("http://ns.adobe.com/xap/1.0/\0", xmp),
    ),
    "a.png": insert(
      await chart(alice),
      33,
      pngChunk("eXIf", exif),
      pngChunk("iTXt", Buffer.from(`XML:com.adobe.xmp\0\0\0\0\0${xmp}`)),
    ),
    "a.webp": Buffer.concat([GREY_WEBP, riff("EXIF", exif), riff("XMP ", Buffer.from(xmp))]),
  };
  for (const [name, bytes] of Object.entries(photos)) await alice.give("drop", name, bytes);
  await alice.keys("Enter");
  const stored = await cluster.waitForStored("alice", 3);
  for (const [index, [name, bytes]] of Object.entries(photos).entries()) {
    const sent = await cluster.download(stored[index]);
    assert(!sent.includes(latitude) && !sent.includes("52,31N") && sent.includes("kept"), name);
    assert(sent.equals(await cluster.download(await sendFile(cluster, name, bytes))), name);
  }
});

test("texts and files of others never run as the page", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const requested = [];
  const before = (page) => page.on("request", (request) => requested.push(request.url()));
  const alice = await Tab.join(t, cluster, "alice", {
    context: await withDownloads(t, cluster),
    before,
  });
  const html = '<img src=x onerror="window.hasRun=1"><script>window.hasRun=1</script>';
  const texts = [
    html,
    "[click](javascript:window.hasRun=1)",
    'https://a.example/"onclick="window.hasRun=1',
  ];
  await cluster.run(["rooms", "set", "ops", "--topic", html]);
  await cluster.send("bob", "#ops", [...texts, "evil\u202egpj.exe", "[file: fake.png, 1 KiB]"]);
  const svg =
    '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="window.hasRun=1"/>';
  await sendFile(cluster, "drawing.svg", svg);
  await sendFile(cluster, "page.png", html);
  const png = await chart(alice);
  const huge = pngChunk("IHDR", Buffer.from("0000c3500000c3500806000000", "hex"));
  await sendFile(cluster, "huge.png", Buffer.concat([png.subarray(0, 8), huge, png.subarray(33)]));
  await sendFile(cluster, "real.png", png);

  await becomes(
    () => alice.page.$$eval("main img", (all) => all.map(({ alt }) => alt)),
    ["real.png"],
  );
  assert.deepEqual((await alice.messages()).filter(Boolean), [...texts, "evil\ufffdgpj.exe"]);
  assert.equal(await alice.text("main .title p"), html);
  assert.deepEqual(await alice.page.$$eval("main a", (all) => all.map(({ href }) => href)), [
    "https://a.example/",
  ]);
  await becomes(() => alice.text(".file:disabled"), "fake.pngThe servers do not have this file.");
  const seq = await alice.page.$$eval(
    ".message",
    (rows) => rows.find((row) => row.textContent.includes("drawing.svg")).dataset.seq,
  );
  await alice.press("file", `[data-seq="${seq}"]`);
  await becomes(() => fs.readFileSync(cluster.file("saved/drawing.svg"), "utf8"), svg);

  const isBlocked = await alice.page.evaluate((html) => {
    try {
      document.body.append(document.createRange().createContextualFragment(html));
    } catch {
      return true;
    }
  }, html);
  assert(isBlocked, "the policy forbids HTML from strings");
  assert.equal(await alice.page.evaluate(() => window.hasRun), undefined);
  assert.deepEqual(
    requested.filter((url) => !url.replace("blob:", "").startsWith(cluster.url(1))),
    [],
  );
});

test("an attached archive is marked by its name or content, because it may keep GPS data", async (t) => {
  const alice = await Tab.join(t, await Cluster.start(t, { size: 1 }), "alice");
  // Both are longer than the part that is examined.
  const packed = (start) => zlib.gzipSync(Buffer.concat([Buffer.from(start), randomBytes(9000)]));
  const files = [
    ["db.log", Buffer.from("data")],
    ["db.log.gz", packed("started at noon")],
    ["trip.zip", Buffer.from("data")],
    ["trip", Buffer.from("PK\x03\x04")],
    ["trip.gz", packed("PK\x03\x04")],
  ];
  for (const [name, content] of files) await alice.give("drop", name, content);
  const marked = async () => (await alice.texts(".attached .extra")).map((one) => /GPS/.test(one));
  await becomes(marked, [false, false, true, true, true]);
  await alice.say("the trip");
  await becomes(() => alice.text(".remarks"), /GPS data may remain in trip.zip, trip, trip.gz\./);
});
