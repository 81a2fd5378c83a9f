/** The schema of the store's scenarios, beyond the fields that every scenario has. */

import type { Tunable } from '../../core/machine/tunable.js';
import { nodeId } from '../../core/machine/units.js';
import { INTERNAL_LIMIT_NAMES } from '../../core/settings/internal-limits.js';
import { checkNodeOptions } from '../../core/settings/options.js';
import {
  NODE_TUNING,
  OPTIONAL_TUNABLES,
  TUNABLE_NAMES,
  type TunableName,
} from '../../core/settings/tuning.js';
import { CLUSTER_VERSION } from '../../core/versions/cluster-version.js';
import type { Fault } from '../scenario/fault.js';
import { count, milliseconds } from '../scenario/fault-shapes.js';
import type { SystemRules } from '../scenario/schema.js';
import { suggest, type Problem, type Shape } from '../scenario/shape.js';
import { LIMIT_NAMES } from './limits/tiny-values.js';
import { MESSAGE_TYPES } from './message-types.js';
import { migrateStoreScenario } from './migrations/scenario.js';
import { nodeOptionsOf } from './node-options.js';
import { checkOperated } from './operator/scenario.js';
import { RANGES_SHAPE } from './ranges/settings.js';
import { COMMIT_STEPS, strikesShape } from './strike-settings.js';
import {
  ALL_SERVICE_KINDS,
  ALL_TRANSACTION_KINDS,
  FLIPPED_RECORDS,
  SIDE_CLIENT_NAMES,
  type KeyValueScenario,
  type KeyValueSettings,
  type NodeSettings,
} from './settings.js';
import { checkThreads, THREADS_SHAPE } from './threads/settings.js';
import { checkHosted } from './side-clients/scenarios.js';

const tuning = Object.fromEntries(TUNABLE_NAMES.map((name) => [name, shapeOf(name)])) as Record<
  TunableName,
  Shape
>;

const node: Readonly<Record<keyof NodeSettings | 'ephemeralBytes' | 'sendsNoProbes', Shape>> = {
  ...tuning,
  ephemeralBytes: count('The memory for ephemeral keys and locks.', 1),
  sendsNoProbes: {
    type: 'truth',
    about: 'The nodes do not measure their health, as in an exhaustive model.',
  },
  meta: { type: 'truth', about: 'Whether the cluster keeps its roster, in a meta partition.' },
  checksIdentity: {
    type: 'truth',
    about:
      'Whether nodes make sure that their storage has forgotten nothing before they take part. Needs meta.',
  },
};

function shapeOf(name: TunableName): Shape {
  const { about, least, most }: Tunable = NODE_TUNING[name];
  return name.endsWith('Ms') ? milliseconds(about, least) : count(about, least, most);
}

