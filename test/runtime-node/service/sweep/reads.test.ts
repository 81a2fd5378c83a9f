/** The findings about checks that do not look at what they get. The checks are texts, because their types would refuse the mistakes. */

import { runInThisContext } from 'node:vm';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineProcesses, httpClients } from '../../../../runtime-node/processes/index.js';
import { createInspector } from '../../../../runtime-node/service/sweep/reads/inspector.js';
import { sweepJson } from '../../../../runtime-node/service/sweep/sweep-text.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import {
  createMachine,
  defineEffect,
  defineEntity,
  defineReplicated,
  defineSystem,
  entitySystem,
} from '../../../../runtime-node/wavetank.js';
import { findingsOfCounts } from '../../../../sim/sweep/evidence.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { sortFindings } from '../../../../sim/system/findings/finding.js';
import { addOutcomes, type Outcome } from '../../../../sim/system/outcome.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { useFolder } from '../../tester/programs/support.js';

const folder = useFolder();
const codeOf = (source: string): never => runInThisContext(`(${source})`) as never;

/** The outcome of one run, in which the check gets each of these facts. */
function outcomeOf(source: string, ...facts: readonly unknown[]): Outcome {
  const inspector = createInspector();
  const site = { name: 'it', parameters: ['fact'], reportsByText: true, hasPremises: true };
  const code = codeOf(source);
  for (const fact of facts) inspector.see(site, code, [fact]);
  return inspector.outcome({});
}

function untestedIn(outcome: Outcome): readonly string[] {
  const all = [...(outcome.findings ?? []), ...findingsOfCounts(outcome, true)];
  return sortFindings(all).untested.map(({ text }) => text);
}

const SEAT = {
  paid: false,
  status: 'free',
  seats: new Map([['a', { price: 1 }]]),
  rows: [{ n: 1 }],
  own: { role: 1 },
};

