/** Whether the caller of a request still waits for its answer. */

import type { ServerResponse } from 'node:http';

/** @param whenGone is called if the caller leaves later, where the protocol tells that. It may also be called after the answer. */
export type IsWanted = (whenGone?: () => void) => boolean;

export function wantedBy(response: ServerResponse): IsWanted {
  let listeners: (() => void)[] | undefined;
  return (whenGone) => {
    if (whenGone === undefined) return !response.destroyed;
    if (listeners === undefined) response.once('close', () => listeners?.forEach((listener) => listener()));
    (listeners ??= []).push(whenGone);
    return !response.destroyed;
  };
}
