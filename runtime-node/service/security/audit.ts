/** The audit log: who changed the cluster, from where, and who was refused. Each entry goes to the node's log, and to a file if there is one. */

import { appendFileSync } from 'node:fs';

import { StartRefused } from '../../adapter/support/start-refused.js';
import type { Log, LogFields } from '../../adapter/support/log.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import type { Action } from './permissions.js';

export interface Actor {
  /** Null where nobody was authenticated. */
  readonly user: string | null;
  /** `token ID`, `certificate SERIAL` or `none`. */
  readonly credential: string;
  /** The IP address. */
  readonly from: string;
  /** The route or method. */
  readonly operation: string;
}

export interface Audit {
  /** Called before a change runs, so that a crash cannot hide it. @returns a function that records the outcome. */
  requested(
    actor: Actor,
    permission: Action,
    request: unknown,
  ): (status: number | string, answer: unknown) => void;
  /** Repeated refusals are counted, so that nobody can fill the disk with them. */
  refused(actor: Actor, reason: string): void;
  /** Records a change that did not come from a request, such as an edit of a file. */
  record(type: string, fields: LogFields, message: string): void;
  /** The number of entries that could not be written to the file. */
  failures(): number;
}

const REFUSAL_INTERVAL_MS = 1_000;
const FAILURE_INTERVAL_MS = 60_000;
const MAX_TEXT_LENGTH = 2_000;

/** The file is opened for each entry, so it may be moved away to rotate it. @throws StartRefused if it cannot be written. */
export function openAudit(file: string | undefined, node: number, log: Log): Audit {
  const append = (text: string): string | undefined => {
    try {
      if (file !== undefined) appendFileSync(file, text, { mode: 0o600 });
      return undefined;
    } catch (error) {
      return `cannot write to ${file} (--audit-log): ${(error as Error).message}`;
    }
  };
  const problem = append('');
  if (problem !== undefined)
    throw new StartRefused(
      `${problem}. Its folder must exist, and this user must be allowed to write there.`,
    );
  const refusals = saySeldom(REFUSAL_INTERVAL_MS);
  const complaints = saySeldom(FAILURE_INTERVAL_MS);
  let failures = 0;
  let requests = 0;

  function record(type: string, fields: LogFields, message: string): void {
    log.info({ event: 'audit', type, ...fields }, `audit: ${message}`);
    const failure = append(`${JSON.stringify({ time: new Date().toISOString(), node, type, ...fields })}\n`);
    if (failure === undefined) return;
    // Report the failure, but do not fail the audited request. A full disk must not prevent the repair of a cluster.
    failures += 1;
    complaints.about('write', () =>
      log.error({ event: 'audit-failed' }, `${failure}. The entries are only in this log`),
    );
  }

  return {
    record,
    failures: () => failures,
    requested(actor, permission, request) {
      const fields = { id: (requests += 1), ...actor, permission };
      record(
        'requested',
        { ...fields, request: summaryOf(request) },
        `${nameOf(actor)} asks for ${actor.operation}`,
      );
      return (status, answer) =>
        record(
          'answered',
          { ...fields, status, answer: summaryOf(answer) },
          `${actor.operation} of ${nameOf(actor)} ended with ${status}`,
        );
    },
    refused(actor, reason) {
      refusals.about(`${actor.user} ${actor.credential} ${actor.from} ${actor.operation}`, (repeats) =>
        record(
          'refused',
          { ...actor, reason, repeats },
          `refused ${actor.operation} of ${nameOf(actor)}: ${reason}`,
        ),
      );
    },
  };
}

function nameOf({ user, from }: Actor): string {
  return `${user ?? 'somebody'} at ${from}`;
}

/** Shortens the value, and removes passwords from URLs. */
function summaryOf(value: unknown): string {
  const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
  // Remove whitespace first, so that a padded body cannot push its content past the truncation.
  const compact = typeof value === 'string' ? compactJson(text) : text;
  const shown = compact.slice(0, MAX_TEXT_LENGTH).replace(/(?<=:\/\/)[^/@"\s]+@/g, '***@');
  return compact.length > MAX_TEXT_LENGTH ? `${shown}…` : shown;
}

function compactJson(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text));
  } catch {
    return text;
  }
}