describe('a check', () => {
  it.each([
    [
      '(f) => f.stock < 0',
      'reads fact.stock, which was never there. The fields are own, paid, rows, seats, status',
    ],
    ['(f) => !f.corrupt', 'give it a default with `??`'],
    ['(f) => f.stock && f.stock < 0', 'fact.stock'],
    ['(f) => f.total === f.paid', 'fact.total'],
    ['(f) => new Set(f.rows.map((r) => r.last)).size < 2', 'fact.rows[].last'],
    ['(f) => !f.piad', 'Did you mean "paid"?'],
    ["(f) => f.seats['a']?.price < 0", 'it is a Map or Set'],
    ["(f) => f.status === 'Free'", 'with "Free", which it never was. Did you mean "free"?'],
    ['(f) => !f.rows.some((r) => { r.n < 0; })', 'gives `some` a function that returns nothing'],
    [
      '(f) => { f.rows.forEach((r) => { if (r.n) return false; }); return true; }',
      '`forEach`, which drops it',
    ],
    ['(f) => f.rows.every((r) => r.n >= 0 || `${r.n} is negative`)', '`every`, which takes it as true'],
    [
      "(f) => f.rows.every((r) => { if (r.n < 0) return 'negative'; return true; })",
      '`every`, which takes it as true',
    ],
    ['(f) => f.rows.filter((r) => r.n).lenght > 0', 'reads "lenght" of the result of `filter`'],
    ['({ isPaid }) => !isPaid', 'Did you mean "paid"?'],
    ['(f) => !f.role', 'Did you mean "own.role"?'],
    ["(f) => { switch (f.type) { case 'ok': return 1; } }", 'fact.type'],
    ['(f) => f.rows.filter((r) => r.n).map((r) => r).some((r) => r.amount > 0)', 'fact.rows[].amount'],
    ['(f) => f.rows.reduce((sum, { cents }) => sum - cents, 0)', 'fact.rows[].cents'],
    ['(f) => { for (const [, seat] of f.seats) if (seat.cost < 0) return 1; }', 'cost'],
    ['(f) => [...f.seats.values()].every((seat) => seat.cost > 0)', 'fact.seats[].cost'],
    ['(f) => f.seats.length > 3', 'The fields are size'],
    ['(f) => Object.values(f.seats).length < 3', 'it is a Map or Set'],
    ["(f) => !(f.status === 'free' && f.paid)", 'can only fail if fact.paid is true'],
    ["(f) => f.status !== 'sold' || f.paid", 'can only fail if fact.status is "sold"'],
    ["(f) => { f.paid ? 'wrong' : undefined; }", 'does not return it'],
    ['(f) => { try { assert.ok(f.paid); } catch (e) { console.error(e); } }', 'catches its own assertion'],
  ])('leaves the verdict open: %s', (source, words) => {
    expect(untestedIn(outcomeOf(source, SEAT))).toEqual([expect.stringContaining(words)]);
  });

  it.each([
    '(f) => !(f.corrupt ?? false)',
    "(f) => f.status === 'lost'",
    '(f) => f.rows.filter((r) => { return r.n > 0; }).length > 0',
    '(f) => { f.rows.forEach((r) => { if (r.n) return; seen.push(r); }); }',
    '(f) => f.seats[Symbol.iterator]().next().done',
    "(f) => f.error === 'oversold' || f.leader > 3",
    '(f) => (f.stock ?? 0) < 0',
    '(f) => f.stock !== undefined && f.stock < 0',
    "(f) => 'stock' in f && f.stock < 0",
    '({ stock = 0 }) => stock < 0',
    "(f) => f.own[f.status] > 0 || f.own['other'] > 0",
    '(f) => { f.seen = 1; return f.seen > 0; }',
    '(f) => { f = other; return f.stock < 0; }',
    '(f) => others.some((f) => f.stock < 0)',
    '(f) => !f.paid',
    '(f) => !f.paid || `paid: ${f.status}`',
    '(f) => !f.paid || explain(f)',
    '(f) => Object.values(f.own).length > 0',
    '(f) => { seen.push(f); }',
    '(f) => { try { assert.ok(f.paid); } catch (e) { errors.push(e); } }',
    '(f) => { try { assert.ok(f.paid); } catch (e) { return e.message; } }',
    '((f) => f.stock < 0).bind(null)',
  ])('is fine: %s', (source) => {
    expect(untestedIn(outcomeOf(source, SEAT))).toEqual([]);
  });

  it('may read a field of a rare kind of fact, but needs a default for a key of a dictionary', () => {
    const counts = outcomeOf('(f) => f.counts.lost > 0', { counts: {} }, { counts: { kept: 1 } });
    const kinds = outcomeOf("(f) => f.type === 'c' && f.n > 0", { type: 'a' }, { type: 'b', m: 1 });

    expect([counts, kinds].map(untestedIn)).toEqual([[expect.stringContaining('`??`')], []]);
  });

  it('may compare with a text that resembles another, if both occur', () => {
    const facts = [
      { type: 'read' },
      ...Array.from({ length: 40 }, () => ({ type: 'read' })),
      { type: 'ready' },
    ];

    expect(untestedIn(outcomeOf("(f) => f.type === 'ready'", ...facts))).toEqual([]);
  });

  it('cannot fail on a number that has become NaN', () => {
    const outcome = outcomeOf('(f) => !(f.cents > 50)', { cents: 1 }, { cents: Number.NaN });

    expect(untestedIn(outcome)).toEqual([expect.stringContaining('fact.cents, which is NaN')]);
  });

  it('may read a field that only another seed has, in either order', () => {
    const [without, withIt] = [{ n: 1 }, { stock: 1 }].map((fact) =>
      outcomeOf('(f) => f.stock < 0', fact),
    ) as [Outcome, Outcome];

    expect(untestedIn(without)).toHaveLength(1);
    expect([addOutcomes(without, withIt), addOutcomes(withIt, without)].flatMap(untestedIn)).toEqual([]);
  });

  it('has no finding in a sweep that has failed', () => {
    const failed = { ...outcomeOf('(f) => f.stock < 0', SEAT), verdicts: { invalid: 1 } };

    expect(untestedIn(failed)).toEqual([]);
  });

  it('is inspected without a call of a getter or a trap', () => {
    let calls = 0;
    const fact = {
      get own() {
        return { calls: (calls += 1) };
      },
      hidden: new Proxy({}, { has: () => (calls += 1) > 0 }),
    };

    const outcome = outcomeOf('(f) => f.own.n > 0 || f.hidden.n > 0', fact);

    expect([calls, untestedIn(outcome)]).toEqual([0, []]);
  });

  it('leaves a bounded record', () => {
    const names = Array.from({ length: 200 }, (_, i) => `field${i}`);
    const source = `(f) => [${names.map((name) => `f.no_${name} > 0`).join()}]`;

    const outcome = outcomeOf(source, Object.fromEntries(names.map((name) => [name, 1])));

    const reads = Object.values(outcome.reads ?? {});
    // The argument itself is one of the 64 reads.
    expect(reads).toHaveLength(63);
    expect(reads[0]).toMatchObject({ fields: { length: 30 } });
    expect(untestedIn(outcome)).toHaveLength(20);
  });
});

