/** Turns the fields `answers` and `stubs` of recorded requests into headers. `programs/loader/mocks.ts` follows them in the service. */

import { createHash } from 'node:crypto';
import { ANSWERS_HEADER, STUBS_HEADER } from '../programs/outside/mock-headers.js';
import type { OutsideLine, RecordedRequest, RequestFile } from './format.js';

export function keyOfAnswers(answers: readonly OutsideLine[]): string {
  return createHash('sha256').update(JSON.stringify(answers)).digest('hex').slice(0, 12);
}

export function requestsIn(file: RequestFile | undefined): readonly RecordedRequest[] {
  return file?.sequences.flatMap(({ requests }) => requests) ?? [];
}

/** The names of the stubs, the most used first. */
export function stubsOf(requests: readonly Pick<RecordedRequest, 'stubs'>[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const name of requests.flatMap(({ stubs = {} }) => Object.keys(stubs)))
    counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a).map(([name]) => name);
}

/** @param taken the stubs that programs replay. @throws TypeError if the file lacks one. */
export function withMockHeaders(file: RequestFile, taken: readonly string[]): RequestFile {
  const known = stubsOf(requestsIn(file));
  const stray = taken.find((name) => !known.includes(name));
  if (stray !== undefined)
    throw new TypeError(
      `recordedStubs has "${stray}", but the recorded requests have ${known.join(', ') || 'no stub'}. Correct it, or run \`wavetank init --record\``,
    );
  function convert({ answers, stubs = {}, ...request }: RecordedRequest): RecordedRequest {
    const results = Object.entries(stubs).filter(([name]) => taken.includes(name));
    const headers = {
      ...request.headers,
      ...(answers && { [ANSWERS_HEADER]: keyOfAnswers(answers) }),
      ...(results.length > 0 && { [STUBS_HEADER]: headerOf(Object.fromEntries(results)) }),
    };
    return { ...request, headers };
  }
  return {
    ...file,
    sequences: file.sequences.map(({ name, requests }) => ({ name, requests: requests.map(convert) })),
  };
}

/** JSON in ASCII, without the two braces that begin a link. */
export function headerOf(value: object): string {
  return JSON.stringify(value).replace(
    /[^ -~]|(?<=\{)\{/g,
    (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
