/** Which of the store's settings the host of a user's machine uses. A node refuses the others. */

import { DEFAULT_RAFT_OPTIONS } from '../../../core/raft/defaults.js';
import type { Tuning } from '../../../core/replicated/state.js';
import type { ClientLimitName } from '../http/limits.js';
import type { Address } from '../../adapter/support/address.js';
import { knownByName, problemWithOptions, type Known } from '../../../core/machine/known-options.js';
import { ADDRESS, PROCESS, type ProcessOptions } from './process-options.js';

const OF_CLIENT_PORT: readonly ClientLimitName[] = [
  'maxConnections',
  'maxRequestsPerConnection',
  'maxRequestsUnderWay',
  'maxQueueingMs',
  'maxBodyBytes',
  'maxDataBodyBytes',
  'maxSingleBodyBytes',
  'maxReceivingBytes',
  'maxParsedBytes',
  'maxSendingBytes',
  'transferTimeoutMs',
  'keepAliveMs',
];
const OF_HOST = ['requestTimeoutMs', 'maxHeapPercent'];
const OF_EVERY_HOST: readonly string[] = [...OF_CLIENT_PORT, ...OF_HOST];

/** By setting: the field of a replicated node's tuning, and its least value. */
const OF_REPLICATED = new Map<string, readonly [field: keyof Tuning, least: number]>([
  ['heartbeatIntervalMs', ['heartbeatIntervalMs', 1]],
  ['electionTimeoutMs', ['electionTimeoutMs', 1]],
  ['appendFallbackMs', ['appendFallbackMs', 0]],
  ['minAppendFallbackMs', ['minAppendFallbackMs', 1]],
  ['healthyAfterMs', ['healthyAfterMs', 1]],
  ['maxAppendBytes', ['maxAppendBytes', 1]],
  ['maxInflightAppends', ['maxInflightAppends', 1]],
  ['maxInflightBytes', ['maxInflightBytes', 1]],
  ['maxUncommittedBytes', ['maxUncommittedBytes', 1]],
  ['maxPromotionLag', ['maxPromotionLag', 0]],
  ['keepEntries', ['keepEntries', 0]],
  ['maxKeepEntries', ['maxKeepEntries', 0]],
  ['maxKeepBytes', ['maxKeepBytes', 0]],
]);

interface HostedOptions extends ProcessOptions {
  readonly seeds: readonly Address[];
  readonly advertised: Address;
  readonly tuning: object;
}

/** The options that all nodes of a machine take. */
export function hostOptions(isReplicated: boolean): Known<HostedOptions> {
  const tuning = [...OF_HOST, 'minFreeDiskBytes', ...(isReplicated ? OF_REPLICATED.keys() : [])];
  const only = (path: string, names: readonly string[]) => (given: unknown) =>
    problemWithOptions(given, knownByName(names), path);
  return {
    ...PROCESS,
    limits: only('limits.', OF_CLIENT_PORT),
    tuning: only('tuning.', tuning),
    seeds: [ADDRESS],
    advertised: ADDRESS,
  };
}

export interface SettingsHost {
  readonly isReplicated: boolean;
  readonly isRecorded: boolean;
}

/** Undefined if the host uses each of these settings, and their values fit. */
export function problemWithHostSettings(
  settings: object,
  { isReplicated, isRecorded }: SettingsHost,
): string | undefined {
  for (const [name, value] of Object.entries(settings) as [string, number | undefined][]) {
    if (value === undefined || OF_EVERY_HOST.includes(name)) continue;
    const [, ofReplicated] = (isReplicated ? OF_REPLICATED.get(name) : undefined) ?? [];
    const least = (isRecorded || isReplicated) && name === 'minFreeDiskBytes' ? 1 : ofReplicated;
    if (least === undefined) return noEffectOf(`the setting ${name}`, isReplicated);
    if (!Number.isSafeInteger(value) || value < least)
      return `the setting ${name} must be a whole number of ${least} or more, but is ${value}`;
  }
  const { electionTimeoutMs, heartbeatIntervalMs } = {
    ...DEFAULT_RAFT_OPTIONS,
    ...replicatedTuningOf(settings),
  };
  return electionTimeoutMs < 2 * heartbeatIntervalMs
    ? `electionTimeoutMs (${electionTimeoutMs}) must be at least twice heartbeatIntervalMs (${heartbeatIntervalMs})`
    : undefined;
}

/** Those of the settings that the machine of a replicated service takes. */
export function replicatedTuningOf(settings: object): Partial<Tuning> {
  return Object.fromEntries(
    Object.entries(settings).flatMap(([name, value]: [string, unknown]) => {
      const [field] = OF_REPLICATED.get(name) ?? [];
      return field === undefined || value === undefined ? [] : [[field, value]];
    }),
  );
}

export function noEffectOf(what: string, isReplicated: boolean): string {
  return `${what} has no effect on ${isReplicated ? 'a replicated service' : 'a machine of your own'}: leave it out`;
}

export function acceptsOtherState(): boolean {
  return process.env['WAVETANK_ACCEPT_OTHER_STATE'] === '1';
}
