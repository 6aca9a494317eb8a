// An authenticator app made of other people's tools: zbarimg reads the QR code, and oathtool
// computes the codes.

import { execFileSync } from "node:child_process";
import { becomes } from "./wait.js";

const STEP_SECONDS = 30;

const currentStep = () => Math.floor(Date.now() / 1000 / STEP_SECONDS);
const run = (program, ...words) =>
  execFileSync(program, words, { encoding: "utf8", stdio: "pipe" }).trim();

export class Authenticator {
  #lastStep = 0;

  /** @param {string} uri */
  constructor(uri) {
    this.uri = uri;
    this.secret = new URL(uri).searchParams.get("secret");
  }

  /** Reads the QR code from a screenshot, which it saves at `path`. */
  static async scan({ page }, path) {
    await page.waitForSelector(".enrolment .qr");
    await page.$eval(".enrolment .qr", (code) => code.scrollIntoView({ block: "center" }));
    await page.screenshot({ path });
    return new Authenticator(run("zbarimg", "--quiet", "--raw", "-Sdisable", "-Sqr.enable", path));
  }

  /** An unused code. Servers accept the next step's too, so only a third one in a row waits. */
  async next() {
    this.#lastStep = Math.max(this.#lastStep + 1, currentStep());
    await becomes(() => this.#lastStep <= currentStep() + 1, true);
    return this.#codes(this.#lastStep, 1)[0];
  }

  /** A code that is wrong now and in the next minutes. */
  wrong() {
    const near = this.#codes(currentStep() - 2, 9);
    return [..."0123456789"].map((digit) => digit.repeat(6)).find((code) => !near.includes(code));
  }

  #codes(step, count) {
    const range = [`--now=@${step * STEP_SECONDS}`, `--window=${count - 1}`];
    return run("oathtool", "--totp", "--base32", ...range, this.secret).split("\n");
  }
}
