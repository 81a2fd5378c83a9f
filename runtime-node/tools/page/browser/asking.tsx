/** Tracks the requests of a panel: whether one is in progress, and the outcome of the last. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { timeOfDay } from '../../../../sim/live/time-of-day.js';

interface Asking {
  readonly isBusy: boolean;
  /** Runs one request at a time, so that a late answer cannot replace a newer one. A text that `work` returns is shown. */
  readonly run: (work: () => Promise<void | string>) => void;
  readonly outcome: VNode;
}

export function useAsking(): Asking {
  const [result, setResult] = useState<{
    readonly isBusy?: true;
    readonly done?: string;
    readonly error?: string;
  }>({});
  return {
    isBusy: result.isBusy === true,
    run(work) {
      if (result.isBusy) return;
      setResult({ isBusy: true });
      work().then(
        (done) => setResult(typeof done === 'string' ? { done } : {}),
        (error: Error) => setResult({ error: `${timeOfDay(Date.now())} UTC: ${error.message}` }),
      );
    },
    outcome: (
      <>
        {result.error !== undefined && (
          <p class="error" role="alert">
            {result.error}
          </p>
        )}
        <p role="status">{result.isBusy ? 'Asking …' : result.done}</p>
      </>
    ),
  };
}
