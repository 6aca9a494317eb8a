// Ranks the names of rooms and people for what is typed. Cases: tests/shared/names.json.

/** The kinds of matches, from worst to best. */
const Match = {
  SCATTERED: 1,
  PART: 2,
  WORD_PREFIX: 3,
  FULL_NAME_PREFIX: 4,
  PREFIX: 5,
  FULL_NAME: 6,
  ROOM_WITHOUT_SIGN: 7,
  EXACT: 8,
};
/** A rank is its kind times this, plus its points. */
const STEP = 1e6;

/** Letters that Unicode does not decompose. @type {Record<string, string | undefined>} */
const PLAIN = {
  ß: "ss",
  æ: "ae",
  œ: "oe",
  ø: "o",
  ł: "l",
  đ: "d",
  ð: "d",
  þ: "th",
  ı: "i",
  ς: "σ",
};
/** @type {Record<string, string | undefined>} */
const SPELLED = { ä: "ae", ö: "oe", ü: "ue", ø: "oe", å: "aa" };
const SEPARATOR = /[^\p{Alphabetic}\p{N}]/u;

/** Removes case and accents. @param {string} text */
export function fold(text) {
  const bare = text.normalize("NFKD").toLowerCase().replace(/\p{M}/gu, "");
  return bare.replace(/./g, (letter) => PLAIN[letter] ?? letter);
}

/** Folds `Müller` to `mueller`. @param {string} text */
export function spell(text) {
  const lower = text.toLowerCase().normalize();
  return fold(lower.replace(/./g, (letter) => SPELLED[letter] ?? letter));
}

/** @param {string} text */
const wordsOf = (text) => text.split(SEPARATOR).filter(Boolean);

/**
 * Scores the letters of a search, which must appear in order; 0 if they do not.
 * @param {string} search
 * @param {string} name
 */
function points(search, name) {
  const letters = [...name];
  let sum = 0;
  let next = 0;
  for (const letter of search) {
    const at = letters.indexOf(letter, next);
    if (at < 0) return 0;
    sum += at === next ? 5 : 1;
    if (at === 0 || SEPARATOR.test(letters[at - 1])) sum += 3;
    next = at + 1;
  }
  return sum;
}

/** @type {(search: string, name: string, fullName: string) => number} */
function rankFolded(search, name, fullName) {
  if (search === "") return 0;
  if (search === fullName) return Match.FULL_NAME * STEP;
  if (name.startsWith(search)) return Match.PREFIX * STEP;
  /** @param {string} text */
  const beginsWords = (text) =>
    !SEPARATOR.test([...search][0]) &&
    wordsOf(search).every((typed) => wordsOf(text).some((word) => word.startsWith(typed)));
  if (beginsWords(fullName)) return Match.FULL_NAME_PREFIX * STEP;
  if (beginsWords(name)) return Match.WORD_PREFIX * STEP;
  if (name.includes(search) || fullName.includes(search)) return Match.PART * STEP;
  const best = Math.max(points(search, name), points(search, fullName));
  return best > 0 ? Match.SCATTERED * STEP + best : 0;
}

/**
 * Greater is better, and 0 is no match. An empty search matches all alike.
 * @param {string} search A leading `#` asks for rooms, an `@` for people.
 * @param {string} name A room's begins with `#`.
 */
export function rank(search, name, fullName = "") {
  const typed = search.trim();
  const isRoom = name.startsWith("#");
  if (typed.startsWith(isRoom ? "@" : "#")) return 0;
  const word = typed.replace(/^[#@]/, "");
  const bare = name.replace(/^#/, "");
  if (word === "") return Match.PREFIX * STEP;
  if (word.toLowerCase() === bare.toLowerCase()) {
    return (isRoom && word === typed ? Match.ROOM_WITHOUT_SIGN : Match.EXACT) * STEP;
  }
  const ranks = [fold, spell].map((form) => rankFolded(form(word), form(bare), form(fullName)));
  return Math.max(...ranks);
}

/** The highest rank of a group, which is below a match of the beginning of a person's name. */
export const GROUP_RANK = Match.WORD_PREFIX * STEP;

/** @param {number} rank */
export const isExact = (rank) => rank >= Match.ROOM_WITHOUT_SIGN * STEP;

/** Whether the search begins the name, or words of the full name. @param {number} rank */
export const isPrefix = (rank) => rank >= Match.FULL_NAME_PREFIX * STEP;

/** Whether the search's letters merely occur in the name in order. @param {number} rank */
export const isScattered = (rank) => Math.floor(rank / STEP) === Match.SCATTERED;
