/** The parameters of a partition, as commands change them and as the head of its state has them. */

import type { ParameterChange } from '../../operations/command.js';
import type { PartitionParameters } from '../../partition/contents.js';
import { bool, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';

/** The parameters of a partition that change with a command. The others stay. */
export const PARAMETER_CHANGE = message<ParameterChange>('ParameterChange', {
  retryWindow: optional(unsigned(1)),
  hotRevisions: optional(unsigned(2)),
  longestLeaseMs: optional(unsigned(3)), // The longest lease that a request for a lock has had. It only rises.
  reservedTokens: optional(unsigned(4)), // Fencing tokens of ephemeral locks, beyond those of the terms. It only rises.
  startedMs: optional(unsigned(5)), // The wall time at which a restored or recovered cluster first ran. It is set once.
});

/** The parameters of a partition: those of ParameterChange, and two that a restore or a recovery sets. */
export const PARAMETERS = message<PartitionParameters>('PartitionParameters', {
  retryWindow: optional(unsigned(1)),
  hotRevisions: optional(unsigned(2)),
  longestLeaseMs: optional(unsigned(3)),
  reservedTokens: optional(unsigned(4)),
  startedMs: optional(unsigned(5)),
  awaitsStart: optional(bool(6)), // The partition serves nothing until a command has set `startedMs`.
  skipsByTime: optional(bool(7)), // Sequences skip values for the time up to `startedMs`.
});
