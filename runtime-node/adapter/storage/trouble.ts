/**
 * Recognizes the disk errors that do not mean damaged data: the disk is full or read-only, the user lacks permissions, or the
 * process has too many files open. Each has its own remedy, and none requires restoring the folder.
 */

import { StartRefused } from '../support/start-refused.js';

/** In the reason of a failed write, this separates the cause from the advice. */
export const STILL_DURABLE = '. What was acknowledged is durable';

interface Trouble {
  readonly codes: readonly string[];
  /** Matches LevelDB's message, because its errors have no code for this. */
  readonly words: RegExp;
  readonly what: string;
  readonly remedy: string;
}

const TROUBLES: readonly Trouble[] = [
  {
    codes: ['ENOSPC', 'EDQUOT'],
    words: /no space left on device|quota exceeded/i,
    what: 'its disk is full, or a quota is used up',
    remedy: 'Free some space on that disk, or make it larger',
  },
  {
    codes: ['EROFS'],
    words: /read-only file system/i,
    what: 'its file system is read-only',
    remedy:
      'Mount it writable. A system that found errors on a disk also makes it read-only: look into the system log',
  },
  {
    codes: ['EACCES', 'EPERM'],
    words: /permission denied|operation not permitted/i,
    what: 'this user may not read and write all of its files',
    remedy: 'Give the user of this process the rights to the folder and all files in it',
  },
  {
    codes: ['EMFILE', 'ENFILE'],
    words: /too many open files/i,
    what: 'too many files are open',
    remedy: 'Raise the limit of open files (`ulimit -n`, or LimitNOFILE of the service)',
  },
  {
    codes: ['EIO'],
    words: /input\/output error/i,
    what: 'its disk reports an input/output error',
    remedy: 'Look into the system log, and check the disk and its cables',
  },
];

function troubleOf(error: unknown): Trouble | undefined {
  const reason = reasonOf(error);
  const code = codeOf(error);
  return TROUBLES.find(
    ({ codes, words }) => (code !== undefined && codes.includes(code)) || words.test(reason),
  );
}

/** The start refusal for one of these disk errors; undefined for any other error. */
export function refusalFor(folder: string, error: unknown): StartRefused | undefined {
  const trouble = troubleOf(error);
  if (trouble === undefined) return undefined;
  return new StartRefused(
    `the data folder ${folder} cannot be used: ${trouble.what} (${reasonOf(error)}). ` +
      `The data in it are not damaged. ${trouble.remedy}, then start the node again.`,
  );
}

/** Why a write failed, with the remedy where there is a known one. */
export function explainFailure(error: unknown): string {
  const trouble = troubleOf(error);
  const reason = reasonOf(error);
  return trouble === undefined
    ? reason
    : `${reason}: ${trouble.what}${STILL_DURABLE}. ${trouble.remedy}, then start the node again`;
}

/** The message of an error, including its cause, which has LevelDB's own text. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}

/** The code of an error, or of its cause if it has one, such as `ENOENT` or `LEVEL_LOCKED`. */
export function codeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const cause = error.cause instanceof Error ? error.cause : error;
  return 'code' in cause && typeof cause.code === 'string' ? cause.code : undefined;
}

/**
 * A `catch` handler that returns `value` if the file is missing or unreadable. Other errors, such as too many open files, are not
 * damage.
 */
export function ifUnreadable<Value>(value: Value): (error: unknown) => Value {
  return (error) => {
    if (['ENOENT', 'EIO', 'EBADMSG'].includes(codeOf(error) ?? '')) return value;
    throw error;
  };
}
