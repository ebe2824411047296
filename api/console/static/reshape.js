// @ts-check
// Finds the parts in which two versions of a line or a polygon differ.

/** @typedef {{ kind: string, rings: number[][][] }} Shape in world coordinates */

const TOLERANCE = 1e-6 / 360; // a millionth of a degree, as in plans: an export may round differently
const NEIGHBOURS = [0, -1, 1].flatMap((dx) => [0, -1, 1].map((dy) => [dx, dy]));

/**
 * Returns the runs of segments that only the old version has, and those that only the new one has. The direction of a
 * line and the first vertex of a ring do not matter.
 * @param {Shape[]} before
 * @param {Shape[]} after
 * @returns {{ removed: Shape[], added: Shape[] }}
 */
export function changedParts(before, after) {
  const idOf = vertexIds();
  const numbered = (/** @type {Shape[]} */ shapes) => shapes.flatMap(({ rings }) => rings).map((ring) => ({ ring, segments: segmentKeys(ring.map(idOf)) }));
  const old = numbered(before);
  const next = numbered(after);
  return { removed: runsMissingFrom(next, old), added: runsMissingFrom(old, next) };
}

/** Returns a function that gives positions within the tolerance the same number. */
function vertexIds() {
  /** @type {Map<string, number>} */
  const cells = new Map();
  return (/** @type {number[]} */ position) => {
    const [x, y] = position.map((value) => Math.round(value / TOLERANCE));
    for (const [dx, dy] of NEIGHBOURS) {
      const id = cells.get(`${x + dx} ${y + dy}`);
      if (id !== undefined) return id;
    }
    cells.set(`${x} ${y}`, cells.size);
    return cells.size - 1;
  };
}

/**
 * Returns a key for each segment. A point counts as a segment without length.
 * @param {number[]} ids of the vertices
 */
function segmentKeys(ids) {
  if (ids.length === 1) return [`${ids[0]}`];
  return ids.slice(1).map((id, i) => `${Math.min(id, ids[i])} ${Math.max(id, ids[i])}`);
}

/**
 * @param {{ segments: string[] }[]} other
 * @param {{ ring: number[][], segments: string[] }[]} own
 */
function runsMissingFrom(other, own) {
  const known = new Set(other.flatMap(({ segments }) => segments));
  /** @type {Shape[]} */
  const runs = [];
  for (const { ring, segments } of own) {
    for (let end = 0; end < segments.length; end++) {
      const start = end;
      while (end < segments.length && !known.has(segments[end])) end++;
      if (end > start) runs.push({ kind: ring.length === 1 ? 'point' : 'line', rings: [ring.slice(start, end + 1)] });
    }
  }
  return runs;
}
