// Decides by its content whether a file is shown as an image. A `blob:` URL has the origin of the
// page, so SVG and HTML never get their own type.

/** @import { Bytes } from "../protocol/bytes.js" */

/** A small file can describe an image that fills all memory. */
const MOST_PIXELS = 64_000_000;
const SIGNATURES = {
  "image/png": /^\x89PNG\r\n/,
  "image/jpeg": /^\xff\xd8\xff/,
  "image/gif": /^GIF8[79]a/,
  "image/webp": /^RIFF.{4}WEBP/s,
};

/** @param {Bytes} bytes */
export function imageType(bytes) {
  const start = String.fromCharCode(...bytes.subarray(0, 12));
  return Object.entries(SIGNATURES).find(([, signature]) => signature.test(start))?.[0];
}

/**
 * The image, if it is one that may be shown. The caller revokes its `src`.
 * @param {Bytes} bytes
 */
export async function loadImage(bytes) {
  const type = imageType(bytes);
  if (!type) return undefined;
  const image = new Image();
  // Pixels are decoded only when they are drawn.
  await new Promise((resolve) => {
    image.onload = image.onerror = resolve;
    image.src = URL.createObjectURL(new Blob([bytes], { type }));
  });
  const pixels = image.naturalWidth * image.naturalHeight;
  if (pixels > 0 && pixels <= MOST_PIXELS) return image;
  URL.revokeObjectURL(image.src);
  return undefined;
}
