/**
 * Keyed randomness: a draw is a function of (seed, purpose, identity, counter), never of how many draws came before.
 *
 * So removing one fault or one operation from a scenario leaves every other draw as it was. That is why a failing scenario
 * shrinks well, and a changed one stays comparable. `seedrandom` turns a key into bits, once for each purpose and identity. The
 * draws under that key are those bits mixed with a counter.
 */

// Avoid the package's main file, which asks the engine for randomness as soon as it is loaded.
import alea from 'seedrandom/lib/alea.js';
import { finish, mixNumber } from '../../core/data/digest.js';

/** A keyed source of random numbers, for one purpose and identity in one run. It has no position: each draw names its own counter. */
export interface Stream {
  readonly low: number;
  readonly high: number;
}

/**
 * Shrinking makes thousands of short runs with one seed, and each needs the same streams. A caller gets a copy, because a `Branch`
 * reseeds the streams of its run in place.
 */
const recentStreams = new Map<string, Stream>();
export const MAX_RECENT_STREAMS = 1_024;

/** The stream for `purpose` (what is decided) and `identity` (about whom) in the run with this seed. */
export function streamOf(seed: number, purpose: string, identity: string | number = ''): Stream {
  const key = `${seed}/${purpose}/${identity}`;
  const known = recentStreams.get(key);
  if (known !== undefined) return { ...known };
  const generator = alea(key);
  const stream = { low: generator.int32(), high: generator.int32() };
  if (recentStreams.size >= MAX_RECENT_STREAMS) recentStreams.clear();
  recentStreams.set(key, { ...stream });
  return stream;
}

/** 32 random bits, as an unsigned integer. */
export function draw(stream: Stream, counter: number, salt = 0): number {
  return finish(mixNumber(mixNumber(stream.low, counter), salt) ^ stream.high);
}

/** Draws a whole number from [0, below). The same stream, counter and salt give the same number. */
export function drawBelow(stream: Stream, below: number, counter: number, salt = 0): number {
  return Math.floor((draw(stream, counter, salt) / 0x1_0000_0000) * below);
}

/** Draws a whole number from [least, most]. The same stream, counter and salt give the same number. */
export function drawBetween(stream: Stream, least: number, most: number, counter: number, salt = 0): number {
  return least + drawBelow(stream, most - least + 1, counter, salt);
}

/** Draws true with a chance of `perMillion` in a million. */
export function drawChance(stream: Stream, perMillion: number, counter: number, salt = 0): boolean {
  return perMillion > 0 && drawBelow(stream, 1_000_000, counter, salt) < perMillion;
}

/** Draws one of `choices`. */
export function drawOne<T>(stream: Stream, choices: readonly T[], counter: number, salt = 0): T {
  return choices[drawBelow(stream, choices.length, counter, salt)] as T;
}

/** A whole number from [least, most] on a logarithmic scale: every doubling is about equally likely. `least` is 1 or more. */
export function drawLogarithmic(
  stream: Stream,
  least: number,
  most: number,
  counter: number,
  salt = 0,
): number {
  const bits = draw(stream, counter, salt);
  const [low, high] = [doublings(least), doublings(most + 1)];
  const place = low + Math.floor(((high - low) * bits) / 0x1_0000_0000);
  let value = STEPS + (place % STEPS);
  for (let left = Math.floor(place / STEPS); left > 0; left -= 1) value *= 2;
  return Math.max(least, Math.min(most, Math.floor(value / STEPS)));
}

/** The resolution of the logarithmic scale: each interval between two powers of two is divided into this many equal steps. */
const STEPS = 1_024;

/**
 * Approximates log2(value) × `STEPS`, interpolating linearly between powers of two. Unlike `Math.log2`, this gives the same
 * result on every JavaScript engine.
 */
function doublings(value: number): number {
  let [power, count] = [1, 0];
  for (; 2 * power <= value; power *= 2) count += 1;
  return count * STEPS + Math.floor(((value - power) * STEPS) / power);
}
