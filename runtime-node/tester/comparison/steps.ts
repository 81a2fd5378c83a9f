/**
 * Chooses the steps (requests) that the tour, the comparison's first phase, sends one at a time. Also builds a step's HTTP
 * request from earlier answers.
 */

import type { Answer, SentRequest } from '../../../sim/tester/comparison/outcome.js';
import { STEPS_PER_SEQUENCE } from '../../../sim/tester/comparison/plan.js';
import type { HttpExchange } from '../../../sim/tester/processes/clients.js';
import { fromBytes } from '../../../sim/tester/protocols/postgres-wire.js';
import type { RequestStep, StepTable } from '../../../sim/scenario/comparison.js';
import { callAuthored } from '../../../sim/world/authored.js';
import { STUBS_HEADER } from '../programs/outside/mock-headers.js';
import { draw, streamOf } from '../../../sim/world/chance.js';
import { keepCookies } from '../programs/http/answers.js';
import { bodyOf, drawRequests, type Prepared } from '../programs/http/requests.js';
import type { Result } from '../programs/http/sender.js';
import type { RecordedRequest, RequestLine, Sequence } from '../requests/format.js';
import { fillLinks } from '../requests/links.js';
import { structureOf } from './json.js';
import { isRefusal, redirectOf, wasAccepted } from './replay.js';
import { routeOf, withoutIds } from './routes.js';
import type { ComparisonOptions } from './settings.js';

/** The type of `RequestStep.recorded`: a line of the request file. */
export type StepRequest = RequestLine & { readonly method: string };

export interface Ready extends Pick<Prepared, 'wire' | 'expected'> {
  /**
   * Only for a request that the `requests` or `setup` option generates: the generated request, and how many requests were
   * generated with it.
   */
  readonly drawn?: { readonly request: Prepared['request']; readonly parts: number };
  /** See `Call.status`. */
  readonly status?: number;
  /** Set if nothing is sent, and the background jobs get a turn. */
  readonly isJob?: true;
}

/** A step that was sent to build up a trial's start state, with its request and its answer. */
export interface Passed {
  readonly step: RequestStep;
  readonly ready: Ready;
  readonly result: Result;
}

export const MOST = { steps: 1_000, perSequence: 200, examples: 3 };
/** The number of clients and rounds for the requests of `httpClients`. */
const DRAWN = { clients: 2, rounds: 2 };
const MAX_BODY = 1 << 16;

interface ChosenSteps {
  readonly sequences: readonly (readonly RequestStep[])[];
  /** The routes that none of the chosen sequences has, because of the limits on steps. */
  readonly leftOut: readonly string[];
}

/**
 * Chooses the requests to compare. A recorded sequence is taken if one of its routes has too few examples so far, and if the
 * limit on steps allows it.
 */
export function chooseSteps({ recording, sources, setup, requests }: ComparisonOptions): ChosenSteps {
  const all = sources.includes('recorded') ? (recording?.sequences ?? []) : [];
  const examples = new Map<string, number>();
  const chosen = new Map<Sequence, readonly RecordedRequest[]>();
  const kindOf = (request: RecordedRequest): string =>
    `${routeOf(request)} ${wasAccepted(request)} ${String(request.wrote ?? false)}`;
  let count = 0;
  for (let wanted = 1; wanted <= MOST.examples; wanted += 1)
    for (const sequence of all) {
      const isNew = (request: RecordedRequest): boolean =>
        (examples.get(kindOf(request)) ?? 0) < (wasAccepted(request) ? wanted : 1);
      if (chosen.has(sequence) || !sequence.requests.some(isNew)) continue;
      const taken = shortened(sequence.requests, kindOf);
      if (count + taken.length > MOST.steps) continue;
      count += taken.length;
      chosen.set(sequence, taken);
      for (const kind of new Set(taken.map(kindOf))) examples.set(kind, (examples.get(kind) ?? 0) + 1);
    }
  const tables = new Map<number, readonly StepTable[]>();
  const newest = new Map<string, StepTable>();
  /** Returns the previous copy of the table if its rows have not changed, so that the steps share one object. */
  function share(table: StepTable): StepTable {
    const name = `${table.schema}.${table.name}`;
    const old = newest.get(name);
    const isSame =
      old?.rows.length === table.rows.length && old.rows.every((row, place) => row === table.rows[place]);
    newest.set(name, isSame ? old : table);
    return isSame ? old : table;
  }
  const sequences = all.flatMap((sequence, place) => {
    let from = 0;
    const steps = chosen.get(sequence)?.map((request, at): RequestStep => {
      const { line: _, atMs, tables: before, ...fields } = request;
      const number = (place + 1) * STEPS_PER_SEQUENCE + at;
      if (at === 0 || before !== undefined) from = number;
      if (before !== undefined && !tables.has(before.number))
        tables.set(before.number, before.read().map(share));
      const recorded = { ...fields, ...(atMs !== undefined && { at: new Date(atMs).toISOString() }) };
      return {
        number,
        route: routeOf(request),
        from,
        recorded,
        ...(before && { tables: tables.get(before.number) ?? [] }),
      };
    });
    return steps === undefined ? [] : [steps];
  });
  const clients = Array.from({ length: DRAWN.clients }, (_, place) => place + 1);
  const round = requests.flatMap(([name]) => clients.map((client) => ({ name, client })));
  const drawn = [
    ...clients.flatMap((client) => setup.map(([name]) => ({ name, client }))),
    ...Array<typeof round>(DRAWN.rounds).fill(round).flat(),
  ]
    .slice(0, sources.includes('requests') ? MOST.perSequence : 0)
    .map((each, number): RequestStep => ({ number, route: each.name, from: 0, drawn: { ...each, part: 0 } }));
  const routes = [
    ...all.flatMap((sequence) => sequence.requests.map(routeOf)),
    ...(drawn.length === 0 ? [] : round.map(({ name }) => name)),
  ];
  const sent = new Set([...sequences.flat(), ...drawn].map(({ route }) => route));
  return {
    sequences: [...(drawn.length === 0 ? [] : [drawn]), ...sequences],
    leftOut: [...new Set(routes)].filter((route) => !sent.has(route)),
  };
}

