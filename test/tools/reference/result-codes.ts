/** The page of result codes. The numbers and names come from the source; a code without a text is a compile error. */

import type { BackupOutcome } from '../../../core/backup/outcome.js';
import type { AdminOutcome, AdminRefusal } from '../../../core/messages/admin.js';
import { COMMIT_REFUSALS, type CommitRefusal } from '../../../core/machine/commit-refusal.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { ExitCode } from '../../../runtime-node/cli/shared/exit-codes.js';
import type { WavetankErrorCode } from '../../../runtime-node/service/client/error.js';
import type { refusedAnswer } from '../../../runtime-node/store/protocol/retention-answers.js';
import { BACKUP_STATUSES } from '../../../runtime-node/store/rest/backups.js';
import { ERROR_NAMES } from '../../../runtime-node/adapter/support/problem.js';
import { code, page, table } from './markdown.js';

const FAILURES = {
  errored:
    'The node could not finish the request. A commit may have taken effect, and so may a request whose reason ends with `; whether it took effect is not known`.',
  invalidInput: 'The request is not valid. Nothing was done.',
  mustRetry:
    'Send the request again. A write may have taken effect, so keep its operation id. The writes of a batch have none: read their keys first.',
};

/** The texts of a service's codes, without those that have the name and the number of a common failure. */
type OwnTexts<Codes extends Pick<typeof KeyValueCode, keyof typeof FAILURES>> = Record<
  Exclude<keyof Codes, keyof typeof FAILURES>,
  string
>;

const KEYS: OwnTexts<typeof KeyValueCode> = {
  set: 'The key was written.',
  notSet: 'A condition of the write was not met.',
  extended: 'The key has its new time to live.',
  got: 'The read succeeded.',
  deleted: 'The key was deleted.',
  exists: 'The key exists.',
  doesNotExist: 'The key does not exist, or has expired.',
};

const LOCKS: OwnTexts<typeof LockCode> = {
  locked: 'The owner has the lock.',
  busy: 'Another owner has the lock.',
  extended: 'The lock has its new lease.',
  unlocked: 'The lock was released.',
  got: 'The answer has the owner of the lock.',
  lockDoesNotExist: 'Nobody has the lock.',
  invalidOwner: 'The lock belongs to another owner.',
  aborted: 'The cluster gave the operation up.',
};

const SEQUENCES: Record<keyof typeof SequenceCode, string> = {
  success: 'The operation succeeded.',
  notFound: 'There is no sequence of this name.',
  alreadyExists: 'A sequence of this name exists.',
  maxValueExceeded: 'Fewer values are left than were requested.',
  aborted: LOCKS.aborted,
  invalidInput: FAILURES.invalidInput,
  mustRetry: FAILURES.mustRetry,
  error: FAILURES.errored,
};

const HOLDS: OwnTexts<typeof HoldCode> = {
  set: 'The hold was acquired or renewed.',
  got: 'The answer has the earliest time that is held.',
  released: 'The hold was released.',
  doesNotExist: 'The hold never existed, was released, or has expired.',
  limitReached: 'No more holds are allowed, in all or for this holder.',
};

const TRANSACTIONS: OwnTexts<typeof SessionCode> = {
  set: 'The transaction was started.',
  operated: 'The operation was executed. Routes for keys answer with its own code instead.',
  locked: 'The transaction has the lock.',
  unlocked: 'The lock was released.',
  committed: 'The transaction is committed.',
  rolledBack: 'The transaction was rolled back.',
  aborted: 'The transaction is not committed and has no effect. Run it again.',
  alreadyLocked: 'Another transaction has the lock.',
  prefixLockUnsupported: 'A key space that is placed by ranges takes range locks, not prefix locks.',
  admissionRefused: 'Too many transactions are under way. Nothing was started.',
  mutationLimitReached:
    'The operation would write or lock too many keys. It wrote nothing, and the transaction stays open.',
};

const SCRIPTS: Record<Exclude<keyof typeof ScriptCode, keyof typeof KeyValueCode>, string> = {
  aborted: TRANSACTIONS.aborted,
  admissionRefused: TRANSACTIONS.admissionRefused,
};

const KAHUNA_ONLY = 'Only Kahuna gives it.';
const COMMITS: Record<CommitRefusal, string> = {
  none: 'The commit was not refused.',
  conflict: 'Something that the transaction read has changed, or it was the victim of a deadlock.',
  stagedBaseMoved: 'A key that it read and wrote has changed.',
  decisionDeadline: 'Recovery aborted it after `intentGraceMs`.',
  prepareExhausted: 'Another transaction kept its lock or write intent on a written key.',
  lostLock: 'A partition where it had a lock has a new leader, or the locked keys have moved.',
  lostStagedIntent: 'It yielded a key to another writer.',
  stagedChainBreak: KAHUNA_ONLY,
  presumedAbort: 'It timed out, or only the record of its abort is left.',
  explicitRollback: 'It was rolled back.',
  invalidWorkingSet: 'It is too large, or it is durable and wrote an ephemeral key.',
  faulted: 'A partition did not answer, or its disk is full. With code 99 the result is unknown.',
  settlementLag: KAHUNA_ONLY,
  unresolved: 'It is not decided yet. Repeat the commit.',
  admissionCapacity: 'A partition has reached `maxUnsettledTransactions`. Run it again after a pause.',
  unknownTransaction: 'Neither the transaction nor a record of it was found.',
  commitTimestampOutsideWindow: KAHUNA_ONLY,
  rangeQuiesced: 'A split or a merge is moving its keys. Run it again after a pause.',
};

