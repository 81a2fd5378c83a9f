/**
 * Backups in a bucket of S3, or of a server with its interface: PutObject, GetObject, DeleteObject and ListObjectsV2. Parts are small
 * enough for single uploads. Requests go to the one endpoint: redirects are not followed.
 */

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import type { StoredFile } from '../../../core/backup/catalog.js';
import { BackupError } from '../../../core/backup/outcome.js';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  NoSuchKey,
  PutObjectCommand,
  S3Client,
  type ListObjectsV2CommandOutput,
} from '../../adapter/libraries/aws.js';
import type { BackupFiles } from './files.js';
import type { S3Location, S3Settings } from './options.js';
import { credentialsOf, regionOf } from './s3-credentials.js';
import { troubleOf, type S3Trouble } from './s3-trouble.js';

/** The pauses before retries, after a lost connection, a timeout or a retryable status. Each is drawn between half and all of its value. */
const RETRY_AFTER_MS = [100, 400, 1_600, 4_000, 8_000, 16_000, 20_000];
/**
 * The lower limit on attempts. It applies after a timeout, because that has already taken long, and for a store that has never
 * answered, because its address may be wrong.
 */
const FEW_ATTEMPTS = 4;

type Attempt<T> = (options: { readonly abortSignal: AbortSignal }) => Promise<T>;

/** @param timeoutMs for each attempt. @throws Error without a source of credentials. */
export function s3Files(
  { bucket, prefix }: S3Location,
  settings: S3Settings,
  timeoutMs: number,
): BackupFiles {
  const { endpoint, addressStyle = endpoint === undefined ? 'virtual' : 'path' } = settings;
  // Disables the AWS SDK's notice about Node versions. It concerns later versions of the SDK, and would put a line that is not
  // JSON into the log.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const region = regionOf(settings);
  let hasAnswered = false;
  const client = new S3Client({
    region: () => region,
    ...(endpoint !== undefined && { endpoint }),
    forcePathStyle: addressStyle === 'path',
    credentials: credentialsOf(settings),
    // The mode `auto` would ask the metadata service.
    defaultsMode: 'legacy',
    // We retry ourselves, because the library's retries do not cover reading the body.
    maxAttempts: 1,
    // Content-MD5 is the checksum that all stores know.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
  });
  // The AWS SDK adds the query parameter `x-id` with the operation's name. It is removed, because other S3-compatible stores need
  // not accept it.
  client.middlewareStack.add(
    (next) => (call) => {
      delete (call.request as { query: Record<string, unknown> }).query['x-id'];
      return next(call);
    },
    { step: 'build' },
  );

  async function send<T>(what: string, signal: AbortSignal, attempt: Attempt<T>): Promise<T> {
    for (let attempts = 1; ; attempts += 1) {
      let trouble: S3Trouble;
      try {
        const result = await within(timeoutMs, signal, attempt);
        hasAnswered = true;
        return result;
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof BackupError) throw error;
        const late = `it did not answer within ${timeoutMs / 1_000} s. Check the store, or raise --backup-timeout`;
        trouble = error === TIMED_OUT ? { text: late, mayPass: true } : troubleOf(error, await region);
        hasAnswered ||= trouble.isAnswer === true;
        if (attempts >= FEW_ATTEMPTS && (error === TIMED_OUT || !hasAnswered))
          trouble = { ...trouble, mayPass: false };
      }
      const pauseMs = trouble.mayPass ? RETRY_AFTER_MS[attempts - 1] : undefined;
      if (pauseMs === undefined) {
        const times = attempts === 1 ? '' : ` in ${attempts} attempts`;
        throw new BackupError('IoError', `the S3 store failed to ${what}${times}: ${trouble.text}`);
      }
      await sleep(pauseMs * (1 - Math.random() / 2), undefined, { signal });
    }
  }

  const objectOf = (name: string): { Bucket: string; Key: string } => ({
    Bucket: bucket,
    Key: prefix + name,
  });
  return {
    get: (name, signal) =>
      send(`read ${name}`, signal, async (options) => {
        const answer = await client.send(new GetObjectCommand(objectOf(name)), options).catch(unlessMissing);
        const bytes = await answer?.Body?.transformToByteArray();
        return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      }),
    async put(name, bytes, signal) {
      const input = {
        ...objectOf(name),
        Body: bytes,
        ContentMD5: createHash('md5').update(bytes).digest('base64'),
      };
      await send(`write ${name}`, signal, (options) => client.send(new PutObjectCommand(input), options));
    },
    async remove(name, signal) {
      await send(`delete ${name}`, signal, (options) =>
        client.send(new DeleteObjectCommand(objectOf(name)), options).catch(unlessMissing),
      );
    },
    async list(signal) {
      const files: StoredFile[] = [];
      for (let token: string | undefined; ;) {
        const input = { Bucket: bucket, Prefix: prefix, ContinuationToken: token };
        const page = await send('list its files', signal, (options) =>
          client.send(new ListObjectsV2Command(input), options),
        );
        files.push(...filesIn(page, prefix));
        if (page.IsTruncated !== true) return files;
        if ((page.NextContinuationToken || token) === token) throw noListing();
        token = page.NextContinuationToken;
      }
    },
  };
}

const TIMED_OUT = new Error('the attempt has timed out');

/** Enforces the timeout even where the library ignores the signal, as it does while it fetches credentials. */
async function within<T>(timeoutMs: number, outer: AbortSignal, attempt: Attempt<T>): Promise<T> {
  const inner = new AbortController();
  const cancel = (): void => inner.abort(outer.reason);
  const timer = setTimeout(() => inner.abort(TIMED_OUT), timeoutMs);
  outer.addEventListener('abort', cancel);
  try {
    return await new Promise<T>((answer, reject) => {
      inner.signal.addEventListener('abort', () => reject(inner.signal.reason as Error));
      attempt({ abortSignal: inner.signal }).then(answer, reject);
    });
  } finally {
    clearTimeout(timer);
    outer.removeEventListener('abort', cancel);
  }
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof NoSuchKey) return undefined;
  throw error;
}

/** @throws BackupError unless the page is a complete ListObjectsV2 answer, because an incomplete list would hide backups. */
function filesIn(
  { IsTruncated, Contents = [] }: ListObjectsV2CommandOutput,
  prefix: string,
): readonly StoredFile[] {
  if (IsTruncated === undefined) throw noListing();
  return Contents.flatMap(({ Key: key, Size: bytes, LastModified: modified }) => {
    if (key === undefined || bytes === undefined || modified === undefined) throw noListing();
    return key.startsWith(prefix)
      ? { name: key.slice(prefix.length), bytes, modifiedMs: modified.getTime() }
      : [];
  });
}

function noListing(): BackupError {
  return new BackupError(
    'IoError',
    'the S3 store answered with no valid list of objects. Check the endpoint',
  );
}
