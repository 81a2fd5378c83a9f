/** Turns a generated workflow into code as a user writes it. A timeout, a delay or an id shows to which part a step belongs. */

import type * as Core from '../../../core/index.js';
import { bodyOf, childOf, type Case, type Part } from './cases.js';
import { FAILURE, NAMED } from './reference-run.js';

export type Definitions = Pick<typeof Core, 'defineEffect' | 'defineEntity' | 'defineWorkflow'>;
export type Deployed = 'first' | 'fixed' | 'wrong';
type AnyFlow = Core.Flow<number, number>;
type Steps = Core.FlowStep<unknown>;

export const START_MS = 1_800_000_000_000;
/** The timer of a part is due this long after the start, times the part's id. */
export const PART_MS = 10_000_000;

/** @returns the workflow, and the entity that it calls. */
export function programOf(
  core: Definitions,
  { main, readsLate }: Case,
  deployed: Deployed,
): readonly [Core.Entity, Core.Entity] {
  const fake = { initial: {}, receive: (): unknown => 0 };
  const pay = core.defineEffect({
    name: 'pay',
    timeoutMs: 1,
    idempotencyKey: 'perCall',
    run: async (input: unknown) => input,
    fake,
  });
  const stock = core.defineEntity<object, null>({ name: 'stock', initial: {}, receive: () => undefined });

  function* valueOf(step: Core.FlowStep<Core.Result<unknown>>): Steps {
    const result = yield* step;
    return result.ok ? result.value : FAILURE;
  }

  function* perform(flow: AnyFlow, memory: { signal: unknown }, part: Part): Steps {
    const { type, id } = part;
    const inner = part.parts.map((each) => perform(flow, memory, each));
    const [first, second] = inner as [Steps, Steps];
    const ms = (id + 0.5) * PART_MS;
    const list = [memory.signal];
    const effect: typeof pay = { ...pay, timeoutMs: id };
    const call = (more?: object): Core.FlowStep<Core.Result<unknown>> =>
      flow.call(effect, { type, list, ...more });
    switch (type) {
      case 'call':
        return yield* valueOf(call());
      case 'callWithKey': {
        const from = (input: unknown): string => `${NAMED}${(input as { name: string }).name}`;
        const named: typeof pay = { ...effect, idempotencyKey: { from } };
        return yield* valueOf(flow.call(named, { list, name: `${flow.id} ${String(memory.signal)}` }));
      }
      case 'callWithTime':
        return yield* valueOf(
          call({
            at: flow.now,
            due: new Date(flow.now + ms),
            text: `at ${new Date(flow.now).toISOString()}`,
          }),
        );
      case 'callWithStack':
        return yield* valueOf(call({ stack: new Error('reported').stack }));
      case 'again':
      case 'early': {
        const step = call();
        if (type === 'early') list.push('late');
        const value = yield* valueOf(step);
        if (type === 'again') yield* step;
        return value;
      }
      case 'ask':
        return yield* valueOf(flow.call(stock.of(String(id)), null));
      case 'child':
      case 'join':
      case 'joinMain':
        return yield* valueOf(flow.child(workflow.of(childOf(part) as string), 0));
      case 'neededChild': {
        const result = yield* flow.child(workflow.of(childOf(part) as string), 0);
        if (!result.ok) throw new Error(type);
        return result.value;
      }
      case 'receive':
      case 'receiveOdd':
        return (memory.signal =
          (yield* flow.receive(ms, type === 'receive' ? undefined : (signal) => signal % 2 === 1)) ?? null);
      case 'sleep':
      case 'sleepUntil':
        yield* type === 'sleep' ? flow.sleep(ms) : flow.sleepUntil(START_MS + ms);
        return null;
      case 'publish':
        yield* flow.publish(id);
        return null;
      case 'invalid':
        if (deployed !== 'fixed') yield* flow.sleep(-5);
        return null;
      case 'bug':
      case 'throw':
        if (type === 'throw' || deployed !== 'fixed') throw new Error(type);
        return null;
      case 'all':
        return yield* flow.all(inner);
      case 'race':
        return yield* flow.race(inner);
      case 'uncancellable':
        return yield* flow.uncancellable(first);
      case 'continue':
        yield* first;
        return yield* flow.continueAsNew(1);
      case 'sequence': {
        const values: unknown[] = [];
        for (const step of inner) values.push(yield* step);
        return values;
      }
      case 'finally':
        try {
          return yield* first;
        } finally {
          yield* second;
        }
      case 'catch':
      case 'catchAll':
        try {
          return yield* first;
        } catch (error) {
          if (type === 'catch' && (error as Error).name === 'Cancelled') throw error;
          return yield* second;
        }
    }
  }

  const workflow: ReturnType<typeof Core.defineWorkflow<number, unknown, number, number>> =
    core.defineWorkflow({
      name: 'w',
      ...(readsLate && { readInputs: 'whenBegun' as const }),
      run(flow: AnyFlow, round: number): Steps {
        if (deployed === 'wrong') return flow.call(stock.of('wrong'), null);
        const body = bodyOf(main, flow.id);
        return perform(flow, { signal: null }, round === 0 ? body : (body.parts[1] as Part));
      },
    });
  return [workflow, stock] as never;
}
