/** Mistakes in recording a project's tests and in replaying them. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const RECORDINGS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tester/comparison/replay.test.ts': [
    bug(
      'recorded-error-fails',
      'a status 500 fails although the recording has it',
      edit('runtime-node/tester/comparison/recorded-load.ts', 'each.status === status &&', 'false &&'),
    ),
    bug(
      'replay-any-status',
      'a replay with another status counts',
      edit('runtime-node/tester/comparison/replay.ts', 'status === got && ', ''),
    ),
    bug(
      'replay-any-redirect',
      'a redirect to the login page counts',
      edit('runtime-node/tester/comparison/replay.ts', 'target.endsWith(redirect) ||', 'true ||'),
    ),
    bug(
      'replay-without-write',
      'a replay that no longer writes counts',
      edit('runtime-node/tester/comparison/replay.ts', '|| hasWritten(visit)', '|| true'),
    ),
    bug(
      'read-stands-for-write',
      'a request that wrote nothing stands in for one that did',
      edit('runtime-node/tester/comparison/replay.ts', 'rankOf(visit) === rankOf(example) ||', 'true ||'),
    ),
    bug(
      'any-table-counts',
      'a write to any table counts',
      edit('runtime-node/tester/comparison/replay.ts', "typeof wrote === 'object'", 'false'),
    ),
    bug(
      'harmless-request-covers',
      'a harmless request covers for its route',
      edit('runtime-node/tester/comparison/replay.ts', 'unwritten(visit, working).length > 0', 'false'),
    ),
    bug(
      'few-routes-valid',
      'a few working routes give a verdict',
      edit('runtime-node/tester/comparison/replay.ts', 'missing.length > 0 &&', 'false &&'),
    ),
    bug(
      'unlisted-route-valid',
      'a further route can stop working unnoticed',
      edit(
        'sim/sweep/comparison-summary.ts',
        'replay !== undefined && Object.keys(replay.unlisted).length > 0',
        'replay !== undefined && false',
      ),
    ),
    bug(
      'prefix-twice',
      'a path gets the prefix that it has',
      edit('runtime-node/tester/comparison/prefix.ts', '.startsWith(`${prefix}/`)', ".startsWith('#')"),
    ),
    bug(
      'login-state-lost',
      'the session of a login is not in the start state',
      edit(
        'runtime-node/tester/comparison/start-states.ts',
        'state: service.stores.state, way: []',
        'state, way: []',
      ),
    ),
    bug(
      'seeds-without-login',
      'the seeds do not log in',
      edit(
        'runtime-node/tester/comparison/recorded-load.ts',
        'request.status, own.login)',
        'request.status)',
      ),
    ),
    bug(
      'health-path-ignored',
      'a failing page hides that the service is up',
      edit('runtime-node/tester/comparison/recorded-load.ts', 'healthPath === undefined ?', 'true ?'),
    ),
  ],
  'test/runtime-node/tester/requests/recording/usage.test.ts': [
    bug(
      'count-proves-write',
      'a count of no written rows proves a write',
      edit(
        'runtime-node/tester/requests/recording/targets.ts',
        "!query.slice(select, from).includes('(')",
        'true',
      ),
    ),
    bug(
      'declared-table-copied',
      'a table that the code only creates is copied',
      edit('runtime-node/tester/requests/recording/code-tables.ts', 'QUERY.test(sql)', 'true'),
    ),
    bug(
      'queue-tables-lost',
      "the tables of a job queue's package are not copied",
      edit('runtime-node/tester/requests/recording/code-tables.ts', 'libraries.has(schema)', 'false'),
    ),
    bug(
      'foreign-keys-by-name',
      'foreign keys are added in the order of their names',
      edit('runtime-node/tester/requests/recording/foreign-keys.ts', 'placeOf(a) - placeOf(b)', '0'),
    ),
    bug(
      'column-counts-as-table',
      'a column that is named like a table gets it copied',
      edit('sim/tester/protocols/sql-terms.ts', 'use = next', "use = next ?? 'read'"),
    ),
    bug(
      'referrers-always-copied',
      'each table that refers to a used one is copied',
      edit('runtime-node/tester/requests/recording/usage.ts', 'if (isDelete ||', 'if (true ||'),
    ),
    bug(
      'trigger-tables-lost',
      'the tables behind a trigger are not copied',
      edit('runtime-node/tester/requests/recording/usage.ts', '[each.code, each.onWrite]', '[each.code]'),
    ),
    bug(
      'late-table-lost',
      'earlier requests lack a table that was read late',
      edit('runtime-node/tester/requests/recording/table-lines.ts', ' ?? later.get(key)', ''),
    ),
  ],
  'test/runtime-node/tester/init/private.test.ts': [
    bug(
      'private-value-copied',
      'a private value stays in a request',
      edit('runtime-node/tester/init/recording/settings.ts', 'hide(revealed(', '(revealed('),
    ),
    bug(
      'encoded-value-copied',
      'a private value stays in a Basic login',
      edit(
        'runtime-node/adapter/support/private/private-values.ts',
        '=== word ? hideValues(plain)',
        "=== '' ? hideValues(plain)",
      ),
    ),
    bug(
      'part-copied',
      'a part of a private value stays',
      edit('runtime-node/adapter/support/private/private-values.ts', '[...values, ...parts]', 'values'),
    ),
    bug(
      'signature-copied',
      'a token keeps the signature of a private key',
      edit('runtime-node/adapter/support/private/private-values.ts', 'rest.startsWith(signature)', 'false'),
    ),
    bug(
      'common-word-hidden',
      'a route is garbled by a private value',
      edit('runtime-node/adapter/support/private/private-values.ts', ' || isCommon(value)', ''),
    ),
    bug(
      'late-secret-taken',
      'the service gets a secret that has signed nothing',
      edit('runtime-node/tester/init/recording/settings.ts', 'signs(saved) &&', 'false &&'),
    ),
    bug(
      'schema-has-private-value',
      'a private value stays in the schema',
      edit('runtime-node/tester/requests/recording/schema-file.ts', 'hide(headOf(', '(headOf('),
    ),
    bug(
      'old-edit-overwritten',
      'a second --force overwrites the edited file',
      edit('runtime-node/tester/init/old-files.ts', 'if (!isSpare)', 'if (false)'),
    ),
    bug(
      'old-files-pile-up',
      'each recording leaves another copy',
      edit('runtime-node/tester/init/old-files.ts', 'isUnedited(text)', 'false'),
    ),
  ],
  'test/runtime-node/tester/init/trial.test.ts': [
    bug(
      'build-for-any-file',
      'a build is advised for any missing file',
      edit(
        'runtime-node/tester/init/trial/missing-build.ts',
        'names.has(basename(path))',
        'names.size + path.length > 0',
      ),
    ),
    bug(
      'example-port-overruled',
      'the own port replaces the example for another service',
      edit(
        'runtime-node/tester/init/trial/corrections.ts',
        'exampleValue(project, name) ?? (isOwnPort',
        '(isOwnPort',
      ),
    ),
    bug(
      'any-port-is-own',
      'the port of another service becomes the own',
      edit('runtime-node/tester/init/port.ts', 'USUAL_NAME.test(each)', "each.endsWith('PORT')"),
    ),
    bug(
      'failed-trial-names-no-cause',
      'a trial without data to compare reports only that its requests succeed',
      edit('runtime-node/tester/init/trial/advice.ts', '    seesNoData(replay)', '    seesNoData(undefined)'),
    ),
    bug(
      'moved-build-missed',
      'a build of Next.js in another folder is missed',
      edit('runtime-node/tester/init/next-build.ts', '[place, ...below(place)]', '[place]'),
    ),
    bug(
      'build-untried',
      'the build is not tried when the sources miss a file',
      edit('runtime-node/tester/init/trial/corrections.ts', 'entry !== guess.entry', 'false'),
    ),
    bug(
      'pushed-schema-kept',
      "a schema stays although the service's migrations fail on it",
      edit('runtime-node/tester/init/trial/corrections.ts', 'failsToMigrate(evidence)', 'false'),
    ),
    bug(
      'role-is-superuser',
      "the tests' role becomes a superuser",
      edit('runtime-node/tester/init/as-tested.ts', "guess.schema.type !== 'recorded' &&", 'true &&'),
    ),
    bug(
      'superuser-despite-policies',
      'a superuser stands in despite row-level security',
      edit('runtime-node/tester/init/trial/server-corrections.ts', "option === 'user' &&", 'false &&'),
    ),
    bug(
      'prefix-for-all-routes',
      'a route that works gets the prefix too',
      edit('runtime-node/tester/init/trial/prefixes.ts', '!byRoute.has(step.route) &&', 'false &&'),
    ),
  ],
  'test/outside/pull-request.test.ts': [
    bug(
      'summary-behind-stopped-write',
      'Ctrl-C in the middle of a write prints no summary',
      edit(
        'runtime-node/cli/sim/interrupt.ts',
        '  printAtOnce(printable(',
        '  process.stdout.write(printable(',
      ),
    ),
  ],
  'test/outside/recording.test.ts': [
    bug(
      'session-end-unseen',
      'the recorder waits for the answer of an ended session',
      edit('runtime-node/tester/requests/recording/preload/connections.ts', 'connection.ended();', ''),
    ),
    bug(
      'fatal-error-hidden',
      'the recorder hides why a session ends',
      edit(
        'runtime-node/tester/requests/recording/preload/connections.ts',
        "errorOf(body).severity !== 'ERROR'",
        'false',
      ),
    ),
    bug(
      'recorder-idles-out',
      "the recorder's transaction can time out",
      edit(
        'runtime-node/tester/requests/recording/preload/session.ts',
        "session_timeout: '0'",
        "session_timeout: '1h'",
      ),
    ),
  ],
  'test/runtime-node/tester/requests/recording/recorder.test.ts': [
    bug(
      'probe-recorded',
      'a request that no handler reads is recorded',
      edit('runtime-node/tester/requests/recording/preload/handlers.ts', 'streamed !== undefined', 'false'),
    ),
    bug(
      'stream-locked',
      "the recorder locks a request's stream",
      edit(
        'runtime-node/tester/requests/recording/preload/handlers.ts',
        'highWaterMark: 0',
        'highWaterMark: 1',
      ),
    ),
    bug(
      'job-write-counts',
      "a job's write counts for an open request",
      edit('runtime-node/tester/requests/recording/assemble.ts', 'event.isTraced || ', 'true || '),
    ),
    bug(
      'lost-context-hides-write',
      'no request writes if the driver loses contexts',
      edit('runtime-node/tester/requests/recording/assemble.ts', 'traced.size > 1', 'true'),
    ),
    bug(
      'answer-in-socket-context',
      'a queued statement loses its request',
      edit(
        'runtime-node/tester/requests/recording/preload/statements.ts',
        'this.reader.journal.cause.run(this.#latest.cause, work)',
        'work()',
      ),
    ),
    bug(
      'job-mock-is-service',
      "a job's mock counts as the service",
      edit('runtime-node/tester/requests/recording/assemble.ts', 'traced.length > 0', 'false'),
    ),
    bug(
      'job-call-lost',
      "a mock's answer to a job is dropped",
      edit('runtime-node/tester/requests/recording/outside.ts', '!knownPorts.has(port)', '!event.isInside'),
    ),
    bug(
      'worker-variables-lost',
      'a process without requests records no variables',
      edit(
        'runtime-node/tester/requests/recording/preload/calls.ts',
        'journal.writeVariables(variables);',
        '',
      ),
    ),
    bug(
      'empty-update-writes',
      'an update of no row counts as a write',
      edit(
        'runtime-node/tester/requests/recording/preload/statements.ts',
        'changesRows && !isOpaque',
        '!isOpaque',
      ),
    ),
    bug(
      'only-schema-renamed',
      "a service's own schema is renamed",
      edit('runtime-node/tester/requests/recording/worker-schemas.ts', '.size < 2', '.size < 1'),
    ),
  ],
  'test/runtime-node/tester/requests/exchanges.test.ts': [
    bug(
      'echo-is-source',
      'an id is linked to an answer that only repeats it',
      edit('runtime-node/tester/requests/exchanges.ts', 'taken?.isWrite === true', 'false'),
    ),
    bug(
      'end-is-relation',
      'a transfer is sent from the id of a transfer',
      edit('runtime-node/tester/requests/exchanges.ts', '!fields.has(field)', 'true'),
    ),
    bug(
      'given-end-linked',
      'the id of an older row is linked to a new thing',
      edit('runtime-node/tester/requests/exchanges.ts', 'this.#givenEnds.has(text)', 'false'),
    ),
    bug(
      'count-linked',
      'a count is linked as an id',
      edit('runtime-node/tester/requests/exchanges.ts', 'SINGULAR.test(field)', 'true'),
    ),
    bug(
      'parent-of-any-kind',
      'a parent is linked to another kind of thing',
      edit('runtime-node/tester/requests/exchanges.ts', 'OF_SUBJECT.test(hint)', "hint === 'id'"),
    ),
    bug(
      'number-is-id',
      'a field `number` is linked to an id',
      edit('runtime-node/tester/requests/exchanges.ts', 'place.toLowerCase().endsWith(hint)', 'true'),
    ),
    bug(
      'route-word-linked',
      'a word of a route is linked',
      edit('runtime-node/tester/requests/exchanges.ts', ' && !isOfRoute', ''),
    ),
  ],
  'test/runtime-node/tester/init/deployment.test.ts': [
    bug(
      'last-fly-service-counts',
      'only the last service of fly.toml gives replicas',
      edit('runtime-node/tester/init/deployment/platforms.ts', '...counts)', '...counts.slice(-1))'),
    ),
    bug(
      'broken-deployment-silent',
      'a broken deployment file gets no note',
      edit('runtime-node/tester/init/deployment/search.ts', 'COUNT.test(text)', 'false'),
    ),
    bug(
      'deployment-line-ends',
      'a carriage return ends no line',
      edit('runtime-node/tester/init/deployment/search.ts', '/\\r\\n?/g', '/\\r\\n/g'),
    ),
    bug(
      'database-replicas-count',
      "the service gets its database's replicas",
      edit('runtime-node/tester/init/deployment/ownership.ts', 'all.filter(isOwn)', 'all'),
    ),
    bug(
      'doubtful-replicas-count',
      'one of several processes is taken for the service',
      edit('runtime-node/tester/init/deployment/deployment.ts', 'fit(other) < fit(each)', 'true'),
    ),
    bug(
      'disabled-autoscaler-counts',
      'a disabled autoscaler gives replicas',
      edit('runtime-node/tester/init/deployment/containers.ts', "=== 'true'", "!== ''"),
    ),
    bug(
      'replicas-unbounded',
      'each replica gets a host',
      edit('runtime-node/tester/init/hosts.ts', 'Math.min(count, MAX_REPLICAS)', 'count'),
    ),
    bug(
      'worker-secret-copied',
      "a worker's secret gets into the system file",
      edit('runtime-node/tester/init/deployment/deployment.ts', '!isSecret(name)', 'true'),
    ),
    bug(
      'failing-worker-kept',
      'a worker that fails stays in the system',
      edit('runtime-node/tester/init/trial/deployed.ts', '!isBetter(evidence, found)', 'true'),
    ),
  ],
  'test/runtime-node/tester/programs/remembered-hashes.test.ts': [
    bug(
      'remembered-hash-shared',
      'a program can overwrite a remembered hash',
      edit(
        'runtime-node/tester/programs/node/crypto/remembered.ts',
        'Buffer.from(new Uint8Array(result).buffer)',
        'result',
      ),
    ),
    bug(
      'hashes-unbounded',
      'no remembered hash is dropped',
      edit('runtime-node/tester/programs/node/crypto/remembered.ts', 'known.size > MAX_REMEMBERED', 'false'),
    ),
    bug(
      'hash-ignores-getter',
      'options with different getters share a hash',
      edit('runtime-node/tester/programs/node/crypto/remembered.ts', "'value' in field", 'true'),
    ),
  ],
  'test/core/node/unknown-outcomes.test.ts': [
    bug(
      'refusal-reworded',
      'the refusal of an earlier release is not understood',
      edit('core/machine/refusals.ts', 'nothing was written', 'no data was written'),
    ),
  ],
  'test/outside/init-as-tested.test.ts': [
    bug(
      'default-rows-stay',
      'a service starts with default rows that the tests never had',
      edit('runtime-node/tester/init/trial/trial.ts', '? filled : []', '? [] : []'),
    ),
    bug(
      'text-of-dump-cut',
      'a line inside a string is left out of the dump',
      edit('runtime-node/tester/databases/postgres/sql-script.ts', 'at > index', 'false'),
    ),
    bug(
      'dotted-schema-split',
      'a schema is split at its dot',
      edit('runtime-node/tester/requests/recording/preload/catalog.ts', "s.nspname like '%.%'", 'false'),
    ),
    bug(
      'driver-timeout-copied',
      "a driver's timeout becomes that of the database",
      edit('runtime-node/tester/requests/recording/preload/catalog.ts', "'lock', 'statement', ", "'lock', "),
    ),
    bug(
      'answers-of-another-test',
      'all requests get the first answer of a mock',
      edit('runtime-node/tester/requests/recording/assemble.ts', 'answers.length > 0', 'false'),
    ),
    bug(
      'login-stub-unused',
      'a stubbed login is not replayed',
      edit('runtime-node/tester/init/trial/corrections.ts', 'TRIED_STUBS = 3', 'TRIED_STUBS = 0'),
    ),
    bug(
      'server-isolation-lost',
      "the settings of the tests' server are not copied",
      edit('runtime-node/tester/requests/recording/preload/catalog.ts', 'reset_val <> boot_val', 'false'),
    ),
    bug(
      'no-start-invalid',
      'a service that does not start is invalid',
      edit(
        'runtime-node/tester/programs/calm-run.ts',
        'await doesNotStart(system, scenario, failure.property)',
        'false',
      ),
    ),
    bug(
      'script-unconfined',
      'an unnamed script reaches other computers',
      edit('runtime-node/tester/init/requests.ts', '!isExpected && ask === undefined', 'false'),
    ),
    bug(
      'raw-parameter-untyped',
      "Prisma's raw parameters are texts",
      edit('runtime-node/tester/programs/prisma/adapter.ts', 'ids.length > 0', 'false'),
    ),

    bug(
      'job-tables-lost',
      'the tables of a background job are not copied',
      edit('runtime-node/tester/requests/recording/assemble.ts', '[...used, ...ofCode]', 'used'),
    ),
  ],
  'test/runtime-node/cli/init.long.test.ts': [
    bug(
      'failed-trial-exits-0',
      'init exits with 0 although its trial fails',
      edit('runtime-node/cli/sim/init/exit-code.ts', "if (trial?.result === 'fails')", 'if (false)'),
    ),
  ],
  'test/runtime-node/cli/init.test.ts': [
    bug(
      'dry-run-unrestricted',
      'observing a start script changes files',
      edit('runtime-node/tester/init/dry-run.ts', 'set -fr', 'set -f'),
    ),
    bug(
      'ignored-compose-shared',
      'an ignored compose file counts as committed',
      edit('runtime-node/tester/init/project.ts', 'isIgnored(folder, name)', 'false'),
    ),
    bug(
      'untaken-replicas-untold',
      'replicas that are not taken go unmentioned',
      edit('runtime-node/tester/init/deployment/deployment.ts', 'others.length > 0', 'false'),
    ),
  ],
  'test/runtime-node/tester/init/recording.test.ts': [
    bug(
      'script-unasked',
      'an unnamed script runs without a question',
      edit('runtime-node/tester/init/requests.ts', "isExpected: name === 'test'", 'isExpected: true'),
    ),
  ],
  'test/runtime-node/tester/programs/stand-ins.test.ts': [
    bug(
      'telemetry-refused',
      'an addon for telemetry stops the service',
      edit('runtime-node/tester/programs/loader/addons.ts', "TELEMETRY.test(owner ?? '')", 'false'),
    ),
    bug(
      'old-prisma-swapped',
      'the engine of any Prisma is swapped',
      edit('runtime-node/tester/programs/loader/prisma.ts', '!isSwappable(version)', 'false'),
    ),
    bug(
      'tsconfig-references-ignored',
      'a referenced tsconfig is ignored',
      edit('runtime-node/service/modules/local-imports.ts', '[nearest, ...referenced]', '[nearest]'),
    ),
    bug(
      'tsconfig-root-paths-ignored',
      'a referenced tsconfig hides the paths of the root',
      edit(
        'runtime-node/service/modules/local-imports.ts',
        '[tsconfigOf(parent), nearestTsconfig(parent)]',
        '[tsconfigOf(parent)]',
      ),
    ),
  ],
  'test/runtime-node/cli/decode-text.test.ts': [
    bug(
      'lost-byte-is-stored',
      'a byte that is no text becomes U+FFFD in a secret or a script',
      edit('runtime-node/adapter/support/decode-text.ts', 'fatal = true', 'fatal = false'),
    ),
  ],
  'test/runtime-node/cli/load-module.test.ts': [
    bug(
      'wide-tsconfig-ignored',
      'a tsconfig.json in UTF-16 is ignored',
      edit('runtime-node/service/modules/tsconfig-files.ts', '!this.has(key)', 'this.has(key)'),
    ),
    bug(
      'source-refused-for-a-byte',
      'a foreign byte in a comment refuses a source',
      edit('runtime-node/adapter/support/decode-text.ts', 'decoderFor(bytes, false)', 'decoderFor(bytes)'),
    ),
  ],
  'test/sim/check/history-files/lost-bytes.test.ts': [
    bug(
      'lost-bytes-are-equal',
      'values that differ in a foreign byte count as equal',
      edit('sim/check/history-files/read.ts', 'text.includes(LOST_BYTE)', 'false'),
    ),
  ],
  'test/runtime-node/adapter/support/table.test.ts': [
    bug(
      'wide-cell-shifts-row',
      'a wide character shifts its row',
      edit('runtime-node/adapter/support/table.ts', 'columns - stringWidth(text)', 'columns - text.length'),
    ),
  ],
  'test/runtime-node/adapter/support/memory-limit.test.ts': [
    bug(
      'soft-limit-counts',
      'the reservation of a container counts as its limit',
      edit('runtime-node/adapter/support/memory-limit.ts', 'return hard;', 'return given;'),
    ),
  ],
  'test/runtime-node/tester/requests/recording/stubs.test.ts': [
    bug(
      'unlinked-request-lost',
      'an injected request without a link is lost',
      edit('runtime-node/tester/requests/recording/preload/servers.ts', 'linked?.url === undefined', 'false'),
    ),
  ],
  'test/outside/init-calm-run.test.ts': [
    bug(
      'field-as-error',
      'a field of an error is shown in place of its message',
      edit('runtime-node/tester/init/trial/recorder.ts', '!FIELD.test(line)', 'true'),
    ),
    bug(
      'schema-error-lacks-server',
      'a broken schema counts as a missing Postgres',
      edit(
        'runtime-node/tester/init/trial/calm-run.ts',
        'causeOf(error, Unavailable)',
        'causeOf(error, Error)',
      ),
    ),
    bug(
      'ended-worker-unseen',
      'the trial misses the end of a worker',
      edit('runtime-node/tester/init/trial/recorder.ts', 'this.#exits.has(state.name)', 'false'),
    ),
  ],
};
