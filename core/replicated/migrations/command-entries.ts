/**
 * Reads the log of release 0.5.0. Its entries hold commands and changes of the version, and each node runs the user's code for them.
 * Releases 0.6.0 and 0.7.0 wrote them too, until an upgrade from 0.5.0 was finalized.
 *
 * An entry must give the state that it gave then. No client waits for it: a retry finds the outcomes in its session.
 */

import { writeValue } from '../../data/tagged-json.js';
import { codeAt, runCommand, runMigration } from '../code.js';
import { digestOf } from '../contents.js';
import { identityOf, whyNotRun, type Applier, type Commands, type Replica } from '../replica.js';
import { lastRequestOf, remember } from '../sessions.js';

export type CommandEntry = Commands | { readonly upgrade: number };

/** The leader's limits are in the entry, because the nodes' own may differ. */
interface Limits {
  readonly maxBytes: number;
  readonly maxSessionBytes: number;
}

/** @throws MissingCode */
export function applyCommandEntry(
  applier: Applier,
  replica: Replica,
  index: number,
  entry: CommandEntry,
  limits: Limits,
): Replica {
  // A new leader has proposed this before it knew that the upgrade was finalized. Its client was told to retry.
  if (replica.service !== undefined) return replica;
  return 'upgrade' in entry
    ? applyUpgrade(applier, replica, index, entry.upgrade)
    : applyCommands(applier, replica, index, entry, limits);
}

/** Code that is not pure gives the nodes different states. So each entry has the leader's digest at an earlier index. */
export function compareDigests(
  replica: Replica,
  index: number,
  [checked, digest]: Replica['check'],
): Replica {
  if (replica.service !== undefined || checked !== replica.check[0]) return replica;
  const differsSince = digest === replica.check[1] ? 0 : replica.differsSince || checked;
  return { ...replica, differsSince, check: [index - 1, digestOf(replica.contents)] };
}

function applyCommands(
  applier: Applier,
  replica: Replica,
  index: number,
  request: Commands,
  { maxBytes, maxSessionBytes }: Limits,
): Replica {
  const { now, version } = replica;
  const { session, version: clientVersion = version } = request;
  const known = identityOf(request);
  const last = known && lastRequestOf(replica.sessions, known.id);
  const isRetry = last !== undefined && last.number === known?.number;
  if (isRetry || whyNotRun(replica, index, request, last) !== undefined) return replica;

  const code = codeAt(applier.code, version);
  const isHeapLimit = maxBytes < applier.code.maxBytes;
  const call = { now, version: clientVersion, maxBytes, isHeapLimit, isForDebugger: applier.isForDebugger };
  let { contents } = replica;
  const outcomes = ('commands' in request ? request.commands : [request.command])
    .map((given, place) => {
      // The user's code may change the command.
      const command = applier.calls === undefined ? '' : writeValue(given);
      const { contents: after, outcome } = runCommand(code, contents, given, call);
      applier.calls?.push({
        type: 'Command',
        index,
        before: contents,
        after,
        version,
        session,
        place,
        command,
        clientVersion,
        now,
        outcome,
      });
      contents = after;
      return outcome;
    })
    .join();
  const sessions =
    known === undefined
      ? replica.sessions
      : remember(replica.sessions, known.id, { number: known.number, index, outcomes }, maxSessionBytes);
  return { ...replica, contents, sessions };
}

function applyUpgrade({ code, calls }: Applier, replica: Replica, index: number, version: number): Replica {
  // A version whose migration had failed was never tried again: the nodes could not tell its corrected code from the faulty one.
  if (version <= (replica.failedUpgrade?.version ?? replica.version)) return replica;
  const result = runMigration(codeAt(code, version), replica.contents, replica.version);
  const next =
    'reason' in result
      ? { ...replica, failedUpgrade: { version, reason: result.reason } }
      : { ...replica, contents: result.contents, version, failedUpgrade: null };
  calls?.push({
    type: 'Migration',
    index,
    before: replica.contents,
    after: next.contents,
    version,
    from: replica.version,
  });
  return next;
}
