/** The identity of a step: its name, which includes its target, and its input. Times are not part of it. */

import { sha256 } from '../collections/sha256.js';
import { writeValue } from '../data/tagged-json.js';
import { utf8Bytes } from '../data/utf8.js';
import { withSortedFields } from '../data/sorted-fields.js';
import { isEffect } from '../machine/effect.js';
import type { EntityAtId } from '../machine/entity.js';
import { entityKey } from '../operations/entity-command.js';
import type { SingleStep } from './flow.js';
import { leastBytes, quickDigest } from './inputs.js';
import { withoutFrames } from './volatile.js';

/** A summary of a value, of limited size. Equal values have equal fingerprints, whatever the order of their fields. */
export interface Fingerprint {
  /** The value as JSON. A long one is cut; for a very long one, this only states its size. */
  readonly input: string;
  /** The digest of the whole value; absent if `input` has all of it. */
  readonly digest?: string;
}

export interface Measured {
  readonly fingerprint: Fingerprint | undefined;
  /** If the input has a stack trace: the fingerprint without its frames, which differ in a replay. */
  readonly frameless?: Fingerprint;
  readonly size: number;
}

const LONGEST_TEXT = 120;
/** 128 bits. */
const DIGEST_LENGTH = 32;
/** The largest input that is fingerprinted as JSON. Building that text for a larger one would take longer than its step. */
const LARGEST_AS_TEXT = 256 << 10;
/** An input above this size gets no fingerprint, because it exceeds every `maxBytes`. */
const TOO_LARGE = 5 << 20;
const NO_INPUT: Measured = { fingerprint: undefined, size: 0 };

export function describeStep(wanted: SingleStep): string {
  if (!('to' in wanted)) return wanted.step;
  if (isEffect(wanted.to)) return `${wanted.step} ${wanted.to.name}`;
  const { entity, id } = (wanted.to ?? {}) as Partial<EntityAtId>;
  return `${wanted.step} ${entity?.name} ${id}`;
}

/** The key of the entity or run that a step addresses; undefined for any other target. */
export function keyOfTarget(to: unknown): string | undefined {
  const { entity, id } = (to ?? {}) as Partial<EntityAtId>;
  return entity === undefined || typeof id !== 'string' ? undefined : entityKey(entity.name, id);
}

/** Never throws. An input that cannot be stored has no fingerprint: its step fails when it begins. */
export function measureInput(wanted: SingleStep): Measured {
  if (!('input' in wanted) || wanted.step === 'continueAsNew') return NO_INPUT;
  try {
    const size = leastBytes(wanted.input, TOO_LARGE);
    if (size <= LARGEST_AS_TEXT) return measure(wanted.input);
    if (size > TOO_LARGE) return { fingerprint: undefined, size };
    return { fingerprint: { input: `at least ${size} bytes`, digest: quickDigest(wanted.input) }, size };
  } catch {
    try {
      // The input is not plain data. Try the target entity's own codec, which may accept class instances.
      const bytes = (wanted as unknown as { readonly to: EntityAtId }).to.entity.codec.encode(wanted.input);
      return { fingerprint: { input: `${bytes.length} bytes`, digest: digestOf(bytes) }, size: bytes.length };
    } catch {
      return NO_INPUT;
    }
  }
}

function measure(value: unknown): Measured {
  const text = writeValue(withSortedFields(value));
  const plain = withoutFrames(text);
  const measured = { fingerprint: fingerprintOf(text), size: text.length };
  return plain === text ? measured : { ...measured, frameless: fingerprintOf(plain) };
}

function fingerprintOf(text: string): Fingerprint {
  if (text.length <= LONGEST_TEXT) return { input: text };
  return { input: `${text.slice(0, LONGEST_TEXT).toWellFormed()}…`, digest: digestOf(utf8Bytes(text)) };
}

function digestOf(bytes: Uint8Array): string {
  return sha256(bytes).slice(0, DIGEST_LENGTH);
}

export function digestOfFingerprint({ input, digest }: Fingerprint): string {
  return digest ?? digestOf(utf8Bytes(input));
}

/** A digest of a value that ignores the order of its fields. @param value as the default codec has decoded it. */
export function digestOfData(value: unknown): string {
  return digestOfFingerprint(measure(value).fingerprint as Fingerprint);
}
