// Makes the search work in a site that is opened from a disk, where browsers refuse both fetch and web workers.

/** Runs the theme's search worker in a hidden frame, which gives it a global scope of its own. */
class FrameWorker extends EventTarget {
  /** @param {string} url */
  constructor(url) {
    super();
    const frame = document.createElement('iframe');
    frame.hidden = true;
    document.body.append(frame);
    this.scope = /** @type {Window} */ (frame.contentWindow);
    this.scope.postMessage = (/** @type {unknown} */ data) => this.dispatchEvent(new MessageEvent('message', { data }));
    this.loaded = new Promise((resolve) => {
      addScript(this.scope.document, url).addEventListener('load', resolve);
    });
  }

  /** @param {unknown} data */
  async postMessage(data) {
    await this.loaded;
    this.scope.dispatchEvent(new MessageEvent('message', { data }));
  }
}

/**
 * @param {Document} page
 * @param {string | URL} url
 */
function addScript(page, url) {
  const script = page.createElement('script');
  script.src = String(url);
  return page.head.appendChild(script);
}

if (location.protocol === 'file:') {
  const ownScript = /** @type {HTMLScriptElement} */ (document.currentScript);
  const indexUrl = new URL('../search/search_index.js', ownScript.src);
  // Material 8 looks here before it fetches the index. Material 9 loads the script itself, and never calls this getter.
  const search = {
    get index() {
      return new Promise((resolve) => {
        addScript(document, indexUrl).addEventListener('load', () => resolve(Reflect.get(window, '__index')));
      });
    },
  };
  Object.assign(window, { __search: search, Worker: FrameWorker });
}
