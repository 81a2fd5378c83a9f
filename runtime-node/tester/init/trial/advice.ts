/** Describes the corrections that the user has to make after the last trial run. */

import { describeReplay, failingLines } from '../../../../sim/sweep/comparison-summary.js';
import { readableLog } from '../../../../sim/tester/processes/log-line.js';
import { oneLine } from '../../../../sim/story/rows.js';
import { usesNext } from '../next-build.js';
import { fieldsOf } from '../packages.js';
import { WITHOUT_COMPARISON } from '../services.js';
import { KINDS, SERVERS } from '../variables.js';
import { buildMayFindFile, needsBuild } from './missing-build.js';
import {
  complaintsOf,
  isOfLogin,
  seesNoData,
  works,
  type Address,
  type Evidence,
  type Replay,
} from './evidence.js';
import {
  isLocal,
  kindAt,
  missedVariables,
  missesRequests,
  missingTable,
  readsVariable,
  strayAddresses,
  type Round,
} from './round.js';

const OTHER_SERVERS: Readonly<Record<number, string>> = {
  1433: 'SQL Server',
  3306: 'MySQL',
  4222: 'NATS',
  5672: 'RabbitMQ',
  9092: 'Kafka',
  27017: 'MongoDB',
};
const MAX_ADDRESSES = 5;
const MAX_WARNINGS = 5;
const MAX_NAMES = 12;
const LOG_LINES = 10;
const MAX_LINE_CHARS = 480;

/** Describes the outcome, with the last log lines of a service that does not work. */
export function outcomeOf({ guess, evidence }: Round): readonly string[] {
  const { failure, statuses, errorBody = '', listens, log, warnings, replay } = evidence;
  const status = statuses[guess.path];
  if (works(evidence))
    return [
      ...(replay === undefined ? [`GET ${guess.path} gets HTTP ${status}.`] : replayLines(replay)),
      ...(evidence.differences ?? []).map(
        (text) => `the database differs, so findings can be false: ${text}`,
      ),
      ...warnings.slice(0, MAX_WARNINGS).map((text) => `warning: ${text}`),
    ];
  const ports = listens.map(({ port }) => port).join(' and ');
  const what =
    failure ??
    (status === undefined
      ? `GET ${guess.path} gets no answer on port ${guess.port.number}, and the service listens on ${ports}`
      : `GET ${guess.path} gets HTTP ${status} ${oneLine(errorBody)}`);
  const lines = what
    .split('\n')
    .map(readableLog)
    .filter((line) => !/^\s+at .*(node_modules|node:|trial.probe)/.test(line))
    .slice(0, 2 * LOG_LINES);
  // The detail of a broken property may end with the log already.
  const last = lines.findLast((line) => /\w/.test(line) && !/^\s+at /.test(line))?.trim();
  const logged = log.some((line) => oneLine(line).trim() === last) ? [] : log.slice(-LOG_LINES);
  return [
    ...lines,
    ...warnings.slice(0, MAX_WARNINGS).map((text) => `warning: ${text}`),
    ...(logged.length === 0 ? [] : ['Its last log lines:', ...logged.map((line) => `  ${line}`)]),
  ].map((line) => oneLine(line, MAX_LINE_CHARS));
}

function replayLines(replay: Replay): readonly string[] {
  const { sent, succeeded, routes, failing, problem } = replay;
  if (problem !== undefined)
    return [`the recorded requests could not be sent: ${oneLine(problem, MAX_LINE_CHARS)}`];
  const counts = `${succeeded} of ${sent} recorded requests succeed`;
  const cause = routes.isTooFew && succeeded > 0 ? 'too few routes write as in the recording, although ' : '';
  return [
    seesNoData(replay)
      ? `no request changes data that can be compared, although ${counts}.`
      : `${cause}${counts}. It ${describeReplay(routes)}.`,
    ...failingLines(failing).map((text) => `never: ${text}`),
  ];
}

