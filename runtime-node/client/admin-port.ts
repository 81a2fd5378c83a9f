/** Where a client's calls about key ranges and placement go: to a node over HTTP, or into the node of this process. */

import type { CallOptions } from './call-options.js';
import type { Fields } from './rest-fields.js';

/** The options of the calls about key ranges and placement. */
export interface AdminOptions extends CallOptions {
  /** The base URL of the only node to ask. Without it the client finds one that takes the call. */
  readonly nodeUrl?: string;
}

export interface AdminCall {
  /** For errors, such as `SplitRange users`. */
  readonly operation: string;
  /** Of the REST route. */
  readonly path: `/${string}`;
  /** The query of a GET, or the body of a POST. */
  readonly fields: Readonly<Record<string, string | number>>;
  /** A `move` of keys takes long, and is not sent again when its answer is lost: a second one would have another answer. */
  readonly kind: 'read' | 'change' | 'move';
}

export interface AdminLimits extends AdminOptions {
  readonly timeoutMs: number;
  /** Once a node has a `move`, its answer is awaited at least for so long. */
  readonly moveTimeoutMs: number;
}

export interface AdminPort {
  /** The body of the answer, also that of a refusal. @throws WavetankError when there is none. */
  call(call: AdminCall, limits: AdminLimits): Promise<Fields>;
}
