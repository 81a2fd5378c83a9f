/**
 * `begin`, `commit` and `rollback` in the shell: what is between them is one transaction. One that was aborted meanwhile stays until
 * either is typed, and refuses what comes until then: it was not meant for outside of it.
 */

import { Command } from 'commander';

import type { WavetankClient } from '../../client/client.js';
import type { Session } from '../../client/session.js';
import { wholeNumber } from '../shared/arguments.js';
import {
  done,
  no,
  runService,
  type CommandIo,
  type ServiceFlags,
  type CommandResult,
} from '../shared/service.js';

export interface ShellTransactions {
  /** The client, or the same in the transaction that is open. */
  client(): WavetankClient;
  readonly commands: readonly ((io: CommandIo) => Command)[];
  /** Rolls back what is open. @returns whether there was anything. */
  end(): Promise<boolean>;
}

interface BeginFlags {
  readonly optimistic?: boolean;
  readonly lifetime: number;
}

/** People type more slowly than programs. */
const LIFETIME_MS = 300_000;
/** The CommandIo has the client, so these flags are not used. */
const NO_FLAGS: ServiceFlags = { endpoints: [], timeout: 0 };

export function createShellTransactions(client: WavetankClient): ShellTransactions {
  /** The one that was begun and not ended yet. */
  let session: Session | undefined;

  const none = (): CommandResult => no('no transaction is open: `begin` begins one', 'notFound');

  function beginCommand(io: CommandIo): Command {
    return new Command('begin')
      .description(
        'begin a transaction: get, set, del, exists, extend, get-by-bucket and range are part of it',
      )
      .option('--optimistic', 'lock nothing; be aborted at the end where others were faster')
      .option('--lifetime <ms>', 'how long it may take', wholeNumber('--lifetime', 1), LIFETIME_MS)
      .action(({ optimistic, lifetime }: BeginFlags) =>
        runService(io, NO_FLAGS, async () => {
          if (session?.state === 'aborted')
            return no('the transaction was aborted: `rollback` ends it', 'alreadyExists');
          if (session !== undefined)
            return no('a transaction is open: `commit` it, or `rollback`', 'alreadyExists');
          const locking = optimistic === true ? 'optimistic' : 'pessimistic';
          session = await client.begin({ locking, lifetimeMs: lifetime });
          return done(`began a transaction, ${locking}`, 'set');
        }),
      );
  }

  function commitCommand(io: CommandIo): Command {
    return new Command('commit').description('commit the transaction').action(() =>
      runService(io, NO_FLAGS, async () => {
        const ending = session;
        if (ending === undefined) return none();
        session = undefined;
        await ending.commit();
        return done('committed', 'committed');
      }),
    );
  }

  function rollbackCommand(io: CommandIo): Command {
    return new Command('rollback').description('leave nothing of the transaction behind').action(() =>
      runService(io, NO_FLAGS, async () => {
        const ending = session;
        if (ending === undefined) return none();
        session = undefined;
        await ending.rollback();
        return done('rolled back', 'rolledBack');
      }),
    );
  }

  return {
    client() {
      return session === undefined ? client : { ...client, keys: { ...client.keys, ...session } };
    },
    commands: [beginCommand, commitCommand, rollbackCommand],
    async end() {
      if (session === undefined) return false;
      await session.rollback();
      return true;
    },
  };
}
