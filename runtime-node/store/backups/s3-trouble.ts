/** Explains a failed request to S3 for the operator, and decides whether a retry may succeed. */

import { S3ServiceException } from '../../adapter/libraries/aws.js';
import { codeOf, reasonOf } from '../../adapter/storage/trouble.js';

export interface S3Trouble {
  readonly text: string;
  readonly mayPass: boolean;
  readonly isAnswer?: true;
}

/** The fields that the library adds to an error if there was a response. */
interface Answered {
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
  readonly Region?: string;
}

const MAX_MESSAGE_LENGTH = 300;
const PASSING = [
  'RequestTimeout',
  'InternalError',
  'SlowDown',
  'BadDigest',
  'ExpiredToken',
  'OperationAborted',
];

export function troubleOf(error: unknown, ownRegion: string): S3Trouble {
  const { $metadata, $response, Region } = error as Answered;
  const status = $metadata?.httpStatusCode;
  if (status === undefined) {
    const text = `the connection failed (${codeOf(error) ?? reasonOf(error)}). Check the endpoint and the network`;
    return { text, mayPass: true };
  }
  const isOfStore = error instanceof S3ServiceException && !error.name.startsWith('Unknown');
  const code = isOfStore ? error.name.replaceAll(/[^\w.]/g, '') : '';
  const said = isOfStore && error.message !== 'UnknownError' ? error.message : '';
  const region = $response?.headers?.['x-amz-bucket-region'] ?? Region ?? ownRegion;
  const remedy =
    region === ownRegion
      ? remedyFor(status, code)
      : `The bucket is in the region ${JSON.stringify(region)}, not ${ownRegion}: set --backup-s3-region`;
  const quoted = said === '' ? '' : ` (${JSON.stringify(said.slice(0, MAX_MESSAGE_LENGTH))})`;
  return {
    text: `it answered ${`${status} ${code}`.trim()}${quoted}. ${remedy}`,
    isAnswer: true,
    mayPass: status >= 500 || [200, 408, 429].includes(status) || PASSING.includes(code),
  };
}

function remedyFor(status: number, code: string): string {
  if (code === 'NoSuchBucket') return 'Create the bucket, or correct its name';
  if (code === 'RequestTimeTooSkewed') return "Correct this computer's clock";
  if (code === 'InvalidObjectState') return 'The object is archived: restore it in the store first';
  if (code === 'AccessDenied')
    return 'Check the credentials, and allow them to list, read, write and delete objects';
  if (status === 401 || status === 403 || code.includes('Token'))
    return 'Check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or the profile or role';
  return status >= 500 || status === 429 ? 'Try again later' : 'Check the endpoint and the region';
}