/**
 * Cuts a sequence to `MOST.perSequence` requests. If every request has recorded tables, none depends on an earlier one, so the
 * first few examples of each kind are kept. Otherwise the beginning is kept.
 */
function shortened(
  all: readonly RecordedRequest[],
  kindOf: (request: RecordedRequest) => string,
): readonly RecordedRequest[] {
  if (all.length <= MOST.perSequence || all.some(({ tables }) => tables === undefined))
    return all.slice(0, MOST.perSequence);
  const counts = new Map<string, number>();
  const isEarly = (kind: string): boolean =>
    (counts.set(kind, (counts.get(kind) ?? 0) + 1).get(kind) ?? 0) <= MOST.examples;
  return all.filter((request) => isEarly(kindOf(request))).slice(0, MOST.perSequence);
}

/** The latest recorded time of these steps. A run starts its clock there, so that no recorded token seems to be issued in the future. */
export function timeOf(steps: readonly RequestStep[]): number | undefined {
  const times = steps
    .map(({ recorded }) => Date.parse((recorded as StepRequest | undefined)?.at ?? ''))
    .filter((ms) => ms >= 0);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * Builds the request of a step. Returns undefined if it needs a value that no earlier answer has. @param way the steps that have
 * produced the present state.
 */
export function prepare(
  step: RequestStep,
  way: readonly Passed[],
  options: ComparisonOptions,
  seed: number,
): Ready | undefined {
  const isOwn =
    Math.floor(step.number / STEPS_PER_SEQUENCE) ===
    Math.floor((way[0]?.step.number ?? 0) / STEPS_PER_SEQUENCE);
  const before = (number: number): readonly Passed[] =>
    way.filter((each) => !isOwn || each.step.number < number);
  if (step.drawn === undefined) {
    const answers = answersFor(before(step.number));
    const { method, path, headers, body, missing } = fillLinks(step.recorded as StepRequest, answers);
    return missing.length > 0 ? undefined : { wire: { method, path, headers, body }, expected: undefined };
  }
  const { name, client, part } = step.drawn;
  const first = step.number - part;
  const named = [...options.setup, ...options.requests];
  const source = named.findLast(([each]) => each === name)?.[1];
  const successes = new Map(named.map(([each]) => [each, [] as HttpExchange[]]));
  for (const passed of before(first))
    if (answerOf(passed.ready, passed.result).isSuccess)
      successes.get(passed.step.drawn?.name ?? '')?.push(exchangeOf(passed));
  const stream = streamOf(seed, 'request', `comparison ${first}`);
  let draws = 0;
  const circumstances = {
    client,
    unique: `c${client}-${first}`,
    random: () => draw(stream, (draws += 1)),
    successes,
  };
  const all =
    source && callAuthored(`the request "${name}"`, () => drawRequests(name, source, circumstances));
  const chosen = all?.[part];
  if (all === undefined || chosen === undefined) return undefined;
  const cookies = new Map<string, string>();
  for (const { step: earlier, result } of before(step.number))
    if (earlier.drawn?.client === client) keepCookies(cookies, result.headers?.['set-cookie'] ?? []);
  const { wire, expected, request } = chosen;
  const headers = { ...(cookies.size > 0 && { cookie: [...cookies.values()].join('; ') }), ...wire.headers };
  return { wire: { ...wire, headers }, expected, drawn: { request, parts: all.length } };
}

/** The reason why `prepare` has returned undefined for a step, as a message for the user. */
export function whyUnprepared(step: RequestStep, way: readonly Passed[]): string {
  const [link] =
    step.recorded === undefined ? [] : fillLinks(step.recorded as StepRequest, answersFor(way)).missing;
  return link === undefined
    ? 'it needs an answer that no earlier request has got'
    : `no earlier answer has a value for {{${link}}}. Add a request that gets it, such as a login, or give the value to init with --variable`;
}

function answersFor(way: readonly Passed[]): Parameters<typeof fillLinks>[1] {
  return way.map(({ step, result }) => ({
    ...result,
    name: (step.recorded as StepRequest | undefined)?.name,
  }));
}

function exchangeOf({ step, ready, result }: Passed): HttpExchange {
  const headers = Object.entries(result.headers ?? {}).map(
    ([name, value]) => [name, [value].flat().join(', ')] as const,
  );
  return {
    name: step.drawn?.name ?? '',
    client: step.drawn?.client ?? 1,
    request: ready.drawn?.request as Prepared['request'],
    ok: true,
    status: result.status,
    headers: Object.fromEntries(headers),
    body: bodyOf(result),
    error: undefined,
    attempts: 1,
    sentAtMs: 0,
    atMs: 0,
  };
}

/** @param isRow whether a body is a row of a table. Its field `error` is then a column, and no refusal. */
export function answerOf(
  { expected, status: usual, wire }: Ready,
  { status = 0, text = '', headers }: Result,
  isRow: (body: unknown) => boolean = () => false,
): Answer {
  const body = text.length > MAX_BODY ? '' : structureOf(text);
  const redirect = redirectOf(status, headers?.location);
  const cookies = (headers?.['set-cookie'] ?? [])
    .filter((line) => !`; ${wire.headers['cookie']}`.includes(`; ${line.split('=', 1).join()}=`))
    .map((line) => line.replace(/^[^=]*=|;.*/g, ''));
  const tokens = Object.entries(headers ?? {}).flatMap(([name, value = []]) =>
    LOGIN.test(name) ? value : [],
  );
  const logins = [...cookies, ...tokens].filter((value) => value !== '');
  const isAccepted = status > 0 && status < 400 && (!isRefusal(body) || isRow(body));
  return {
    status,
    isSuccess: status === usual || (isAccepted && (expected?.includes(status) ?? true)),
    ...(logins.length > 0 && { logins }),
    body,
    ...(redirect !== undefined && { redirect }),
  };
}

/** The headers that say who sends a request. */
export const LOGIN: RegExp = new RegExp(
  `^(authorization|cookie|${STUBS_HEADER}|.*-(api-key|token|user|user-id))$`,
);
const KEY_IN_BODY = /("idempotency[_-]?key"\s*:\s*")([^"\\]+)/i;

