// Finds a device link, a password link or an invitation in a pasted text.

const LINK = /(https?:\/\/[^/#]+)\/?(?:join)?(#(?:device|welcome|invite)=[\w./-]*[\w-])/;

/**
 * The login itself checks whether the secret is whole.
 * @param {string} text
 */
export function findLoginLink(text) {
  // Mail programs wrap long lines.
  const [, origin, fragment] = LINK.exec(text.replace(/(?<=\S) *\r?\n *(?=\S)/g, "")) ?? [];
  return origin ? { origin, fragment } : undefined;
}
