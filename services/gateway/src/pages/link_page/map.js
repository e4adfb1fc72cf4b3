/**
 * A map of image tiles that always shows all its points. `draw({pickup, dropoff, car}, route)` moves them and the line of the way.
 * A place in the world is a pair from 0 to 1 in the Mercator projection, and `view.scale` is the width of the world in pixels.
 */
const map = (function () {
  const frame = document.getElementById('map');
  const layer = add(frame, 'div', 'tiles');
  const SVG = 'http://www.w3.org/2000/svg';
  const drawing = document.createElementNS(SVG, 'svg');
  const line = document.createElementNS(SVG, 'polyline');
  drawing.appendChild(line);
  frame.appendChild(drawing);
  const marks = {};
  let tiles = {};
  let view = null;
  let drawn = [{}];

  function place(point) {
    const sine = Math.sin((point.lat * Math.PI) / 180);
    return [point.lon / 360 + 0.5, 0.5 - Math.log((1 + sine) / (1 - sine)) / (4 * Math.PI)];
  }

  function fit(places) {
    const xs = places.map((at) => at[0]);
    const ys = places.map((at) => at[1]);
    const left = Math.min.apply(null, xs);
    const right = Math.max.apply(null, xs);
    const top = Math.min.apply(null, ys);
    const bottom = Math.max.apply(null, ys);
    const width = Math.max(frame.clientWidth - 90, 60) / Math.max(right - left, 1e-9);
    const height = Math.max(frame.clientHeight - 90, 60) / Math.max(bottom - top, 1e-9);
    return { x: (left + right) / 2, y: (top + bottom) / 2, scale: Math.min(width, height, 512 * 32768) };
  }

  function pixels(at) {
    return [
      (at[0] - view.x) * view.scale + frame.clientWidth / 2,
      (at[1] - view.y) * view.scale + frame.clientHeight / 2,
    ];
  }

  /** Whether the present view is still good, so that the map does not move with every position. */
  function isGood(places, best) {
    return (
      view &&
      best.scale < view.scale * 2 &&
      places.every((at) => {
        const point = pixels(at);
        return point[0] > 20 && point[1] > 20 && point[0] < frame.clientWidth - 20 && point[1] < frame.clientHeight - 20;
      })
    );
  }

  function newTile(address) {
    const image = add(layer, 'img');
    let tries = 4;
    image.alt = '';
    image.onload = () => (image.hidden = false);
    image.onerror = () => {
      image.hidden = true;
      tries -= 1;
      if (tries) setTimeout(() => (image.src = address + '?' + tries), 5000);
    };
    image.src = address;
    return image;
  }

  function drawTiles() {
    const zoom = Math.max(0, Math.min(14, Math.round(Math.log(view.scale / 512) / Math.LN2)));
    const many = Math.pow(2, zoom);
    const side = view.scale / many;
    const shown = {};
    const from = (middle, size) => Math.max(0, Math.floor((middle - size / 2 / view.scale) * many));
    const to = (middle, size) => Math.min(many - 1, Math.floor((middle + size / 2 / view.scale) * many));
    for (let x = from(view.x, frame.clientWidth); x <= to(view.x, frame.clientWidth); x += 1) {
      for (let y = from(view.y, frame.clientHeight); y <= to(view.y, frame.clientHeight); y += 1) {
        const name = zoom + '/' + x + '/' + y;
        const image = tiles[name] || newTile(cellPrefix + '/map/' + name + '.svg');
        const corner = pixels([x / many, y / many]);
        image.style.left = corner[0] + 'px';
        image.style.top = corner[1] + 'px';
        image.style.width = image.style.height = side + 0.5 + 'px';
        shown[name] = image;
      }
    }
    Object.keys(tiles).forEach((name) => {
      if (!shown[name]) layer.removeChild(tiles[name]);
    });
    tiles = shown;
  }

  function draw(points, route) {
    drawn = [points, route];
    const names = Object.keys(points).filter((name) => points[name]);
    const places = names.map((name) => place(points[name]));
    frame.hidden = !names.length;
    if (!names.length) return;
    const way = (route || []).map(place);
    const best = fit(places.concat(way));
    if (!isGood(places.concat(way), best)) {
      view = best;
      drawTiles();
    }
    line.setAttribute('points', way.map(pixels).join(' '));
    Object.keys(marks).forEach((name) => (marks[name].hidden = names.indexOf(name) < 0));
    names.forEach((name, index) => {
      const mark = marks[name] || (marks[name] = add(frame, 'div', 'mark ' + name));
      const at = pixels(places[index]);
      mark.style.left = at[0] + 'px';
      mark.style.top = at[1] + 'px';
      if (name === 'car') mark.style.transform = 'rotate(' + (points.car.heading_deg % 360 || 0) + 'deg)';
    });
  }

  window.addEventListener('resize', () => {
    view = null;
    draw(drawn[0], drawn[1]);
  });
  return draw;
})();
