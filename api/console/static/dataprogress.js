// @ts-check

/**
 * How far a node has come with data files. Sizes are 64-bit numbers, which JSON has as text.
 * @typedef {{nodeId?: string, step?: string, doneBytes?: string, totalBytes?: string}} DataProgress
 */

/** @param {string | undefined} bytes */
const mebibytes = (bytes) => (Number(bytes ?? 0) / 2 ** 20).toFixed(1);

/**
 * @param {DataProgress} progress
 * @returns {string}
 */
export function progressText(progress) {
  const verb = progress.step === 'import' ? 'imports' : 'fetches';
  return `${verb} data: ${mebibytes(progress.doneBytes)} of ${mebibytes(progress.totalBytes)} MiB`;
}

/**
 * Describes a commit whose deployment waits until a majority of the nodes has its files.
 * @param {{commit?: string, nodes?: DataProgress[]}} transfer
 * @returns {string}
 */
export function transferText(transfer) {
  const nodes = (transfer.nodes ?? []).map((node) => ` ${node.nodeId} ${progressText(node)}.`);
  return `The data of commit ${(transfer.commit ?? '').slice(0, 7)} are on their way to the nodes.${nodes.join('')}`;
}

/**
 * Turns the description of the leader's work on a commit into a sentence.
 * @param {{description?: string}} planning
 * @returns {string}
 */
export function planningText(planning) {
  return `The newer ${planning.description}.`;
}
