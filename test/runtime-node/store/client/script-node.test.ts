/** Which node gets a client's scripts. The nodes are fakes, and the last one leads the first partition. */

import { beforeEach, describe, expect, it } from 'vitest';

import { AVOID_HEADER } from '../../../../runtime-node/adapter/support/avoid-header.js';
import type { ClientOptions } from '../../../../runtime-node/client/index.js';
import { CHOICE_MS, createScriptNode } from '../../../../runtime-node/store/client/script-node.js';
import { fakeNode, type FakeAnswer, type FakeNode } from '../../adapter/support/fake-node.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';
import { clientOf, failureOf, MUST_RETRY } from './support.js';

const WRITES = 'set a 1 set b 2';
const DONE = { type: 0, values: [] };
const LEADER = 2;

describe('the choice', () => {
  /** @param leaders the leader that each node names. */
  function trial(leaders: (number | undefined)[]) {
    const asked: number[] = [];
    const clock = { now: 0 };
    const choice = createScriptNode(
      async (place) => (asked.push(place), leaders[place]),
      () => clock.now,
    );
    /** Runs a script each second, on the chosen node or on the first. */
    async function runFor(ms: number): Promise<void> {
      for (const until = clock.now + ms; clock.now < until; clock.now += 1_000) {
        choice.answered(choice.place() ?? 0);
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
    return { choice, asked, clock, runFor };
  }

  it('follows a change of leader, with one question in each period', async () => {
    const leaders = [2, 2, 2];
    const { choice, asked, runFor } = trial(leaders);
    await runFor(2 * CHOICE_MS);
    expect([choice.place(), asked]).toEqual([2, [0, 2, 2]]);

    leaders.fill(1);
    await runFor(CHOICE_MS);

    expect(choice.place()).toBe(1);
  });

  it.each([
    ['is silent', undefined],
    ['names another one', 1],
  ])('is no node that %s, although others name it', async (_, named) => {
    const { choice, runFor } = trial([2, 2, named]);

    await runFor(2 * CHOICE_MS);

    expect(choice.place()).toBeUndefined();
  });

  it('returns to a node only a whole period after its trouble', async () => {
    const { choice, runFor } = trial([2, 2, 2]);
    await runFor(CHOICE_MS);

    choice.leave(2);
    await runFor(CHOICE_MS);
    const soon = choice.place();
    await runFor(CHOICE_MS);

    expect([soon, choice.place()]).toEqual([undefined, 2]);
  });

  it('is forgotten after a pause, and rare scripts do not renew it', async () => {
    const { choice, asked, clock, runFor } = trial([2, 2, 2]);
    await runFor(CHOICE_MS);
    asked.length = 0;

    clock.now += CHOICE_MS;
    await runFor(1);

    expect([choice.place(), asked]).toEqual([undefined, []]);
  });
});

describe('a client', () => {
  beforeEach(() => useTurnClock());

  /** Each node answers a script with its own index, unless it is the leader and `troubles` has another answer. */
  async function cluster() {
    const troubles: FakeAnswer[] = [];
    const nodes: FakeNode[] = [];
    for (const index of [0, 1, 2]) {
      const node = await fakeNode(({ path }) =>
        path === '/v1/cluster/routing'
          ? {
              leaders: [2, 1].map((partitionId) => ({
                partitionId,
                endpoint: nodes[partitionId === 1 ? LEADER : 1]?.endpoint,
              })),
            }
          : ((index === LEADER ? troubles.shift() : undefined) ?? { ...DONE, values: [{ revision: index }] }),
      );
      nodes.push(node);
    }
    return { nodes, troubles, leader: nodes[LEADER] as FakeNode };
  }

  /** @returns a function that runs a script, and tells the index of its node. The client has had time to choose one. */
  async function runnerOf(nodes: readonly FakeNode[], options: Omit<ClientOptions, 'endpoints'> = {}) {
    const client = clientOf(
      nodes.map(({ endpoint }) => endpoint),
      options,
    );
    const run = async (source = WRITES) => (await client.script(source).run()).entries[0]?.revision;
    for (let i = 0; i < 20; i += 1) await run();
    return run;
  }

  it('meets others on one node, whatever the order of its endpoints', async () => {
    const { nodes } = await cluster();

    const runners = [await runnerOf(nodes), await runnerOf([...nodes.slice(1), ...nodes.slice(0, 1)])];

    expect(await Promise.all(runners.map((run) => run()))).toEqual([LEADER, LEADER]);
  });

  it('keeps other scripts where they were', async () => {
    const run = await runnerOf((await cluster()).nodes);

    expect([await run(), await run('set a 1'), await run('get a get b')]).toEqual([LEADER, 0, 0]);
  });

  it('asks for no leader if it is not routed', async () => {
    const { nodes, leader } = await cluster();

    await runnerOf(nodes, { routed: false });

    expect(leader.asked).toEqual([]);
  });

  it.each([
    ['hangs up', 'hang up'],
    ['is silent', 'silence'],
  ] as const)('loses one outcome to a node that %s, and no second', async (_, trouble) => {
    const { nodes, troubles } = await cluster();
    const run = await runnerOf(nodes, { timeoutMs: 300 });

    troubles.push(trouble, trouble);

    expect([(await failureOf(run())).isOutcomeUnknown, await run()]).toEqual([true, 0]);
  });

  it('leaves a node that asks to try again', async () => {
    const { nodes, troubles } = await cluster();
    const run = await runnerOf(nodes);

    troubles.push(MUST_RETRY);

    expect([await run(), await run()]).toEqual([0, 0]);
  });

  it('leaves a node that does not admit a script', async () => {
    const { nodes, troubles } = await cluster();
    const run = await runnerOf(nodes);

    troubles.push({ type: 108 });

    expect([(await failureOf(run())).code, await run()]).toEqual(['admissionRefused', 0]);
  });

  it.each([
    ['is avoided', AVOID_HEADER, '1'],
    ['announces its stop', 'connection', 'close'],
  ])('leaves a node that %s', async (_, header, value) => {
    const { nodes, leader } = await cluster();
    const run = await runnerOf(nodes);

    leader.headers[header] = value;

    expect([await run(), await run()]).toEqual([LEADER, 0]);
  });

  it('sends elsewhere only what an overloaded node has no room for', async () => {
    const { nodes, troubles } = await cluster();
    const run = await runnerOf(nodes);
    troubles.push({ ...MUST_RETRY, retryAfterMs: 1 });
    const refused = await run();
    // A long script travels alone, which is all that the fakes understand.
    const long = `${WRITES} # ${'-'.repeat(10_000)}`;

    const burst = await Promise.all(Array.from({ length: 40 }, () => run(long)));

    expect([refused, burst[0], burst.at(-1)]).toEqual([0, LEADER, 0]);
  });
});
