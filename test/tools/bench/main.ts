/**
 * `npm run bench`: what the system costs and carries, on this machine, now.
 *
 *     npm run bench                    everything
 *     npm run bench -- simulation      one part: simulation, sweep, processes, service, databases, database-bugs, shares, shrunk-sizes, shrunk-store, storms, guidance, step, snapshot, restart, conversion, counts, instructions, cluster, services, transactions,
 *                                      entities, applications, workflows, replicated, etcd, ageing, retention, many-keys, many-locks, queue, revisions, watches, mirrors, command, page, recorder, overload, spike, groups, isolation, histories, explore, scripts, wide,
 *                                      partition-map, pauses, large-values, churn, hot-spot, hot-spot-nemesis, logs, channel, channel-move or threads (which is
 *                                      threads-frames, threads-stream, threads-rest, threads-latency, threads-cores and threads-cluster)
 *     npm run bench -- --json          one JSON object
 *     npm run bench -- counts          also takes --row "put (64)" (repeatable), --seconds 3, --warm-up 2, --port 23070,
 *                                      --flags "FLAGS OF THE NODES" and --checkout FOLDER, to measure another built checkout
 *     npm run bench -- etcd            also takes --row "put, 1500 a second" (repeatable), or --row transfer for all rows of one work
 *     npm run bench -- ageing          and retention: ageing-options.ts has their flags; they also take --checkout
 *     npm run bench -- conversion      also takes --releases 1,7 (cluster versions) and --folders FOLDER, which keeps their data for the next run; Linux only
 *     npm run bench -- instructions    also takes --row "put (15)" (repeatable), --functions 40 and --port; needs valgrind
 *     npm run bench -- wide            also takes --row TEXT (repeatable), for the rows that contain it; needs Linux and Chromium
 *     npm run bench -- workflows       also takes --row "100 in sequence" (repeatable), --port and --checkout; Linux only
 *
 * Machines are noisy: compare ratios taken in one run, never figures of different days.
 */

import { parseArgs } from 'node:util';

import { benchAgeing, benchRetention } from './ageing.js';
import { AGEING_OPTIONS } from './ageing-options.js';
import { benchChannel } from './channel.js';
import { benchChannelMove } from './channel-move.js';
import { benchChurn } from './churn.js';
import { benchCluster, benchEntities } from './cluster.js';
import { benchCommand } from './command.js';
import { benchConversion, CONVERSION_OPTIONS } from './conversion.js';
import { benchCounts, COUNTS_OPTIONS } from './counts.js';
import { benchManyLocks, benchQueue } from './dead-entries.js';
import { benchLargeValues } from './large-values.js';
import { benchLogs } from './logs.js';
import { benchManyKeys } from './many-keys.js';
import { benchMirrors } from './mirrors.js';
import { benchRevisions } from './revisions.js';
import { benchEtcd } from './beside-etcd.js';
import { benchGroups } from './groups.js';
import { benchHistories } from './histories.js';
import { benchHotSpot } from './hot-spot.js';
import { benchInstructions } from './instructions.js';
import { benchIsolation } from './isolation.js';
import { benchExplore } from './explore.js';
import { benchOverload } from './overload.js';
import { benchSpike } from './spike.js';
import { benchPage } from './page.js';
import { benchPartitionMap } from './partition-map.js';
import { benchPauses } from './pauses.js';
import { benchDatabaseBugs, benchDatabases } from './databases.js';
import { benchProcesses } from './processes.js';
import { benchRecorder } from './recorder.js';
import { benchReplicated } from './replicated.js';
import { benchRestart } from './restart.js';
import { benchService } from './service.js';
import { benchServices, benchTransactions } from './services.js';
import { benchScripts } from './scripts.js';
import { benchGuidance, benchShares, benchStorms } from './search.js';
import { benchShrunkSizes, benchShrunkStore } from './shrinking.js';
import { benchSimulation, benchSweep } from './simulation.js';
import { benchSnapshot } from './snapshot.js';
import { benchStep } from './step.js';
import type { Section } from './table.js';
import { printSection } from './table.js';
import { benchCores, benchThreadsInCluster } from './threads-cores.js';
import { benchThreadLatency } from './threads-latency.js';
import { benchThreads } from './threads.js';
import { benchWatches } from './watches.js';
import { benchApplications } from './applications.js';
import { benchWide } from './wide/wide.js';
import { benchWorkflows } from './workflows.js';

const { values: options, positionals } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    functions: { type: 'string' },
    ...COUNTS_OPTIONS,
    ...AGEING_OPTIONS,
    ...CONVERSION_OPTIONS,
  },
  allowPositionals: true,
});

const PARTS: Readonly<Record<string, () => Section | Promise<Section>>> = {
  simulation: benchSimulation,
  sweep: benchSweep,
  processes: benchProcesses,
  service: benchService,
  databases: benchDatabases,
  'database-bugs': benchDatabaseBugs,
  shares: benchShares,
  'shrunk-sizes': benchShrunkSizes,
  'shrunk-store': benchShrunkStore,
  storms: benchStorms,
  guidance: benchGuidance,
  step: benchStep,
  snapshot: benchSnapshot,
  restart: benchRestart,
  conversion: () => benchConversion(options),
  counts: () => benchCounts(options),
  instructions: () => benchInstructions(options),
  cluster: benchCluster,
  entities: benchEntities,
  applications: benchApplications,
  workflows: () => benchWorkflows(options),
  replicated: benchReplicated,
  recorder: benchRecorder,
  services: benchServices,
  transactions: benchTransactions,
  etcd: () => benchEtcd(options.row),
  ageing: () => benchAgeing(options),
  retention: () => benchRetention(options),
  'many-keys': benchManyKeys,
  'many-locks': benchManyLocks,
  queue: benchQueue,
  revisions: benchRevisions,
  churn: benchChurn,
  watches: benchWatches,
  mirrors: benchMirrors,
  command: benchCommand,
  page: benchPage,
  overload: benchOverload,
  spike: benchSpike,
  groups: benchGroups,
  isolation: benchIsolation,
  histories: benchHistories,
  explore: benchExplore,
  scripts: benchScripts,
  wide: () => benchWide(options.row),
  'partition-map': benchPartitionMap,
  pauses: benchPauses,
  'large-values': benchLargeValues,
  'hot-spot': benchHotSpot,
  'hot-spot-nemesis': () => benchHotSpot({ nemesis: true }),
  'threads-frames': () => benchThreads('frames'),
  'threads-stream': () => benchThreads('stream'),
  'threads-rest': () => benchThreads('rest'),
  'threads-latency': benchThreadLatency,
  'threads-cores': benchCores,
  'threads-cluster': benchThreadsInCluster,
  logs: benchLogs,
  channel: benchChannel,
  // Last, because it changes V8's flags for this process.
  'channel-move': benchChannelMove,
};

const THREAD_PARTS = Object.keys(PARTS).filter((name) => name.startsWith('threads-'));

const words = positionals.flatMap((word) => (word === 'threads' ? THREAD_PARTS : [word]));
const { json } = options;
const wrong = words.filter((word) => !(word in PARTS));
if (wrong.length > 0) {
  process.stderr.write(
    `bench: there is no part "${wrong.join(' ')}"; the parts are ${Object.keys(PARTS).join(', ')}\n`,
  );
  process.exit(2);
}

const sections: Section[] = [];
for (const [name, bench] of Object.entries(PARTS)) {
  if (words.length > 0 && !words.includes(name)) continue;
  const section = await bench();
  sections.push(section);
  if (!json) printSection(section);
}
if (json) process.stdout.write(`${JSON.stringify(sections)}\n`);
