/** A small system with a leader, for the tests of lasting conditions. */

import type { AnySystem, Scenario } from '../../../sim/index.js';
import type { LastingCondition, LastingSettings } from '../../../sim/scenario/lasting.js';
import { quiet, systemOf, type AnyActor, type Rest } from '../search/small-systems.js';

interface Habits {
  /** How long a follower waits for the answer to a ping. */
  readonly patienceMs?: number;
  /** Whether it follows node 1 again as soon as that answers. */
  readonly forgives?: boolean;
}

/** The others ping node 1 and pass their requests on to it. If it is late, they serve themselves, and node 2 counts as the leader. */
function deputy({ patienceMs = 30, forgives = false }: Habits): AnyActor {
  const isLate = (pingedAt: number, now: number): boolean => now - pingedAt > patienceMs + 20;
  return {
    initial: { leads: false, follows: true, pingedAt: 0, served: 0 },
    durableFields: ['served'],
    start(own, { node, now, after }) {
      own.leads = node === 1;
      own.pingedAt = now.monotonic;
      if (node > 1) after(20, { to: 'one', type: 'Tick' });
    },
    request(own, _request, token, { node, sendToNode, reply }) {
      if (node > 1 && own.follows) sendToNode(1, { to: 'one', type: 'Serve', token });
      else reply(token, 'done');
    },
    receive(own, message, { node, from, now, after, sendToNode, reply }) {
      if (message.type === 'Tick') {
        own.follows = (own.follows || forgives) && !isLate(own.pingedAt, now.monotonic);
        own.leads = node === 2 && !own.follows;
        sendToNode(1, { to: 'one', type: 'Ping', at: now.monotonic });
        after(20, message);
      } else if (message.type === 'Pong') own.pingedAt = message.at;
      else if (message.type === 'Served') reply(message.token, 'done');
      else {
        own.served += 1;
        sendToNode(from, { ...message, type: message.type === 'Ping' ? 'Pong' : 'Served' });
      }
    },
  };
}

export const STRICT = { lastingFaults: true };

export function deputies(habits: Habits = {}, rest: Rest = {}): AnySystem {
  return systemOf(deputy(habits), {
    leads: ({ actors }) => actors.one.leads,
    clients: { ask: () => 'serve', workload: { clients: 2, clientTimeoutMs: 400 } },
    ...rest,
  });
}

export const FLAPPING: LastingCondition = { type: 'flapping', by: 'cut', downMs: 120, upMs: 120 };

/** A short run without faults, and then the condition. */
export function under(
  system: AnySystem,
  condition: LastingCondition,
  change: Partial<LastingSettings> = {},
): Scenario {
  const { linger: _, ...plain } = quiet(system);
  const times = { afterMs: 100, adaptMs: 400, measureMs: 1_000, thinkMs: 30, slackMs: 25 };
  return {
    ...plain,
    disk: { ...plain.disk, minSyncUs: 1_000, maxSyncUs: 1_000 },
    minimumMs: 200,
    calm: {
      atMs: 200,
      heal: 'all',
      limitMs: 3_000,
      lasting: { condition, aim: 'leader', ...times, ...change },
    },
  };
}
