/** Each assertion can fail: by a call that breaks its condition, or else by a mistake that is planted in a copy of the code. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { judgeJob } from '../../../sim/tester/comparison/judge-job.js';
import { judgeTrial } from '../../../sim/tester/comparison/judge-trial.js';
import { listTrials } from '../../../sim/tester/comparison/trial-list.js';
import { outcomeNamed } from '../../../sim/tester/comparison/verdict.js';
import { narratedStory } from '../../../sim/story/narrated.js';
import { entryAt, rowsOf } from '../../../sim/story/rows.js';
import { edit } from './bugs/bug.js';
import { applyEdits, type Edit } from './mutant.js';

const ROOT = join(import.meta.dirname, '../../..');
const part = (fields: object = {}): never => fields as never;

it.each<[string, () => unknown]>([
  ['a job is judged without a reference', () => judgeJob(part(), part(), [], part())],
  [
    'its race has not happened',
    () => judgeTrial(part({ type: 'race' }), part({ isReached: false }), part()).next(),
  ],
  ['has 0 requests instead of 2', () => listTrials(part({ type: 'race', calls: [] }), new Set()).next()],
  ['without the reference "once"', () => outcomeNamed([], 'once')],
  [
    'that the later step 2 sends',
    () => narratedStory(part({ trace: { header: {} } }), part(), part({ steps: [{ step: 1, sentIn: 2 }] })),
  ],
  ['cannot be ordered', () => rowsOf([entryAt(NaN, 0, 'a', [])])],
])('a wrong call is noticed: %s', (message, call) => {
  expect(call).toThrow(message);
});

/** Code that runs at the end of a source file, so it can call that file's own functions. */
type Use = readonly [file: string, code: string];

async function run([entry, code]: Use, edits: readonly Edit[]): Promise<void> {
  const load = ({ path }: { path: string }) => {
    const file = relative(ROOT, path).replaceAll('\\', '/');
    const contents = applyEdits(file, readFileSync(path, 'utf8'), edits) + (file === entry ? code : '');
    return { contents, loader: 'ts' as const };
  };
  const { outputFiles } = await build({
    entryPoints: [join(ROOT, entry)],
    bundle: true,
    write: false,
    platform: 'node',
    logLevel: 'silent',
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
    plugins: [{ name: 'plant', setup: (plugin) => plugin.onLoad({ filter: /\.ts$/ }, load) }],
  });
  compileFunction(outputFiles[0]?.text ?? '', ['require', 'module']).call(
    undefined,
    createRequire(import.meta.url),
    {},
  );
}

const REQUESTS = 'runtime-node/tester/requests';
const WIRE = 'sim/tester/protocols/postgres-wire.ts';
const BRANCHES = 'core/workflows/branches.ts';
const STEPS = 'core/workflows/steps.ts';
const PROPOSING = 'core/replicated/proposing.ts';
const SEARCH_STATE = 'sim/check/linearizability/search-state.ts';
const WALK = 'sim/check/isolation/walk.ts';
const APPLYING = 'core/replicated/requests.ts';

