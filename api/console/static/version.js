/**
 * Returns the version of a layer as "&v=…", or "" if it is unknown. In the URLs of tiles and features, it keeps caches from
 * answering with data that a deployment or rollback has replaced.
 * @param {string} url of the collection
 * @param {(url: string) => Promise<Response>} request
 * @returns {Promise<string>}
 */
export async function versionParameter(url, request) {
  try {
    const response = await request(`${url}/tiles/WebMercatorQuad?f=tilejson`);
    const { tiles } = await response.json();
    return new URL(tiles[0]).search.replace('?', '&');
  } catch {
    return ''; // the request for the features reports the cause
  }
}
