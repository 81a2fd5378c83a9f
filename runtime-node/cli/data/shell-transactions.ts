/**
 * `begin`, `commit` and `rollback` in the shell: the commands between them form one transaction. An aborted transaction stays
 * open until `commit` or `rollback`, and refuses further commands, which were not meant to run outside it.
 */

import { Command } from 'commander';

import type { WavetankClient } from '../../store/client/client.js';
import type { Session } from '../../store/client/session.js';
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
  /** The client, bound to the open transaction if there is one. */
  client(): WavetankClient;
  readonly commands: readonly ((io: CommandIo) => Command)[];
  /** Rolls back the open transaction. @returns whether there was one. */
  end(): Promise<boolean>;
}

interface BeginFlags {
  readonly optimistic?: boolean;
  readonly lifetime: number;
}

/** The lifetime of a session is long, because a person types its commands. */
const LIFETIME_MS = 300_000;
/** Placeholder flags. They are not used, because the shell's `CommandIo` supplies the client. */
const NO_FLAGS: ServiceFlags = { endpoints: [], timeout: 0 };

export function createShellTransactions(client: WavetankClient): ShellTransactions {
  /** The open session. */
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