const OUTCOMES: Record<AdminOutcome, string> = {
  Done: 'The request was executed (HTTP 200).',
  Unchanged: 'The cluster was already as requested (200).',
  Refused: 'The request was not executed, and `refusal` says why (409; 400 for `InvalidInput`).',
  Unavailable: 'A node does not answer, and nothing was done (503).',
  Unknown: 'The request may have been executed. It is safe to repeat it (504).',
};

const REFUSALS: Record<AdminRefusal | Parameters<typeof refusedAnswer>[0], string> = {
  InvalidInput: 'The request is not valid.',
  FixedMembership: 'The members of this cluster cannot be changed.',
  UnknownNode: 'The node is no member.',
  AlreadyMember: 'The node is a member already.',
  AddressTaken: 'Another member has this address.',
  LastVoter: 'No voter would be left.',
  WouldLoseQuorum: 'The voters that answer would be no majority afterwards.',
  ChangeInProgress: 'An earlier change is not finished. Retry later.',
  NotCaughtUp: 'The node lags behind. Retry later.',
  NotAVoter: 'The node is no voter.',
  UnknownGroup: 'The partition does not exist.',
  NotUpgraded: 'The upgrade of the cluster is not complete.',
  Draining: 'The node first hands over its replicas. Retry later.',
  DrainInProgress: 'Another node is handing over its replicas. Retry later.',
  CouldFoundAgain:
    'The `--peers` of a member would name no majority of the larger cluster. Restart it with `--join`.',
  Held: 'A snapshot hold protects the history of the key.',
  Unauthorized: 'The node answered HTTP 401. Only commands and the client give this name.',
  Forbidden: 'The node answered HTTP 403. Only commands and the client give this name.',
  LimitReached: 'No more retention policies are allowed.',
};

const BACKUPS: Record<BackupOutcome, string> = {
  NotConfigured: 'The node has no backup store. For a restore: it has no `--restore-root` (403).',
  InsecureRoot: 'The backup folder is a symbolic link, or others may write to it.',
  PartitionCaptureFailed: 'The data of a partition could not be read. Another node may succeed.',
  CutUnverified: 'No consistent time for all partitions was found. Another node may succeed.',
  ParentMissing: 'The backup, or one on which it builds, does not exist.',
  TargetConflict: 'The target folder is in use, or outside the restore root.',
  Cancelled: 'The work was cancelled.',
  IoError: 'Reading or writing failed.',
  NeedsFull: 'An incremental backup is not possible. Take a full one.',
  CorruptChain: 'The backups of the chain do not fit together.',
  SeveralClusters:
    'Only from `wavetank restore`: the store has backups of several clusters. Give the id of one.',
  CorruptArtifact: 'A file of the backup is damaged.',
  TargetOutsideCoverage: 'The backups do not cover the requested time.',
  NeedsLockWait: 'The longest lease of the old cluster is unknown, or above an hour. Give `lockWaitMs`.',
  NeedsSkip: 'A sequence has too few values for the default skip. Give `skip`.',
  ExactCheckpointUnavailable: 'The state at the requested time is not completely known.',
  UnsupportedFormat: 'This version cannot read the backup.',
};

const HTTP: Record<(typeof ERROR_NAMES)[keyof typeof ERROR_NAMES], string> = {
  BadRequest: 'The body or a parameter cannot be read.',
  Unauthorized: 'The token, the certificate or the admin key is missing or wrong.',
  Forbidden: 'The user lacks a permission.',
  NotFound: 'The route, the entity or the revision does not exist.',
  MethodNotAllowed: 'The route takes another method.',
  RequestTimeout: 'The body arrived too slowly.',
  Conflict: 'A workflow run was started with another input, or the `mark` of a message is too old.',
  Gone: 'The requested revision of an entity is no longer kept, or the node could not execute the request. A retry does not help.',
  BodyTooLarge: 'The body exceeds a limit, which the message names.',
  UnsupportedMediaType: 'The header `content-type: application/json` is missing.',
  Misdirected: 'The role of this node takes no requests. Ask a node of another role.',
  HandlerFailed: 'The handler of an entity or a machine threw. Nothing was changed.',
  TooManyRequests: 'Too many requests are under way. Retry later.',
  InternalError: 'An unexpected error. The log of the node has the details.',
  NotReady: 'The node cannot answer now. Retry later, or ask another node.',
};

