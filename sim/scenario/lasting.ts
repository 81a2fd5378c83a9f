/** The lasting condition of a scenario: its type, its shape and its words. `system/lasting-phase.ts` says how it is run. */

import { percent } from './fault-phrases.js';
import { count, milliseconds, perMillion } from './fault-shapes.js';
import type { RecordShape, Shape } from './shape.js';
import type { Wording } from './wording.js';

export const LASTING_FAULTS = [
  'down',
  'deaf',
  'mute',
  'slow',
  'flapping',
  'slow disk',
  'stuck disk',
  'lossy link',
  'cut link',
  'spike',
] as const;

/** The name of a fault that can last. */
export type LastingFault = (typeof LASTING_FAULTS)[number];

/**
 * A fault of one node or one link that does not end by itself. With `load` and `spike`, nothing is faulty. The links of a `slow` node delay
 * messages in both directions.
 */
export type LastingCondition =
  | { readonly type: 'load' | 'down' | 'deaf' | 'mute' | 'stuck disk' | 'cut link' }
  | { readonly type: 'slow' | 'slow disk'; readonly delayMs: number }
  | { readonly type: 'lossy link'; readonly lossChance: number }
  | {
      readonly type: 'flapping';
      readonly by: 'cut' | 'crash' | 'pause';
      readonly downMs: number;
      readonly upMs: number;
    }
  | {
      readonly type: 'spike';
      /** The mean time between two arrivals of clients, before the spike and after it. */
      readonly gapUs: number;
      /** In the spike, this many times as many arrive. */
      readonly times: number;
      readonly forMs: number;
      /** A client gives up after this time. */
      readonly timeoutMs: number;
    };

export type Spike = Extract<LastingCondition, { readonly type: 'spike' }>;

/** A condition that begins when the system has recovered from the other faults, and lasts until the system has been judged. */
export interface LastingSettings {
  readonly condition: LastingCondition;
  /** The node that it hits. A link leads from there to a follower. If nobody leads, every node counts as a follower. */
  readonly aim: 'leader' | 'follower';
  /** The quiet time between the recovery and the condition. */
  readonly afterMs: number;
  /** The time that the system gets to adapt, under load. Nothing is measured in it. After a `spike`, it is the limit for the return of the earlier rate. */
  readonly adaptMs: number;
  /** The time after that in which the laws are measured. The load then ends. */
  readonly measureMs: number;
  /** The mean pause of a client between two operations. When absent, there is no load. */
  readonly thinkMs?: number;
  /** An answer may take this much longer than twice the time that it takes with the node down. */
  readonly slackMs: number;
  /** With the condition `load`: a follower restarts when the load begins, so it must catch up under load. */
  readonly restarts?: boolean;
}

function condition(about: string, fields: RecordShape['fields'] = {}): RecordShape {
  return { type: 'record', about, fields: { type: { type: 'text', about: 'What lasts.' }, ...fields } };
}

const CONDITIONS: Readonly<Record<LastingCondition['type'], RecordShape>> = {
  load: condition('Nothing is faulty, and the clients work on.'),
  down: condition('The node is down.'),
  deaf: condition('Messages to the node are lost.'),
  mute: condition('Messages from the node are lost.'),
  slow: condition('Messages to and from the node are late.', { delayMs: milliseconds('Their delay.', 1) }),
  flapping: condition('The node fails again and again.', {
    by: { type: 'choice', about: 'How it fails.', of: ['cut', 'crash', 'pause'] },
    downMs: milliseconds('The length of each failure.', 1),
    upMs: milliseconds('The time between two failures.', 1),
  }),
  'slow disk': condition('Syncs and reads take longer.', { delayMs: milliseconds('Their delay.', 1) }),
  'stuck disk': condition('No sync finishes.'),
  'lossy link': condition('One link loses messages.', { lossChance: perMillion('Messages that are lost.') }),
  'cut link': condition('One link loses all messages.'),
  spike: condition('Clients arrive without waiting, and for a short time more than the nodes can serve.', {
    gapUs: count('The mean time between two arrivals outside the spike, in microseconds.', 1),
    times: count('In the spike, this many times as many arrive.', 1, 100),
    forMs: milliseconds('The length of the spike.', 1),
    timeoutMs: milliseconds('When a client gives up.', 1),
  }),
};

