// Shows what an attached file contains before it is sent.

import { readContent } from "../../client/contents.js";
import { loadImage } from "../../files/images.js";
import { HEAD_BYTES, firstLines } from "../../files/log.js";
import { DOCUMENT_NAME } from "../attachment.js";
import { h } from "../dom.js";
import { foreign } from "../widgets.js";

/** @import { Attachment } from "../../client/storage.js" */

const PICTURE_BYTES = 25 << 20;
const THUMBNAIL_PIXELS = 480;
const LINES = 5;

/** A small copy keeps eight photos from filling a phone's memory. @param {Attachment} file */
async function thumbnail(file) {
  const image = await loadImage(await readContent(file, 0, PICTURE_BYTES));
  if (!image) return undefined;
  const scale = Math.min(THUMBNAIL_PIXELS / Math.max(image.width, image.height), 1);
  const [width, height] = [image.width, image.height].map((side) => Math.ceil(side * scale));
  const canvas = h("canvas", { width, height });
  const context = canvas.getContext("2d");
  if (context) context.imageSmoothingQuality = "high";
  context?.drawImage(image, 0, 0, width, height);
  URL.revokeObjectURL(image.src);
  return canvas;
}

/** Returns a thumbnail, the first lines of a text, or nothing. @param {Attachment} file */
export async function previewOf(file) {
  if (file.info.width > 0) return file.info.size <= PICTURE_BYTES ? thumbnail(file) : undefined;
  if (DOCUMENT_NAME.test(file.info.name)) return undefined;
  const text = await firstLines(await readContent(file, 0, HEAD_BYTES), LINES);
  return text && foreign(text, "first-lines");
}
