/**
 * Ends a node whose process had to stop the user's code (`supervisor.ts`). The node runs none of that code any more, but it can still
 * vote and copy entries. So it first commits the refusal, hands over, and waits until the cluster can spare it.
 */

import type { Log } from '../support/log.js';
import { PROCESS_TRUST, type Trust } from './supervisor.js';

export interface Retiring {
  /** True if the node's next turn could run the user's code without asking. */
  mustStopAtOnce?(): boolean;
  writes(): { readonly lastWrite: number; readonly durableWrite: number };
  /** The number of voters in the cluster. */
  voters(): number;
  handOver(): Promise<void>;
  mayStop(): Promise<boolean>;
  /** Stops the machine, and calls `onFatal`. */
  stopFor(reason: string): void;
}

const PAUSE_MS = 100;
/** The refusal needs a few turns, and the connections must recover from the silence. */
const PAUSES_FOR_REFUSAL = 5;
/** The nodes that remain may all be waiting. Then the code runs again only if they stop, also without a quorum. */
export const LONGEST_WAIT_MS = 15_000;
const LEAST_VOTERS_TO_SPARE_ONE = 3;

/** Returns a function that cancels it. */
export function retireWhenUntrusted(node: Retiring, log: Log, trust: Trust = PROCESS_TRUST): () => void {
  let isCancelled = false;

  async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + LONGEST_WAIT_MS;
    while (!isCancelled && performance.now() < deadline && !(await isSo())) await sleep(PAUSE_MS);
  }

  async function leave(): Promise<void> {
    for (let pauses = 0; pauses < PAUSES_FOR_REFUSAL; pauses += 1) await sleep(PAUSE_MS);
    const { lastWrite } = node.writes();
    await until(() => node.writes().durableWrite >= lastWrite);
    await until(async () => {
      if (node.voters() > 1) await node.handOver();
      return node.voters() < LEAST_VOTERS_TO_SPARE_ONE || node.mayStop();
    });
  }

  function retire(reason: string): void {
    log.error({ event: 'code-stopped' }, reason);
    const stop = (): void => {
      if (!isCancelled) node.stopFor(reason);
    };
    if (node.mustStopAtOnce?.() === true) return stop();
    // It fails only if the node is stopping anyway.
    leave().then(stop, stop);
  }

  trust.listeners.add(retire);
  return () => {
    isCancelled = true;
    trust.listeners.delete(retire);
  };
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
