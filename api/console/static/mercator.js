// @ts-check
// Web Mercator. World coordinates run from 0 to 1, west to east and north to south.

const MAX_LAT = 85.05112878;

/** @param {number[]} position longitude and latitude */
export function project([lon, lat]) {
  const s = Math.sin(Math.max(-MAX_LAT, Math.min(MAX_LAT, lat)) * Math.PI / 180);
  return [lon / 360 + 0.5, 0.5 - Math.log((1 + s) / (1 - s)) / (4 * Math.PI)];
}

/** @param {number[]} position in world coordinates */
export function unproject([x, y]) {
  return [(x - 0.5) * 360, Math.atan(Math.sinh(Math.PI * (1 - 2 * y))) * 180 / Math.PI];
}

/**
 * withoutPoles returns the inhabited part of a box that spans the world, because Mercator would give most of a map to the
 * polar regions. Other boxes stay as they are.
 * @param {number[]} box in degrees
 */
export function withoutPoles(box) {
  const [west, south, east, north] = box;
  const width = east < west ? east + 360 - west : east - west;
  const worldwide = width > 330 && south < 0 && north > 0;
  return worldwide ? [-180, Math.max(south, -56), 180, Math.min(north, 72)] : box;
}
