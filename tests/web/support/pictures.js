// Images for tests, drawn by the browser.

/** The bytes of a chart with a spike. */
export async function chart(tab, type = "image/png") {
  const url = await tab.page.evaluate((type) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 480, height: 150 });
    const pen = canvas.getContext("2d");
    pen.fillStyle = "#181b22";
    pen.fillRect(0, 0, 480, 150);
    pen.fillStyle = "#333a48";
    for (const y of [50, 90, 130]) pen.fillRect(12, y, 456, 1);
    pen.fillStyle = "#c9ced8";
    pen.font = "13px sans-serif";
    pen.fillText("checkout: p99 latency", 12, 22);
    for (let x = 12; x < 470; x += 6) {
      const spike = x > 290 ? Math.min(x - 290, 70) : 0;
      pen.lineTo(x, 120 - spike - 5 * Math.sin(x * 1.7));
    }
    Object.assign(pen, { strokeStyle: "#ff9d66", lineWidth: 2 }).stroke();
    return canvas.toDataURL(type);
  }, type);
  return Buffer.from(url.split(",")[1], "base64");
}
