/** The compiler makes these checks. */

import { expectTypeOf, it } from 'vitest';
import type { HandledFields } from '../../../core/operations/handled-fields.js';

type Request = { type: 'Put'; key: string; ms?: number } | { type: 'Take'; key: string; ms?: number };
type All = 'key' | 'ms';

it('a list of handled fields must have exactly the fields of each request', () => {
  expectTypeOf<HandledFields<Request, { Put: All; Take: All }>>().toBeObject();
  // @ts-expect-error an optional field is listed only for another request
  expectTypeOf<HandledFields<Request, { Put: All; Take: 'key' }>>().toBeObject();
  // @ts-expect-error a request is missing
  expectTypeOf<HandledFields<Request, { Put: All }>>().toBeObject();
  // @ts-expect-error a field no longer exists
  expectTypeOf<HandledFields<Request, { Put: All; Take: All | 'old' }>>().toBeObject();
});
