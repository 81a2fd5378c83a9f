/**
 * One round of `wavetank init`: a guessed test, the evidence from its trial run, and helpers that interpret the two. Corrections
 * and advice build on this.
 */

import { isDeepStrictEqual } from 'node:util';
import { TYPESCRIPT } from '../../../service/modules/local-imports.js';
import { envOf, type Guess } from '../guess.js';
import type { Project } from '../project.js';
import { KINDS, namesInText, SERVERS, type Kind } from '../variables.js';
import { complaintsOf, works, type Address, type Evidence } from './evidence.js';

export interface Round {
  readonly project: Project;
  readonly guess: Guess;
  readonly evidence: Evidence;
}

export interface Correction {
  readonly guess: Guess;
  /** A description of the observation and of the change. */
  readonly text: string;
  /** Whether the trial run of the corrected guess confirms the correction. By default the service must get at least as far as before. */
  readonly holds?: (evidence: Evidence) => boolean;
  /** The correction stays even if this computer cannot try it. */
  readonly isCertain?: boolean;
}

const PORTS: Readonly<Record<Kind, readonly number[]>> = {
  postgres: [5432, 5433, 6432, 6543],
  redis: [6379, 6380],
  mail: [25, 465, 587, 1025, 2525],
};
const NO_TABLE = '42P01';

export function kindAt({ port }: Address): Kind | undefined {
  return KINDS.find((kind) => PORTS[kind].includes(port));
}

export function listensOn(kind: Kind, port: number): boolean {
  return kind === 'mail' ? PORTS.mail.includes(port) : port === SERVERS[kind].port;
}

/** The addresses that the service has tried to connect to, but at which no simulated server listens. */
export function strayAddresses({ guess, evidence }: Pick<Round, 'guess' | 'evidence'>): readonly Address[] {
  const isHost = ({ host, port }: Address): boolean =>
    [...guess.outside, ...(guess.standIns ?? [])].includes(host) ||
    KINDS.some((kind) => guess.services[kind]?.host === host && listensOn(kind, port));
  const isOwn = ({ host, port }: Address): boolean =>
    (host === 'server' || isLocal(host)) && evidence.listens.some((each) => each.port === port);
  return evidence.connects.filter((address) => !isHost(address) && !isOwn(address));
}

export function isLocal(host: string): boolean {
  return /^(localhost|127\.[\d.]+|::1?|0\.0\.0\.0)$/.test(host);
}

/**
 * Whether the service reads this variable. Code that copies all of `process.env` also reads `WAVETANK`; in that case the name
 * must also occur in the project's code or settings.
 */
export function readsVariable({ code, settings }: Project, { variables }: Evidence, name: string): boolean {
  return name in variables && (!('WAVETANK' in variables) || `${code} ${settings}`.includes(name));
}

/** Sources may name a file from the place that they have in the build, or one that the build copies. */
export function sourcesMissFile({ guess, evidence }: Round): boolean {
  return !works(evidence) && TYPESCRIPT.test(guess.entry) && complaintsOf(evidence).includes('ENOENT');
}

export function missingTable({ sqlErrors }: Evidence): string | undefined {
  return sqlErrors.findLast(({ code }) => code === NO_TABLE)?.message;
}

/** Whether the service works, but a recorded request does not. If all routes that write replay, a 404 is of a route that only the tests have. */
export function missesRequests({ replay }: Evidence): boolean {
  const { replayed = 0, writing, partly = {} } = replay?.routes ?? {};
  const lost = [...Object.keys(partly), ...(replay?.loggedOut ?? [])];
  // Nothing more could be compared, so no further run is worth its time.
  if (replayed > 0 && replayed === writing && lost.length === 0) return false;
  return (
    replay !== undefined &&
    replay.succeeded + (replay.routes.missing.length === 0 ? replay.notFound : 0) < replay.sent
  );
}

/** The environment variables that the service's error messages name, and that the test does not set. */
export function missedVariables({ project, guess, evidence }: Round): readonly string[] {
  const given = envOf(guess);
  const isVariable = (name: string): boolean =>
    name in project.examples || name in project.own || (name.includes('_') && project.code.includes(name));
  return namesInText(complaintsOf(evidence)).filter(
    (name) => !(name in given) && !(evidence.variables[name] ?? !isVariable(name)),
  );
}

/** The hosts of an edited system file stay, so a correction cannot remove or rename one, give Postgres other options, or remove a variable. */
export function fitsEdited(before: Guess, after: Guess): boolean {
  const fixed = ({ login, schema, services, unset, cwd }: Guess): unknown => [
    [login, schema.type === 'recorded' || schema, unset, cwd],
    KINDS.filter((kind) => before.services[kind]).map((kind) => [
      services[kind]?.host,
      services[kind]?.maker,
    ]),
  ];
  return (
    isDeepStrictEqual(fixed(before), fixed(after)) &&
    Object.keys(before.env).every((name) => name in after.env)
  );
}
