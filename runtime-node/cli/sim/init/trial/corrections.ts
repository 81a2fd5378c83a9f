/** The rules that change a guess after a calm run. Each looks for one kind of evidence. */

import { envOf, type Guess } from '../guess.js';
import { fieldsOf } from '../packages.js';
import { describeSchema, MIGRATES_ITSELF, NO_SCHEMA, schemasOf, type Schema } from '../schema.js';
import { readStart } from '../start-script.js';
import { exampleValue, isOwnPort, isRedisLogin } from '../variables.js';
import { isBetter, progressOf, works, type Evidence } from './evidence.js';
import { missedVariables, missesRequests, missingTable, type Correction, type Round } from './round.js';
import {
  dropUnused,
  forwardPorts,
  hideOwnVariables,
  logIn,
  reachServers,
  renameHosts,
  useRealRedis,
} from './server-corrections.js';

type Rule = (round: Round) => Iterable<Correction>;

/** The SQLSTATEs of a database, schema, table, column, type or function that exists already. */
const EXISTS = /^(42P0[467]|42701|42710|42723)$/;
/** The variables by which a service chooses its settings. */
const STAGE = /^(?:NODE_(?:CONFIG_)?ENV|(?:APP_)?ENV(?:IRONMENT)?|STAGE)$/;
/**
 * The longest start of the service that the test should allow, in multiples of `paceMs`. The phase with faults lasts at least 12
 * of these, and a longer start would leave little of it to the running service.
 */
const START_PACES = 4;

/** Returns the corrections of the guess that are worth trying after a trial run, the likeliest first. */
export function correctionsOf(round: Round): readonly Correction[] {
  const rules: readonly Rule[] =
    round.evidence.obstacle === undefined
      ? [
          reachServers,
          renameHosts,
          logIn,
          useRealRedis,
          makeTables,
          giveVariables,
          hideOwnVariables,
          forwardPorts,
          takeStageOfTests,
          findPort,
          dropUnused,
          allowSlowStart,
        ]
      : [dropUnused];
  return rules.flatMap((rule) => [...rule(round)]);
}

/**
 * Applies the corrections that need no further trial run: the path that has answered in the last run, and whether the service
 * creates its own tables.
 */
export function settled(guess: Guess, { statuses, makesTables }: Evidence): Guess {
  const path = [guess.path, ...Object.keys(statuses)].find((each) => (statuses[each] ?? 500) < 400);
  const schema = guess.schema.type === 'none' && makesTables === true ? MIGRATES_ITSELF : guess.schema;
  return { ...guess, schema, path: path ?? guess.path };
}

function* makeTables({ project, guess, evidence }: Round): Iterable<Correction> {
  if (guess.services.postgres === undefined) return;
  const { schema } = guess;
  const others = schemasOf(project).filter((each) => JSON.stringify(each) !== JSON.stringify(schema));
  const isRead = (each: Schema): boolean =>
    each.type === 'sql' &&
    evidence.sqlFiles.some((file) => `${file}/`.startsWith(each.path.replace(/\/?$/, '/')));
  const isMadeTwice = !works(evidence) && evidence.sqlErrors.some(({ code }) => EXISTS.test(code));
  if (isRead(schema) || (isMadeTwice && schema.type !== 'none'))
    yield {
      guess: { ...guess, schema: MIGRATES_ITSELF },
      text: `left out ${describeSchema(schema)}, because it makes its tables at its start`,
      holds: (next) =>
        works(next) || (progressOf(next) >= progressOf(evidence) && missingTable(next) === undefined),
    };
  const problem =
    evidence.isOfSchema === true
      ? `${describeSchema(schema)} fails`
      : works(evidence) && !missesRequests(evidence)
        ? undefined
        : missingTable(evidence);
  if (problem === undefined) return;
  for (const other of others)
    yield {
      guess: { ...guess, schema: other },
      text: `took ${describeSchema(other)} as the schema, because ${problem}`,
      holds: (next) => isBetter(next, evidence),
    };
  if (evidence.isOfSchema === true)
    yield {
      guess: { ...guess, schema: NO_SCHEMA },
      text: `left out the schema, because ${problem}`,
      // Keep this only if the service creates tables itself. Otherwise a request that needs no table would hide the broken
      // schema.
      holds: (next) => works(next) && next.makesTables === true,
    };
}

