/** The options that `postgres` and `valkey` share. */

import { inspect } from 'node:util';
import { HOST_FAULTS, type HostFaultKind } from '../../../sim/tester/processes/protocol.js';
import { checkOptionRules, isListOf, isRecordOf, type Rules } from '../programs/option-rules.js';

/** The options that `postgres` and `valkey` share. */
export interface DatabaseOptions {
  /** The server's program, or the folder that has it. By default it is searched for on this computer. */
  readonly server?: string | undefined;
  /** The major version that the server must have, such as 17. */
  readonly version?: number | undefined;
  /** The user name with which programs log in. */
  readonly user?: string;
  /** The user's password. Without it, the server asks for none. */
  readonly password?: string;
  /** Settings of the server, as in its configuration file. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** The kinds of fault that may be injected into the database. Default: all. */
  readonly faults?: readonly (HostFaultKind | 'session')[];
  /** Allows failovers to a replica that lags by up to this many milliseconds. Default 0: no failovers. */
  readonly lagMs?: number;
}

/** The real-time limit for one turn of a real process. */
export const TURN_SECONDS = 30;
/**
 * An address reserved for documentation (RFC 5737). No computer has it, so the server cannot open a real port even if our
 * preloaded library is missing.
 */
export const NO_ADDRESS = '192.0.2.1';

const FAULTS: readonly string[] = [...HOST_FAULTS, 'session'];
const MAX_LAG_MS = 60_000;

export const isText = (value: unknown): value is string =>
  typeof value === 'string' && /^[^\0]+$/.test(value);

const COMMON: Rules = {
  server: [isText, 'the path of the server or of its folder'],
  version: [Number.isInteger, 'a major version, such as 17'],
  user: [isText, 'a name'],
  password: [isText, 'a text'],
  settings: [
    isRecordOf((value) => /^(string|number|boolean)$/.test(typeof value) && !/[\0\r\n]/.test(String(value))),
    'names with values of one line',
  ],
  faults: [isListOf((name) => FAULTS.includes(name as string)), `a list of: ${FAULTS.join(', ')}`],
  lagMs: [
    (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) <= MAX_LAG_MS,
    `a whole number from 0 to ${MAX_LAG_MS}`,
  ],
};

/**
 * @param fixed matches the settings that the simulator needs unchanged.
 * @throws TypeError that says what is wrong.
 */
export function checkOptions(maker: string, options: DatabaseOptions, own: Rules, fixed: RegExp): void {
  checkOptionRules(maker, options, { ...COMMON, ...own });
  const refuse = (problem: string): never => {
    throw new TypeError(`${maker}: ${problem}`);
  };
  for (const name of Object.keys(options.settings ?? {})) {
    if (!/^[a-z][\w.-]*$/i.test(name)) refuse(`${inspect(name)} is no name of a setting`);
    if (fixed.test(name.replaceAll('-', '_')))
      refuse(`the simulator decides the setting ${name}. Leave it out`);
  }
}

export function hostFaultsOf({ faults = HOST_FAULTS }: DatabaseOptions): readonly HostFaultKind[] {
  return faults.filter((kind) => kind !== 'session');
}
