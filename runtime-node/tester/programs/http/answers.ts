/** The parts of an HTTP answer that the clients keep, and its description in a report. */

import { oneLine } from '../../../../sim/story/rows.js';
import type { Order, Result } from './sender.js';

const MAX_COOKIES = 50;
const MAX_ANSWER_CHARS = 200;

export function describeAttempt(
  { method, origin, path, timeoutMs }: Order,
  { status, error, headers, text = '' }: Result,
): string {
  const shown = headers?.location === undefined ? text : `to ${headers.location}`;
  const outcome =
    status !== undefined
      ? `HTTP ${status} ${oneLine(shown, MAX_ANSWER_CHARS)}`.trim()
      : error === 'timeout'
        ? `no answer within ${timeoutMs} ms (\`timeoutMs\`)`
        : error;
  return `${method} ${origin}${oneLine(path, MAX_ANSWER_CHARS)} gets ${outcome}`;
}

/** An empty value removes a cookie. Paths and expiry are ignored. */
export function keepCookies(cookies: Map<string, string>, lines: readonly string[]): void {
  for (const line of lines) {
    const [name, value] = cookieOf(line);
    cookies.delete(name);
    if (value !== '' && cookies.size < MAX_COOKIES) cookies.set(name, `${name}=${value}`);
  }
}

/** The cookie of a `Set-Cookie` line. Both texts are empty if it has none. */
export function cookieOf(line: string): readonly [name: string, value: string] {
  const [, name = '', value = ''] = /^([^=;]+)=([^;]*)/.exec(line) ?? [];
  return [name.trim(), value];
}
