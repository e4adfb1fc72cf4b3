/** The programs with which the graphics card moves and draws vehicles, and the labels with their plates. */
import { CELL, GRID } from './plates';

const GLIDE = `
  uniform vec2 u_center; uniform vec2 u_size; uniform float u_world; uniform float u_now;
  vec2 glide(vec4 path, vec2 time) { return mix(path.xy, path.zw, clamp((u_now - time.x) / max(time.y, .001), 0., 1.)); }
  vec2 pixels(vec2 at) { return (at - u_center) * u_world; }
  vec4 screen(vec2 px) { return vec4(px / (u_size * .5) * vec2(1., -1.), 0., 1.); }`;

export const VEHICLE_VERTEX = `#version 300 es
  precision highp float;
  in vec4 a_path; in vec4 a_rest;
  uniform float u_radius; uniform float u_ratio; uniform int u_selected; uniform int u_shown;
  uniform vec3 u_colours[6];
  out vec3 v_colour; out vec2 v_turn; flat out int v_status; flat out float v_radius; flat out float v_selected;
  ${GLIDE}
  void main() {
    v_status = int(a_rest.w + .5);
    v_selected = gl_VertexID == u_selected ? 1. : 0.;
    v_colour = u_colours[v_status];
    v_turn = vec2(cos(a_rest.z), sin(a_rest.z));
    v_radius = u_radius * (1. + .35 * v_selected) * u_ratio;
    bool shown = v_status > 0 && (((u_shown >> v_status) & 1) == 1 || v_selected > 0.);
    gl_Position = shown ? screen(pixels(glide(a_path, a_rest.xy))) : vec4(2., 2., 2., 1.);
    gl_PointSize = v_radius * 4. + 6.;
  }`;

// Each status has a shape of its own, so the colours are not needed to tell them apart.
export const VEHICLE_FRAGMENT = `#version 300 es
  precision highp float;
  in vec3 v_colour; in vec2 v_turn; flat in int v_status; flat in float v_radius; flat in float v_selected;
  uniform vec3 u_halo; uniform float u_ratio;
  out vec4 colour;
  float arrow(vec2 p) { p.x = abs(p.x); return max(dot(p - vec2(0., -1.25), vec2(.88, -.47)), p.y - .95 + .45 * (1. - p.x)); }
  void main() {
    vec2 p = (gl_PointCoord - .5) * (v_radius * 4. + 6.) / v_radius;
    vec2 turned = vec2(p.x * v_turn.x + p.y * v_turn.y, p.y * v_turn.x - p.x * v_turn.y);
    float far = length(p) - 1.;
    if (v_status == 2) far = arrow(turned);
    if (v_status == 3) far = max(abs(p.x), abs(p.y)) - .9;
    if (v_status == 4) far = abs(length(p) - .55) - .2;
    if (v_status == 5) far = (abs(p.x) + abs(p.y)) - 1.4;
    float px = far * v_radius;
    float inside = 1. - smoothstep(-.5, .5, px);
    float halo = 1. - smoothstep(-.5, .5, px - 1.4 * u_ratio);
    float ring = v_selected * (1. - smoothstep(.5, 1.5, abs(length(p) * v_radius - v_radius * 1.75) - .6 * u_ratio));
    float alpha = max(halo * .9, ring);
    colour = vec4(mix(mix(u_halo, v_colour, inside), v_colour, ring * (1. - halo)) * alpha, alpha);
  }`;

// A label is a rectangle below its vehicle, filled from a cell of the picture with all labels.
export const PLATE_VERTEX = `#version 300 es
  precision highp float;
  in vec4 a_path; in vec2 a_time;
  uniform float u_radius; uniform float u_ratio; uniform int u_selected;
  out vec2 v_at;
  ${GLIDE}
  void main() {
    vec2 corner = vec2(gl_VertexID & 1, gl_VertexID >> 1);
    vec2 cell = vec2(${CELL.width}, ${CELL.height});
    v_at = (vec2(gl_InstanceID % ${GRID}, gl_InstanceID / ${GRID}) + corner) / ${GRID}.;
    // The selected vehicle has a ring around it.
    float below = gl_InstanceID == u_selected ? u_radius * 2.5 : u_radius + 1.;
    vec2 from = pixels(glide(a_path, a_time)) + vec2(cell.x * -.5, below);
    // Texts are sharp only at whole pixels.
    from = round((from + u_size * .5) * u_ratio) / u_ratio - u_size * .5;
    gl_Position = screen(from + corner * cell);
  }`;

export const PLATE_FRAGMENT = `#version 300 es
  precision highp float;
  in vec2 v_at;
  uniform sampler2D u_plates;
  out vec4 colour;
  void main() { colour = texture(u_plates, v_at); }`;

export function program(gl: WebGL2RenderingContext, vertex: string, fragment: string): WebGLProgram {
  const made = gl.createProgram();
  for (const [type, source] of [
    [gl.VERTEX_SHADER, vertex],
    [gl.FRAGMENT_SHADER, fragment],
  ] as const) {
    const shader = gl.createShader(type)!;
    gl.shaderSource(shader, source);
    gl.compileShader(shader);
    gl.attachShader(made, shader);
  }
  gl.linkProgram(made);
  if (!gl.getProgramParameter(made, gl.LINK_STATUS)) throw new Error(gl.getProgramInfoLog(made) ?? 'cannot draw vehicles');
  return made;
}
