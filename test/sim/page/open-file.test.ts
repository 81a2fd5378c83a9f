import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { modelNamed } from '../../../sim/store/models/named-models.js';
import { DEFAULT_NODE_BOUND, traceOf as exploredTrace } from '../../../sim/store/models/node-model.js';
import { DEFAULT_RAFT_BOUND } from '../../../sim/store/models/raft/raft-model.js';
import { DEFAULT_TRANSACTION_BOUND } from '../../../sim/store/models/transactions/model.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { fileOf, staleRead, traceOf, view } from './viewing.js';
import { runs } from '../../support/tiers.js';

const scenario = staleRead();
const trace = traceOf(scenario);
const rows = trace.trim().split('\n');
const endOf = (content: string | Uint8Array) => view(fileOf(content)).at({});
const withRow = (place: number, change: object) =>
  rows.with(place, JSON.stringify({ ...JSON.parse(rows[place] ?? ''), ...change })).join('\n');

/** The first possible step, a few times. */
function wayThrough(model: string, settings: object) {
  const { initial, actions, next, describe: tell } = modelNamed(model, settings);
  let [state] = initial;
  const taken = Array.from({ length: 3 }, () => {
    const [action] = actions(state);
    state = next(state, action);
    return action;
  });
  return {
    taken,
    file: { wavetank: 'schedule', format: 1, model, settings, about: 'a way', steps: taken.map(tell) },
  };
}

describe('a trace', () => {
  it('shows the same as its scenario', () => {
    const [replayed, simulated] = [endOf(trace), endOf(JSON.stringify(scenario))];

    expect(replayed.notes).toEqual([`The replay matches the record in all ${rows.length - 1} steps.`]);
    expect({ ...replayed.run, controls: 0 }).toEqual({ ...simulated.run, controls: 0 });
    expect(replayed.cluster).toEqual(simulated.cluster);
  });

  it.each([2, 3, 4, 6, 7, 8, 9, 10])('of the release with format %i opens', (format) => {
    expect(endOf(readFileSync(`traces/format-${format}.jsonl`)).notes[0]).toContain('sim --scenario');
  });

  it('of the last release opens, whether or not the state of a node has changed since', () => {
    const [note] = endOf(readFileSync('traces/format-11.jsonl')).notes;

    expect(note).toMatch(/matches the record in all 200 steps|sim --scenario/);
  });

  it('may be saved by Windows', () => {
    const saved = `\ufeff${trace.replaceAll('\n', '\r\n')}\r\n`;

    for (const encoding of ['utf8', 'utf16le'] as const)
      expect(endOf(Buffer.from(saved, encoding))).toEqual(endOf(trace));
  });

  it('has no states from where the replay differs', () => {
    const { at } = view(fileOf(withRow(40, { hash: 1 })));

    expect(at({}).notes[0]).toContain('differs from the record at step 40');
    expect([39, 40].map((n) => at({ n }).cluster.nodes[0]?.role === 'unknown')).toEqual([false, true]);
  });

  it('of an unknown system shows its events', () => {
    const { notes, run } = endOf(withRow(0, { scenario: { ...scenario, system: 'mine' } }));

    expect(notes[0]).toContain('--system');
    expect(run.diagram.arrows.length).toBeGreaterThan(5);
    expect(run.controls).toBeUndefined();
  });

  it('of an exploration replays, and cannot be branched', () => {
    const way = exploredTrace(DEFAULT_NODE_BOUND, wayThrough('node', DEFAULT_NODE_BOUND).taken as never);

    const { notes, run } = endOf(
      formatTrace(
        { version: '1', about: '', origin: 'exploration', scenario: way.scenario, failure: null },
        way.lines,
      ),
    );

    expect(notes[0]).toContain('matches');
    expect(run.controls).toBeUndefined();
  });
});

it.each([
  ['raft', DEFAULT_RAFT_BOUND],
  ['node', DEFAULT_NODE_BOUND],
  ['transactions', DEFAULT_TRANSACTION_BOUND],
  ['two-phase-commit', { nodes: 3, symmetry: false }],
])('a schedule of the model %s is followed as far as it fits', (model, settings) => {
  const { file } = wayThrough(model, settings);

  const { count, cluster, notes } = endOf(JSON.stringify({ ...file, steps: [...file.steps, 'fly'] }));

  // A loss is no event of a node.
  expect(count).toBe(cluster.nodes.length + file.steps.filter((step) => !/los[et]/.test(step)).length);
  expect(notes).toEqual([expect.stringMatching(/^Step 4 cannot be taken.*fly/)]);
});

it.each([
  ['it is empty', ''],
  ['was the file cut off', trace.slice(0, -30)],
  ['was the file cut off', trace.slice(0, 200)],
  ['ends before the failure, after 24 of', rows.slice(0, 25).join('\n')],
  ['its first line says otherwise', withRow(0, { lineCount: 3 })],
  ['has format 99', withRow(0, { format: 99 })],
  ['line 8 of the trace is damaged', withRow(7, { saw: [{}] })],
  ['scenario.nodes', withRow(0, { scenario: { ...scenario, nodes: 1e9 } })],
  ['failure in its first line', withRow(0, { failure: { property: {} } })],
  ['holds no run', '{"verdict":"valid"}'],
  ['iconv', Buffer.from('grün', 'latin1')],
  ['binary file', Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a, 0)],
  ['gunzip', Uint8Array.of(0x1f, 0x8b, 8, 0)],
  ['points[0]', JSON.stringify({ scenario, runs: 1, points: [4] })],
  ['settings.nodes', JSON.stringify({ model: 'raft', settings: { nodes: 99 }, steps: [] })],
])('a bad file is explained: %s', (words, content) => {
  expect(() => endOf(content)).toThrow(words);
});

it('a trace with any field changed is shown or explained', () => {
  const short = withRow(0, { lineCount: 29 })
    .split('\n')
    .slice(0, 30)
    .map((row) => JSON.parse(row));
  const changed = (value: unknown, [choice, ...rest]: number[], put: unknown): unknown => {
    if (choice === undefined || typeof value !== 'object' || value === null) return put;
    const [name = '', part] = Object.entries(value)[choice % Object.keys(value).length] ?? [];
    return Object.assign(structuredClone(value), { [name]: changed(part, rest, put) });
  };
  const place = fc.oneof(fc.constant(0), fc.nat(29));
  fc.assert(
    fc.property(
      place,
      fc.array(fc.nat(99), { minLength: 1, maxLength: 4 }),
      fc.constantFrom<unknown>(null, undefined, -1, 2, 0.5, '', 'x', [], {}, [null], true),
      (row, path, put) => {
        const text = short
          .with(row, changed(short[row], path, put))
          .map((line) => JSON.stringify(line))
          .join('\n');
        let opened;
        try {
          opened = view(fileOf(text));
        } catch (error) {
          expect((error as Error).cause).not.toBeInstanceOf(TypeError);
          return;
        }
        for (const position of [{ n: row }, {}]) expect(opened.at(position).count).toBe(29);
      },
    ),
    { numRuns: runs(300) },
  );
});
