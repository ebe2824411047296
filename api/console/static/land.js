// The outlines of land and the borders of countries, from Natural Earth (public domain), as a background of maps that needs
// no other server. land.json has the differences between the points of each line, in units of 0.05 degrees. That is
// about 5 km, so the outlines are left out of maps of a city.

import { project } from './mercator.js';

export const credit = 'Natural Earth';

let reading;

// land returns { coast, border }, two paths in world coordinates. They are read once, when the first map is drawn, unless
// the page has the content of land.json.
export function land(content) {
  reading ??= Promise.resolve(content ?? fetch(new URL('land.json', import.meta.url)).then((response) => response.json())).then(({ unit, coast, border }) => ({
    coast: outline(coast, unit, true), border: outline(border, unit, false),
  }));
  reading.catch(() => { reading = undefined; }); // the next map tries again
  return reading;
}

function outline(lines, unit, closed) {
  const path = new Path2D();
  for (const line of lines) {
    let [lon, lat] = [0, 0];
    for (let i = 0; i < line.length; i += 2) {
      lon += line[i];
      lat += line[i + 1];
      const [x, y] = project([lon * unit, lat * unit]);
      if (i) path.lineTo(x, y);
      else path.moveTo(x, y);
    }
    if (closed) path.closePath();
  }
  return path;
}