export const LASTING_SHAPE: Shape = {
  type: 'record',
  about: 'A condition that begins after the recovery, and lasts.',
  fields: {
    condition: { type: 'tagged', about: 'What lasts.', by: 'type', of: CONDITIONS },
    aim: { type: 'choice', about: 'The node that it hits.', of: ['leader', 'follower'] },
    afterMs: milliseconds('The quiet time before it.'),
    adaptMs: milliseconds('The time that the system gets to adapt.'),
    measureMs: milliseconds('The time after that in which the laws are measured.', 1),
    thinkMs: milliseconds('The mean pause of a client between two operations.', 1),
    slackMs: milliseconds('The extra time that an answer may take.'),
    restarts: { type: 'truth', about: 'A node restarts when the load begins.' },
  },
  optional: ['thinkMs', 'restarts'],
};

export function isOfLink({ type }: LastingCondition): boolean {
  return type === 'lossy link' || type === 'cut link';
}

/** Whether the condition hits a node or a link, and is not only load. */
export function isFault({ type }: LastingCondition): boolean {
  return type !== 'load' && type !== 'spike';
}

/** The scenario up to its recovery. Its run is the same until then. */
export function withoutLasting<Whole extends { readonly calm: { readonly lasting?: LastingSettings } }>(
  scenario: Whole,
): Whole {
  const { lasting, ...calm } = scenario.calm;
  return lasting === undefined ? scenario : { ...scenario, calm };
}

/** The twin of a scenario with a lasting fault: the same node is down instead. */
export function withNodeDown<Whole extends { readonly calm: { readonly lasting?: LastingSettings } }>(
  scenario: Whole,
): Whole {
  const { calm } = scenario;
  return { ...scenario, calm: { ...calm, lasting: { ...calm.lasting, condition: { type: 'down' } } } };
}

/** A condition that has begun in a run. */
export interface LastingRecord {
  readonly condition: LastingCondition;
  /** The node that it hits, or the two ends of the link. None for `load` and `spike`. */
  readonly nodes: readonly number[];
  /** Whether the first of them was the leader when it began. */
  readonly hitsLeader: boolean;
  readonly sinceUs: number;
  /** Absent while it lasts. */
  readonly untilUs?: number;
  /** Present once the events of a spike's run have their cost. */
  readonly spike?: SpikeRecord;
}

/** A spike of load, and how the clients have been served around it so far. */
export interface SpikeRecord {
  readonly eventUs: number;
  readonly fromUs: number;
  readonly untilUs: number;
  /** The lists have a count for each `stepUs` from this time on. Events have had their cost since then. */
  readonly firstUs: number;
  readonly stepUs: number;
  readonly arrivals: readonly number[];
  readonly successes: readonly number[];
}

const FLAPS = { cut: 'cut off', crash: 'down', pause: 'paused' } as const;

/** Describes a condition as a clause, such as `node 1 (the leader) is deaf`. */
export function describeLasting({ condition: what, nodes, hitsLeader }: LastingRecord, say: Wording): string {
  const [node = 0, other = 0] = nodes;
  const who = `${say.member(node)}${hitsLeader ? ' (the leader)' : ''}`;
  switch (what.type) {
    case 'load':
      return 'the clients work on, without any fault';
    case 'spike':
      return `a client arrives about every ${say.ms(what.gapUs / 1_000)}, and does not wait for the others`;
    case 'down':
      return `${who} is down`;
    case 'deaf':
      return `${who} is deaf`;
    case 'mute':
      return `${who} is mute`;
    case 'slow':
      return `messages to and from ${who} take ${say.ms(what.delayMs)} longer`;
    case 'flapping':
      return `${who} is ${FLAPS[what.by]} for ${say.ms(what.downMs)} of every ${say.ms(what.downMs + what.upMs)}`;
    case 'slow disk':
      return `each sync of ${who} takes ${say.ms(what.delayMs)} longer`;
    case 'stuck disk':
      return `the disk of ${who} is stuck`;
    case 'lossy link':
      return `the link between ${who} and ${say.member(other)} loses ${percent(what.lossChance)} of its messages`;
    case 'cut link':
      return `the link between ${who} and ${say.member(other)} is cut`;
  }
}
