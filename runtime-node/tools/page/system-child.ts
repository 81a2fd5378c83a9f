/** The entry of the process that runs a user's system for `wavetank view`. It answers each message of `system-process.ts` with one. */

import { reasonOf } from '../../adapter/support/reason.js';
import { guardOutput } from '../../adapter/support/terminal.js';
import { loadSessions, type SystemSessions, type ViewedCode } from './system-sessions.js';

export type Order =
  | { readonly type: 'Load'; readonly code: ViewedCode }
  | { readonly type: 'Ask'; readonly tab: string; readonly question: string };

export type Outcome =
  | { readonly type: 'Loaded'; readonly hasSource: boolean }
  /** A `Reply`, as JSON. */
  | { readonly type: 'Answered'; readonly json: string }
  | { readonly type: 'Outdated' }
  | { readonly type: 'Failed'; readonly reason: string };

let sessions: SystemSessions | undefined;

async function follow(order: Order): Promise<Outcome> {
  if (order.type === 'Load') {
    sessions = await loadSessions(order.code);
    return { type: 'Loaded', hasSource: sessions.hasSource };
  }
  const reply = await sessions?.ask(order.tab, order.question);
  return reply === undefined ? { type: 'Outdated' } : { type: 'Answered', json: JSON.stringify(reply) };
}

// The user's code must not take this channel for one to its own supervisor.
const send = process.send?.bind(process);
delete process.send;
guardOutput();
// An exit, unlike a signal's default effect, also stops the databases that a run has started.
for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, () => process.exit());
process.on('message', (order: Order) => {
  void follow(order)
    .catch((error: unknown): Outcome => ({ type: 'Failed', reason: reasonOf(error) }))
    .then((outcome) => send?.(outcome));
});
