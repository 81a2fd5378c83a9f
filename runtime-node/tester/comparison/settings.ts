/** The description of a system that the comparison works from. */

import type { RequestSource } from '../programs/http/requests.js';
import type { RequestFile } from '../requests/format.js';
import type { Login } from './login.js';

export type NamedRequest = readonly [name: string, source: RequestSource];

/** The roles of the system's hosts. A host is given by its number, from 1. */
export interface Hosts {
  readonly names: readonly string[];
  readonly clients: number;
  readonly postgres: readonly number[];
  /** The hosts of `httpService` and `mailServer`. */
  readonly outside: readonly number[];
}

export interface Target {
  readonly node: number;
  readonly origin: string;
  /** The prefix that is put before each path of `requests`. Recorded paths get no prefix. */
  readonly prefix: string;
}

/** The settings of the comparison, derived from the options of `httpClients`. */
export interface ComparisonOptions {
  readonly targets: readonly Target[];
  readonly timeoutMs: number;
  readonly setup: readonly NamedRequest[];
  readonly requests: readonly NamedRequest[];
  readonly recording: RequestFile | undefined;
  readonly login?: Login | undefined;
  readonly notReplayed: Readonly<Record<string, string>>;
  /**
   * Which kinds of requests a sweep compares. If the list is empty, sweeps skip the comparison, but saved comparison scenarios
   * still run.
   */
  readonly sources: readonly ('recorded' | 'requests')[];
  readonly ignore: readonly string[];
  readonly idempotent: readonly string[];
  /** Set by `init`, which only asks which requests replay. Its tours need neither source lines nor repeats. */
  readonly isBrief?: boolean;
  readonly trials: number;
  /** The maximum number of keys on one Valkey host; more end the run. */
  readonly maxKeys: number;
}

export const DEFAULT_TRIALS = 2_000;
export const MAX_KEYS = 20_000;
