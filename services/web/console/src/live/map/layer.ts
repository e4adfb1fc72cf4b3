/**
 * Draws all vehicles, and the ends of their plates, on a canvas above the map. The graphics card computes where
 * each vehicle is at the time of the frame, so a frame costs the same for ten vehicles and for ten thousand.
 *
 * The canvas is separate from the map's, so the map is drawn again only when it moves. Nothing is drawn while all vehicles
 * stand still.
 */
import { MercatorCoordinate, type Map as MapLibreMap } from 'maplibre-gl';
import type { LiveCity } from '../feed';
import { drawPlates } from './plates';
import { PLATE_FRAGMENT, PLATE_VERTEX, program, VEHICLE_FRAGMENT, VEHICLE_VERTEX } from './shaders';
import { status, STRIDE } from '../vehicles';

export interface Look {
  /** Colours by status, as `#rrggbb`. */
  colours: readonly string[];
  /** The colour around vehicles, which separates them from the map. */
  halo: string;
  /** The colours of the labels with plates. */
  plate: { ground: string; ink: string };
}

/** The label of a vehicle. */
export interface Plate {
  number: number;
  text: string;
}

/** A vehicle should move less than this between two frames, in pixels. */
const STEP_PX = 0.5;
/** Slow vehicles need few frames, and no screen needs more than 60. In a fast replay 30 are enough. */
const FRAMES_PER_S = [5, 30, 60] as const;
/** Numbers per label: those of its vehicle's movement. */
const MOVEMENT = 6;

export class VehicleLayer {
  private shown = 0b111111;
  private selected = -1;
  private readonly canvas = document.createElement('canvas');
  private readonly gl: WebGL2RenderingContext;
  private readonly programs: [WebGLProgram, WebGLProgram];
  private readonly buffers: [WebGLBuffer, WebGLBuffer];
  private readonly arrays: [WebGLVertexArrayObject, WebGLVertexArrayObject];
  private readonly uniforms = new Map<string, WebGLUniformLocation | null>();
  private look: { colours: number[]; halo: readonly number[] } = { colours: [], halo: [] };
  private readonly platePicture = document.createElement('canvas');
  private plateColours = { ground: '', ink: '' };
  private plates: readonly Plate[] = [];
  /** What the graphics card's picture of the labels shows. */
  private drawnPlates = '';
  private uploaded = -1;
  private timer = 0;
  private frame = 0;
  private readonly redraw = () => this.draw();