export function describeRequest({ wire: { method, path, headers, body } }: Ready): SentRequest {
  const login = Object.entries(headers).filter(([name]) => LOGIN.test(name));
  const idempotencyKey =
    Object.entries(headers).find(([name]) => name.includes('idempotency'))?.[1] ??
    KEY_IN_BODY.exec(body)?.[2];
  return {
    method,
    path,
    body: fromBytes(body.slice(0, MAX_BODY)),
    login: login.join(),
    ...(idempotencyKey !== undefined && { idempotencyKey }),
  };
}

/** The request without its work: a GET of its path, or without its data and with other digits in the ids of its path. */
export function asProbe(ready: Ready, as: 'read' | 'invalid'): Ready {
  const { method, path, headers } = ready.wire;
  const kept = Object.fromEntries(
    Object.entries(headers).filter(([name]) => !/^content-|idempotency/.test(name)),
  );
  if (as === 'read') return { ...ready, wire: { method: 'GET', path, headers: kept, body: '' } };
  const unknown = path
    .replace(/\?.*/s, '')
    .replace(/[^/]+/g, (part) =>
      withoutIds(part) === part ? part : /^\d+$/.test(part) ? '32767' : part.replace(/.{4}$/, '0000'),
    );
  const json =
    method === 'GET'
      ? { headers: kept, body: '' }
      : { headers: { ...kept, 'content-type': 'application/json', 'content-length': '2' }, body: '{}' };
  return { ...ready, wire: { method, path: unknown, ...json } };
}

export function withLoginOf(ready: Ready, other: Ready): Ready {
  const own = Object.entries(ready.wire.headers).filter(([name]) => !LOGIN.test(name));
  const login = Object.entries(other.wire.headers).filter(([name]) => LOGIN.test(name));
  return { ...ready, wire: { ...ready.wire, headers: Object.fromEntries([...own, ...login]) } };
}

/**
 * Gives a request another idempotency key. The new key has the length and the form of the old one, because a service may check
 * that it is a UUID. @param variant from 1 to 255.
 */
export function withOtherKey(ready: Ready, variant: number): Ready {
  const other = (key: string): string => {
    const end = (((Number.parseInt(key.slice(-2), 16) || 0) + variant) % 256).toString(16).padStart(2, '0');
    return key.slice(0, -2) + end;
  };
  const body = ready.wire.body.replace(KEY_IN_BODY, (_, start: string, key: string) => start + other(key));
  const headers = Object.entries(ready.wire.headers).map(
    ([name, value]) =>
      [
        name,
        name.includes('idempotency') ? other(value) : name === 'content-length' ? String(body.length) : value,
      ] as const,
  );
  return { ...ready, wire: { ...ready.wire, body, headers: Object.fromEntries(headers) } };
}