const POSTGRES: Use = [
  'sim/tester/protocols/postgres-statements.ts',
  `import { message } from './postgres-wire.js';
  postgresCalls(message('', 'user') + message('Q', 'select').repeat(2), message('Z', 'I').repeat(3));`,
];
const HTTP: Use = [
  'sim/tester/protocols/http.ts',
  String.raw`httpCalls('PUT / HTTP/1.1\r\ncontent-length: 9\r\n\r\n', '');`,
];
const REDIS: Use = [
  'sim/tester/protocols/redis-calls.ts',
  String.raw`redisCalls('*1\r\n$4\r\nPING\r\n'.repeat(2), '+PONG\r\n'.repeat(2));`,
];
const PLAN: Use = ['sim/tester/comparison/plan.ts', 'inBatches([[{ isFresh: true, work: 1 }]]);'];
const POINTS: Use = ['sim/tester/comparison/points.ts', 'holdsOf([{ commits: true, writes: false }], {});'];
const LINKS: Use = [
  `${REQUESTS}/exchanges.ts`,
  `const answer = { status: 200, headers: { 'content-type': ['application/json'] }, body: Buffer.from('{"id":"a1b2c3d4e5"}') };
  linkedRequests([{ method: 'PUT', path: '/notes/a1b2c3d4e5', headers: {}, body: Buffer.from(''), answer }]);`,
];
const PRIVATE: Use = [
  'runtime-node/adapter/support/private/private-values.ts',
  `hider(new Map([['KEY', 'a1b2c3d4e5f6g7h8']]), () => false)('A1B2C3D4E5F6G7H8');`,
];
const LINES: Use = [
  `${REQUESTS}/recording/table-lines.ts`,
  `tableChanges()(new Map([['t', { columns: ['a'], rows: ['(1)', '(1)'] }]]));`,
];
const HISTORY: Use = [
  `${REQUESTS}/table-history.ts`,
  `new TableHistory().apply([{ add: [{ a: 1 }] }, { clear: true }, { clear: true }].map((each) => ['s.t', each]));`,
];
const STORY: Use = [
  'sim/story/watch.ts',
  `import { defineSystem } from '../system/define.js';
  const idle = () => ({ state: 0, effects: [] });
  const machine = () => ({ start: idle, step: idle });
  const one = defineSystem({ name: 'idle', nodes: [1], settings: () => null, paceMs: () => 100, machine, properties: () => [] });
  const { failure } = watchRun(one, one.storm(1)).timeline.trace.header;
  if (failure) throw new Error(failure.detail);`,
];
const WORKFLOW: Use = [
  'test/core/entities/run-driver.ts',
  `const both = started(workflow(function* (flow) { yield* flow.all([flow.call(a, 1), flow.call(b, 2)]); }));
  for (const name of ['a', 'b', undefined]) {
    const problem = both.record.error || both.record.failure;
    if (problem) throw new Error(problem);
    if (name) both.answer(name, 0);
  }`,
];
/** A watch that ends, a slow command during a transfer, and a batch with a large result. */
const LEADER: Use = [
  'test/core/replicated/cluster.ts',
  `const apply = (state, count) => { for (let i = 0; i < count; i += 1) state.values.set('k' + i, 'x'.repeat(count)); };
  const three = handCluster(defineReplicated({ ...map.definition, apply }), { partBytes: 100, snapshotAfterBytes: 1 });
  three.ask({ read: 'count', seen: three.ask({ read: 'count', seen: '' }).tag, waitMs: 10 });
  three.run(6_000);
  three.ask({ commands: [1, 100, 1], session: { id: 's', number: 1, since: 0 } });
  three.ask({ commands: [101, 1], session: { id: 's', number: 2, since: 0 } });
  three.interrupted = { interruptions: { commands: 0 } };
  three.begin({ command: 1 });
  three.run(1_000, () => three.state(1).lead.longTurn !== undefined);
  isolate(three, 1);
  three.ask({ handOver: true });
  three.run(100);`,
];
/** A stale read, and a read that is legal only after backtracking. */
const ORDER: Use = [
  'sim/check/linearizability/check.ts',
  `const step = (state, input, output) => (input > 0 ? input : output === state ? state : undefined);
  const model = { initial: 0, step, stateKey: String, describe: String, describeState: String };
  for (const rows of [[[1, 0, 0, 1], [0, 0, 2, 3]], [[1, 0, 0, 9], [2, 0, 1, 9], [0, 1, 10, 11]]])
    checkLinearizable(model, rows.map(([input, output, invokedAt, answeredAt], id) => ({ id, client: '', key: '', input, output, invokedAt, answeredAt })));`,
];
const CYCLE: Use = [
  'test/sim/check/isolation/histories.ts',
  `lists('serializable', 'ax1 rz1', 'rx1 ay1', 'ry1 az1');`,
];
const SCRIPT: Use = [
  'runtime-node/tester/comparison/service.ts',
  `import { runScript } from './script.js';
  import { createEventQueue } from '../../../sim/world/event-queue.js';
  import { runWorld } from '../../../sim/world/event-loop.js';
  const world = { queue: createEventQueue(), nowUs: 0, nodes: [{}] };
  const options = { ignore: [], targets: [{ origin: '' }] };
  const service = new Service(world, { clients: 1, postgres: [], names: [] }, options);
  const answer = () => service.see(1, { state: { notices: [] }, effects: [], probes: [{ client: 1 }] });
  runScript(world, (function* () {
    for (const path of ['/a', '/b']) {
      const pending = service.send({ wire: { path } }, 1);
      callAt(world, world.nowUs + 1, answer);
      yield* service.until(() => pending.result !== undefined, 5);
    }
  })(), () => {});
  runWorld(world, () => false);
  if (world.failure) throw new Error(world.failure.detail);`,
];

