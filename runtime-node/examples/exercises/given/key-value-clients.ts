/** The clients of a key/value service. They repeat a request until it is answered. */

import { workloads } from 'wavetank';
import type { RegisterOperation, Workload } from 'wavetank/sim';
import type { Refusal } from './contract.js';

/** A client has one operation at a time. Its numbers rise, with gaps, and all copies of a request have the same number. */
export interface Numbered {
  readonly client: number;
  readonly number: number;
}

export type KeyRequest =
  | { readonly type: 'read'; readonly key: string }
  | ({ readonly type: 'write'; readonly key: string; readonly value: number } & Numbered)
  | ({
      readonly type: 'compareAndSet';
      readonly key: string;
      readonly from: number | null;
      readonly value: number;
    } & Numbered);

export type KeyAnswer =
  /** The answer to a read has `value`, and that to a compareAndSet has `isSet`. */
  | { readonly type: 'Done'; readonly value?: number | null; readonly isSet?: boolean }
  /** For a copy of a request whose client has gone on to a later one. */
  | { readonly type: 'Outdated' };

/** `node` is a drawn node of the group, which the exercise adds to the answer. */
type Heard = KeyAnswer | Refusal | { readonly type: 'WrongGroup'; readonly node?: number };

export function keyValueClients(keys: number): Workload<unknown, KeyRequest, Heard, RegisterOperation> {
  const numbered = (id: string): Numbered => {
    const [client = 0, number = 0] = id.split(':').map(Number);
    return { client, number };
  };
  return workloads.keyValue<KeyRequest, Heard>({
    keys,
    requests: {
      read: ({ key }) => ({ type: 'read', key }),
      write: ({ key, value, id }) => ({ type: 'write', key, value, ...numbered(id) }),
      compareAndSet: ({ key, from, value, id }) => ({
        type: 'compareAndSet',
        key,
        from,
        value,
        ...numbered(id),
      }),
    },
    results: {
      read: (answer) => (answer as { value: number | null }).value,
      compareAndSet: (answer) => (answer as { isSet: boolean }).isSet,
    },
    mayAskAgain: true,
    redirect: (answer) =>
      answer.type === 'NotLeader' ? answer.leader : answer.type === 'WrongGroup' ? answer.node : undefined,
    outcome: ({ type }) => (type === 'Done' ? 'ok' : 'unknown'),
    workload: {
      clients: 3,
      operationsPerClient: 60,
      untilCalm: true,
      thinkMs: 100,
      clientTimeoutMs: 300,
      giveUpChance: 100_000,
    },
  });
}

/** Client 1 counts up. Client 2 expects a value that is still to come, so a late copy of its failed compareAndSet could succeed. */
export function hopeful({
  client,
  number,
  nodes,
}: {
  client: number;
  number: number;
  nodes: number;
}): RegisterOperation {
  if (number % 2 === 1) return { type: 'read', key: 'k1' };
  const update = { key: 'k1', id: `${client}:${number}`, nodes, value: 1_000 * client + number };
  if (client === 1) return { type: 'write', ...update };
  return { type: 'compareAndSet', ...update, from: 1_002 + number + 2 * (number % 3) };
}

export const UNREADABLE_ANSWER = {
  'the workload can read every answer':
    'The answer to a read needs `value`, with null for a key that was never written. The answer to a compareAndSet needs `isSet`, also when it is repeated.',
};
