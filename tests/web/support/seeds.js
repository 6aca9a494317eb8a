// Random tests that can be repeated.

import path from "node:path";

/** Returns a function that draws a whole number below its argument. */
function generator(seed) {
  let state = seed;
  return (bound) => {
    // SplitMix32.
    state = (state + 0x9e3779b9) | 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return ((mixed ^ (mixed >>> 15)) >>> 0) % bound;
  };
}

/** Runs `check` with `count` seeds, with more under RUSTCHAT_TEST_LONG, or with RUSTCHAT_SEED. */
export async function forSeeds(count, check) {
  const { RUSTCHAT_SEED: only, RUSTCHAT_TEST_LONG: isLong } = process.env;
  for (const seed of only ? [Number(only)] : Array(isLong ? 20 * count : count).keys()) {
    try {
      await check(generator(seed));
    } catch (cause) {
      const command = `RUSTCHAT_SEED=${seed} tests/web/run ${path.relative(".", process.argv[1])}`;
      throw new Error(`seed ${seed}: run again with ${command}`, { cause });
    }
  }
}
