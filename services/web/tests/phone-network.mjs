// A phone's network and GPS for any browser: a proxy in front of the gateway that a test can cut, and that gives the apps the position in
// `localStorage.gps`.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:net';

/** Runs in the page, before the app. */
function fakeGps() {
  if (!globalThis.Geolocation) return;
  Object.assign(Geolocation.prototype, {
    getCurrentPosition(found) {
      const { lat, lon } = JSON.parse(localStorage.gps ?? '{}');
      if (lat) setTimeout(() => found({ timestamp: Date.now(), coords: { latitude: lat, longitude: lon, accuracy: 8, heading: null, speed: null } }));
    },
    watchPosition(found) {
      return setInterval(() => this.getCurrentPosition(found), 500);
    },
    clearWatch: (watch) => clearInterval(watch),
  });
}

export async function phoneNetwork(gateway) {
  const { hostname, port } = new URL(gateway);
  const sockets = new Set();
  let isCut = false;
  const server = createServer((asked, reply) => {
    const headers = { ...asked.headers, 'accept-encoding': 'identity' };
    const forwarded = request(gateway + asked.url, { method: asked.method, headers }, (response) => {
      const isApp = /assets\/index-.*\.js$/.test(asked.url);
      if (isApp) delete response.headers['content-length'];
      reply.writeHead(response.statusCode, response.headers);
      if (isApp) reply.write(`(${fakeGps})();`);
      response.pipe(reply);
    });
    asked.pipe(forwarded).on('error', () => reply.destroy());
  });
  server.on('upgrade', (asked, socket) => {
    const upstream = connect(port, hostname).on('error', () => socket.destroy());
    const headers = Object.entries(asked.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${asked.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
    socket.on('error', () => upstream.destroy()).on('close', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  server.on('connection', (socket) => (isCut ? socket.destroy() : sockets.add(socket)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    cut() {
      isCut = true;
      for (const socket of sockets) socket.destroy();
    },
    restore() {
      isCut = false;
    },
  };
}
