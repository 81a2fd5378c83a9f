/** The interface by which a batch stream sends a request directly to a worker thread. `threads/direct.ts` implements it. */

import type { ApiBackend } from '../service/backend.js';
import type { EncodedAnswer } from './encoded-answers.js';
import type { Message } from './messages/reader.js';
import type { RawItem, Router } from './raw-items.js';

export interface DirectBackend extends ApiBackend {
  /** The path to the worker threads; absent on a node with one thread. Requests on this path bypass `request`. */
  readonly direct?: DirectPath | undefined;
}

export interface DirectPath {
  /** A router for the requests of one message; undefined while no partition is on a worker. */
  router(): Router | undefined;
  /**
   * Sends a request to the worker thread that has its partition. Returns false if no worker has it any more. Otherwise the
   * receiver is called once, later.
   */
  send(item: RawItem, receiver: ItemReceiver): boolean;
  /**
   * Registers a callback for each request that a worker has executed on this path. Such requests do not pass through the backend,
   * which measures all others.
   */
  observe(
    ended: (operation: string, name: string, tookMs: number, failure: string | undefined) => void,
  ): void;
}

export interface ItemReceiver {
  readonly encoded: (answer: EncodedAnswer) => void;
  readonly answered: (item: RawItem, answer: Message) => void;
  /** The worker has returned the item without executing it. */
  readonly returned: (item: RawItem) => void;
  /** Called if the request has failed with an internal error. */
  readonly failed: (item: RawItem, error: Error) => void;
}
