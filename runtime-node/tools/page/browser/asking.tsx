/** Tracks the requests of a panel: whether one is in progress, and the outcome of the last. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

interface Asking {
  readonly isBusy: boolean;
  /** Runs one request at a time, so that a late answer cannot replace a newer one. A text that `work` returns is shown. */
  readonly run: (work: () => Promise<void | string>) => void;
  readonly outcome: VNode;
}

/** An answer stays on a page that goes on, so it says when it came. */
export function timeOfDay(): string {
  return `${new Date().toISOString().slice(11, 19)} UTC`;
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
        (error: Error) => setResult({ error: `${timeOfDay()}: ${error.message}` }),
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