  constructor(
    private readonly map: MapLibreMap,
    private readonly city: LiveCity,
  ) {
    const gl = this.canvas.getContext('webgl2', { antialias: true, alpha: true, premultipliedAlpha: true });
    if (!gl) throw new Error('This browser has no WebGL 2, which the map needs.');
    this.gl = gl;
    this.canvas.className = 'vehicles';
    map.getCanvas().after(this.canvas);
    // Phones take the graphics card away from pages in the background. Everything that the page shows is in its address.
    this.canvas.addEventListener('webglcontextlost', (event) => event.preventDefault());
    this.canvas.addEventListener('webglcontextrestored', () => location.reload());
    this.programs = [program(gl, VEHICLE_VERTEX, VEHICLE_FRAGMENT), program(gl, PLATE_VERTEX, PLATE_FRAGMENT)];
    this.buffers = [gl.createBuffer(), gl.createBuffer()];
    this.arrays = [gl.createVertexArray(), gl.createVertexArray()];
    this.attributes(0, STRIDE, { a_path: [4, 0], a_rest: [4, 4] }, 0);
    this.attributes(1, MOVEMENT, { a_path: [4, 0], a_time: [2, 4] }, 1);
    gl.bindTexture(gl.TEXTURE_2D, gl.createTexture());
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.LINEAR);
    gl.pixelStorei(gl.UNPACK_PREMULTIPLY_ALPHA_WEBGL, true);
    gl.enable(gl.BLEND);
    gl.blendFunc(gl.ONE, gl.ONE_MINUS_SRC_ALPHA);
    // The map and the vehicles move in the same frame.
    map.on('render', this.redraw);
  }

  remove(): void {
    clearTimeout(this.timer);
    cancelAnimationFrame(this.frame);
    this.map.off('render', this.redraw);
    this.gl.getExtension('WEBGL_lose_context')?.loseContext();
    this.canvas.remove();
  }

  setLook(look: Look): void {
    this.look = { colours: look.colours.flatMap(rgb), halo: rgb(look.halo) };
    this.plateColours = look.plate;
    this.change();
  }

  /** Chooses the statuses that are shown, as bits, and the number of the marked vehicle, or -1. */
  setShown(shown: number, selected: number): void {
    if (shown === this.shown && selected === this.selected) return;
    this.shown = shown;
    this.selected = selected;
    this.change();
  }

  setPlates(plates: readonly Plate[]): void {
    if (plates.length === 0 && this.plates.length === 0) return;
    this.plates = plates;
    this.uploaded = -1;
    this.change();
  }

  /** Draws a frame, and then more of them as long as vehicles move. Call this when something has changed. */
  change(): void {
    if (this.frame !== 0) return;
    this.frame = requestAnimationFrame(() => {
      this.frame = 0;
      this.draw();
      this.schedule();
    });
  }

  /** The number of the vehicle at this point of the map, or -1. */
  find(x: number, y: number, radius = 14): number {
    let found = -1;
    let nearest = radius;
    this.eachInSight((number, left, top) => {
      const far = Math.hypot(left - x, top - y);
      if (far >= nearest) return;
      found = number;
      nearest = far;
    });
    return found;
  }

  /** The numbers of the vehicles on the visible part of the map. */
  inSight(): number[] {
    const numbers: number[] = [];
    this.eachInSight((number) => numbers.push(number));
    return numbers;
  }

  private eachInSight(visit: (number: number, x: number, y: number) => void): void {
    const { vehicles } = this.city;
    const view = this.view();
    const now = this.city.frame();
    for (let number = 0; number < vehicles.count; number++) {
      const state = vehicles.statusOf(number);
      if (state === status.gone || !((this.shown >> state) & 1)) continue;
      const at = vehicles.at(number, now);
      const x = (at[0] - view.x) * view.world + view.width / 2;
      const y = (at[1] - view.y) * view.world + view.height / 2;
      if (x >= 0 && x <= view.width && y >= 0 && y <= view.height) visit(number, x, y);
    }
  }

  private view() {
    const { map, city } = this;
    const center = MercatorCoordinate.fromLngLat(map.getCenter());
    const { origin } = city.vehicles;
    const { clientWidth: width, clientHeight: height } = map.getCanvas();
    return { x: center.x - origin.x, y: center.y - origin.y, world: 512 * 2 ** map.getZoom(), width, height };
  }

  /** Draws the next frame when the fastest vehicle has moved visibly. */
  private schedule(): void {
    const { vehicles } = this.city;
    const pace = this.city.pace();
    clearTimeout(this.timer);
    if (pace === 0 || this.city.frame() >= vehicles.stillFrom) return;
    const speed = vehicles.speed * pace * 512 * 2 ** this.map.getZoom();
    const most = pace > 1 ? FRAMES_PER_S[1] : FRAMES_PER_S[2];
    const frames = Math.min(Math.max(speed / STEP_PX, FRAMES_PER_S[0]), most);
    this.timer = window.setTimeout(() => this.change(), 1000 / frames - 8);
  }

  private attributes(which: 0 | 1, stride: number, named: Record<string, [number, number]>, divisor: number): void {
    const { gl } = this;
    gl.bindVertexArray(this.arrays[which]);
    gl.bindBuffer(gl.ARRAY_BUFFER, this.buffers[which]);
    for (const [name, [size, offset]] of Object.entries(named)) {
      const at = gl.getAttribLocation(this.programs[which], name);
      gl.enableVertexAttribArray(at);
      gl.vertexAttribPointer(at, size, gl.FLOAT, false, stride * 4, offset * 4);
      gl.vertexAttribDivisor(at, divisor);
    }
  }

  private upload(ratio: number): void {
    const { gl, city } = this;
    const { vehicles } = city;
    if (this.uploaded === vehicles.version) return;
    this.uploaded = vehicles.version;
    gl.bindBuffer(gl.ARRAY_BUFFER, this.buffers[0]);
    gl.bufferData(gl.ARRAY_BUFFER, vehicles.data.subarray(0, vehicles.count * STRIDE), gl.DYNAMIC_DRAW);
    const movements = new Float32Array(this.plates.length * MOVEMENT);
    for (const [at, { number }] of this.plates.entries()) movements.set(vehicles.data.subarray(number * STRIDE, number * STRIDE + MOVEMENT), at * MOVEMENT);
    gl.bindBuffer(gl.ARRAY_BUFFER, this.buffers[1]);
    gl.bufferData(gl.ARRAY_BUFFER, movements, gl.DYNAMIC_DRAW);
    const texts = this.plates.map((plate) => plate.text);
    const wanted = [ratio, this.plateColours.ink, ...texts].join(' ');
    if (texts.length === 0 || wanted === this.drawnPlates) return;
    this.drawnPlates = wanted;
    drawPlates(this.platePicture, texts, this.plateColours, ratio);
    gl.texImage2D(gl.TEXTURE_2D, 0, gl.RGBA, gl.RGBA, gl.UNSIGNED_BYTE, this.platePicture);
  }

  private uniform(which: 0 | 1, name: string): WebGLUniformLocation | null {
    const key = `${which}${name}`;
    let found = this.uniforms.get(key);
    if (found === undefined) this.uniforms.set(key, (found = this.gl.getUniformLocation(this.programs[which], name)));
    return found;
  }

  private draw(): void {
    const { gl, canvas, city, look } = this;
    const view = this.view();
    const ratio = Math.min(devicePixelRatio, 2);
    const [width, height] = [Math.round(view.width * ratio), Math.round(view.height * ratio)];
    if (canvas.width !== width || canvas.height !== height) {
      Object.assign(canvas, { width, height });
      Object.assign(canvas.style, { width: `${view.width}px`, height: `${view.height}px` });
    }
    this.upload(ratio);
    gl.viewport(0, 0, width, height);
    gl.clear(gl.COLOR_BUFFER_BIT);
    if (look.colours.length === 0 || view.width === 0) return;
    const radius = Math.min(Math.max((this.map.getZoom() - 8) * 1.15, 3), 11);
    for (const which of this.plates.length > 0 ? ([1, 0] as const) : ([0] as const)) {
      gl.useProgram(this.programs[which]);
      gl.uniform2f(this.uniform(which, 'u_center'), view.x, view.y);
      gl.uniform2f(this.uniform(which, 'u_size'), view.width, view.height);
      gl.uniform1f(this.uniform(which, 'u_world'), view.world);
      gl.uniform1f(this.uniform(which, 'u_now'), city.frame());
      gl.uniform1f(this.uniform(which, 'u_ratio'), ratio);
      gl.uniform1f(this.uniform(which, 'u_radius'), radius);
      gl.bindVertexArray(this.arrays[which]);
      if (which === 1) {
        gl.uniform1i(this.uniform(1, 'u_selected'), this.plates.findIndex((plate) => plate.number === this.selected));
        gl.drawArraysInstanced(gl.TRIANGLE_STRIP, 0, 4, this.plates.length);
      } else {
        gl.uniform3fv(this.uniform(0, 'u_colours'), look.colours);
        gl.uniform1i(this.uniform(0, 'u_shown'), this.shown);
        gl.uniform1i(this.uniform(0, 'u_selected'), this.selected);
        gl.uniform3fv(this.uniform(0, 'u_halo'), look.halo);
        gl.drawArrays(gl.POINTS, 0, city.vehicles.count);
      }
    }
  }
}

function rgb(hex: string): [number, number, number] {
  const part = (at: number) => Number.parseInt(hex.slice(at, at + 2), 16) / 255;
  return [part(1), part(3), part(5)];
}
