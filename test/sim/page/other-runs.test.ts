/** Files whose run the simulator does not repeat as it is: of older code, of real nodes and of the explorer. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEntity } from '../../../core/index.js';
import { explore } from '../../../sim/explore/explore.js';
import { DEFAULT_SYSTEM_BOUND, systemModel } from '../../../sim/explore/system-model.js';
import { parseTrace, recordSystem, type AnySystem } from '../../../sim/index.js';
import { clusterPicture } from '../../../sim/page/cluster-picture.js';
import { diagramAround } from '../../../sim/page/diagram.js';
import { exploredIn } from '../../../sim/page/explored-system.js';
import { replayedRun } from '../../../sim/page/replayed-run.js';
import type { SourceReader } from '../../../sim/page/source.js';
import { accountOfRun } from '../../../sim/page/story.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { formOf } from '../../../sim/system/form-of.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { formatTrace, type TraceLine } from '../../../sim/trace/record.js';
import { withoutFolders } from '../../../sim/world/place.js';
import { quiet, systemOf } from '../story/systems.js';
import { fileOf, view } from './viewing.js';

function seats(least: number): AnySystem {
  return defineReplicated({
    name: 'seats',
    initial: { free: 5 },
    apply: (state, wanted: number) => (state.free -= wanted),
    commands: fc.constant(2),
    always: { 'nothing is oversold': ({ free }) => free >= least },
  }) as unknown as AnySystem;
}

const [strict, loose] = [seats(0), seats(-Infinity)];
const scenario = { ...quiet(strict, [2_000, 2_100, 2_200, 2_300, 2_400]), nodes: 3, spares: 0 };

function traceBy(system: AnySystem): string {
  const { lines, report } = recordSystem(system, scenario);
  return formatTrace({ version: '', about: '', scenario, failure: report.failure ?? null }, lines);
}

const failing = traceBy(strict);
const changedReader: SourceReader = {
  systemFiles: [],
  changed: 'seats.ts has changed.',
  read: (name) => ({ name, lines: ['one'] }),
  linesOf: (calls) => calls.map(() => [{ file: 'seats.ts', line: 1 }]),
  lineOf: () => undefined,
};

it('the replicas of a map differ by its entries, also if their sizes are equal', () => {
  const wallets = defineReplicated({
    name: strict.name,
    initial: { coins: new Map([['bo', 0]]) },
    apply: ({ coins }, more: number) => void coins.set('bo', (coins.get('bo') ?? 0) + more),
    commands: fc.constant(2),
    always: { 'nobody is rich': ({ coins }) => (coins.get('bo') ?? 0) < 5 },
  }) as unknown as AnySystem;
  const { at, session } = view(fileOf(traceBy(wallets)), wallets);

  for (const { cluster } of [at({}), view({ type: 'Exported', text: session.exported?.() ?? '' }).at({})]) {
    expect(cluster.nodes.map(({ facts }) => facts['state.coins'])).toEqual(['1 item', '1 item', '1 item']);
    expect(new Set(cluster.nodes.map(({ parts }) => parts?.[0]?.text)).size).toBeGreaterThan(1);
  }
});

describe('the failure of a trace', () => {
  it('is not in doubt if changed code still has it', () => {
    expect(view(fileOf(failing), strict, undefined, changedReader).at({}).run.doubt).toBeUndefined();
  });

  it('is no longer one if the check is loosened, also in an export', () => {
    const { at, session } = view(fileOf(failing), loose);

    for (const { run } of [at({}), view({ type: 'Exported', text: session.exported?.() ?? '' }).at({})]) {
      expect(run.doubt?.label).toBe('No longer broken');
      expect(run.report?.rows.at(-1)?.parts).toContain('free: 1 → -1');
    }
  });

  it('is in doubt if a file of an earlier format ends before it', () => {
    const old = failing
      .replace(/,"lineCount":\d+/, '')
      .replace(/"format":\d+/, '"format":10')
      .split('\n');

    const cut = fileOf(old.slice(0, 25).join('\n'));

    expect(view(cut, strict).at({}).run.doubt?.text).toContain('ends before the failure, after 24 of');
    expect(view(cut).at({}).run.doubt?.text).toContain('may be cut off');
    expect(view(fileOf(old.join('\n')), strict).at({}).run.doubt).toBeUndefined();
  });
});

describe('a recording', () => {
  const whole = parseTrace(traceBy(loose));
  function recorded(lines: readonly TraceLine[]) {
    const run = replayedRun({ header: { ...whole.header, origin: 'recording' }, lines }, subjectOf(strict));
    while (run.work() !== undefined);
    return run;
  }

  it('has the story up to the command that breaks an invariant', () => {
    const run = recorded(whole.lines);

    const rows = accountOfRun(run, undefined, false)?.report.rows ?? [];

    expect(run.record.failure?.property).toBe('nothing is oversold');
    expect(rows.map(({ parts }) => parts.at(-1))).toEqual(['free: 5 → 3', 'free: 3 → 1', 'free: 1 → -1']);
    expect(rows.at(-1)?.step).toBe(parseTrace(failing).lines.length);
  });

  it('of one node shows neither its peers as down nor its messages as lost', () => {
    const own = whole.lines.filter(({ node }) => node === 2).map((line, i) => ({ ...line, n: i + 1 }));
    const { record } = recorded(own);

    const pictures = own.map(({ n, at }) => clusterPicture(record, { n, atUs: at }, 1));

    expect(pictures.at(-1)?.nodes.map(({ role }) => role === 'not recorded')).toEqual([true, false, true]);
    const toPeers = pictures.flatMap(({ flights }) => flights.filter(({ from, to }) => from * to > 0));
    expect(new Set(toPeers.map(({ isUnknown }) => isUnknown))).toEqual(new Set([true]));
    expect(new Set(diagramAround(record, 1, 1).arrows.map(({ isLost }) => isLost))).toEqual(new Set([false]));
  });

  it("of a replicated service lists no request of a node's host", () => {
    const { isFromClient } = formOf(strict);

    const kinds = [{ command: 2 }, { read: 'free' }, { host: {} }, { members: true }].map((request) =>
      isFromClient?.({ type: 'RequestReceived', token: 1, request }),
    );

    expect(kinds).toEqual([true, true, false, false]);
  });
});

it('a message under way at the end of a trace is not shown as lost', () => {
  const { header, lines } = parseTrace(traceBy(loose));
  const last = lines.findLastIndex(
    (line) => 'did' in line && line.did.some((text) => text.startsWith('to ')),
  );

  const { flights } = view(fileOf(formatTrace(header, lines.slice(0, last + 1))), loose).at({}).cluster;

  expect(new Set(flights.filter(({ arrives }) => !arrives).map(({ isWaiting }) => isWaiting))).toEqual(
    new Set([true]),
  );
});

describe('the output of explore --json', () => {
  const till = defineEntity({
    name: 'till',
    initial: { free: 5 },
    receive: (state, wanted: number) => void (state.free -= wanted),
    messages: fc.constant(3),
    always: { 'nothing is oversold': ({ free }) => free >= 0 },
  });
  function outputOf(system: AnySystem) {
    const settings = { ...DEFAULT_SYSTEM_BOUND, nodes: 1, requests: 3, bounds: { inFlight: 100 } };
    const model = systemModel(exploredIn(system), settings);
    const steps = explore(model, { order: 'breadth', maxStates: 1_000 }).counterexample?.map((action) =>
      model.describe(action),
    );
    return fileOf(JSON.stringify({ model: exploredIn(system).name, settings, steps }));
  }

  it.each([
    ['a replicated service', strict, ['applies 2', 'answers -1', 'free: 1 → -1']],
    ['an entity', entitySystem([till]) as unknown as AnySystem, ['gets 3', 'free: 2 → -1']],
  ])("of %s has the story and the source of the user's code", (_, system, parts) => {
    const { at, session } = view(outputOf(system), system, undefined, {
      ...changedReader,
      changed: undefined,
    });

    const { run } = at(session.start);

    expect(run.report?.rows.at(-1)?.parts).toEqual(parts);
    expect(run.selected?.fields).toEqual([{ name: 'free', text: '-1', isChanged: true }]);
    expect(run.sources).toHaveLength(1);
    expect(run.calls).toEqual([]);
  });

  it('is not said to match a record, because it has none', () => {
    const { at, session } = view(outputOf(strict), loose);
    while (session.work() !== undefined);

    expect(at({}).notes).toEqual(['With this version of the code nothing is broken at the end.']);
  });

  it('is checked with the current code, and says which code it needs', () => {
    expect(view(outputOf(strict), loose).at({}).notes[0]).toContain('nothing is broken');
    expect(() => view(outputOf(strict))).toThrow('--system CODE');
  });
});

describe('an export', () => {
  it('has the source of the rows that the story folds', () => {
    const asked = Array.from({ length: 12 }, (_, i) => 10 * (i + 1));
    const system = systemOf(
      {
        initial: {},
        request: (_own, value, token, { reply }) => reply(token, value === 1_012 ? -1 : 0),
        receive() {},
      },
      { describe: { request: () => 'the same' } },
    ) as unknown as AnySystem;
    const { session } = view(fileOf(JSON.stringify(quiet(system, asked))), system, undefined, changedReader);

    const { at } = view({ type: 'Exported', text: session.exported?.() ?? '' });

    const { rows = [], verbose } = at({}).run.report ?? {};
    expect(verbose?.rows?.length).toBeGreaterThan(rows.length);
    for (const { step = 0 } of verbose?.rows ?? []) expect(at({ n: step }).run.sources).toHaveLength(1);
  });

  it('names no folder of a stack trace', () => {
    const system = systemOf({
      initial: {},
      request: () => expect.fail('no'),
      receive() {},
    }) as unknown as AnySystem;

    const text = view(fileOf(JSON.stringify(quiet(system, [10]))), system).session.exported?.();

    expect(text).toContain('other-runs.test.ts');
    expect(text).not.toContain(import.meta.dirname);
  });

  it.each([
    ['    at apply (file:///home/ann/my%20shop/seats.ts:8:3)', '    at apply (seats.ts:8:3)'],
    ['at async C:\\ann\\seats.ts:8:3', 'at async seats.ts:8:3'],
    ['throws Error: no at apply (file:///home/ann/se…', 'throws Error: no at apply (se…'],
    ['the order at /orders/1 is missing', 'the order at /orders/1 is missing'],
  ])('shortens only frames: %s', (text, short) => {
    expect(withoutFolders(text)).toBe(short);
  });
});
