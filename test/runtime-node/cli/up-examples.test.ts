import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { z } from 'zod';

import { thingsToTry } from '../../../runtime-node/cli/cluster/up-examples.js';
import { createMachine, defineEntity, defineSystem, defineWorkflow } from '../../../runtime-node/wavetank.js';
import type { AnySystem } from '../../../sim/index.js';
import type { Service } from '../../../runtime-node/service/modules/service-file.js';

const bodiesFor = async (service: Partial<Service>) =>
  (await thingsToTry('http://node', { system: undefined, entities: [], effects: [], ...service })).flatMap(
    (line) => line.split(' -d ')[1] ?? [],
  );
const note = { name: 'note', initial: {}, receive: () => undefined };

it('suggests a message that the schema accepts, quoted for a shell', async () => {
  const messages = fc.constantFrom<string>('a', 'b', 'c', "it's");
  const entity = defineEntity({ ...note, messages, schema: z.string().min(2) });

  expect(await bodiesFor({ entities: [entity] })).toEqual([`'"it'\\''s"'`]);
});

it('suggests the start of a workflow, and no signal', async () => {
  const order = defineWorkflow<number, void, number>({
    name: 'order',
    *run(flow) {
      yield* flow.receive(10);
    },
    messages: fc.oneof(
      { weight: 3, arbitrary: fc.constant({ signal: 1 }) },
      { weight: 1, arbitrary: fc.constant({ start: 7 }) },
    ),
  });

  expect(await bodiesFor({ entities: [order] })).toEqual([`'{"start":7}'`]);
});

it("suggests a request of a machine's clients", async () => {
  const system = defineSystem({
    name: 'counter',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    machine: ({ node, nodes }) =>
      createMachine({
        node,
        nodes,
        actors: { counter: { initial: {}, request: (_own: object, _request: { add: number }) => undefined } },
      }),
    clients: { ask: () => ({ add: 2 }) },
    properties: () => [],
  });

  expect(await bodiesFor({ system: system as AnySystem })).toEqual([`'{"add":2}'`]);
});

it('leaves the body to the user without a generator that works', async () => {
  const broken = defineEntity({
    ...note,
    messages: () => {
      throw new Error('no generator');
    },
  });

  expect(await bodiesFor({ entities: [defineEntity(note), broken] })).toEqual(["'YOUR JSON'", "'YOUR JSON'"]);
});
