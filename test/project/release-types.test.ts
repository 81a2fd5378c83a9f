/** Programs that were written for the types of release 0.1.0, with their own test doubles. The build fails if they no longer compile. */

import { expect, test } from 'vitest';
import {
  defineEntity,
  type EntityContext,
  type EntityDefinition,
  type NodeEvent,
  type NodeRequest,
} from '../../core/index.js';
import type { AdminRequest } from '../../core/messages/admin.js';
import {
  createClient,
  type Entities,
  type EntityClient,
  type WavetankClient,
} from '../../runtime-node/client/index.js';
import type { EmbeddedNode } from '../../runtime-node/embedded/index.js';

interface Counter {
  count: number;
}

const definition: EntityDefinition<Counter, number, number> = {
  name: 'counter',
  initial: { count: 0 },
  receive: (state, amount, { reply }: EntityContext<number, number>) => reply((state.count += amount)),
};
const counter = defineEntity(definition);

test('a handler takes a context that is written by hand', () => {
  const replies: number[] = [];
  const context: EntityContext<number, number> = {
    id: 'a',
    now: 0,
    reply: (sum) => replies.push(sum),
    after: () => undefined,
  };
  const inferred: Parameters<typeof counter.receive>[2] = context;
  const state = { count: 0 };

  definition.receive(state, 1, context);
  counter.receive(state, 2, inferred);

  expect(replies).toEqual([1, 3]);
});

test('clients that are written by hand stand in for real ones', async () => {
  const entity = <State, Message, Reply>(): EntityClient<State, Message, Reply> => ({
    ask: async (message) => message as unknown as Reply,
    read: async () => undefined,
  });
  await using real: WavetankClient = createClient({ endpoints: ['http://127.0.0.1:1'] });
  const doubles: readonly Entities[] = [
    { entity },
    { entity } satisfies Pick<EmbeddedNode, 'entity'>,
    { ...real, entity } satisfies WavetankClient,
  ];

  expect(await Promise.all(doubles.map((client) => client.entity(counter, 'a').ask(7)))).toEqual([7, 7, 7]);
});

test('a table of all requests of a node is still complete', () => {
  const changes: Record<AdminRequest['admin']['type'], boolean> = {
    ListMembers: false,
    ReportPlacement: false,
    ReportSpace: false,
    ChangeMembers: true,
    TransferLeadership: true,
    HandOver: true,
    FinalizeUpgrade: true,
    SetReplicationFactor: true,
    MoveReplica: true,
  };
  const isChange = (request: NodeRequest): boolean => 'admin' in request && changes[request.admin.type];
  const isChanging = (event: NodeEvent): boolean =>
    event.type === 'RequestReceived' && isChange(event.request);

  expect(isChanging({ type: 'RequestReceived', token: 1, request: { admin: { type: 'HandOver' } } })).toBe(
    true,
  );
});
