/** Joins the commands of one client into batches. Each batch under way has a session, which the next batch uses again. */

import { randomUUID } from 'node:crypto';
import { MAX_BATCH, MAX_REQUEST_BYTES } from '../../../core/replicated/limits.js';
import type { Outcome } from '../../../core/replicated/protocol.js';
import type { CallOptions } from '../client/call-options.js';
import { Gathering } from '../client/gathering.js';

/** Sends the encoded commands until they have their outcomes. */
export type SendBatch = (
  commands: readonly string[],
  session: { readonly id: string; readonly number: number },
  options: CallOptions,
) => Promise<readonly Outcome[]>;

interface Batch {
  readonly options: CallOptions;
  readonly commands: string[];
  readonly outcomes: Promise<readonly Outcome[]>;
  bytes: number;
}

/** A batch then leaves room for its session. */
export const MAX_COMMAND_BYTES: number = MAX_REQUEST_BYTES - 1_024;
const MAX_IDLE_SESSIONS = 1_024;

/** Commands that wait together share a batch, if they have the same options. */
export function createBatches(send: SendBatch): (command: string, options: CallOptions) => Promise<Outcome> {
  const idle: { readonly id: string; number: number }[] = [];
  const gathering = new Gathering();
  let open: Batch | undefined;

  async function sendSoon(commands: readonly string[], options: CallOptions): Promise<readonly Outcome[]> {
    await new Promise<void>((leave) => gathering.whenDue(leave));
    if (open?.commands === commands) open = undefined;
    const session = idle.pop() ?? { id: randomUUID(), number: 0 };
    session.number += 1;
    gathering.begin();
    try {
      return await send(commands, session, options);
    } finally {
      gathering.end();
      if (idle.length < MAX_IDLE_SESSIONS) idle.push(session);
    }
  }

  return async (command, options) => {
    const fits = (batch: Batch): boolean =>
      batch.options.signal === options.signal &&
      batch.options.timeoutMs === options.timeoutMs &&
      batch.commands.length < MAX_BATCH &&
      batch.bytes + command.length <= MAX_COMMAND_BYTES;
    if (open === undefined || !fits(open)) {
      const commands: string[] = [];
      open = { options, commands, bytes: 0, outcomes: sendSoon(commands, options) };
    }
    open.bytes += command.length;
    const place = open.commands.push(command) - 1;
    return (await open.outcomes)[place] as Outcome;
  };
}
