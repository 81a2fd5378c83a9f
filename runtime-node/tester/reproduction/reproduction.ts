/** Turns a finding of the comparison into a script that needs only Node, `pg` and an ordinary Postgres. */

import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Environment } from '../../../sim/tester/processes/protocol.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import type { ComparisonOptions, Target } from '../comparison/settings.js';
import { comparisonOf } from '../comparison/system.js';
import { databaseOf } from '../databases/database.js';
import { identifier } from '../databases/postgres/sql-script.js';
import { clusterOf } from '../databases/postgres/program.js';
import { definitions } from '../programs/define.js';
import { clientOptionsOf } from '../programs/http/clients.js';
import { realPathOf } from '../programs/loading-options.js';
import { answersOfService } from '../programs/outside/http-service.js';
import { ANSWERS_HEADER, STUBS_HEADER } from '../programs/outside/mock-headers.js';
import type { Program } from '../programs/program.js';
import type { PrivateValues } from '../../adapter/support/private/private-values.js';
import { evidenceOf, NotCovered, type Evidence } from './evidence.js';
import { outsideAnswersOf, patternOf, realProgramOf, type Surroundings } from './hosts.js';
import { schemaOf } from './schema.js';
import type { HttpRequest, OutsideAnswer, Reproduction } from './script/data.js';
import { withStandIns } from './secrets.js';
import { scriptText } from './text.js';

const SETTLE_MS = { usual: 300, late: 1_500, withJobs: 6_000 };
/** The words of the data that the script or every service depends on. A variable may have one as its value by chance. */
const OWN_WORDS =
  'hold lost late statement answer kill error each once next returns resolves public true false test development production';

/** @throws NotCovered */
export function reproductionOf(system: AnySystem, scenario: Scenario, systemFile: string): string {
  const options = comparisonOf(system);
  const definition = options && definitions.get(options);
  if (options === undefined || definition === undefined) throw new NotCovered('its system has no comparison');
  const hosts = Object.entries(definition.processes);
  const { files, ...database } = postgresAmong(hosts);
  const evidence = evidenceOf(system, scenario);
  const { suspect, beginning, serial, compared, ignored } = evidence;
  const [recorded] = hosts.flatMap(([, each]) => clientOptionsOf(each)?.recorded ?? []);
  const surroundings: Surroundings = {
    env: { ...(scenario.settings as Environment), ...definition.variants?.[scenario.variant ?? '']?.env },
    stubs: JSON.parse(mocksOf(evidence, STUBS_HEADER) ?? '{}') as Surroundings['stubs'],
    file: realPathOf(recorded ?? '.'),
    envFrom: options.recording?.envFrom ?? {},
  };
  const own = hosts
    .filter(([, each]) => (databaseOf(each) ?? each.service ?? clientOptionsOf(each)) === undefined)
    .map(([host, each]) => realProgramOf(host, each, surroundings));
  const outside = hosts
    .filter(([, each]) => answersOfService(each) !== undefined)
    .map(
      ([host, each]) =>
        [
          host,
          outsideAnswersOf(host, each, callsTo(host, evidence, options), mocksOf(evidence, ANSWERS_HEADER)),
        ] as const,
    );
  const inScript = (names: readonly string[]): readonly string[] =>
    beginning.tables.flatMap(({ schema, name, label }) =>
      [...new Set(names)]
        .filter((each) => `${each}.`.startsWith(`${label}.`))
        .map((each) => `${schema}.${name}${each.slice(label.length).replaceAll('[]', '')}`),
    );
  const writes = serial.statements.filter((each) => each.writes).map(({ when }) => when);
  const finding: Reproduction = {
    requests: requestsOf(evidence, options),
    action: (suspect.trial.fault ?? 'hold') as Reproduction['action'],
    statement: suspect.trial.at?.shape ?? '',
    hasIdempotencyKey: serial.requests[0]?.idempotencyKey !== undefined,
    compared: inScript(compared),
    ignored: inScript(ignored.filter((name) => !compared.includes(name))),
    settleMs:
      SETTLE_MS[writes.includes('background') ? 'withJobs' : writes.includes('late') ? 'late' : 'usual'],
    nowMs: serial.fromMs,
    programs: own.map(({ program }) => program),
    outside: Object.fromEntries(outside),
    ...database,
    tables: beginning.tables.map(({ schema, name, rows }) => ({ schema, name, rows })),
    sequences: beginning.sequences,
  };
  const numbered = (pairs: readonly (readonly [string, string | undefined])[], kind: string): PrivateValues =>
    new Map(pairs.map(([name, value = ''], place) => [`${name.replace(/\W/g, '_')}~${kind}${place}`, value]));
  const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  const ofSystem = isFile(systemFile) ? localFilesOf(resolve(systemFile)).map(({ path }) => path) : [];
  // All that the script holds passes this filter. Only stand-ins and the syntax of patterns are added later.
  const { data, variables } = withStandIns(
    { about: `${suspect.property}: ${suspect.place}\n${suspect.text}`, finding },
    {
      marked: options.recording?.privateValues ?? new Map(),
      given: numbered(
        own.flatMap(({ secrets }) => secrets),
        'given',
      ),
      shell: numbered(Object.entries(process.env), 'shell'),
      published: [
        OWN_WORDS,
        recorded === undefined ? '' : readFileSync(surroundings.file, 'utf8'),
        ...own.map(({ code }) => code),
        ...database.schema.map(({ sql }) => sql.replace(/--.*|'(?:[^']|'')*'|(\$\w*\$)[^]*?\1/g, ' ')),
      ].join('\n'),
      written: [...ofSystem, ...files.filter(isFile)].map((path) => readFileSync(path, 'utf8')).join('\n'),
    },
  );
  return scriptText(data.about, {
    ...data.finding,
    programs: data.finding.programs.map((each) => ({ ...each, env: { ...variables, ...each.env } })),
    outside: Object.fromEntries(
      Object.entries(data.finding.outside).map(([host, answers]) => [
        host,
        answers.map((answer) => ({ ...answer, route: patternOf(answer.route) })),
      ]),
    ),
  });
}