const MISTAKES: readonly (readonly [
  message: string,
  use: Use,
  find: string,
  replace: string,
  file?: string,
])[] = [
  ['joins a statement that ends', POSTGRES, 'this.offset += this.#wanted;', '', WIRE],
  ['an answer is read from offset', POSTGRES, 'answer.end = this.#output.offset;', ''],
  ['gets a second answer', POSTGRES, 'this.#unanswered.shift();', ''],
  ['a message is read from offset', HTTP, 'Math.min(data.length, from + length)', 'from + length'],
  ['gets a second reply', REDIS, 'answered += 1;', ''],
  ['but the batches have 0', PLAN, 'isFresh).map((each) => [each])', 'isFresh).map(() => [])'],
  ['a lock is held before', POINTS, 'let hasLock = false', 'let hasLock = true'],
  [
    'a link to its own answer',
    LINKS,
    'const line = linker',
    'linker.learn(exchange, number); const line = linker',
  ],
  ['has no mark', PRIVATE, "'(?!)', 'g'", "'(?!)', 'gi'"],
  ['leaves 1 rows, but 2 were read', LINES, '?? [], rows)', '?? [], [...new Set(rows)])'],
  ['that change 1 has removed', HISTORY, 'table.live.delete(version);', ''],
  ['finds a step by its line', STORY, 'n: lines.length + 1', 'n: lines.length', 'sim/trace/recorder.ts'],
  ['takes a step, but the scenario has', STORY, '(_, i) => i + 1', '(_, i) => i'],
  ['but it still waits', WORKFLOW, '  branch.waitsFor = undefined;\n  branch.now', '  branch.now', BRANCHES],
  [
    'ends twice',
    WORKFLOW,
    'if (next.done === true) return',
    'if (next.done) endBranch(all, branch, next); if (next.done) return',
    BRANCHES,
  ],
  ['ends before one of its branches', WORKFLOW, 'left: steps.length', 'left: 1', BRANCHES],
  [
    'takes new steps before',
    WORKFLOW,
    'give(handling, replay, event);',
    'endStep(branches, branches.open.get(event.place), {}, 0);',
    'core/workflows/advance.ts',
  ],
  [
    'begins while it is under way',
    WORKFLOW,
    '    begin(handling, replay, step);',
    'begin(handling, replay, step);'.repeat(2),
    STEPS,
  ],
  ['bytes disagree', LEADER, 'draft.queuedBytes - bytes', 'draft.queuedBytes', 'core/replicated/deciding.ts'],
  [
    '0 watches have 1',
    LEADER,
    '- (mapGet(watches, key)?.waiting.length ?? 0)',
    '',
    'core/replicated/watches.ts',
  ],
  ['a wait of the comparison ends twice', SCRIPT, 'if (this.#check !== check) return;', ''],
  ['before its last request has an answer', SCRIPT, 'if (isMet()) return;', 'return;'],
  [
    'but was answered before',
    ORDER,
    'operation.invokedAt <= time',
    'true',
    'sim/check/linearizability/event-list.ts',
  ],
  [
    'answered operations once',
    ORDER,
    'if (depth < run.sharedWithBest) run.sharedWithBest = depth;',
    'run.sharedWithBest = 1;',
    SEARCH_STATE,
  ],
  [
    'has not undone',
    ORDER,
    'putBack(run.events, choice);\n      flipBit(run.placed, choice);',
    'putBack(run.events, choice);',
    SEARCH_STATE,
  ],
  ['are no cycle', CYCLE, 'slots.reverse()', 'slots', WALK],
  ['has no cycle through', CYCLE, 'walker.search += 1;', '', WALK],
  [
    'while another is under way',
    LEADER,
    'state.writing !== undefined || ',
    '',
    'core/replicated/snapshots.ts',
  ],
  ['is still ahead', LEADER, 'fifoPop(lead.ahead)', 'lead.ahead', APPLYING],
  ['but the newest is', LEADER, 'lead.newest?.index === index', 'false', APPLYING],
  ['nothing waits for it', LEADER, "lead.longTurn?.kind === 'slowCommand'", 'false', PROPOSING],
  ['have become entry', LEADER, 'index: raft.log.lastIndex + 1', 'index: raft.log.lastIndex', PROPOSING],
  ['with 100 edits staged', LEADER, 'staged: 0, hasBacklog', 'hasBacklog', PROPOSING],
  [
    'the replicas keep no batch',
    LEADER,
    'if (large !== undefined) return',
    'if (large !== undefined && nextMigrationSteps(work, tip).length === 0) return',
    PROPOSING,
  ],
  ['shares its entry', LEADER, 'Math.min(state.tuning.maxAppendBytes, largeBytes)', 'Infinity', PROPOSING],
];

it.each([...new Set(MISTAKES.map(([, use]) => use))])('the correct code passes in %s', async (...use) => {
  await expect(run(use, [])).resolves.toBeUndefined();
});

for (const [message, use, find, replace, file = use[0]] of MISTAKES)
  it(`a planted mistake is noticed: ${message}`, async () => {
    await expect(run(use, [edit(file, find, replace)])).rejects.toThrow(message);
  });