const fields: Readonly<Record<keyof KeyValueSettings, Shape>> = {
  partitions: count('Data partitions, each a Raft group of its own; numbered from 1.', 1, 1_000),
  node: {
    type: 'record',
    about: 'The settings of every node.',
    fields: node,
    optional: ['checksIdentity', 'sendsNoProbes', 'ephemeralBytes', ...OPTIONAL_TUNABLES],
  },
  keys: count('How many keys the clients share.', 1, 100_000),
  readPercent: count('The percentage of operations that are reads.', 0, 100),
  specialReadPercent: count('The percentage of reads that are by lease, at a follower or stale.', 0, 100),
  services: count('The percentage of operations on locks, sequences and keys with a time to live.', 0, 100),
  serviceKind: {
    type: 'choice',
    about: 'Restricts those operations to one kind; a mix when absent.',
    of: ALL_SERVICE_KINDS,
  },
  transactions: {
    type: 'record',
    about: 'Clients run whole transactions.',
    fields: {
      percent: count('The percentage of client operations that are transactions.', 0, 100),
      kind: {
        type: 'choice',
        about: 'All of them are of this kind; a mix when absent.',
        of: ALL_TRANSACTION_KINDS,
      },
      keys: count('How many lists and registers there are.', 1, 1_000),
      insists: { type: 'truth', about: 'An aborted transaction is retried until it commits.' },
      orderly: {
        type: 'truth',
        about:
          'The run has no faults. A lasting deadlock, an overtaken waiter, or a lock that outlives its transaction is a failure.',
      },
      yielding: {
        type: 'truth',
        about: 'Every second session yields at its first try, and a commit after a lost lock is a failure.',
      },
    },
    optional: ['kind', 'orderly', 'yielding'],
  },
  conditions: {
    type: 'truth',
    about: 'Deletes and extensions have conditions too.',
  },
  erases: {
    type: 'truth',
    about: 'Clients erase keys in place of deleting them, and an operator compacts nodes.',
  },
  policies: {
    type: 'truth',
    about: 'An operator changes the retention policies. Needs removeDeadEntriesAfterMs.',
  },
  bitFlips: {
    type: 'list',
    about: 'Bits flip in old data of which another node has a good copy. The nodes must repair it.',
    of: {
      type: 'record',
      about: 'One flipped bit.',
      fields: {
        atMs: milliseconds('When it flips.'),
        node: count('On the disk of this node.', 1),
        in: { type: 'choice', about: 'The kind of record.', of: FLIPPED_RECORDS },
        restarts: { type: 'truth', about: 'The node starts again at once.' },
      },
    },
  },
  backups: { type: 'truth', about: 'An operator takes backups, which are restored and checked at the end.' },
  guides: {
    type: 'record',
    about:
      'An operator takes the steps of the scenario, and the clients check what must hold across restores.',
    fields: {
      leasesMs: {
        type: 'list',
        about: 'The persistent locks of the clients.',
        of: milliseconds('Its lease.', 1),
      },
    },
  },
  months: {
    type: 'truth',
    about: 'Rounds of churn over months replace the clients, and all sizes must level off.',
  },
  commitStrikes: strikesShape('a shared commit', COMMIT_STEPS),
  ranges: RANGES_SHAPE,
  threads: THREADS_SHAPE,
  entities: {
    type: 'truth',
    about: 'The nodes host entities and workflows, which have clients of their own.',
  },
  fillsHeaps: { type: 'truth', about: 'The fault LowDisk fills the heap of its node instead.' },
  upgrade: {
    type: 'record',
    about: 'The upgrade of the cluster is pending at first.',
    fields: {
      from: count('The cluster version at which it begins.', CLUSTER_VERSION - 1, CLUSTER_VERSION),
      finalizeAtMs: milliseconds('From when on an operator tries to finalize it.'),
    },
  },
  sideClients: {
    type: 'list',
    about: 'Clients that work beside those of the workload while the faults last.',
    of: { type: 'choice', about: 'What the client does.', of: SIDE_CLIENT_NAMES },
  },
  internalLimits: {
    type: 'record',
    about: 'The internal limits that differ from their defaults. No server sets them.',
    fields: Object.fromEntries(INTERNAL_LIMIT_NAMES.map((name) => [name, count('An internal limit.', 1)])),
    optional: INTERNAL_LIMIT_NAMES,
  },
  tinyLimits: {
    type: 'list',
    about: 'The limits of the nodes that are tiny. The run reports which of them it reaches.',
    of: { type: 'choice', about: 'A setting or an internal limit.', of: LIMIT_NAMES },
  },
};

function checkMessageTypes(faults: readonly Fault[]): readonly Problem[] {
  return faults.flatMap((fault, place) =>
    fault.type !== 'MessageFault' || MESSAGE_TYPES.has(fault.message)
      ? []
      : {
          path: `faults[${place}].message`,
          seen: JSON.stringify(fault.message),
          expected: 'a type of message of the store',
          advice: suggest(fault.message, [...MESSAGE_TYPES.keys()]),
        },
  );
}

export const keyValueRules: SystemRules = {
  settings: {
    type: 'record',
    about: 'The settings of the nodes and clients of the key/value store.',
    fields,
    optional: [
      'services',
      'serviceKind',
      'transactions',
      'backups',
      'guides',
      'conditions',
      'erases',
      'policies',
      'bitFlips',
      'months',
      'commitStrikes',
      'ranges',
      'threads',
      'entities',
      'fillsHeaps',
      'upgrade',
      'sideClients',
      'internalLimits',
      'tinyLimits',
    ],
  },
  groups: (settings) => (settings as KeyValueSettings).partitions,
  versions: 2,
  hasLasting: true,
  migrate: migrateStoreScenario,
  orders(settings) {
    const { guides, node } = settings as KeyValueSettings;
    return guides === undefined ? (node.meta ? 'members' : 'leaders') : 'steps';
  },
  check: (scenario) => [
    ...checkThreads((scenario.settings as KeyValueSettings).threads),
    ...checkMessageTypes(scenario.faults),
    ...checkOperated(scenario as KeyValueScenario),
    ...checkHosted(scenario.settings as KeyValueSettings),
    ...checkNodeOptions(nodeOptionsOf(scenario as KeyValueScenario, nodeId(1))).map((problem) => ({
      path: 'settings.node',
      seen: 'unsound',
      expected: 'what a node would start with',
      advice: problem,
    })),
  ],
};
