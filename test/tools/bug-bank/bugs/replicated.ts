/** Mistakes of replicated state machines and of durable lists. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');

export const REPLICATED: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/replicated/machine.test.ts': [
    bug(
      'replicated-version-skipped',
      "a version's `migrate` is skipped",
      edit(
        'core/replicated/code.ts',
        'versionsAfter(newest, version)[0]',
        'versionsAfter(newest, version).at(-1)',
      ),
    ),
    bug(
      'replicated-retry-applied',
      'a retry is applied again',
      edit(
        'core/replicated/deciding.ts',
        'const last = known && lastRequestOf',
        'const last = undefined && lastRequestOf',
      ),
    ),
    bug(
      'replicated-forgotten-applied',
      'a request of a forgotten session is applied again',
      edit('core/replicated/replica.ts', 'session.since < replica.sessions.forgotten', 'false'),
    ),
    bug(
      'replicated-forward-repeated',
      'a repeated forward is a second command',
      edit('core/replicated/requests.ts', 'needsSession = leader !== self', 'needsSession = false'),
    ),
    bug(
      'replicated-sent-unsynced',
      'a message leaves before its write is durable',
      edit('core/replicated/machine.ts', 'Math.max(after, state.selfWrite)', 'state.selfWrite'),
    ),
    bug(
      'replicated-former-self',
      'an emptied folder keeps its member id',
      edit('core/replicated/roster.ts', 'folder * (MAX_NODE + 1)', 'Math.sign(folder) * (MAX_NODE + 1)'),
    ),
    bug(
      'replicated-second-cluster',
      'an emptied founder begins a second cluster',
      edit('core/replicated/founding.ts', '=> cluster !== 0', '=> cluster < 0'),
    ),
    bug(
      'replicated-tail-dropped',
      'a snapshot drops the entries that follow it',
      edit('core/replicated/snapshots.ts', 'group.raft.log.lastIndex > state.applied', 'false'),
    ),
    bug(
      'replicated-transfer-restarts',
      'each new snapshot restarts the transfer to a slow follower',
      edit('core/replicated/catch-up.ts', 'begun?.snapshot ?? snapshot', 'snapshot'),
    ),
    bug(
      'replicated-voter-leaves-early',
      'a replaced voter leaves before the new one has caught up',
      edit('core/replicated/members.ts', 'awaited.length === 0', 'true'),
    ),
    bug(
      'replicated-upgrade-early',
      'an upgrade does not wait for all nodes',
      edit('core/replicated/leading.ts', 'nodes.every(hasIt)', 'nodes.some(hasIt)'),
    ),
    bug(
      'replicated-leader-clock',
      "the leader's clock alone sets the time",
      edit('core/replicated/clocks.ts', 'member === self', 'true'),
    ),
    bug(
      'replicated-no-reserve',
      'a full state refuses to change an entry',
      edit('core/replicated/code.ts', '? 1 : RESERVE', '? 1 : 1'),
    ),
  ],
  'test/core/replicated/contents.test.ts': [
    bug(
      'replicated-scan-stale',
      'a scan gives the value before a change',
      edit(
        'core/replicated/table.ts',
        'order: mapSet(table.order, row.place, row.key)',
        'order: old === undefined ? mapSet(table.order, row.place, key) : table.order',
      ),
    ),
    bug(
      'replicated-scan-shares',
      'a scan gives out the value that it keeps',
      edit('core/replicated/cells.ts', '{ ...(cell.value as object) }', 'cell.value'),
    ),
    bug(
      'replicated-deleted-entry-returns',
      'a deleted entry of a map is written back',
      edit('core/replicated/stored-map.ts', 'super.delete(key);', ''),
    ),
  ],
  'test/core/replicated/results.test.ts': [
    bug(
      'replicated-limit-ignores-size',
      'a large state cannot be rewritten in time',
      edit(
        'core/replicated/time-limits.ts',
        ' + Math.floor(stateBytes / BYTES_FOR_A_TIMEOUT) * electionTimeoutMs',
        '',
      ),
    ),
    bug(
      'replicated-large-loses-leader',
      'a short silence loses a large result',
      edit('core/replicated/long-turns.ts', 'STAGING = 4', 'STAGING = 0'),
    ),
    bug(
      'replicated-keys-fill-heap',
      'used keys overflow a full heap',
      edit('core/replicated/room.ts', '1 / 64', '1'),
    ),
    bug(
      'replicated-large-not-alone',
      'a large result after another command stays in one entry',
      edit('core/replicated/proposing.ts', 'draft !== first &&', 'false &&'),
    ),
    bug(
      'replicated-large-not-applied',
      'followers leave out the batches of a large result',
      edit('core/replicated/results.ts', 'isStaged === true', 'false'),
    ),
    bug(
      'replicated-large-left-over',
      'a new leader keeps the batches of a large result',
      edit('core/replicated/migration.ts', 'service.staged.rows.size > 0', 'false'),
    ),
    bug(
      'replicated-shape-only-at-start',
      'a node with another shape joins',
      edit('core/replicated/machine.ts', '!== before?.replica?.service?.shape', '&& before === undefined'),
    ),
    bug(
      'replicated-stale-tip',
      'a leader computes on the committed state, and not on its last entry',
      edit('core/replicated/proposing.ts', 'const tip = tipOf(work);', 'const tip = replicaOf(work);'),
    ),
    bug(
      'replicated-tip-skips-members',
      'the state ahead lacks a change of the members',
      edit('core/replicated/proposing.ts', 'index <= log.lastIndex', 'index < 0 * log.lastIndex'),
    ),
    bug(
      'replicated-ahead-of-other-term',
      "a former leader takes its own result for its successor's entry",
      edit('core/replicated/requests.ts', 'lead?.term !== entry.term', 'lead === undefined'),
    ),
    bug(
      'replicated-lead-stays',
      'a leader that steps down keeps what it has computed',
      edit('core/replicated/leading.ts', "(role === 'leader' && lead.term === term)", 'true'),
    ),
    bug(
      'replicated-read-ahead',
      'a read sees a state that is not committed',
      edit(
        'core/replicated/reads.ts',
        'now: lastNow } = replicaOf(work)',
        'now: lastNow } = work.state.lead?.newest?.replica ?? replicaOf(work)',
      ),
    ),
    bug(
      'replicated-half-batch-answered',
      'a retry gets only the first outcomes of its batch',
      edit('core/replicated/deciding.ts', 'place >= commands.length', 'place > 0'),
    ),
    bug(
      'replicated-half-batch-denied',
      'a batch that has begun is said to have had no effect',
      edit('core/replicated/leading.ts', 'place === 0 && isBatch', 'false'),
    ),
    bug(
      'replicated-queue-unbounded',
      'any number of requests wait at the leader',
      edit('core/replicated/proposing.ts', 'queuedBytes > work.state.tuning.maxUncommittedBytes', 'false'),
    ),
    bug(
      'replicated-changes-unbounded',
      'a command writes more than a frame holds',
      edit('core/replicated/context.ts', 'bytes <= MAX_ASK_BYTES', 'true'),
    ),
    bug(
      'replicated-dropped-key-runs',
      'a key whose reply was dropped runs again',
      edit('core/replicated/deciding.ts', 'valueIn(keys.table, known.id) !== undefined', 'false'),
    ),
    bug(
      'replicated-stated-key-dropped',
      'a key goes before its stated time',
      edit('core/replicated/used-keys.ts', 'keyMs === undefined && ', ''),
    ),
    bug(
      'replicated-shape-unchecked',
      'another shape starts without a version',
      edit('core/machine/shape.ts', 'changes.length === 0', 'true'),
    ),
    bug(
      'replicated-command-in-migration',
      'a command runs during a migration',
      edit('core/replicated/proposing.ts', 'if (tip.service.migratesTo !== null) return;', ''),
    ),
    bug(
      'replicated-batches-mixed',
      'a migration has the batches of two leaders',
      edit('core/replicated/results.ts', 'step.isFirst ?', 'false ?'),
    ),
    bug(
      'replicated-migrate-repeated',
      'each batch runs `migrate` again',
      edit('core/replicated/migration.ts', 'state.migrated?.number === migrations', 'false'),
    ),
    bug(
      'replicated-failed-migration-spins',
      'a failed migration is tried without end',
      edit('core/replicated/migration.ts', '|| hasFailed ', ''),
    ),
    bug(
      'replicated-migration-after-rollback',
      'a migration stops a node that has gone back',
      edit('core/replicated/migration.ts', '|| hasGoneBack', ''),
    ),
  ],
  'test/core/replicated/long-turns.test.ts': [
    bug(
      'replicated-slow-refused',
      'a slow command gets no long turn',
      edit('core/replicated/proposing.ts', "declined === 'late' || declined === 'slow'", 'false'),
    ),
    bug(
      'replicated-long-turn-election',
      'followers campaign during a long turn',
      edit('core/replicated/long-turns.ts', 'heard?.busyMs !== undefined', 'false'),
    ),
    bug(
      'replicated-long-turn-steps-down',
      'a leader steps down after a long turn',
      edit('core/replicated/long-turns.ts', 'now.monotonic + RECOVERY *', '0 *'),
    ),
    bug(
      'replicated-hung-read-repeated',
      'each retry of a read that hangs blocks the leader',
      edit('core/replicated/reads.ts', '{ hungReads: hung }', '{}'),
    ),
    bug(
      'replicated-slow-reads-unbounded',
      'any number of slow reads wait',
      edit('core/replicated/internal-limits.ts', 'slowReads: 4_096', 'slowReads: Infinity'),
    ),
  ],
  'test/core/replicated/agenda.test.ts': [
    bug(
      'replicated-delay-as-text',
      '`after` takes a text',
      edit('core/machine/context-arguments.ts', "typeof ms !== 'number'", 'false'),
    ),
    bug(
      'replicated-clock-in-pause',
      'timers run while the leader is paused',
      edit('core/replicated/proposing.ts', 'Math.min(at - last.at, electionTimeoutMs)', 'at - last.at'),
    ),
    bug(
      'replicated-clock-untold',
      'a new leader begins all timers again',
      edit('core/replicated/proposing.ts', 'CLOCK_EVERY = 2', 'CLOCK_EVERY = 2_000'),
    ),
    bug(
      'replicated-timer-not-replaced',
      'a timer does not replace one of its name',
      edit('core/replicated/agenda.ts', 'replaced === undefined ?', 'true ?'),
    ),
    bug(
      'replicated-refused-timer-lost',
      'a timer whose command is refused is lost',
      edit('core/replicated/deciding.ts', 'decided.patch === undefined', 'false'),
    ),
    bug(
      'replicated-timers-starve',
      'clients keep timers from firing',
      edit('core/replicated/proposing.ts', 'hasBacklog && !isOwnFirst', 'false'),
    ),
    bug(
      'replicated-effect-uncommitted',
      'an effect runs before its command is committed',
      edit('core/replicated/proposing.ts', 'replicaOf(work).service?.agenda;', 'tip.service?.agenda;'),
    ),
    bug(
      'replicated-late-failure-counts',
      'a late failure ends a newer attempt',
      edit('core/replicated/calls.ts', ' && open.failures === failures', ''),
    ),
  ],
  'test/core/replicated/reads.test.ts': [
    bug(
      'replicated-read-gets-third-argument',
      'the time reaches an optional parameter of a read',
      edit('sim/replicated/definition.ts', 'read(state, input as never)', 'read(state, input, context)'),
    ),
    bug(
      'replicated-watch-sleeps',
      'a command wakes no watch',
      edit('core/replicated/watches.ts', 'watch.readsTime || watch.isStale === true', 'watch.readsTime'),
    ),
    bug(
      'replicated-watch-without-time',
      'the time wakes no watch',
      edit('core/replicated/watches.ts', '(watch.readsTime || ', '(false || '),
    ),
    bug(
      'replicated-watches-unbounded',
      'any number of watches wait',
      edit('core/replicated/watches.ts', "watchers < limitOf(work.state.tuning, 'watches')", 'watchers >= 0'),
    ),
  ],
  'test/runtime-node/service/machines/replicated-embedded.test.ts': [
    bug(
      'replicated-roster-keeps-port-0',
      'a node that began on any free port stays listed with port 0',
      edit('runtime-node/service/machines/addresses.ts', 'address.port === 0 ?', 'address.port < 0 ?'),
    ),
    bug(
      'replicated-header-ignored',
      'a command with the same Idempotency-Key runs twice',
      edit('runtime-node/service/machines/api.ts', 'key === undefined', 'true'),
    ),
    bug(
      'replicated-header-is-another-key',
      'the header Idempotency-Key counts as another key if the command differs',
      edit('core/replicated/deciding.ts', 'header ?? sent', 'sent'),
    ),
  ],
  'test/core/replicated/keys.test.ts': [
    bug(
      'replicated-keys-shared',
      'all users share their idempotency keys',
      edit('core/replicated/used-keys.ts', '${user.length} ${user}', ''),
    ),
    bug(
      'replicated-key-of-other-user',
      "a user gets the reply for another's key while an upgrade is pending",
      edit('core/replicated/deciding.ts', 'mixText(known.number, user)', 'known.number'),
    ),
    bug(
      'replicated-shared-key-runs-again',
      'a key from before the upgrade runs again',
      edit('core/replicated/deciding.ts', '[...own, ...shared]', 'own'),
    ),
    bug(
      'replicated-user-key-unseen',
      'a leader that has not heard of the end of the upgrade runs a key again',
      edit('core/replicated/deciding.ts', '[...own, ...shared]', 'shared'),
    ),
    bug(
      'replicated-key-without-user-refused',
      'the retry of a key that was stored without its user is refused',
      edit('core/replicated/deciding.ts', 'isWithoutUser ? known.number : ', ''),
    ),
    bug(
      'replicated-key-loses-user',
      'a follower forwards a key without its user',
      edit(
        'core/replicated/requests.ts',
        'if (caller !== undefined)',
        'if (caller !== undefined && leader === self)',
      ),
    ),
    bug(
      'replicated-user-key-forgotten',
      "a user's key goes with its reply",
      edit('core/replicated/used-keys.ts', 'id.startsWith(USER_KEY_PREFIX) || ', ''),
    ),
  ],
  'test/runtime-node/service/machines/replicated-warnings.test.ts': [
    bug(
      'replicated-small-disk-is-low',
      'a small disk always gets a warning',
      edit('runtime-node/service/machines/low-disk.ts', 'Math.min', 'Math.max'),
    ),
    bug(
      'replicated-status-silent',
      'the status hides a failed migration',
      edit('runtime-node/service/machines/replicated-health.ts', 'warnings.push(text)', 'text'),
    ),
  ],
  'test/sim/replicated/services.test.ts': [
    bug(
      'replicated-missing-field-unnoticed',
      'a migration may leave out a new field',
      edit('sim/replicated/model.ts', '!(field in migrated)', 'false'),
    ),
    bug(
      'replicated-changed-value-passes',
      'a value that storage changes fails only if a later command shows it',
      edit('sim/replicated/model.ts', 'checkNothingLost(expected.state,', 'checkNothingLost({},'),
    ),
    bug(
      'replicated-script-without-timers',
      'no timer fires between the commands of a script',
      edit('sim/replicated/script.ts', 'hasScriptedClock: true', 'hasScriptedClock: false'),
    ),
    bug(
      'replicated-lone-storm-not-shrunk',
      'a storm on one node counts as shrunk',
      edit('sim/shrink/small-storms.ts', 'first?.workload.operations === undefined', 'first === undefined'),
    ),
    bug(
      'replicated-model-forgets-class',
      'the model forgets the class of a Buffer',
      edit(
        'sim/replicated/living.ts',
        'Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null)',
        'copy',
      ),
    ),
    bug(
      'replicated-late-refusal-unexplained',
      'a long run takes an impure command for a refused one',
      edit('sim/replicated/oracle.ts', 'if (refusal !== undefined) return', 'return'),
    ),
  ],
  'test/sim/replicated/versions.test.ts': [
    bug(
      'replicated-model-begins-new',
      'the model migrates the first state of the new version',
      edit(
        'sim/replicated/oracle.ts',
        "first?.type === 'Migration' ? first.from : (first ?? replica).version",
        'replica.version',
      ),
    ),
  ],
  'test/core/machine/list-records.test.ts': [
    bug(
      'list-written-whole',
      'a durable list is written whole',
      edit('core/machine/list-records.ts', 'hasBoth ? nextMatch(', 'false ? nextMatch('),
    ),
    bug(
      'list-entry-stays',
      'a removed entry of a durable list stays on the disk',
      edit('core/machine/list-records.ts', '!taken.has(place)', 'false'),
    ),
    bug(
      'entries-matched-by-identity',
      'a copy of an entry is written again',
      edit('core/machine/list-records.ts', 'isSameData(before[old], after[at])', 'before[old] === after[at]'),
    ),
  ],
  'test/sim/replicated/checks.test.ts': [
    bug(
      'replicated-crash-is-refusal',
      'a TypeError of a command counts as a refusal',
      edit('sim/replicated/model.ts', 'checkNoCrash(what, expected);', ''),
    ),
    bug(
      'replicated-unmodelled-crash',
      'a TypeError counts as a refusal if the model skips its command',
      edit('sim/replicated/oracle.ts', 'refusal ?? {}', '{}'),
    ),
    bug(
      'replicated-read-crash-is-refusal',
      'a TypeError of a read counts as a refusal',
      edit('sim/replicated/oracle.ts', '${shown(request)}`, result)', '${shown(request)}`, {})'),
    ),
    bug(
      'replicated-stale-read-passes',
      'a read may show any earlier state',
      edit('sim/replicated/oracle.ts', 'Infinity) >= fromUs', 'Infinity) >= 0'),
    ),
    bug(
      'replicated-state-not-compared',
      'the model is compared only by its replies',
      edit('sim/replicated/model.ts', 'result.text === text && ', ''),
    ),
  ],
};
