/** The rules that change a guess after a calm run. Each looks for one kind of evidence. */

import { TYPESCRIPT } from '../../../service/modules/local-imports.js';
import { prefixed } from '../../comparison/prefix.js';
import { builtFile } from '../entry.js';
import { envOf, type Guess } from '../guess.js';
import { localPath } from '../project.js';
import { describeSchema, MIGRATES_ITSELF, NO_SCHEMA, schemasOf, type Schema } from '../schema.js';
import { exampleValue, isOwnPort, isRedisLogin, isSecret } from '../variables.js';
import { isBetter, progressOf, works, type Evidence } from './evidence.js';
import {
  fitsEdited,
  missedVariables,
  missesRequests,
  missingTable,
  sourcesMissFile,
  type Correction,
  type Round,
} from './round.js';
import {
  answerOutsideCalls,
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
/**
 * The longest start of the service that the test should allow, in multiples of `paceMs`. The phase with faults lasts at least 12
 * of these, and a longer start would leave little of it to the running service.
 */
const START_PACES = 4;
const TRIED_STUBS = 3;
const OF_LOG = /(^|_)(LOG(S|GER|GING|LEVEL)?|SILENT|QUIET)(_|$)/;

/** Returns the corrections of the guess that are worth trying after a trial run, the likeliest first. */
export function correctionsOf(round: Round): readonly Correction[] {
  // No setting of the service mends a copy of the schema that Postgres refuses.
  if (round.evidence.isOfSchema === true && round.guess.schema.type === 'recorded') return [];
  const rules: readonly Rule[] =
    round.evidence.obstacle === undefined
      ? [
          showLog,
          takePrefix,
          replayLogin,
          allowTypeScript,
          takeBuild,
          reachServers,
          renameHosts,
          logIn,
          useRealRedis,
          findPort,
          addStartRows,
          replaceDefaultRows,
          makeTables,
          giveVariables,
          hideOwnVariables,
          forwardPorts,
          answerOutsideCalls,
          leaveStageOfTests,
          takeSparePath,
          takeOwnVariables,
          dropUnused,
          allowSlowStart,
        ]
      : [dropUnused];
  return rules
    .flatMap((rule) => [...rule(round)])
    .filter(({ guess }) => guess.edited === undefined || fitsEdited(round.guess, guess));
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

/** Tests often switch the log off, which hides why the service does not start. */
function* showLog({ guess, evidence }: Round): Iterable<Correction> {
  if (works(evidence)) return;
  const names = Object.keys(evidence.variables).filter(
    (name) => evidence.variables[name] && OF_LOG.test(name),
  );
  const levels = names.filter(
    (name) => name.includes('LEVEL') && !/^(info|debug|trace)$/i.test(envOf(guess)[name] ?? ''),
  );
  const switches = names.filter((name) => !name.includes('LEVEL') && name in (guess.recorded ?? {}));
  if (levels.length + switches.length > 0 && switches.every((name) => guess.unset?.includes(name) !== true))
    yield {
      guess: {
        ...guess,
        env: { ...guess.env, ...Object.fromEntries(levels.map((name) => [name, 'info'])) },
        ...(switches.length > 0 && { unset: [...(guess.unset ?? []), ...switches] }),
      },
      text: `switched its log on with ${[...levels, ...switches].join(', ')}, to show why it does not work`,
      holds: (next) => !isBetter(evidence, next) && next.log.length > evidence.log.length,
    };
}

function* takePrefix({ guess, evidence }: Round): Iterable<Correction> {
  const { prefix, notFound = 0 } = evidence.replay ?? {};
  if (prefix === undefined) return;
  const all = typeof prefix === 'string' ? [prefix] : [...new Set(Object.values(prefix))].filter(Boolean);
  yield {
    guess: {
      ...guess,
      prefix,
      path:
        evidence.statuses[guess.path] === 404
          ? prefixed({ path: guess.path }, all[0] ?? '').path
          : guess.path,
    },
    text: `put ${all.join(' or ')} before the recorded paths, because they are not found without it`,
    holds: (next) =>
      isBetter(next, evidence) ||
      (evidence.replay?.routes.replayed === 0 && (next.replay?.notFound ?? notFound) < notFound),
  };
}

/** Other stubs are not replayed, because they would hide the service's code. That of the login is among the most used. */
function* replayLogin({ guess, evidence }: Round): Iterable<Correction> {
  const { knownStubs = [], recordedStubs = [] } = guess;
  const refused = evidence.replay?.loggedOut.length ?? 0;
  for (const name of refused === 0 ? [] : knownStubs.slice(0, TRIED_STUBS))
    if (!recordedStubs.includes(name))
      yield {
        guess: { ...guess, recordedStubs: [...recordedStubs, name] },
        text: `let ${name} answer as the tests' stub did, because it refuses the login without`,
        holds: (next) => isBetter(next, evidence) && (next.replay?.loggedOut.length ?? refused) < refused,
      };
}

/** Some packages load `.ts` files only if they find a loader for them. One that looks for ts-jest is content with its variable. */
function* allowTypeScript({ guess, evidence }: Round): Iterable<Correction> {
  if (works(evidence) && !missesRequests(evidence)) return;
  if (TYPESCRIPT.test(guess.entry) && evidence.variables['TS_JEST'] === false)
    yield {
      guess: { ...guess, env: { ...guess.env, TS_JEST: '1' } },
      text: 'set TS_JEST, because a package loads TypeScript files only then',
    };
}

function* takeBuild(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  if (!sourcesMissFile(round)) return;
  const inBuild = (name: string): string =>
    TYPESCRIPT.test(name) ? localPath(project, builtFile(project.folder, name) ?? name) : name;
  const entry = inBuild(guess.entry);
  const place = localPath(project, project.entry.start.cwd);
  if (entry !== guess.entry)
    yield {
      guess: {
        ...guess,
        entry,
        preload: guess.preload.map(inBuild),
        ...(entry.startsWith(`${place}/`) && { cwd: place }),
      },
      text: `took ${entry}, because its sources miss a file. Build again after each change`,
      holds: (next) => isBetter(next, evidence),
    };
}

/** One page can fail although the API works, for example without the build of a front end. */
function* takeSparePath({ guess, evidence }: Round): Iterable<Correction> {
  if (works(evidence) || (evidence.statuses[guess.path] ?? 0) < 500) return;
  for (const path of guess.sparePaths ?? [])
    yield {
      guess: { ...guess, path },
      text: `took ${path} to see whether it is up, because ${guess.path} fails`,
      holds: works,
    };
}

/** The recording has only the rows that requests need. A service may need others at its start, or for its background work. */
function* addStartRows({ guess, evidence }: Round): Iterable<Correction> {
  const { schema } = guess;
  if (schema.type !== 'recorded' || (works(evidence) && !missesRequests(evidence))) return;
  const more = (run: Evidence, known: readonly string[]): readonly string[] =>
    (run.startTables ?? []).filter((key) => !known.includes(key));
  const added = more(evidence, schema.startTables);
  const startTables = [...schema.startTables, ...added];
  if (added.length > 0)
    yield {
      guess: { ...guess, schema: { ...schema, startTables } },
      text: `copied the rows of ${added.join(', ')} with the schema, because it reads them beside its requests`,
      // A start that fails at a later place has got further.
      holds: (next) =>
        isBetter(next, evidence) ||
        (!works(evidence) && (more(next, startTables).length > 0 || next.failure !== evidence.failure)),
    };
}

/** A service that fills empty tables at its start may keep those rows in memory, where they contradict the recorded ones. */
function* replaceDefaultRows({ guess, evidence }: Round): Iterable<Correction> {
  const { schema } = guess;
  if (schema.type !== 'recorded' || !works(evidence)) return;
  const added = (evidence.filledTables ?? []).filter((key) => !schema.startTables.includes(key));
  if (added.length > 0)
    yield {
      guess: { ...guess, schema: { ...schema, startTables: [...schema.startTables, ...added] } },
      text: `copied the rows of ${added.join(', ')} with the schema, because its start would make others`,
      holds: (next) =>
        !isBetter(evidence, next) && added.some((key) => next.filledTables?.includes(key) !== true),
    };
}

function* makeTables({ project, guess, evidence }: Round): Iterable<Correction> {
  if (guess.services.postgres === undefined) return;
  const { schema } = guess;
  const { database } = project.tested ?? {};
  // Without the recorded schema the service would be a superuser, for whom no policy holds.
  if (schema.type === 'recorded' && database?.hasPolicies === true) return;
  const others = schemasOf(project).filter(
    (each) => each.type !== 'recorded' && JSON.stringify(each) !== JSON.stringify(schema),
  );
  const isRead = (each: Schema): boolean =>
    each.type === 'sql' &&
    evidence.sqlFiles.some((file) => `${file}/`.startsWith(each.path.replace(/\/?$/, '/')));
  const isMadeTwice = !works(evidence) && evidence.sqlErrors.some(({ code }) => EXISTS.test(code));
  const isCertain = isRead(schema) || isMadeTwice;
  // Tests may push the newest schema without a history. An old migration then fails on it, also with `if not exists`.
  const failsToMigrate = (run: Evidence): boolean =>
    !works(run) && run.makesTables === true && run.sqlErrors.length > 0;
  if (schema.type !== 'none' && (isCertain || failsToMigrate(evidence)))
    yield {
      guess: {
        ...guess,
        schema: MIGRATES_ITSELF,
        login: { ...(database && { user: database.user }), ...guess.login },
      },
      text: `left out ${describeSchema(schema)}, because it makes its tables at its start`,
      holds: (next) =>
        works(next) ||
        (progressOf(next) >= progressOf(evidence) &&
          missingTable(next) === undefined &&
          (isCertain || !failsToMigrate(next))),
    };
  const problem =
    evidence.isOfSchema === true
      ? `${describeSchema(schema)} fails`
      : works(evidence) && !missesRequests(evidence)
        ? undefined
        : missingTable(evidence);
  if (problem === undefined || schema.type === 'recorded') return;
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
      const value = exampleValue(project, name) ?? (isOwnPort(name) ? String(guess.port.number) : undefined);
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

/** The first run has `NODE_ENV` and the like as in the tests. But many services do not listen then, or log nothing. */
function* leaveStageOfTests({ project, guess, evidence }: Round): Iterable<Correction> {
  const stage = project.tested?.stage ?? {};
  const names = Object.keys(stage).filter((name) => guess.env[name] === stage[name]);
  if (names.length === 0 || (works(evidence) && !missesRequests(evidence))) return;
  const { env: ofScript } = project.entry.start;
  const env = Object.entries(guess.env).flatMap(([name, value]) => {
    const own = names.includes(name) ? ofScript[name] : value;
    return own === undefined ? [] : [[name, own] as const];
  });
  yield {
    guess: { ...guess, env: Object.fromEntries(env) },
    text: `left out ${names.join(' and ')} of the tests, because it gets further without`,
    holds: (next) =>
      isBetter(next, evidence) || (!works(evidence) && evidence.log.length === 0 && next.log.length > 0),
  };
}

/** A variable of the tests can keep the service from starting, or lead it to a database in its memory. */
function* takeOwnVariables({ guess, evidence }: Round): Iterable<Correction> {
  if (works(evidence) && evidence.replay?.routes.replayed !== 0) return;
  const names = Object.keys(guess.recorded ?? {}).filter(
    (name) => !isSecret(name) && name in evidence.variables,
  );
  const switches = names.filter((name) =>
    /^(?:1|true|test|pglite.*|.*memory.*)$/i.test(guess.recorded?.[name] ?? ''),
  );
  for (const unset of [switches, names].filter(({ length }) => length > 0))
    yield {
      guess: { ...guess, unset: [...new Set([...(guess.unset ?? []), ...unset])] },
      text: `left out ${unset.join(', ')} of the tests, because it works better without`,
      holds: (next) => isBetter(next, evidence),
    };
}

function* findPort({ guess, evidence }: Round): Iterable<Correction> {
  const { listens, variables, statuses } = evidence;
  const { port } = guess;
  // The tests may call another of its servers than the one that has answered.
  if (port.source !== 'from --port' && missesRequests(evidence) && (evidence.replay?.notFound ?? 0) > 0)
    for (const { port: number } of listens.filter((each) => each.isChosen && each.port !== port.number))
      yield {
        guess: {
          ...guess,
          env: {
            ...guess.env,
            ...Object.fromEntries(port.variables.map((name) => [name, String(port.number)])),
          },
          port: { number, source: 'from the calm run', variables: [] },
        },
        text: `took port ${number}, because the recorded routes are there`,
        holds: (next) => isBetter(next, evidence),
      };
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
