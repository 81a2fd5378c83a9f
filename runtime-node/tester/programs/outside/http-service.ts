/** `httpService`: the stand-in for an outside HTTP API. */

import type { ServiceRequest } from '../../../../sim/tester/processes/outside-services.js';
import { functionText } from '../loader/stubs.js';
import { isRecordOf } from '../option-rules.js';
import type { Program } from '../program.js';
import { ANSWERS_FILE, problemWithAnswer, type ServiceAnswer } from './answers.js';
import { covers, parseRoute, type Route } from './routes.js';
import { checkOptions, standIn, type OutsideServiceOptions } from './stand-in.js';

/** The argument of `httpService`. */
export interface HttpServiceOptions extends OutsideServiceOptions {
  /**
   * The answers by route, such as `POST /charges`, `GET /charges/:id`, `/files/*` or `*`. The first matching route answers. The
   * text of a function is evaluated on the service's host, so it cannot use variables of the test. Its `state` lasts for one run,
   * and is empty at first.
   */
  readonly answers: Readonly<
    Record<
      string,
      | ServiceAnswer
      // Declared as a method, so that the user can narrow the types of its parameters.
      | {
          answer(
            request: ServiceRequest,
            state: Record<string, unknown>,
          ): ServiceAnswer | Promise<ServiceAnswer>;
        }['answer']
    >
  >;
}

const givenAnswers = new WeakMap<object, HttpServiceOptions['answers']>();

/** Undefined for a program that is no `httpService`. */
export function answersOfService({ bundle }: Program): HttpServiceOptions['answers'] | undefined {
  return givenAnswers.get(bundle);
}

/**
 * An HTTP server with given answers, as a host for `processes`. It listens on the ports 80 and 443, with or without TLS.
 * A check's `serviceRequests` has each request that it carries out. A request without a route fails the run.
 *
 * @throws TypeError that says what is wrong with an option.
 */
export function httpService(options: HttpServiceOptions): Program {
  const wanted = "answers by route, such as { 'POST /charges': { body: { id: 1 } } }";
  checkOptions('httpService', options, { answers: [isRecordOf(() => true), wanted] });
  const answers = Object.entries((options as Partial<HttpServiceOptions>).answers ?? {});
  if (answers.length === 0) throw new TypeError(`httpService: give it ${wanted}`);
  const keys = answers.map(([route]) => route);
  const entries = answers.map(([route, answer], place) => {
    const text = functionText(answer);
    const problem =
      problemWithRoute(route, keys.slice(0, place)) ??
      (text === undefined ? problemWithAnswer(answer) : undefined);
    if (problem !== undefined)
      throw new TypeError(`httpService: answers[${JSON.stringify(route)}]: ${problem}`);
    // The routes are pairs, because `__proto__` would not be a key in an object literal.
    return `[${JSON.stringify(route)}, ${text ?? `() => JSON.parse(${JSON.stringify(JSON.stringify(answer))})`}]`;
  });
  const source = `const __name = (value) => value; module.exports = [\n${entries.join(',\n')}];`;
  const program = standIn('http-program', options, [80, 443], { [ANSWERS_FILE]: source });
  givenAnswers.set(program.bundle, options.answers);
  return program;
}

/** @param earlier the valid routes before this one. */
function problemWithRoute(key: string, earlier: readonly string[]): string | undefined {
  const route = parseRoute(key);
  if (typeof route === 'string') return route;
  const wider = earlier.find((each) => covers(parseRoute(each) as Route, route));
  return wider && `it would never answer, because "${wider}" comes before it. Move it up`;
}
