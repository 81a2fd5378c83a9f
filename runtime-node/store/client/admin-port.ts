/** The transport of a client's calls about key ranges and placement: HTTP to a node, or direct calls of an embedded node. */

import type { CallOptions } from '../../service/client/call-options.js';
import type { Fields } from '../../service/client/json-body.js';

/** The options of the calls about key ranges and placement. */
export interface AdminOptions extends CallOptions {
  /** The base URL of the only node to ask. Without it, the client tries its endpoints until a node accepts the call. */
  readonly nodeUrl?: string;
}

export interface AdminCall {
  /** Names the call in errors, such as `SplitRange users`. */
  readonly operation: string;
  /** The path of the REST route. */
  readonly path: `/${string}`;
  /** The query of a GET, or the body of a POST. */
  readonly fields: Readonly<Record<string, string | number>>;
  /**
   * A `move` moves keys between partitions, which takes long. It is not sent again if its answer is lost, because a repeat would
   * not give the same answer.
   */
  readonly kind: 'read' | 'change' | 'move';
}

export interface AdminLimits extends AdminOptions {
  readonly timeoutMs: number;
  /** The minimum time to wait for the answer to a `move`, once a node has received it. */
  readonly moveTimeoutMs: number;
}

export interface AdminPort {
  /** Returns the body of the answer, even if it is a refusal. @throws WavetankError when no answer arrives. */
  call(call: AdminCall, limits: AdminLimits): Promise<Fields>;
}
