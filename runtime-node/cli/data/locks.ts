/** `wavetank lock`, `extend-lock`, `unlock` and `get-lock`. */

import { Command } from 'commander';

import { isWavetankError } from '../../service/client/error.js';
import { wholeNumber } from '../shared/arguments.js';
import { valueText } from './key-value.js';
import { refuseArguments } from '../shared/refuse.js';
import {
  done,
  no,
  PROCESS_IO,
  runService,
  timeJson,
  timeText,
  withEphemeralOption,
  withServiceOptions,
  type CommandIo,
  type ServiceFlags,
} from '../shared/service.js';
import { nameText } from '../../adapter/support/terminal.js';

interface OwnerFlags extends ServiceFlags {
  readonly owner?: string;
}

interface LockFlags extends OwnerFlags {
  readonly wait?: number;
  readonly retry: number;
}

function lockCommandOf(name: string, description: string): Command {
  const command = new Command(name).description(description).argument('<resource>');
  return withEphemeralOption(withServiceOptions(command));
}

export function lockCommand(io: CommandIo = PROCESS_IO): Command {
  return lockCommandOf('lock', 'acquire a lock')
    .argument('<ms>', 'the lease in milliseconds', wholeNumber('<ms>', 1))
    .option('--owner <text>', 'the owner; default: 32 random hex characters, which are printed')
    .option('--wait <ms>', 'how long to wait for a lock that is held', wholeNumber('--wait', 0))
    .option('--retry <ms>', 'how long to pause between attempts', wholeNumber('--retry', 1), 250)
    .addHelpText(
      'after',
      `
The lock is held until its lease ends or it is released, not until the command ends. The shell releases its locks when it ends.

Exit codes: 0 taken, 1 somebody else holds it, 2 bad arguments, 3 unknown whether it was taken, 69 the cluster does not
answer.

Examples:
  wavetank lock jobs/nightly 60000 --owner me
  wavetank lock jobs/nightly 60000 --wait 5000 --json`,
    )
    .action((resource: string, ms: number, flags: LockFlags) =>
      runService(io, flags, async ({ locks }) => {
        const { owner, wait = 0, retry } = flags;
        const ephemeral = flags.ephemeral === true;
        const named = owner ?? io.held?.ownerOf({ resource, ephemeral });
        const lock = await locks.acquire(resource, {
          expiresMs: ms,
          waitMs: wait,
          retryMs: retry,
          ephemeral,
          timeoutMs: flags.timeout,
          signal: AbortSignal.timeout(wait + flags.timeout),
          ...(named === undefined ? {} : { owner: named }),
        });
        if (!lock.isAcquired) {
          const why = lock.reason === undefined ? 'held by somebody else' : `busy: ${lock.reason}`;
          return no(`${JSON.stringify(resource)} is ${why}`, 'busy');
        }
        const holder = String(lock.owner);
        io.held?.took({ resource, ephemeral, owner: holder });
        const text = `locked ${JSON.stringify(resource)} for ${ms} ms, owner ${nameText(holder)}, fencing token ${lock.fencingToken}`;
        return done(text, 'locked', { owner: holder, fencingToken: lock.fencingToken });
      }),
    );
}

export function extendLockCommand(io: CommandIo = PROCESS_IO): Command {
  return lockCommandOf('extend-lock', 'give a lock a new lease, from now')
    .argument('<ms>', 'the new lease; the lock lasts at least this long', wholeNumber('<ms>', 1))
    .option('--owner <text>', 'the owner of the lock')
    .addHelpText(
      'after',
      `
Exit codes: 0 extended, 1 nobody holds it or somebody else does, 2 bad arguments, 3 unknown whether it was extended, 69
the cluster does not answer.

Example:
  wavetank extend-lock jobs/nightly 60000 --owner me`,
    )
    .action((resource: string, ms: number, flags: OwnerFlags, self: Command) => {
      const owner = ownerOf(io, resource, flags, self);
      const ephemeral = flags.ephemeral === true;
      return runService(io, flags, async ({ locks }) => {
        const options = { ephemeral, timeoutMs: flags.timeout };
        const fencingToken = await locks.extend(resource, owner, ms, options).catch((error: unknown) => {
          const isLost = isWavetankError(error) && ['lockDoesNotExist', 'invalidOwner'].includes(error.code);
          if (isLost) io.held?.gave({ resource, ephemeral });
          throw error;
        });
        const text = `${JSON.stringify(resource)} is locked for at least ${ms} ms from now, fencing token ${fencingToken}`;
        return done(text, 'extended', { fencingToken });
      });
    });
}

export function unlockCommand(io: CommandIo = PROCESS_IO): Command {
  return lockCommandOf('unlock', 'release a lock')
    .option('--owner <text>', 'the owner of the lock')
    .addHelpText(
      'after',
      `
Exit codes: 0 released, 1 this owner does not hold it, 2 bad arguments, 3 unknown whether it was released, 69 the
cluster does not answer.

Example:
  wavetank unlock jobs/nightly --owner me`,
    )
    .action((resource: string, flags: OwnerFlags, self: Command) => {
      const owner = ownerOf(io, resource, flags, self);
      const ephemeral = flags.ephemeral === true;
      return runService(io, flags, async ({ locks }) => {
        const isReleased = await locks.release(resource, owner, { ephemeral, timeoutMs: flags.timeout });
        io.held?.gave({ resource, ephemeral });
        const name = JSON.stringify(resource);
        return isReleased
          ? done(`unlocked ${name}`, 'unlocked')
          : no(`${name} is not held by this owner`, 'notHeld');
      });
    });
}

export function getLockCommand(io: CommandIo = PROCESS_IO): Command {
  return lockCommandOf('get-lock', 'show who holds a lock')
    .addHelpText(
      'after',
      `
Exit codes: 0 it is held, 1 nobody holds it, 2 bad arguments, 69 the cluster does not answer.

Example:
  wavetank get-lock jobs/nightly`,
    )
    .action((resource: string, flags: ServiceFlags) =>
      runService(io, flags, async ({ locks }) => {
        const ephemeral = flags.ephemeral === true;
        const info = await locks.info(resource, { ephemeral, timeoutMs: flags.timeout });
        const name = JSON.stringify(resource);
        if (info === undefined) return no(`nobody holds ${name}`, 'lockDoesNotExist');
        const { fencingToken, expires } = info;
        const owner = valueText(info.owner);
        const text = `${name} is held by ${owner}, fencing token ${fencingToken}, until ${timeText(expires)} at least`;
        const ownerBase64 = Buffer.from(info.owner).toString('base64');
        return done(text, 'got', { owner, ownerBase64, fencingToken, expires: timeJson(expires) });
      }),
    );
}

function ownerOf(io: CommandIo, resource: string, flags: OwnerFlags, command: Command): string {
  const ephemeral = flags.ephemeral === true;
  const owner = flags.owner ?? io.held?.ownerOf({ resource, ephemeral });
  if (owner !== undefined) return owner;
  return refuseArguments(
    command,
    '--owner is needed: who holds the lock, as `lock` printed it, for example --owner me',
  );
}