/**
 * If the service does not work, gives it more environment variables: first those that its error messages name, and then all that
 * it has read and for which the project has an example.
 */
function* giveVariables(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  if (works(evidence) && !missesRequests(evidence)) return;
  const given = envOf(guess);
  const missed = missedVariables(round);
  const unset = Object.keys(project.examples).filter(
    (name) => !(name in given) && evidence.variables[name] === false && !isRedisLogin(name),
  );
  for (const names of [[...missed, ...unset.filter((name) => project.code.includes(name))], missed, unset]) {
    const added = [...new Set(names)].flatMap((name) => {
      const value = isOwnPort(name) ? String(guess.port.number) : exampleValue(project, name);
      return value === undefined ? [] : [[name, value] as const];
    });
    if (added.length > 0)
      yield {
        guess: { ...guess, env: { ...guess.env, ...Object.fromEntries(added) } },
        text: `gave test values to ${added.map(([name]) => name).join(', ')}, because it does not work without them`,
        holds: (next) =>
          isBetter(next, evidence) ||
          (!isBetter(evidence, next) && added.some(([name]) => missed.includes(name))),
      };
  }
}

/**
 * Proposes to set `NODE_ENV` and the like as in the tests, whose configuration may hold the secret of the recorded tokens. This
 * is not the default, because many services do not listen in test mode.
 */
function* takeStageOfTests({ project, guess, evidence }: Round): Iterable<Correction> {
  if (!missesRequests(evidence)) return;
  const scripts = fieldsOf(project.manifest['scripts']);
  const { env } = readStart(typeof scripts['test'] === 'string' ? scripts['test'] : '', scripts);
  const names = Object.keys(evidence.variables)
    .filter((name) => STAGE.test(name))
    .sort();
  const stage = Object.fromEntries(names.map((name) => [name, env[name] ?? 'test']));
  if (names.some((name) => guess.env[name] !== stage[name]))
    yield {
      guess: { ...guess, env: { ...guess.env, ...stage } },
      text: `set ${names.join(' and ')} as in the tests, because more recorded requests succeed then`,
      holds: (next) => isBetter(next, evidence),
    };
}

function* findPort({ guess, evidence }: Round): Iterable<Correction> {
  const { listens, variables, statuses } = evidence;
  const { port } = guess;
  if (listens.length === 0 || Object.keys(statuses).length > 0) return;
  const holds = (next: Evidence): boolean =>
    Object.keys(next.statuses).length > 0 ||
    progressOf(evidence) < progressOf(next) ||
    (next.failure !== undefined && next.failure !== evidence.failure);
  if (port.source !== 'from --port')
    for (const { port: number } of listens.filter((each) => each.isChosen && each.port !== port.number))
      yield {
        guess: {
          ...guess,
          port: {
            number,
            source: 'from the calm run',
            variables: port.variables.filter((name) => name in variables),
          },
        },
        text: `took port ${number}, because it listens there`,
        holds,
      };
  for (const name of Object.keys(variables).filter(
    (each) => isOwnPort(each) && !port.variables.includes(each),
  ))
    yield {
      guess: { ...guess, port: { ...port, variables: [...port.variables, name] } },
      text: `set ${name}, because it takes its port from there`,
      holds,
    };
}

/**
 * Proposes corrections for a service that starts slowly. Without them the faults end before it is up, and a sweep tests nothing.
 */
function* allowSlowStart({ guess, evidence }: Round): Iterable<Correction> {
  const { readyMs = 0 } = evidence;
  if (!works(evidence) || readyMs <= START_PACES * (guess.paceMs ?? 1_000)) return;
  const why = `it needs ${Math.round(readyMs / 1_000)} simulated seconds to start`;
  if (guess.services.postgres !== undefined && guess.schema.type === 'none')
    yield {
      guess: { ...guess, schema: { type: 'first start' } },
      text: `let it make its tables before all seeds, because ${why}`,
      holds: (next) => works(next) && (next.readyMs ?? 0) < readyMs / 2,
    };
  const paceMs = 1_000 * Math.ceil(readyMs / (START_PACES - 1) / 1_000);
  yield { guess: { ...guess, paceMs }, text: `made the faults last longer, because ${why}` };
}
