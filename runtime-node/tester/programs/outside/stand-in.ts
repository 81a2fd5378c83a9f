/** The shared parts of `mailServer` and `httpService`: their options, and their form as programs. */

import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { HostFaultKind } from '../../../../sim/tester/processes/protocol.js';
import { SERVICE_FAULTS, type ServiceFaultKind } from '../../../../sim/scenario/fault.js';
import { codeAt } from '../loader/code.js';
import { checkOptionRules, isListOf, type Rules } from '../option-rules.js';
import { programOf, type Program, type ProgramOptions } from '../program.js';

/** The options that `mailServer` and `httpService` share. */
export interface OutsideServiceOptions {
  /** The ports on which the service listens, in place of the usual ones. */
  readonly ports?: readonly number[];
  /** The faults that may be injected into the service. Default: all. With `[]` it always answers correctly and promptly. */
  readonly faults?: readonly (ServiceFaultKind | 'network')[];
}

const HERE = fileURLToPath(import.meta.url);
const FAULTS = [...SERVICE_FAULTS, 'network'] as const;

const isPort = (port: unknown): boolean =>
  Number.isInteger(port) && Number(port) >= 1 && Number(port) <= 65_535;
const RULES: Rules = {
  ports: [
    (ports) => isListOf(isPort)(ports) && (ports as unknown[]).length > 0,
    'a list of ports, such as [8080]',
  ],
  faults: [isListOf((name) => FAULTS.some((each) => each === name)), `a list of: ${FAULTS.join(', ')}`],
};

/** @throws TypeError that says what is wrong. */
export function checkOptions(maker: string, options: OutsideServiceOptions, own: Rules = {}): void {
  checkOptionRules(maker, options, { ...RULES, ...own });
}

/**
 * Makes the program of `httpService` or `mailServer`.
 *
 * @param entry the name of a file of this folder. It gets the ports as its arguments.
 */
export function standIn(
  entry: string,
  { ports, faults = FAULTS }: OutsideServiceOptions,
  usualPorts: readonly number[],
  files: ProgramOptions['files'] = {},
): Program {
  const hostFaults: readonly HostFaultKind[] = faults.filter((kind) => kind === 'network');
  return programOf(
    codeAt(join(HERE, '..', entry + extname(HERE))),
    { argv: [...new Set(ports ?? usualPorts)].map(String), faults: hostFaults, files },
    { isUnderTest: false, faults: SERVICE_FAULTS.filter((kind) => faults.includes(kind)) },
  );
}