const CLIENT: Record<WavetankErrorCode, string> = {
  invalidInput: FAILURES.invalidInput,
  unauthenticated: 'The token or certificate is missing, unknown, expired or revoked.',
  permissionDenied: HTTP.Forbidden,
  unavailable: 'No node answered in time.',
  mustRetry: 'The nodes asked for a retry until the timeout.',
  errored: FAILURES.errored,
  aborted: TRANSACTIONS.aborted,
  alreadyLocked: TRANSACTIONS.alreadyLocked,
  admissionRefused: TRANSACTIONS.admissionRefused,
  limitReached: 'There are too many keys or locks in a transaction, or too many holds or watches.',
  cancelled: "The caller's `AbortSignal` ended the call.",
  closed: 'The client was closed.',
  lockDoesNotExist: LOCKS.lockDoesNotExist,
  invalidOwner: LOCKS.invalidOwner,
  alreadyExists: SEQUENCES.alreadyExists,
  notFound: SEQUENCES.notFound,
  maxValueExceeded: SEQUENCES.maxValueExceeded,
  handlerFailed: 'The handler of an entity failed. The state has not changed.',
  lagged: 'A watch that does not resume fell behind, and may miss changes.',
  historyUnavailable: 'The changes that a watch missed are no longer kept.',
  unexpected: 'A node gave an answer that this client does not know.',
};

const EXITS: Record<keyof typeof ExitCode, string> = {
  ok: 'The command succeeded.',
  no: 'The answer is no: a key is missing, a condition or a check failed, or a node refused to start.',
  badArguments: 'The arguments are not valid.',
  unknownOutcome: 'A write may or may not have taken effect.',
  unreachable: 'The cluster does not answer.',
  fatal: 'A node stopped after a disk failure or a failed assertion.',
  interrupted: 'A signal ended the command.',
};

export function resultCodesPage(): Promise<string> {
  const statuses = Object.fromEntries(
    Object.entries(ERROR_NAMES).map(([status, name]) => [name, Number(status)]),
  );
  return Promise.resolve(
    page('Result codes', [
      'Answers have their result code in `type` (REST) or `Type` (gRPC). Each service has its own numbers. In REST, `reason` explains a refusal.',
      ...numbered(
        'Common failures',
        KeyValueCode,
        FAILURES,
        'All services except sequences share these codes.',
      ),
      ...numbered('Keys', KeyValueCode, KEYS),
      ...numbered('Locks', LockCode, LOCKS),
      ...numbered('Sequences', SequenceCode, SEQUENCES),
      ...numbered('Snapshot holds', HoldCode, HOLDS),
      ...numbered('Transactions', SessionCode, TRANSACTIONS),
      ...numbered(
        'Scripts',
        ScriptCode,
        SCRIPTS,
        'A script answers with the codes of keys, or with one of these.',
      ),
      ...numbered(
        'Refused commits',
        Object.fromEntries(COMMIT_REFUSALS.map((name, number) => [name, number])),
        COMMITS,
        'The field `refusal` says why a commit was refused. The TypeScript client has the name in `error.refusal`.',
      ),
      ...numbered(
        'HTTP errors',
        statuses,
        HTTP,
        'The body has the name in `error`, and the cause in `message`.',
      ),
      ...named(
        'Administrative outcomes',
        OUTCOMES,
        'Routes for members, upgrades and retention answer with `outcome`.',
      ),
      ...named(
        'Administrative refusals',
        REFUSALS,
        'The field `refusal` of a refused request has one of these.',
      ),
      ...numbered(
        'Backups',
        BACKUP_STATUSES,
        BACKUPS,
        'The code is the HTTP status. The name is in `outcome`, and in the gRPC trailer `kahuna-backup-outcome`.',
      ),
      ...named(
        'Errors of the TypeScript client',
        CLIENT,
        'A `WavetankError` has one of these in `code`. `isOutcomeUnknown` says whether a write may have taken effect.',
      ),
      ...numbered('Exit codes', ExitCode, EXITS, 'The help of a command says where it differs.'),
    ]),
  );
}

function numbered(
  title: string,
  numbers: Readonly<Record<string, number>>,
  texts: Readonly<Record<string, string>>,
  note: string = '',
): readonly string[] {
  const rows = Object.entries(texts).map(([name, text]) => [`${numbers[name]}`, code(name), text]);
  return [
    `## ${title}`,
    note,
    table(
      ['Code', 'Name', 'Meaning'],
      rows.sort(([a], [b]) => Number(a) - Number(b)),
    ),
  ];
}

function named(title: string, texts: Readonly<Record<string, string>>, note: string): readonly string[] {
  return [
    `## ${title}`,
    note,
    table(
      ['Name', 'Meaning'],
      Object.entries(texts).map(([name, text]) => [code(name), text]),
    ),
  ];
}