describe('a sweep', () => {
  async function sweep(system: unknown): Promise<object> {
    const report = await runSweep(system as AnySystem, { from: 1, seeds: 1, quiet: true });
    return sweepJson(report, () => '');
  }
  const unknownWith = (...words: readonly string[]): object => ({
    verdict: 'unknown',
    untested: expect.arrayContaining(words.map((each): unknown => expect.stringContaining(each))) as unknown,
  });

  it('inspects the properties and the judge of a machine', async () => {
    const desk = codeOf('{ initial: { next: 0 }, request: (s, r, token, c) => c.reply(token, s.next++) }');
    const system = defineSystem({
      name: 'tickets',
      nodes: [1],
      settings: () => ({}),
      paceMs: () => 100,
      machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { desk } }),
      clients: {
        ask: () => 'ticket',
        judge: codeOf("(history) => ({ verdict: history.some((op) => op.failed) ? 'invalid' : 'valid' })"),
      },
      properties: ({ always, atEnd }) => [
        always('a', codeOf('({ up }) => !up.some(({ state }) => state.next < 0)')),
        atEnd('b', codeOf("(cluster, history) => !history.some((op) => op.type === 'fail')")),
      ],
    });

    const json = await sweep(system);

    expect(json).toMatchObject(
      unknownWith('clients.judge reads history[].failed', '"actors.desk.next"', '"b" reads history[].type'),
    );
    expect(json).not.toHaveProperty('reads');
  });

  it('inspects the invariants and the properties of entities', async () => {
    const seat = defineEntity({
      name: 'seat',
      initial: { holds: 0, paid: false },
      receive: (state) => void (state.holds += 1),
      messages: fc.constant({ type: 'Hold' }),
      invariants: { a: ({ holds, paid }) => !paid || holds > 0 },
    });
    const system = entitySystem([seat], {
      always: { b: ({ states }) => Object.keys(states(seat)).length === 0 },
    });

    expect(await sweep(system)).toMatchObject({
      ...unknownWith('"b" uses states(…)'),
      // One seed is too few to say that it never is.
      warnings: expect.arrayContaining([
        expect.stringContaining('only fail if state.paid is true'),
      ]) as unknown,
    });
  });

  const pay = defineEffect({
    name: 'pay',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run: async (_: number) => 1,
    fake: { initial: { charges: 0 }, receive: (state) => (state.charges += 1) },
  });
  const ofFake = ({ fake }: { fake(effect: object): { charge: number } }) => !(fake(pay).charge > 1_000);

  it('inspects the entries of a replicated map, and the fakes at the end', async () => {
    const system = defineReplicated({
      name: 'jobs',
      effects: [pay],
      initial: { jobs: new Map<number, { paid: boolean }>() },
      apply(state, id: number, { send }) {
        state.jobs.set(id, { paid: false });
        send(pay, id);
      },
      commands: fc.nat(3),
      always: { a: codeOf('({ jobs }) => [...jobs.values()].every((job) => !job.isPaid)') },
      atEnd: {
        b: ((_: unknown, outside: Parameters<typeof ofFake>[0]) =>
          !(outside.fake(pay).charge > 1_000)) as never,
      },
    });

    expect(await sweep(chooseProfile(system, 'calm'))).toMatchObject(
      unknownWith('"a" reads state.jobs[].isPaid', '"b" reads fake(…).charge'),
    );
  });

  it('inspects the fakes that a property of entities reads', async () => {
    const till = defineEntity({
      name: 'till',
      initial: {},
      receive: (_, cents: number, { send }) => send(pay, cents),
      messages: fc.nat(3),
    });

    expect(await sweep(entitySystem([till, pay], { atEnd: { b: ofFake as never } }))).toMatchObject(
      unknownWith('"b" reads fake(…).charge'),
    );
  });

  it('inspects the watcher and the judge of programs', async () => {
    const server = await folder.program(
      `import { createServer } from 'node:http';
      createServer((_, response) => response.setHeader('content-type', 'application/json').end('{"left":1}')).listen(80);`,
    );
    const system = defineProcesses({
      name: 'shop',
      processes: {
        server,
        clients: httpClients({ url: 'http://server', requests: { stock: { path: '/' } } }),
      },
      watch: () =>
        codeOf("{ exchanged({ name, body }) { if (name === 'read' && body.stock < 0) return 'oversold'; } }"),
      judge: codeOf("(history) => ({ verdict: history.some((op) => op.failed) ? 'invalid' : 'valid' })"),
    });

    expect(await sweep(system)).toMatchObject(
      unknownWith(
        '"read", but the requests are stock',
        'judge reads history[].failed',
        'exchange.body.stock',
      ),
    );
  });
});
