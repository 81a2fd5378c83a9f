/** Node marks an error that was thrown because its event had no listener, and names the emitter when the process ends. */

import type { Notice } from '../../../../sim/tester/processes/protocol.js';

const MARK = 'kEnhanceStackBeforeInspector';

/** What the notice of a failure says about the error. */
export type Thrown = Pick<Extract<Notice, { type: 'Failed' }>, 'isRejection' | 'unheard'>;

/** Undefined for an error without the mark. Node tells the emitter's class only in its text. */
export function unheardEventOf(error: unknown): Thrown['unheard'] {
  const mark = Object.getOwnPropertySymbols(Object(error)).find(({ description }) => description === MARK);
  const enhance: unknown = mark && Object.getOwnPropertyDescriptor(error, mark)?.value;
  if (typeof enhance !== 'function') return undefined;
  const emitter = /\nEmitted 'error' event(?: on (\S+) instance)?/.exec(
    String((enhance as () => unknown)()),
  )?.[1];
  return emitter === undefined ? {} : { emitter };
}

/** The line that names the emitter, after a line feed. Empty for any other error. */
export function emitterLineOf(unheard: Thrown['unheard']): string {
  if (unheard === undefined) return '';
  return `\nEmitted 'error' event${unheard.emitter === undefined ? '' : ` on ${unheard.emitter} instance`}`;
}
