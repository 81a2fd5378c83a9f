/** The settings of a scenario for key ranges and replica placement, and the shapes that validate them. */

import { RANGE_STEPS, REPLICA_STEPS } from '../check/range-rules.js';
import { count, milliseconds } from '../../scenario/fault-shapes.js';
import type { RecordShape, Shape } from '../../scenario/shape.js';
import { strikesShape, type Strike } from '../strike-settings.js';

export interface RangeSettings {
  /** The operator's commands in time order. None is given after the faults have ended. */
  readonly commands: readonly OperatorCommand[];
  readonly strikes: readonly Strike<StepName>[];
}

export type OperatorCommand = { readonly atMs: number } & (
  | { readonly type: 'RegisterKeySpace' | 'UnregisterKeySpace'; readonly keySpace: string }
  | { readonly type: 'SplitRange'; readonly keySpace: string; readonly splitKey: string }
  | { readonly type: 'MergeRanges' }
  /**
   * `pick` is a random number that selects the partition, and for a move also the nodes, among those that exist when the command
   * is sent.
   */
  | { readonly type: 'SetReplicationFactor'; readonly pick: number; readonly replicationFactor: number }
  | { readonly type: 'MoveReplica'; readonly pick: number }
);

export const STEPS = [...RANGE_STEPS, ...REPLICA_STEPS] as const;
export type StepName = (typeof STEPS)[number];

const atMs = milliseconds('When the operator first asks, in milliseconds of virtual time.');
const keySpace: Shape = { type: 'text', about: 'The text before the last "/" of its keys.' };
const pick = count('Chooses among the partitions and nodes that there are at that time.');

function command(name: string, about: string, fields: RecordShape['fields']): RecordShape {
  return {
    type: 'record',
    about,
    fields: { type: { type: 'choice', about: 'The kind of command.', of: [name] }, atMs, ...fields },
  };
}

const COMMANDS: Readonly<Record<OperatorCommand['type'], RecordShape>> = {
  RegisterKeySpace: command('RegisterKeySpace', 'The key space gets ranges.', { keySpace }),
  UnregisterKeySpace: command('UnregisterKeySpace', 'The key space returns to hashing.', { keySpace }),
  SplitRange: command('SplitRange', 'A range is split.', {
    keySpace,
    splitKey: { type: 'text', about: 'The first key of the upper half.' },
  }),
  MergeRanges: command('MergeRanges', 'Small ranges are merged.', {}),
  SetReplicationFactor: command('SetReplicationFactor', 'A partition gets a replication factor of its own.', {
    pick,
    replicationFactor: count('The number of its voters; 0 for that of the cluster.'),
  }),
  MoveReplica: command('MoveReplica', 'A replica moves to another node.', { pick }),
};

export const RANGES_SHAPE: Shape = {
  type: 'record',
  about: 'An operator changes ranges and replicas, and clients use key spaces with more keys. Needs meta.',
  fields: {
    commands: {
      type: 'list',
      about: 'What the operator asks for.',
      of: { type: 'tagged', about: 'A command.', by: 'type', of: COMMANDS },
    },
    strikes: strikesShape('a split, a merge or the move of a replica', STEPS),
  },
};
