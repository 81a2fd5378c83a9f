/** Mistakes in the comparison of requests. No sweep of the store reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const COMPARISONS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/tester/comparison/laws.test.ts': [
    bug(
      'late-check-excuses',
      'a late check makes the work look like a counter',
      edit('sim/tester/comparison/side-probes.ts', '!isAnswered(name, once)', 'true'),
    ),
    bug(
      'name-excuses-log',
      'the name of a table excuses it',
      edit(
        'sim/tester/comparison/side-data.ts',
        'sideNames(rules).includes(table)',
        "table.endsWith('_log') || sideNames(rules).includes(table)",
      ),
    ),
    bug(
      'read-excuses-table',
      'another recorded request excuses a table',
      edit(
        'sim/tester/comparison/side-data.ts',
        '{ sideData = [] }: Rules',
        '{ bookkeeping, sideData: own = [] }: Rules, sideData = [...own, ...bookkeeping]',
      ),
    ),
    bug(
      'any-nine-digits',
      'each number of nine digits is a new id',
      edit('sim/tester/comparison/new-ids.ts', "isNew(digits) ? '#' : digits", "'#'"),
    ),
    bug(
      'audit-log-fails',
      'a table that most routes append to fails',
      edit('sim/tester/comparison/knowledge.ts', 'ROUTES = 5', 'ROUTES = 6'),
    ),
    bug(
      'first-race-wins',
      'the first race of an experiment is reported',
      edit('sim/tester/comparison/experiment.ts', 'severityOf(b.verdict) - severityOf(a.verdict)', '0'),
    ),
  ],
  'test/sim/tester/comparison/judge.test.ts': [
    bug(
      'error-in-overlap-warns',
      '`error in overlap` only warns',
      edit(
        'sim/system/findings/of-programs.ts',
        "'error in overlap': 'broken'",
        "'error in overlap': 'advice'",
      ),
    ),
    bug(
      'ignored-write-warns',
      '`ignored write` only warns',
      edit('sim/system/findings/of-programs.ts', "'ignored write': 'broken'", "'ignored write': 'advice'"),
    ),
    bug(
      'torn-rows-warns',
      '`torn rows` only warns',
      edit('sim/system/findings/of-programs.ts', "'torn rows': 'broken'", "'torn rows': 'advice'"),
    ),
    bug(
      'overtaken-job-warns',
      '`overtaken job` only warns',
      edit('sim/system/findings/of-programs.ts', "'overtaken job': 'broken'", "'overtaken job': 'advice'"),
    ),
    bug(
      'torn-rows-excused',
      'mixed orders excuse whole rows',
      edit('sim/tester/comparison/judge-race.ts', 'isTorn(view(each.outcome))', 'false'),
    ),
    bug(
      'refusal-after-fault',
      'a 400 after a fault passes',
      edit('sim/tester/comparison/judge-fault.ts', ' ?? judgeStatus(request)', ''),
    ),
    bug(
      'tokens-not-counted',
      'a second token for one code passes',
      edit('sim/tester/comparison/handed-out.ts', 'values.length <= most', 'true'),
    ),
    bug(
      'any-token-fails',
      'a token that every answer has fails',
      edit('sim/tester/comparison/handed-out.ts', 'most > 0 && !redeems', 'false && !redeems'),
    ),
    bug(
      'log-is-main-work',
      'a row of a log makes the lost work a best effort',
      edit('sim/tester/comparison/judge-fault.ts', '!storesOnlyLogs(outcome, once, rules)', 'true'),
    ),
    bug(
      'spent-twice',
      'a refresh token may be spent twice',
      edit('sim/tester/comparison/handed-out.ts', 'value) > 1', 'value) > 2'),
    ),
    bug(
      'cached-number-is-noise',
      'a number from a cache counts as noise',
      edit('sim/tester/comparison/repeats.ts', 'computed.includes(column)', 'false'),
    ),
    bug(
      'paid-login',
      'a secret that was paid for is side data',
      edit('sim/tester/comparison/side-data.ts', '!pays &&', ''),
    ),
    bug(
      'swallowed-update',
      'an ignored update is only a warning',
      edit('sim/tester/comparison/judge-fault.ts', 'swallowed !== undefined', 'false'),
    ),
    bug(
      'harmless-call',
      'a call that a refused request makes too fails',
      edit('sim/tester/comparison/fault-differences.ts', '|| isRepeatable(request, table)', ''),
    ),
    bug(
      'merged-row',
      'columns from each request are a race',
      edit('sim/tester/comparison/judge-race.ts', '!isOneRow ||', 'true ||'),
    ),
    bug(
      'call-after-timeout',
      'a job may not repeat a call that timed out',
      edit('sim/tester/comparison/judge-job.ts', 'outcome.gaveUp !== true', 'true'),
    ),
  ],
  'test/sim/tester/comparison/plan.test.ts': [
    bug(
      'guards-not-raced',
      'refused requests take no part',
      edit('sim/tester/comparison/plan.ts', '...stopped.flatMap(atGuard),', ''),
    ),
    bug(
      'refusal-not-raced',
      'a refusal that writes does not race',
      edit('sim/tester/comparison/plan.ts', '...stopped.flatMap(asRefused)', ''),
    ),
    bug(
      'early-holds',
      'a request is held only at its first reads',
      edit('sim/tester/comparison/points.ts', 'holds.add(read);', ''),
    ),
  ],
  'test/sim/tester/comparison/finding-text.test.ts': [
    bug(
      'difference-cut-off',
      'a long value is cut before its difference',
      edit('sim/tester/comparison/finding-text.ts', 'oneLine(isHidden ?', 'oneLine(false ?'),
    ),
  ],
  'test/runtime-node/tester/comparison/jobs.test.ts': [
    bug(
      'timer-loses-cause',
      'a timer of a request is a job',
      edit('runtime-node/tester/programs/kernel/causes.ts', 'this.now = cause;', ''),
    ),
    bug(
      'chore-is-work',
      'a chore counts as work',
      edit('runtime-node/tester/comparison/polls.ts', 'changes <= MAX_CHANGES', 'true'),
    ),
  ],
  'test/runtime-node/tester/comparison/sweep.test.ts': [
    bug(
      'harmless-race-covers',
      'an accepted harmless race covers the route',
      edit('runtime-node/tester/comparison/examiner.ts', 'names === undefined ?', 'true ?'),
    ),
    bug(
      'earlier-system-not-compared',
      'a sweep leaves out the comparison of a system that an earlier release has defined',
      edit('runtime-node/service/sweep/sweep.ts', 'requireHooks(system);', ''),
    ),
  ],
  'test/runtime-node/tester/comparison/parallel.test.ts': [
    bug(
      'waves-cross-stages',
      'findings depend on the number of jobs',
      edit('runtime-node/tester/comparison/sweep/comparison.ts', 'Math.min(jobs, left)', 'jobs'),
    ),
  ],
  'test/outside/comparison-rules.test.ts': [
    bug(
      'short-lease',
      'a killed job gets only an hour',
      edit(
        'runtime-node/tester/comparison/trials.ts',
        'service.skip(waitMs - WAIT_MS.long)',
        'service.skip(1)',
      ),
    ),
    bug(
      'rows-stay-young',
      'a job finds no old rows',
      edit('runtime-node/tester/comparison/table-sql.ts', 'days: 35', 'days: 0'),
    ),
    bug(
      'slow-job-not-held',
      'a slow job is never held',
      edit('sim/tester/comparison/plan.ts', 'own.some(({ reads }) => reads)', 'false'),
    ),
    bug(
      'repair-leaves-mark',
      'the mark of a repair is wrong data',
      edit('sim/tester/comparison/judge-trial.ts', 'judgeWithout(marks,', 'judgeWithout([],'),
    ),
    bug(
      'job-always-over',
      'a later request never meets an open job',
      edit('sim/tester/comparison/plan.ts', '...follows, ', ''),
    ),
    bug(
      'probe-fails-run',
      'a probe fails the run in an untested route',
      edit('runtime-node/tester/comparison/service.ts', '(this.isExploring &&', '(false &&'),
    ),
    bug(
      'ids-always-marked',
      'a padded number hides a race',
      edit('sim/tester/comparison/trial-list.ts', '? setting : plain', '? setting : setting'),
    ),
    bug(
      'error-column',
      'a column named error is a refusal',
      edit('runtime-node/tester/comparison/steps.ts', '|| isRow(body)', ''),
    ),
    bug(
      'published-table',
      'a published table without a key is not set back',
      edit('runtime-node/tester/comparison/tables.ts', "publishSql(name, '')", "''"),
    ),
    bug(
      'one-hold',
      'only one request is held',
      edit('sim/tester/comparison/trial-list.ts', 'doubleHolds: 2', 'doubleHolds: 0'),
    ),
    bug(
      'errors-not-retried',
      'a 200 with errors is not retried',
      edit('runtime-node/tester/comparison/steering.ts', 'status < 400 &&', 'false &&'),
    ),
    bug(
      'no-probes',
      'a counter of use is main work',
      edit('sim/tester/comparison/side-probes.ts', 'if (isIdle)', 'if (false)'),
    ),
    bug(
      'swept-row-fails',
      'a row that a sweeper marks fails',
      edit('sim/tester/comparison/judge-trial.ts', 'stored.every(isSwept)', 'false'),
    ),
    bug(
      'all-pairs-overlap',
      'requests on different rows are overlapped',
      edit('sim/tester/comparison/trial-list.ts', 'areIndependent(a, b, noise);', 'false;'),
    ),
  ],
  'test/runtime-node/tester/comparison/causes.test.ts': [
    bug(
      'helper-is-cause',
      'the line of a helper joins different causes',
      edit('sim/tester/processes/story/own-line.ts', '!isHelper(line, depth)', 'true'),
    ),
    bug(
      'pair-has-order',
      'both orders of a pair get a report',
      edit('sim/tester/comparison/causes.ts', 'routes.length > 1', 'false'),
    ),
    bug(
      'cause-hides-worse',
      'a finding hides a worse one at its line',
      edit('runtime-node/tester/comparison/sweep/suspects.ts', 'severity >= suspect.severity', 'true'),
    ),
  ],
  'test/runtime-node/tester/comparison/warnings.test.ts': [
    bug(
      'crash-in-trial-passes',
      'a crash in a trial passes',
      edit(
        'sim/tester/comparison/judge-crash.ts',
        'if (crash === undefined) return',
        'if (crash === undefined || true) return',
      ),
    ),
    bug(
      'crash-in-tour-passes',
      'a crash in the tour passes',
      edit('runtime-node/tester/comparison/runs.ts', 'runner.options.isBrief === true ?', 'true ?'),
    ),
    bug(
      'failed-call-ends-run',
      'an unsimulated call after a 503 fails a released system',
      edit('runtime-node/tester/comparison/steering.ts', "hasNoEffect && seen.sent.kind === 'call'", 'false'),
    ),
    bug(
      'false-warning-untold',
      'a warning without a story is passed over',
      edit(
        'runtime-node/tester/comparison/sweep/warning-files.ts',
        'tell?.(storyOf(',
        'if (reportFailure(system, scenario)) tell?.(storyOf(',
      ),
    ),
    bug(
      'warning-passes-scenario',
      'the scenario of a warning passes',
      edit('runtime-node/tester/comparison/fresh-runs.ts', '...judging, warning', '...judging'),
    ),
  ],
  'test/outside/comparison-findings.test.ts': [
    bug(
      'swallowed-error-warns',
      '`swallowed error` only warns',
      edit(
        'sim/system/findings/of-programs.ts',
        "'swallowed error': 'broken'",
        "'swallowed error': 'advice'",
      ),
    ),
    bug(
      'forgotten-call-warns',
      '`forgotten call` only warns',
      edit('sim/system/findings/of-programs.ts', "'forgotten call': 'broken'", "'forgotten call': 'advice'"),
    ),
    bug(
      'the-recorded-tables-are-not-loaded-warns',
      '`the recorded tables are not loaded` only warns',
      edit(
        'sim/system/findings/of-programs.ts',
        "'the recorded tables are not loaded': 'untested'",
        "'the recorded tables are not loaded': 'advice'",
      ),
    ),
    bug(
      'remedy-drops-quotes',
      'a remedy has a reserved word without its quotes',
      edit('sim/tester/processes/story/remedies.ts', 'sql?.shape.includes(quoted) !== true', 'true'),
    ),
    bug(
      'write-never-fails',
      'no write fails on an open connection',
      edit('sim/tester/comparison/trial-list.ts', '!point.commits &&', 'false &&'),
    ),
    bug(
      'undone-write-silent',
      'a session that is set back gives no finding',
      edit('sim/tester/comparison/judge-race.ts', 'judgeUndone(outcome, orders)', 'undefined'),
    ),
    bug(
      'keys-of-earlier-requests-lost',
      'a request is tried without the keys that it works on',
      edit('runtime-node/tester/comparison/tour.ts', 'wrote === false ||', 'true ||'),
    ),
    bug(
      'any-read-is-stale',
      'the remedy names a read that no order changes',
      edit('sim/tester/processes/story/remedies.ts', ' && isStale(read)', ''),
    ),
    bug(
      'start-is-work',
      'the rows that a start writes are half-done work',
      edit('sim/tester/comparison/restart.ts', 'ofRestart.includes(name)', 'false'),
    ),
    bug(
      'any-write-is-start',
      'what a start writes only after the fault is excused',
      edit('sim/tester/comparison/restart.ts', 'ofRestart.includes(name)', 'true'),
    ),
    bug(
      'start-hides-work',
      'a column that a start writes is not compared for the request either',
      edit('sim/tester/comparison/restart.ts', 'overlap(own, name)', 'false'),
    ),
    bug(
      'login-read-blamed',
      'the remedy names the first stale read, although a later one decides',
      edit('sim/tester/processes/story/remedies.ts', 'misses.find(isWrittenNext)', 'undefined'),
    ),
    bug(
      'query-by-post-is-work',
      'an outside call that a GET makes too counts as work',
      edit('sim/tester/comparison/side-probes.ts', "isIdle && as === 'read'", 'false'),
    ),
    bug(
      'missing-host-as-cause',
      'a missing host is named as the cause of a difference',
      edit('sim/tester/processes/story/hints.ts', 'if (evidence.isCompared)', 'if (false)'),
    ),
    bug(
      'failed-call-twice',
      'a failed call repeats what another fault has shown',
      edit('sim/tester/comparison/experiment.ts', ' && !isShown', ''),
    ),
    bug(
      'any-write-unawaited',
      'an awaited write is called not awaited',
      edit('sim/tester/processes/story/remedies.ts', 'answer.sentIn > placeOf(lost)', 'false'),
    ),
    bug(
      'lock-for-no-row',
      'a row lock is advised where no row is',
      edit('sim/tester/processes/story/remedies.ts', 'if (isOneRow)', 'if (true)'),
    ),
    bug(
      'call-never-refused',
      'no outside call gets 503',
      edit('sim/tester/comparison/trial-list.ts', "['lost statement', 'error']", "['lost statement']"),
    ),
    bug(
      'no-siblings',
      'similar rows never compete',
      edit('sim/tester/comparison/plan.ts', 'all.flatMap(withSibling)', '[]'),
    ),
    bug(
      'first-key-only',
      'only the first key of a command counts',
      edit('runtime-node/tester/comparison/stores.ts', 'ofKeys.length > 0', 'false'),
    ),
    bug(
      'short-stall',
      'no job outlives its lease',
      edit('runtime-node/tester/comparison/steering.ts', 'skip(WAIT_MS.lease)', 'skip(1)'),
    ),
    bug(
      'ddl-survives',
      'what a request creates stays for later trials',
      edit('sim/tester/comparison/plan.ts', '({ defines }) => defines', '() => false'),
    ),
    bug(
      'job-not-told',
      'a story leaves out the harmful job',
      edit('sim/tester/processes/story/suspects.ts', 'isAmong(access, tables)', 'false'),
    ),
  ],
  'test/runtime-node/tester/reproduction.test.ts': [
    bug(
      'script-makes-roles',
      'a script changes the roles of its server',
      edit('runtime-node/tester/reproduction/schema.ts', 'LEFT_OUT.test(outline)', 'false'),
    ),
    bug(
      'script-has-secret',
      'a script holds a private value',
      edit('runtime-node/tester/reproduction/secrets.ts', 'hide(text), standIns', 'hide(text), values'),
    ),
  ],
  'test/outside/reproduction.test.ts': [
    bug(
      'script-extension-reaches-out',
      'the role of a script may call dblink',
      edit('runtime-node/tester/reproduction/script/database.ts', '; ${REVOKE_EFFECTS}', ''),
    ),
    bug(
      'script-role-is-superuser',
      'the service of a script can drop another database',
      edit(
        'runtime-node/tester/reproduction/script/database.ts',
        '${name} login password',
        '${name} superuser login password',
      ),
    ),
    bug(
      'script-drops-before-it-creates',
      'Ctrl-C leaves the database of a script',
      edit('runtime-node/tester/reproduction/script/play.ts', '() => Promise.allSettled([created]),', ''),
    ),
    bug(
      'script-child-is-free',
      'a child of the service reaches the real server',
      edit('runtime-node/tester/reproduction/script/inside.ts', '  confineChildren();', ''),
    ),
  ],
  'test/outside/recording-gaps.test.ts': [
    bug(
      'made-up-503-blamed',
      'a service is blamed for the 503 of a call that was not recorded',
      edit('sim/tester/processes/request-tally.ts', ' && !hasGap', ''),
    ),
    bug(
      'made-up-answer-judged',
      'a trial counts although an outside answer was made up',
      edit(
        'runtime-node/tester/comparison/trials.ts',
        'if (call === undefined) return outcome;',
        'if (call !== null) return outcome;',
      ),
    ),
  ],
  'test/runtime-node/tester/comparison/changes.test.ts': [
    bug(
      'used-file-left-out',
      'a file of the service is skipped for its name',
      edit(
        'runtime-node/tester/comparison/sweep/changes/routes.ts',
        'this.#usedNames.has(parse(path).name)',
        'false',
      ),
    ),
    bug(
      'early-return-unseen',
      'a route is left out although it leaves a changed function early',
      edit('runtime-node/tester/comparison/sweep/changes/functions.ts', 'hasBranch && !isAsync', 'false'),
    ),
    bug(
      'setup-is-route',
      'the set-up counts as a route, so that no handler is found',
      edit(
        'runtime-node/tester/comparison/sweep/changes/functions.ts',
        'line >= each.first && line <= each.last',
        'false',
      ),
    ),
    bug(
      'caller-left-out',
      'a route that calls a changed function only after a fault is left out',
      edit('runtime-node/tester/comparison/sweep/changes/routes.ts', 'this.#add(file, chain);', ''),
    ),
    bug(
      'middleware-is-handler',
      'a changed middleware concerns only the routes that ran it without faults',
      edit(
        'runtime-node/tester/comparison/sweep/changes/routes.ts',
        'routes.every((route) =>',
        'routes.every((route) => true ||',
      ),
    ),
    bug(
      'job-change-left-out',
      'a changed job concerns only some routes',
      edit(
        'runtime-node/tester/comparison/sweep/changes/routes.ts',
        'linesOf(path, this.seen.ofJobs).some(isInside)',
        'false',
      ),
    ),
  ],
  'test/sim/tester/comparison/stale-reads.test.ts': [
    bug(
      'wrong-reader-blamed',
      'the remedy names a read of the request whose result no order changes',
      edit('sim/tester/comparison/stale-reads.ts', 'isMisled || !hasMisled', 'true'),
    ),
  ],
  'test/runtime-node/tester/programs/http-evidence.test.ts': [
    bug(
      'conflict-503-fails',
      'a 503 for a conflict fails',
      edit('sim/tester/processes/request-tally.ts', ' || attempt.hasMetAnother', ''),
    ),
    bug(
      'server-error-passes',
      'a status 500 without a fault passes',
      edit('sim/tester/processes/request-tally.ts', "this.plan.serverErrors === 'allow'", 'true'),
    ),
    bug(
      'endless-limit-passes',
      '429 for ever counts as an answer',
      edit('runtime-node/tester/programs/http/driver.ts', 'awaitsLimit !== true', 'true'),
    ),
    bug(
      'overlap-excuses-watcher',
      'an overlap excuses a broken check',
      edit(
        'runtime-node/tester/programs/http/driver.ts',
        'if (!client.hasOverlapped && !isLimited) throw error;',
        'if (!client.hasOverlapped && !isLimited) throw error; else return;',
      ),
    ),
  ],
  'test/runtime-node/tester/programs/mistakes.test.ts': [
    bug(
      'silent-judge-passes',
      'a judge that returns nothing passes',
      edit('sim/workload/judgement.ts', '(result ?? {})', "(result ?? { verdict: 'valid' })"),
    ),
    bug(
      'watcher-value-ignored',
      'the value of a watcher is ignored',
      edit(
        'sim/tester/processes/watcher.ts',
        "if (result === undefined || typeof result === 'string') return result;",
        "if (result === true) return undefined;\n    if (result === undefined || typeof result === 'string') return result;",
      ),
    ),
  ],
  'test/runtime-node/tester/programs/vocabulary.test.ts': [
    bug(
      'a-check-is-given-up-warns',
      '`a check is given up` only warns',
      edit(
        'sim/system/findings/of-programs.ts',
        "'a check is given up': 'untested'",
        "'a check is given up': 'advice'",
      ),
    ),
  ],
  'test/runtime-node/tester/programs/calm-run.test.ts': [
    bug(
      'a-program-exits-often-warns',
      '`a program exits often` only warns',
      edit(
        'sim/system/findings/of-programs.ts',
        "'a program exits often': 'untested'",
        "'a program exits often': 'advice'",
      ),
    ),
  ],
  'test/runtime-node/tester/programs/file-faults.test.ts': [
    bug(
      'full-disk-excuses-crash',
      'a full disk excuses a crash',
      edit(
        'runtime-node/tester/programs/node/process.ts',
        "if (!this.limits.mayThrow)\n      return this.fail('no program throws', detail, {",
        "if (!this.limits.mayThrow && !detail.includes('ENOSPC'))\n      return this.fail('no program throws', detail, {",
      ),
    ),
  ],
  'test/outside/database-runs.test.ts': [
    bug(
      'valkey-syncs-by-default',
      'Valkey keeps writes that a real one loses',
      edit(
        'runtime-node/tester/databases/valkey/program.ts',
        'const DEFAULTS = {',
        "const DEFAULTS = { appendonly: 'yes',",
      ),
    ),
  ],
};