export function adviceOf(round: Round): readonly string[] {
  const { guess, evidence } = round;
  const strays = strayAddresses(round)
    .slice(0, MAX_ADDRESSES)
    .map((address) => aboutAddress(round, address));
  if (!works(evidence)) return [...causesOf(round), ...strays];
  const unused = KINDS.flatMap((kind) => guess.services[kind] ?? []).filter(
    ({ host, env }) =>
      !evidence.connects.some((each) => each.host === host) &&
      !Object.keys(env).some((name) => readsVariable(round.project, evidence, name)),
  );
  return [
    ...(seesNoData(evidence.replay)
      ? [`If the data is in files or SQLite, add \`compare: false\` to httpClients(). ${WITHOUT_COMPARISON}.`]
      : []),
    ...(missesRequests(evidence) ? causesOfMisses(round) : []),
    ...strays,
    ...(strays.length > 0 ? [] : unused).map(
      ({ host }) =>
        `The service has neither connected to "${host}" nor read its variables. If your requests need that host, give its address to the service.`,
    ),
    ...((evidence.statuses[guess.path] ?? 0) < 400 || guess.recorded !== undefined
      ? []
      : [
          'No request has succeeded. In `requests`, name a path of the service, with the headers that it wants.',
        ]),
  ];
}

function* causesOfMisses({ project, evidence }: Round): Iterable<string> {
  const { lacked = [], loggedOut = [] } = evidence.replay ?? {};
  if (lacked.length > 0)
    yield `The database lacks the recorded ${listed(lacked)}. Give postgres() your SQL as \`schema\`, or your migration program as \`prepare\`.`;
  else if (loggedOut.length > 0)
    yield `The service refuses the login of ${listed(loggedOut)}. If ${project.tested === undefined ? 'the file has none that works' : 'the tests mock the login'}, give httpClients \`login\`.`;
  yield* loginCauses(evidence);
}

function loginCauses({ sqlErrors }: Evidence): readonly string[] {
  return sqlErrors
    .filter(isOfLogin)
    .map(
      ({ message }) => `Postgres says: ${message}. Give postgres() that name as \`user\` or \`database\`.`,
    );
}

function* causesOf(round: Round): Iterable<string> {
  const { project, guess, evidence } = round;
  const { tool, manifest } = project;
  const complaints = complaintsOf(evidence);
  const missed = missedVariables(round);
  const table = missingTable(evidence);
  const scripts = fieldsOf(manifest['scripts']);
  if (evidence.isOfSchema === true && guess.schema.type === 'recorded')
    yield 'Install the version of Postgres and the extensions that the tests have, or give postgres() your own `schema`.';
  else if (evidence.isOfSchema === true)
    yield 'Correct `schema` or `prepare` of postgres(). Leave it out if the service makes its own tables.';
  if (missed.length > 0) yield `Set ${listed(missed)} in \`env\`.`;
  if (table !== undefined)
    yield `Postgres says: ${table}. Give postgres() your SQL as \`schema\`, or your migration program as \`prepare\`.`;
  yield* loginCauses(evidence);
  if (usesNext(project) && needsBuild(round))
    yield `The service needs its build. Run \`${tool.exec} next build\`.`;
  else if ('build' in scripts && needsBuild(round))
    yield `The service may need its build. Run \`${tool.name} run build\`.`;
  else if ('build' in scripts && buildMayFindFile(round))
    yield `Its sources miss a file that its build may find. Run \`${tool.name} run build\`, and then \`wavetank init --force --no-record\`.`;
  else if (/Cannot find (module|package)/i.test(complaints))
    yield `A module is missing. Run \`${tool.name} install\`, and what generates code.`;
  if (evidence.listens.length > 0 && evidence.listens.every(({ port }) => port !== guess.port.number))
    yield 'Write the port of its HTTP server in `url` and `expose`, or give it the port in `env`.';
}

function aboutAddress({ guess }: Round, address: Address): string {
  const { host, port } = address;
  const tried = `The service tried to reach ${host}:${port}`;
  const kind = kindAt(address);
  const service = kind && guess.services[kind];
  if (kind !== undefined && service !== undefined)
    return `${tried}, but that server is at ${service.host}:${SERVERS[kind].port}. Give it this address in \`env\` or \`argv\`, or replace its file of settings through \`files\`.`;
  const other = OTHER_SERVERS[port];
  if (other !== undefined)
    return `${tried}. The simulator has no ${other}: add a model as a host, or let the service use Postgres.`;
  return isLocal(host) || !/^[a-z]/i.test(host)
    ? `${tried}, where nothing listens. If it needs an HTTP service there, add a host with httpService, and give the service its name${isLocal(host) ? `, or the option forward: { ${port}: 'NAME:80' }` : ''}.`
    : `${tried}, which is not in the simulator. If it needs an answer, add '${host}': httpService({ ${port === 80 || port === 443 ? '' : `ports: [${port}], `}answers: … }) to \`processes\`.`;
}

function listed(names: readonly string[]): string {
  return names.slice(0, MAX_NAMES).join(', ') + (names.length > MAX_NAMES ? ' and more' : '');
}
