/** The small labels with the end of a plate, drawn into one picture from which the graphics card takes them. */

/** The size of a label's cell in the picture, in pixels of the page. */
export const CELL = { width: 40, height: 20 } as const;
/** The picture has this many rows and columns. */
export const GRID = 10;
/** With more cars in sight, labels would cover the streets, and none has one. */
export const PLATES_MAX = GRID * GRID;

/** What tells the cars of a fleet apart: the last three digits, or the last characters of a plate without digits. */
export function plateEnd(plate: string): string {
  return (plate.match(/\d+/g)?.at(-1) ?? plate.replace(/[\s-]/g, '')).slice(-3);
}

/** Draws the texts row by row. */
export function drawPlates(canvas: HTMLCanvasElement, texts: readonly string[], colours: { ground: string; ink: string }, ratio: number): void {
  canvas.width = Math.round(CELL.width * GRID * ratio);
  canvas.height = Math.round(CELL.height * GRID * ratio);
  const pen = canvas.getContext('2d');
  if (!pen) return;
  pen.scale(ratio, ratio);
  pen.font = '600 11px Inter, system-ui, sans-serif';
  pen.textAlign = 'center';
  pen.lineCap = 'round';
  pen.lineWidth = 15;
  pen.strokeStyle = colours.ground;
  pen.fillStyle = colours.ink;
  for (const [at, text] of texts.entries()) {
    const x = ((at % GRID) + 0.5) * CELL.width;
    const y = (Math.floor(at / GRID) + 0.5) * CELL.height;
    pen.beginPath();
    pen.moveTo(x - 8, y);
    pen.lineTo(x + 8, y);
    pen.stroke();
    pen.fillText(text, x, y + 4, CELL.width - 12);
  }
}
