/** The entities and workflows that the nodes host under `npm run nemesis -- --overload`. */

import { defineEntity, defineWorkflow, type Flow } from '../../../../runtime-node/client/index.js';

export interface Count {
  readonly count: number;
  /** The entity keeps this text, and sets a timer. */
  readonly text: string;
  readonly timerMs?: number;
}

export const counter = defineEntity<{ count: number; text: string }, Count, number>({
  name: 'counter',
  initial: { count: 0, text: '' },
  receive(state, { count, text, timerMs }, { reply, after }) {
    state.count += count;
    state.text = text;
    if (timerMs !== undefined) after(timerMs, { count: 0, text: '' }, 'clear');
    reply(state.count);
  },
});

export const job = defineWorkflow({
  name: 'job',
  keepMs: 86_400_000,
  *run(flow: Flow<never>, { text, sleepMs }: { readonly text: string; readonly sleepMs: number }) {
    yield* flow.call(counter.of(`of-jobs-${text.length % 8}`), { count: 1, text });
    yield* flow.sleep(sleepMs);
    return text.length;
  },
});