function postgresAmong(
  hosts: readonly (readonly [string, Program])[],
): Pick<Reproduction, 'database' | 'schema'> & { readonly files: readonly string[] } {
  const [first, second] = hosts.filter(([, each]) => clusterOf(each) !== undefined);
  const cluster = first && clusterOf(first[1]);
  if (first === undefined || cluster === undefined || second !== undefined)
    throw new NotCovered('a script has exactly one Postgres');
  if (cluster.prepare.length > 0)
    throw new NotCovered('a program makes its tables (`prepare`). Give `postgres` a dump as its `schema`');
  const extensions = cluster.extensions.map((extension) => ({
    sql: `create extension if not exists ${identifier(extension)} cascade`,
    extension,
  }));
  return {
    database: first[0],
    schema: [...extensions, ...schemaOf(cluster.schema, cluster.database)],
    files: [...new Set(cluster.schema.flatMap(({ statements }) => statements.map(({ file }) => file)))],
  };
}

function mocksOf({ beginning }: Evidence, header: string): string | undefined {
  const all = new Set(beginning.requests.map(({ wire }) => wire.headers[header]));
  if (all.size > 1) throw new NotCovered('its two requests had different mocks in the tests');
  return [...all][0];
}

function requestsOf({ beginning }: Evidence, { targets }: ComparisonOptions): readonly HttpRequest[] {
  return beginning.requests.map(({ wire, drawn }, place) => {
    const { origin, prefix } = targets[place % targets.length] as Target;
    const { hostname, port, protocol } = new URL(origin);
    if (protocol !== 'http:') throw new NotCovered('its service listens with TLS');
    const { [ANSWERS_HEADER]: _, [STUBS_HEADER]: __, ...headers } = wire.headers;
    return {
      to: `${hostname}:${port || 80}`,
      method: wire.method,
      path: (drawn === undefined ? '' : prefix) + wire.path,
      headers,
      body: wire.body,
    };
  });
}

function callsTo(
  host: string,
  { serial, compared }: Evidence,
  { idempotent }: ComparisonOptions,
): ReadonlyMap<string, OutsideAnswer['counts']> {
  const names = [...serial.statements.flatMap(({ tables }) => tables), ...compared].filter((name) =>
    name.startsWith(`${host} `),
  );
  return new Map(
    names.map((name) => {
      const isIdempotent = idempotent.includes(name) || / (PUT|DELETE) /.test(name);
      return [name.slice(host.length + 1), !compared.includes(name) ? 'no' : isIdempotent ? 'once' : 'each'];
    }),
  );
}
