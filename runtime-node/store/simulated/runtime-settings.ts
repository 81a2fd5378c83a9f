/** Draws the settings of nodes and clients for one seed of `runtime-system.ts`. Each limit is tiny in some seeds. */

import type { Tunable } from '../../../core/machine/tunable.js';
import { DEFAULT_LIMITS, type InternalLimits } from '../../../core/settings/internal-limits.js';
import { checkNodeOptions, DEFAULT_NODE_OPTIONS } from '../../../core/settings/options.js';
import { nodeId } from '../../../core/machine/units.js';
import type { Environment } from '../../../sim/tester/processes/protocol.js';
import {
  isSetting,
  LIMIT_NAMES,
  tinyValuesOf,
  type LimitName,
} from '../../../sim/store/limits/tiny-values.js';
import {
  CLIENT_LIMIT_NAMES,
  CLIENT_LIMITS,
  type ClientLimitName,
  type ClientLimits,
} from '../../service/http/limits.js';

/** The options of a simulated node that users of `cluster` cannot set. */
export interface OwnOptions {
  readonly limits?: Partial<ClientLimits>;
  readonly internalLimits?: Partial<InternalLimits>;
}

type Below = (name: string, count: number) => number;

/**
 * Each seed picks one of these sets of settings. With the second set, even a short run takes snapshots, and stores values apart
 * from their keys.
 */
const TUNINGS = [
  {},
  { snapshotEveryEntries: 20, keepEntries: 5, snapshotChunkBytes: 1_024, separateValuesFrom: 64 },
];
/** With these timeouts, nodes give up before their clients do, and so answer that an outcome is unknown. */
const SHORT_TIMEOUTS = { requestTimeoutMs: 600, forwardTimeoutMs: 300 };
const TIMEOUTS_MS = [1_500, 4_000, 10_000];
const LATE_PERCENTS = [10, 20, 30];

/** A limit is tiny with a chance of 1 in this number. Each seed draws one of these, and 0 stands for never. */
const ONE_IN = { ofPort: [0, 8, 4], ofNode: [0, 0, 16] };
/** These limits stand between a client and a wrong answer, so two of three seeds make them tiny. */
const OFTEN_TINY: readonly LimitName[] = ['retryWindow', 'listingRows'];

/** The limits for which the least value would allow none of the clients' usual requests, or would never be reached. */
const OWN_VALUES: Readonly<Partial<Record<ClientLimitName | LimitName, readonly number[]>>> = {
  listingRows: [2, 3, 5],
  // Two clients each have a watch open, and one of them a mirror.
  maxConnections: [4, 7],
  watchMaxPerNode: [2, 3],
  maxDataBodyBytes: [100],
  maxKeyBytes: [100],
  maxValueBytes: [300],
  maxScriptBytes: [200],
  maxHoldLeaseMs: [30_000],
  // The clients' transactions write two keys.
  maxTransactionMutations: [2],
};

/** A row of the clients' listings has fewer bytes. */
const ROW_BYTES = 300;

export function drawSettings(below: Below): Environment {
  const oneOf = <Item>(name: string, items: readonly Item[]): Item =>
    items[below(name, items.length)] as Item;
  const isTiny = (name: string, kind: keyof typeof ONE_IN): boolean => {
    const oneIn = oneOf(kind, ONE_IN[kind]);
    return oneIn > 0 && below(`tiny ${name}`, oneIn) === 0;
  };
  const limits: Partial<ClientLimits> = Object.fromEntries(
    CLIENT_LIMIT_NAMES.filter((name) => isTiny(name, 'ofPort')).map((name) => [
      name,
      oneOf(name, OWN_VALUES[name] ?? tinyValuesOfPort(name)),
    ]),
  );
  let tuning = { ...oneOf('tuning', TUNINGS), ...(below('patience', 3) > 0 && SHORT_TIMEOUTS) };
  let internalLimits: Partial<InternalLimits> = {};
  for (const name of LIMIT_NAMES) {
    if (OFTEN_TINY.includes(name) ? below(`tiny ${name}`, 3) === 0 : !isTiny(name, 'ofNode')) continue;
    const tiny = { [name]: oneOf(name, OWN_VALUES[name] ?? tinyValuesOf(name)) };
    if (!isSetting(name)) internalLimits = { ...internalLimits, ...tiny };
    else if (isSound({ ...tuning, ...tiny })) tuning = { ...tuning, ...tiny };
  }
  const { listingRows = DEFAULT_LIMITS.listingRows } = internalLimits;
  return {
    WAVETANK_PARTITIONS: String(1 + below('partitions', 3)),
    WAVETANK_TUNING: JSON.stringify(tuning),
    WAVETANK_OWN_OPTIONS: JSON.stringify({ limits, internalLimits } satisfies OwnOptions),
    TIMEOUT_MS: String(oneOf('timeout', TIMEOUTS_MS)),
    LATE_PERCENT: String(oneOf('late', LATE_PERCENTS)),
    ROWS_THAT_FIT: String(
      Math.min(listingRows, Math.floor((limits.maxResponseBytes ?? Infinity) / ROW_BYTES)),
    ),
  };
}

function tinyValuesOfPort(name: ClientLimitName): readonly number[] {
  const { least, most = Infinity }: Tunable = CLIENT_LIMITS[name];
  return [1, 2, 3].map((times) => Math.min(most, times * Math.max(1, least)));
}

function isSound(tuning: object): boolean {
  const node = nodeId(1);
  return checkNodeOptions({ ...DEFAULT_NODE_OPTIONS, node, voters: [node], ...tuning }).length === 0;
}
