/** Which of the store's settings the host of a user's machine uses. `wavetank serve` warns of the others, and the functions that start a node refuse them. */

import { DEFAULT_RAFT_OPTIONS } from '../../core/raft/defaults.js';
import type { Tuning } from '../../core/replicated/state.js';
import type { ClientLimitName } from '../http/limits.js';
import type { Address } from '../support/address.js';
import { knownByName, problemWithOptions, type Known } from '../../core/machine/known-options.js';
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
  ['minAppendFallbackMs', ['minAppendFallbackMs', 0]],
  ['healthyAfterMs', ['healthyAfterMs', 0]],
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

export interface HostSettings {
  readonly tuning: Partial<Tuning>;
  /** One for each setting that has no effect. */
  readonly warnings: readonly string[];
}

export function hostSettingsOf(
  settings: object,
  { isReplicated, isRecorded }: { readonly isReplicated: boolean; readonly isRecorded: boolean },
): HostSettings {
  const tuning: Record<string, number> = {};
  const warnings: string[] = [];
  for (const [name, value] of Object.entries(settings) as [string, number | undefined][]) {
    if (value === undefined || OF_EVERY_HOST.includes(name)) continue;
    if ((isRecorded || isReplicated) && name === 'minFreeDiskBytes') continue;
    const [field, least = 0] = (isReplicated ? OF_REPLICATED.get(name) : undefined) ?? [];
    if (field === undefined) warnings.push(noEffectOf(`the setting ${name}`, isReplicated));
    else if (Number.isSafeInteger(value) && value >= least) tuning[field] = value;
    else warnings.push(`the setting ${name} has no effect: give a whole number of ${least} or more`);
  }
  const { electionTimeoutMs, heartbeatIntervalMs } = { ...DEFAULT_RAFT_OPTIONS, ...tuning };
  if (electionTimeoutMs >= 2 * heartbeatIntervalMs) return { tuning, warnings };
  const { electionTimeoutMs: _, heartbeatIntervalMs: __, ...others } = tuning;
  const tooShort = `electionTimeoutMs (${electionTimeoutMs}) must be at least twice heartbeatIntervalMs (${heartbeatIntervalMs}), so both keep their defaults`;
  return { tuning: others, warnings: [...warnings, tooShort] };
}

export function noEffectOf(what: string, isReplicated: boolean): string {
  return `${what} has no effect on ${isReplicated ? 'a replicated service' : 'a machine of your own'}: leave it out`;
}

export function acceptsOtherState(): boolean {
  return process.env['WAVETANK_ACCEPT_OTHER_STATE'] === '1';
}
