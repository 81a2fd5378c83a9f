/** The port on which a service listens, as far as its files show it. The trial takes that of its `listen`, if that differs. */

import type { Project } from './project.js';

export interface Port {
  readonly number: number;
  /** A description of where the port was found. */
  readonly source: string;
  /** The environment variables that the test sets to this port. */
  readonly variables: readonly string[];
}

type Candidate = readonly [value: unknown, source: string];

const LISTEN = /\.listen\(\s*(?:\{[^}]*?port:\s*)?(\d{2,5})\b/;
const DEFAULTS = [
  /\b(?:(?:APP|SERVER|HTTP|API|WEB)_)?PORT\b['"\])\s]*(?:\|\||\?\?|=)\s*['"]?(\d{2,5})\b/,
  /\bport"?\s*[:=]\s*(?!(?:6379|543\d+|3306|27017|5672|9092|4222|25|465|587|1025)\b)(\d{2,5})\b/,
];
const USUAL_NAME = /^((APP|SERVER|HTTP|API|WEB)_)?PORT$/;

export function guessPort(
  { entry, code, settings, own, examples }: Project,
  given: number | undefined,
): Port {
  const { start, source } = entry;
  // A variable with another name can hold the port of any server. Only the trial shows whether the service listens there.
  const name =
    Object.keys({ ...start.env, ...own, ...examples }).find((each) => USUAL_NAME.test(each)) ?? 'PORT';
  const candidates: readonly Candidate[] = [
    [given, '--port'],
    [
      /(?:^| )(?:--port|-p|--listen)[ =](?:\S*:)?(\d+)\b/.exec(start.argv.join(' '))?.[1] ?? start.env[name],
      source,
    ],
    [LISTEN.exec(code)?.[1], 'the code'],
    [own[name] ?? examples[name], 'a file of variables'],
    ...DEFAULTS.map((pattern): Candidate => [pattern.exec(code)?.[1], 'the code']),
    ...DEFAULTS.map((pattern): Candidate => [pattern.exec(settings)?.[1], 'a file of settings']),
  ];
  const found = candidates.find(([value]) => /^[1-9]\d*$/.test(String(value)) && Number(value) < 65_536);
  const variables = [...new Set(['PORT', name])];
  return found === undefined
    ? { number: 3000, source: `given to it as ${name}`, variables }
    : { number: Number(found[0]), source: `from ${found[1]}`, variables };
}
