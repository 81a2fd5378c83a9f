import { expect, it } from 'vitest';
import {
  MAX_VALUES,
  variablesOf,
  withModuleVariables,
} from '../../../../runtime-node/service/sweep/variables/reachable.js';
import { runSystem, type AnySystem, type Report } from '../../../../sim/index.js';
import { MAX_KEPT_STEPS, VariableCheck } from '../../../../sim/system/module-variables.js';
import { quiet, systemOf, type Rest } from '../../../sim/search/small-systems.js';

/** A node puts each request somewhere, and node 1 looks it up. Each step gives the same result when it is repeated. */
function handingOver(put: (id: number) => unknown, get: (id: number) => unknown, rest: Rest = {}): AnySystem {
  return withModuleVariables(
    systemOf(
      {
        initial: {},
        request(_own, id: number, token, { sendToNode, reply }) {
          put(id);
          sendToNode(1, { to: 'one', id });
          reply(token, 'ok');
        },
        receive: (own, { id }) => void (own.last = get(id as number)),
      },
      {
        clients: { ask: (_client, number) => number, workload: { clients: 1, operationsPerClient: 3 } },
        ...rest,
      },
    ),
  );
}

const run = (system: AnySystem): Report => runSystem(system, quiet(system));

const record: Record<number, boolean> = {};
const nested = { ids: new Set<number>() };
class Shelf {
  readonly items = new Map<number, boolean>();
}
const shelf = new Shelf();

it.each<[string, (id: number) => unknown, (id: number) => unknown]>([
  ['record', (id) => (record[id] = true), (id) => record[id]],
  ['nested', (id) => nested.ids.add(id), (id) => nested.ids.has(id)],
  ['shelf', (id) => shelf.items.set(id, true), (id) => shelf.items.get(id)],
])('state in the variable `%s` fails the run, and the next one alike', (name, put, get) => {
  const system = handingOver(put, get);

  const { failure } = run(system);

  expect(failure?.property).toBe('steps are pure');
  expect(failure?.detail).toContain(`have left in the variable \`${name}\``);
  expect(run(system).failure).toEqual(failure);
});

it('a variable that is assigned again and again fails the run', () => {
  let newest = 0;

  const { failure } = run(
    handingOver(
      (id) => (newest = id),
      (id) => newest >= id,
    ),
  );

  expect(failure?.detail).toContain('the variable `newest`');
});

it('a variable that cannot be reset leaves the run untested, unless that is accepted', () => {
  let first: number | undefined;
  const sharing = (rest: Rest): AnySystem =>
    handingOver(
      (id) => (first ??= id),
      () => first,
      rest,
    );
  const [plain, accepting] = [{}, { accept: { 'a variable outside the state changes': 'known' } }].map(
    sharing,
  );

  const { verdict, excuse } = run(plain as AnySystem);

  expect(verdict).toBe('unknown');
  expect(excuse).toContain('the variable `first`');
  expect(run(accepting as AnySystem).verdict).toBe('valid');
});

it('a cache passes, and keeps its contents', () => {
  const squares: Record<number, number> = {};
  const square = (id: number): number => (squares[id] ??= id * id);

  const { verdict, warnings = [] } = run(handingOver(square, square));

  expect([verdict, warnings, squares[2]]).toEqual(['valid', [], 4]);
});

it('a configuration that no step writes passes', () => {
  const config = { limit: 0 };

  const { verdict } = run(
    handingOver(String, () => config.limit, { settings: () => ({ limit: (config.limit = 5) }) }),
  );

  expect(verdict).toBe('valid');
});

it('a large table is left out, and hides no other variable', () => {
  const [table, small] = [Array.from({ length: MAX_VALUES }, () => ({})), {}];

  expect(variablesOf([() => [table, small]]).objects.map(({ variable }) => variable)).toEqual(['small']);
});

it('only the first steps of a run are kept', () => {
  const check = new VariableCheck({ objects: [], reassigned: () => ['count'] });
  const taken = new Set<number>();
  for (let i = 0; i <= MAX_KEPT_STEPS; i += 1)
    check.keep({ where: String, givesTheSame: () => taken.add(i).has(i) });

  check.judge();

  expect(taken.size).toBe(MAX_KEPT_STEPS);
});
