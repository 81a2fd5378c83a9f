import fc from 'fast-check';
import { expect, it } from 'vitest';
import { STORE_VIEWS } from '../../../sim/page/store-views.js';
import type { Actor } from '../../../core/index.js';
import { exportedRun, pageWith } from '../../../runtime-node/tools/page/exported-page.js';
import { decodeText } from '../../../runtime-node/adapter/support/decode-text.js';
import { recordSystem, type AnySystem } from '../../../sim/index.js';
import { formatTrace, type TraceLine } from '../../../sim/trace/record.js';
import { exportRun } from '../../../sim/page/export/export-run.js';
import { MAX_EXPORTED_EVENTS } from '../../../sim/page/export/format.js';
import { readPool } from '../../../sim/page/export/read-pool.js';
import { createPool } from '../../../sim/page/export/value-pool.js';
import { openFiles } from '../../../sim/page/open-file.js';
import { unfold } from '../../../sim/system/plain-subject.js';
import { quiet, systemOf, type Note } from '../story/systems.js';
import { fileOf, view } from './viewing.js';

const MARKUP = '</script><!--<script>$&';

const keeper: Actor<{ seen: Map<number, string> }, Note, number, number, never> = {
  initial: { seen: new Map() },
  request(_own, value, token, { reply, sendToNode, nodes }) {
    for (const peer of nodes.slice(1)) sendToNode(peer, { to: 'one', type: 'Copy', value });
    reply(token, value === 1_003 ? -1 : value);
  },
  receive: (own, { value = 0 }) => void own.seen.set(value, MARKUP),
};
const typed = systemOf(keeper);
const system = typed as unknown as AnySystem;
const scenario = quiet(typed, [10, 20, 30], {
  faults: [{ type: 'Crash', atMs: 15, untilMs: 25, target: { node: 2 } }],
});
const files = [{ name: '/home/ann/run.json', bytes: Buffer.from(JSON.stringify(scenario)) }];

it('an exported run shows at each event what the run with its code shows', () => {
  const original = view(fileOf(JSON.stringify(scenario)), system);
  const exported = view({ type: 'Exported', text: original.session.exported?.() ?? '' });
  const { count, run } = exported.at({});
  const shown = ({ session }: typeof original, n: number) => {
    const frame = session.picture({ position: { n }, group: 1, node: 3, path: ['actors', 'one', 'seen'] });
    return { ...frame, costs: undefined, run: { ...frame.run, controls: undefined } };
  };

  expect(run.failure).toMatchObject({ property: 'right answers', detail: 'it is wrong' });
  expect(count).toBeGreaterThan(10);
  for (let n = 0; n <= count; n += 1) expect(shown(exported, n)).toEqual(shown(original, n));
});

it('the page has the run as data, in which text of the user is no markup, and names no folder', () => {
  const [, json = ''] =
    /<script type="application\/json" id="run">(.*?)<\/script>/s.exec(
      pageWith(exportedRun(files, system, () => STORE_VIEWS)),
    ) ?? [];

  const { title, run } = view({ type: 'Exported', text: json }).at({}, 3);

  expect(json).not.toContain('<');
  expect(title).toBe('run.json');
  expect(run.state.summary.join()).toContain(MARKUP);
  expect(() => view({ type: 'Exported', text: json.slice(0, -9) })).toThrow('cut off');
});

it('a run that is too large, or has no states, is refused', () => {
  const open = () => openFiles(files, [system], decodeText, () => STORE_VIEWS);
  const long = open();
  (long.run.record.timeline.trace.lines as TraceLine[]).length = MAX_EXPORTED_EVENTS + 1;
  const trace = formatTrace(
    { version: '', about: '', scenario, failure: null },
    recordSystem(typed, scenario).lines,
  );

  expect(() => exportRun(long)).toThrow('up to 20000 steps');
  expect(() => exportRun(open(), exportRun(open()).length - 1)).toThrow(/MiB.*wavetank shrink/);
  expect(() => view(fileOf(trace)).session.exported?.()).toThrow('--system CODE');
});

it('any value comes back from the pool, a shared part is written once, and a cycle is cut', () => {
  const through = (value: unknown) => {
    const pool = createPool(unfold, () => undefined);
    const pooled = pool.add(value);
    const [entries, root] = JSON.parse(JSON.stringify([pool.entries, pooled]));
    return { size: pool.entries.length, value: readPool(entries).valueOf(root) };
  };
  const cycle: unknown[] = [];
  cycle.push(cycle);

  fc.assert(
    fc.property(fc.anything({ withBigInt: true, withDate: true }), (value) => {
      fc.pre(!fc.stringify(value).includes('-0'));
      expect(through(value).value).toEqual(value);
    }),
    { seed: 1 },
  );
  expect(through([{ a: [1] }, { a: [1] }]).size).toBe(3);
  expect(through(cycle).value).toEqual(['…']);
});

it('the versions of a long collection come back from the pool, and each costs about its change', () => {
  const change = fc.tuple(
    fc.nat(),
    fc.nat(2),
    fc.array(fc.oneof(fc.nat(2), fc.constant([0]), fc.nat()), { maxLength: 2 }),
  );
  fc.assert(
    fc.property(fc.array(change, { minLength: 20, maxLength: 40 }), (changes) => {
      let spent = 0;
      const pool = createPool(unfold, (characters) => (spent += characters));
      let list: unknown[] = Array.from({ length: 1_500 }, (_, i) => 1_000 + i);
      const fields = Object.fromEntries(list.slice(0, 40).map((item, i) => [`k${i}`, item]));
      pool.add(list);
      const first = spent;
      const versions = changes.map(([at, removed, added]) => {
        list = list.toSpliced(at % list.length, removed, ...added);
        return { lists: [list], fields };
      });
      const roots = versions.map(pool.add);

      expect(roots.map(readPool(pool.entries).valueOf)).toEqual(versions);
      expect((spent - first) / versions.length).toBeLessThan(first / 10);
    }),
    { seed: 1, numRuns: 5 },
  );
});
