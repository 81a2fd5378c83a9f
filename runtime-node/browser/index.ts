/**
 * `wavetank/browser`: a client of entities on `fetch`. The nodes need `--allow-origin`.
 *
 * The build makes it one file without imports, so a page can load it as it is.
 */

export {
  createBrowserClient,
  type BrowserClient,
  type BrowserClientOptions,
} from '../store/browser/client.js';
export type { WorkflowType } from '../store/protocol/run-handle.js';
export type { RunFilter } from '../store/protocol/run-views.js';
