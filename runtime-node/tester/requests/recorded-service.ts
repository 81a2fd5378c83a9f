/** `recordedService`: an outside service that answers as the mocks of the tests did. */

import { fileURLToPath } from 'node:url';
import { withoutIds } from '../comparison/routes.js';
import { httpService, type HttpServiceOptions } from '../programs/outside/http-service.js';
import { OWN_ANSWERS_FILE } from '../programs/outside/mock-headers.js';
import { checkOptions } from '../programs/outside/stand-in.js';
import { isRecordOf } from '../programs/option-rules.js';
import type { Program } from '../programs/program.js';
import type { OutsideLine } from './format.js';
import { keyOfAnswers, requestsIn } from './mocks.js';
import { readRequestFile } from './read.js';
import { BadFile, listed, shown } from './text.js';

/**
 * An `httpService` with the answers that a request file has for this host. `options.answers` answers the other routes, and
 * replaces the recorded answer of the same route. A call without an answer gets 503, and its trial does not count.
 *
 * @throws TypeError with the cause, if the file is bad or has no answer of this host.
 */
export function recordedService(
  file: string | URL,
  host: string,
  options: Partial<HttpServiceOptions> = {},
): Program {
  checkOptions('recordedService', options, { answers: [isRecordOf(() => true), 'answers by route'] });
  const path = typeof file === 'string' ? file : fileURLToPath(file);
  const recording = readRequestFile(path);
  const { outside = [] } = recording;
  const own = outside.filter((line) => line.outside === host);
  if (own.length === 0)
    throw new BadFile(
      path,
      undefined,
      `it has answers of ${listed(outside.map((line) => line.outside)) || 'no host'}, but none of ${shown(host)}. Remove that host, or give it an httpService`,
    );
  // If two lines have the same route, the first one answers.
  const answers = own
    .filter(({ route }, place) => own.findIndex((other) => other.route === route) === place)
    .map(({ outside: _, port: __, route, ...answer }) => [route, answer] as const);
  const isKept = (line: OutsideLine): boolean =>
    line.outside === host &&
    ![line.route, withoutIds(line.route)].some((route) => route in (options.answers ?? {}));
  const byRequest = requestsIn(recording).flatMap(({ answers: lines }) =>
    lines === undefined ? [] : [[keyOfAnswers(lines), lines.filter(isKept)] as const],
  );
  const service = httpService({
    ports: [...new Set([80, 443, ...own.flatMap(({ port }) => port ?? [])])],
    ...options,
    answers: { ...Object.fromEntries(answers), ...options.answers },
  });
  return service.with({ files: { [OWN_ANSWERS_FILE]: JSON.stringify(Object.fromEntries(byRequest)) } });
}
