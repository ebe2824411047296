/**
 * Returns the zoom range of a layer's tiles, and its version as "&v=…", or "" if that is unknown. In the URLs of tiles and
 * features, the version keeps caches from answering with data that a deployment or rollback has replaced.
 * @param {string} url of the collection
 * @param {(url: string) => Promise<Response>} request
 * @returns {Promise<{ version: string, minzoom?: number, maxzoom?: number }>}
 */
export async function readTileset(url, request) {
  try {
    const response = await request(`${url}/tiles/WebMercatorQuad?f=tilejson`);
    const { tiles, minzoom, maxzoom } = await response.json();
    return { version: new URL(tiles[0]).search.replace('?', '&'), minzoom, maxzoom };
  } catch {
    return { version: '' }; // the request for the features reports the cause
  }
}
