// Reads vector tiles in version 2 of Mapbox's format. A layer with more features than the map can load shows those of its
// tiles, which leave out only features that would cover each other.

const PIXELS = 512; // width of a tile on the screen for which the node chooses its features
const LIMIT = 3500; // number of points from which on the node leaves some out
const text = new TextDecoder();

// squares returns the tiles, [z, x, y], that cover a part of the world, and that have the right size for a scale: the pixels from
// west to east. Below minzoom there are none, and beyond maxzoom those of that level are enlarged.
export function squares([left, top], [right, bottom], scale, { minzoom = 0, maxzoom = 22 } = {}) {
  const z = Math.max(0, Math.min(maxzoom, Math.round(Math.log2(scale / PIXELS))));
  const n = 2 ** z;
  const found = new Map();
  if (z < minzoom) return found;
  for (let y = Math.max(0, Math.floor(top * n)); y <= Math.min(n - 1, Math.floor(bottom * n)); y++) {
    for (let x = Math.floor(left * n); x <= Math.floor(right * n) && x < Math.floor(left * n) + n; x++) found.set(`${z}/${y}/${((x % n) + n) % n}`, [z, ((x % n) + n) % n, y]);
  }
  return found;
}

// fields calls visit with the number and the value of each field of a message: a number, or bytes.
function fields(bytes, visit) {
  const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at < bytes.length;) {
    const [key, after] = varint(bytes, at);
    at = after;
    const kind = key % 8;
    let value;
    if (kind === 0) [value, at] = varint(bytes, at);
    else if (kind === 1) [value, at] = [data.getFloat64(at, true), at + 8];
    else if (kind === 5) [value, at] = [data.getFloat32(at, true), at + 4];
    else {
      const [length, from] = varint(bytes, at);
      at = from + length;
      value = bytes.subarray(from, at);
    }
    visit(Math.floor(key / 8), value);
  }
}

function varint(bytes, at) {
  let value = 0;
  for (let unit = 1; ; unit *= 128) {
    const byte = bytes[at++];
    value += (byte & 127) * unit;
    if (!(byte & 128)) return [value, at];
  }
}

function varints(bytes) {
  const list = [];
  for (let at = 0, value; at < bytes.length;) {
    [value, at] = varint(bytes, at);
    list.push(value);
  }
  return list;
}

const signed = (n) => (n % 2 ? -(n + 1) / 2 : n / 2);

// scalar reads a value of a property.
function scalar(bytes) {
  let value;
  fields(bytes, (number, raw) => { value = number === 1 ? text.decode(raw) : number === 6 ? signed(raw) : number === 7 ? Boolean(raw) : raw; });
  return value;
}

// decode returns the features of a tile with their shapes in world coordinates, see map.js. Each has the square of its tile,
// because lines and areas end a little beyond it, and go on in the next one.
export function decode(buffer, [z, x, y]) {
  const found = [];
  fields(new Uint8Array(buffer), (_, layer) => {
    const [features, keys, values] = [[], [], []];
    let extent = 4096;
    fields(layer, (number, value) => {
      if (number === 2) features.push(value);
      else if (number === 3) keys.push(text.decode(value));
      else if (number === 4) values.push(scalar(value));
      else if (number === 5) extent = value;
    });
    const unit = 1 / extent / 2 ** z;
    const place = ([px, py]) => [x / 2 ** z + px * unit, y / 2 ** z + py * unit];
    const square = [place([0, 0]), place([extent, extent])];
    for (const one of features) {
      const feature = { properties: {}, square };
      let kind;
      let lines = [];
      fields(one, (number, value) => {
        if (number === 1 && Number.isSafeInteger(value)) feature.id = value;
        else if (number === 2) varints(value).forEach((at, i, tags) => { if (i % 2) feature.properties[keys[tags[i - 1]]] = values[at]; });
        else if (number === 3) kind = ['', 'point', 'line', 'polygon'][value];
        else if (number === 4) lines = drawn(varints(value));
      });
      if (kind === 'point') { // a point beyond the edge belongs to the next tile
        feature.shapes = lines.flat().filter((p) => p.every((n) => n >= 0 && n < extent)).map((p) => ({ kind, rings: [[place(p)]] }));
      } else {
        feature.cut = lines.flat().some((p) => p.some((n) => n < 0 || n > extent));
        feature.shapes = [{ kind, rings: lines.map((line) => line.map(place)) }];
      }
      if (feature.shapes.length) found.push(feature);
    }
  });
  return found;
}

// drawn follows the commands of a geometry, and returns its lines.
function drawn(commands) {
  const lines = [];
  let [x, y] = [0, 0];
  for (let at = 0; at < commands.length;) {
    const [command, times] = [commands[at] % 8, Math.floor(commands[at++] / 8)];
    if (command === 7) {
      lines.at(-1).push(lines.at(-1)[0]);
      continue;
    }
    for (let i = 0; i < times; i++) {
      x += signed(commands[at++]);
      y += signed(commands[at++]);
      if (command === 1) lines.push([[x, y]]);
      else lines.at(-1).push([x, y]);
    }
  }
  return lines;
}

// evened returns the features of several tiles. If the node has left out points in one of them, it left one on each spot there,
// and the others would look more crowded. So all get spots of the same size: the largest one that the node has used, in pixels.
export function evened(tiles) {
  const full = tiles.filter((features) => features.length > LIMIT / 2);
  const wide = full.some((features) => onePerSpot(features, 16).length > features.length * 0.95);
  return full.length ? onePerSpot(tiles.flat(), wide ? 16 : 8) : tiles.flat();
}

// onePerSpot leaves out points, so that each spot of so many by 8 pixels has one at most.
function onePerSpot(features, width) {
  const spots = new Map();
  const others = [];
  for (const feature of features) {
    const [{ kind, rings: [[[x, y]]] }] = feature.shapes;
    const [[west], [east]] = feature.square;
    const pixel = (east - west) / PIXELS;
    const spot = `${Math.floor(x / pixel / width)} ${Math.floor(y / pixel / 8)}`;
    const rank = Math.imul(x / pixel * 4096, 0x9e3779b1); // any order that has nothing to do with the values
    if (kind !== 'point') others.push(feature);
    else if (!(spots.get(spot)?.rank <= rank)) spots.set(spot, { rank, feature });
  }
  return [...others, ...[...spots.values()].map((one) => one.feature)];
}
