// A name for this browser in the user's list of devices.

/** Later entries also occur in the user agents of earlier ones. */
const BROWSERS = {
  Edg: "Edge",
  Firefox: "Firefox",
  FxiOS: "Firefox",
  CriOS: "Chrome",
  Chrom: "Chrome",
  Safari: "Safari",
};
const SYSTEMS = {
  Android: "Android",
  iPhone: "iPhone",
  iPad: "iPad",
  Windows: "Windows",
  CrOS: "ChromeOS",
  Mac: "macOS",
  Linux: "Linux",
};

/** @param {string} userAgent */
export function deviceName(userAgent) {
  const find = (/** @type {Record<string, string>} */ names) =>
    Object.entries(names).find(([part]) => userAgent.includes(part))?.[1];
  const system = find(SYSTEMS);
  return (find(BROWSERS) ?? "Browser") + (system ? ` on ${system}` : "");
}
