/** Finds different calls that share a named idempotency key. An outside service acts only on the first of them. */

import { dataCodec, decodeOrThrow } from '../../core/data/codec.js';
import { withSortedFields } from '../../core/data/sorted-fields.js';
import { writeValue } from '../../core/data/tagged-json.js';
import { namesItsKey, type Effect } from '../../core/machine/effect.js';
import { PropertyBroken } from '../world/state.js';
import { acceptedAs, type FailureOptions } from './accept.js';
import type { FakeAttempt } from './fakes.js';
import type { Outcome } from './outcome.js';
import { showData } from './plain-subject.js';

export const OWN_KEYS = 'different calls have different keys';

interface Call {
  readonly effect: string;
  readonly input: unknown;
  readonly text: string;
}

export class SharedKeys {
  /** By named key: the first call that had it. */
  readonly #calls = new Map<string, Call>();
  readonly #accepted: Record<string, number> = {};

  constructor(
    private readonly effects: readonly Effect[],
    private readonly accept: FailureOptions['accept'],
  ) {}

  /** If the author has accepted a shared key, the run goes on, because most runs have it. @throws PropertyBroken */
  see({ effect, input: bytes, key }: Pick<FakeAttempt, 'effect' | 'input' | 'key'>): void {
    if (!this.effects.some((each) => each.name === effect && namesItsKey(each))) return;
    const input = decodeOrThrow(dataCodec(), bytes, 'the input');
    const call = { effect, input, text: writeValue(withSortedFields(input)) };
    const first = this.#calls.get(key) ?? call;
    this.#calls.set(key, first);
    if (first.effect === effect && first.text === call.text) return;
    const place = [...new Set([first.effect, effect])].sort((a, b) => (a < b ? -1 : 1)).join(' and ');
    const accepted = acceptedAs(this.accept, { property: OWN_KEYS, detail: '', place });
    if (accepted !== undefined) return void (this.#accepted[accepted] = 1);
    throw new PropertyBroken(
      OWN_KEYS,
      `${describe(first)} and ${describe(call)} share a key, so a service acts only on the first. ` +
        'If each is to act, add what differs to `idempotencyKey`, or correct a misspelt field there. ' +
        `If not, add accept: { '${OWN_KEYS}: ${place}': 'the reason' }`,
      place,
    );
  }

  outcome(): Outcome {
    return { accepted: this.#accepted };
  }
}

function describe({ effect, input }: Call): string {
  return `the call of "${effect}" with ${showData(input, 200)}`;
}
