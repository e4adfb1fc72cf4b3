// Without a graphics card, drawing the map takes most of a browser's CPU time. Only live.mjs and driver.mjs draw it.

/** Runs in the page. The map keeps its markers, its size and its events. */
function drawNothing() {
  const gl = globalThis.WebGL2RenderingContext.prototype;
  for (const method of ['clear', 'drawArrays', 'drawArraysInstanced', 'drawElements']) gl[method] = () => undefined;
  Response.prototype.json = async function () {
    return JSON.parse((await this.text()).replaceAll('"has_map":true', '"has_map":false'));
  };
}

/** The maps of this page or context load no streets and stay blank, unless somebody wants pictures. */
export async function useBlankMap(page) {
  if (!process.env.HEXCAB_PICTURES) await page.addInitScript(drawNothing);
}
