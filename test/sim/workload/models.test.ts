import { describe, expect, it } from 'vitest';
import {
  checkLinearizable,
  drawBelow,
  registerModel,
  type Operation,
  type RegisterInput,
  type RegisterOutput,
} from '../../../sim/index.js';
import { streamOf } from '../../../sim/world/chance.js';
import {
  emptyData,
  NAMES,
  serve,
  workloadOf,
  type Answer,
  type AnyWorkload,
  type Name,
  type Request,
} from './services.js';

type History = Operation<Request, Answer>[];
const CLIENTS = 5;

/**
 * Clients of one sequential service. Some requests fail, and some take effect after their client has given up, or never.
 * With `isBuggy`, the service sometimes goes back to an older state.
 */
function play(name: Name, workload: AnyWorkload, seed: number, steps: number, isBuggy = false): History {
  const stream = streamOf(seed, 'test');
  let draws = 0;
  const below = (n: number): number => drawBelow(stream, n, (draws += 1));
  const history: History = [];
  const waiting = new Map<number, { id: number; answer?: Answer }>();
  const abandoned: Request[] = [];
  let [data, older] = [emptyData(), emptyData()];
  for (let now = 0; now < steps; now += 1) {
    if (isBuggy && now % 20 === 0) older = structuredClone(data);
    if (isBuggy && below(40) === 0) data = structuredClone(older);
    if (below(30) === 0)
      for (const late of abandoned.splice(below(abandoned.length + 1), 1)) serve(name, data, late);
    const client = 1 + below(CLIENTS);
    const open = waiting.get(client);
    const operation = history[open?.id ?? -1];
    if (open === undefined || operation === undefined) {
      const earlier = history.filter((one) => one.client === `${client}`);
      const input = workload.next({
        client,
        number: earlier.length + 1,
        below,
        settings: {},
        nodes: 1,
        earlier,
      });
      const id = history.length;
      history.push({
        id,
        client: `${client}`,
        key: '',
        input,
        invokedAt: now,
        answeredAt: undefined,
        output: undefined,
      });
      waiting.set(client, { id });
    } else if (below(12) === 0) {
      if (open.answer === undefined) abandoned.push(operation.input);
      if (below(2) === 0)
        history[open.id] = { ...operation, answeredAt: now, output: { outcome: 'unknown' } };
      waiting.delete(client);
    } else if (open.answer === undefined) {
      open.answer =
        below(10) === 0
          ? { outcome: 'failed' }
          : { outcome: 'ok', result: serve(name, data, operation.input) };
    } else {
      history[open.id] = { ...operation, answeredAt: now, output: open.answer };
      waiting.delete(client);
    }
  }
  for (const input of workload.finalReads?.({}) ?? []) {
    const [id, output] = [history.length, { outcome: 'ok', result: serve(name, data, input) } as const];
    history.push({
      id,
      client: 'final 1',
      key: '',
      input,
      invokedAt: steps + id,
      answeredAt: steps + id,
      output,
    });
  }
  return history;
}

const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe.each<readonly [Name, object]>([
  ...NAMES.map((name) => [name, {}] as const),
  ['set', { consistency: 'strong' }],
  ['counter', { consistency: 'strong' }],
  ['counter', { consistency: 'strong', decrements: true }],
])('workloads.%s %j', (name, options) => {
  const workload = workloadOf(name, options);

  it('passes a correct service, with some hundred operations and dozens of unknown outcome', () => {
    const judged = seeds(15).map((seed) => workload.judge?.(play(name, workload, seed, 1_000)));

    expect(judged.filter((one) => one?.verdict !== 'valid')).toEqual([]);
    expect(judged.filter((one) => one?.unchecked === undefined).length).toBeGreaterThan(7);
  });

  it('fails a service that goes back, at the time of an answer', () => {
    const histories = seeds(6).map((seed) => play(name, workload, seed, 1_000, true));

    const times = histories.map((history) => workload.judge?.(history).failure?.atUs);

    expect(times.filter((atUs) => atUs !== undefined).length).toBeGreaterThan(0);
    for (const [i, atUs] of times.entries())
      expect([undefined, ...(histories[i] ?? []).map(({ answeredAt }) => answeredAt)]).toContain(atUs);
  });
});

it('judges reads and writes as the general search does', () => {
  const workload = workloadOf('register');
  const searched = (history: History): string =>
    checkLinearizable(
      registerModel,
      history
        .filter(({ output }) => output?.outcome !== 'failed')
        .map(({ input, output, answeredAt, ...rest }): Operation<RegisterInput, RegisterOutput> => {
          const found = (output?.result as number | null | undefined)?.toString() ?? null;
          const told: RegisterOutput =
            input.type === 'read' ? { type: 'read', value: found } : { type: 'written' };
          return {
            ...rest,
            input: input.type === 'read' ? { type: 'read' } : { type: 'write', value: `${input.value}` },
            answeredAt: output?.outcome === 'ok' ? answeredAt : undefined,
            output: output?.outcome === 'ok' ? told : undefined,
          };
        }),
    ).verdict;
  const histories = seeds(400).map((seed) => play('register', workload, seed, 120, true));

  const verdicts = histories.map((history) => workload.judge?.(history).verdict);

  expect(verdicts).toEqual(histories.map(searched));
  expect(new Set(verdicts)).toEqual(new Set(['valid', 'invalid']));
});
