/**
 * Lateness by message type: most messages of a few types are late, and all others are on time.
 *
 * So one phase of a protocol falls behind the next. Independent delays seldom do that, because a quorum hides a single late message.
 */

import type { LateTypes } from '../scenario/fault.js';
import { draw, drawBelow, drawChance, drawLogarithmic, streamOf, type Stream } from './chance.js';

/** Gives the extra delay of a message in microseconds. `salt` distinguishes the messages that are sent on one link at the same time. */
export type Lateness = (
  type: string,
  link: DrawingLink,
  nowUs: number,
  salt: number,
  contentOf: () => number,
) => number;

interface DrawingLink {
  readonly from: number;
  readonly to: number;
  readonly stream: Stream;
}

/** An offset for the salt of these random draws, so that they are independent of the link's other draws. */
const SALT = 1_000_000;
const MAX_REMEMBERED_TYPES = 256;

/** Each group of messages has its own periods. In some of them, its messages are held until the period ends. */
function heldTogether({ choice, together, typeChance, lateChance, minMs, maxMs }: LateTypes): Lateness {
  return (type, { from, to }, nowUs, _salt, contentOf) => {
    const ofType = streamOf(choice, 'late type', type);
    if (!drawChance(ofType, typeChance, 0)) return 0;
    const group = together === 'type' ? 0 : contentOf();
    const stream = { low: draw(ofType, from, to), high: draw(ofType, group, -1) };
    const periodUs = drawLogarithmic(stream, minMs * 1_000, maxMs * 1_000, 0, 1);
    const shiftedUs = nowUs + drawBelow(stream, periodUs, 0, 2);
    const isHeld = drawChance(stream, lateChance, Math.floor(shiftedUs / periodUs), 3);
    return isHeld ? periodUs - (shiftedUs % periodUs) : 0;
  };
}

export function createLateness(late: LateTypes): Lateness {
  if (late.together !== undefined) return heldTogether(late);
  const { choice, byLink, typeChance, lateChance, minMs, maxMs } = late;
  const streams = new Map<string, Stream>();
  return (type, { from, to, stream }, nowUs, salt) => {
    const ofType = streams.get(type) ?? streamOf(choice, 'late type', type);
    if (streams.size < MAX_REMEMBERED_TYPES) streams.set(type, ofType);
    const isChosen = byLink ? drawChance(ofType, typeChance, from, to) : drawChance(ofType, typeChance, 0);
    if (!isChosen || !drawChance(stream, lateChance, nowUs, SALT + salt)) return 0;
    return drawLogarithmic(stream, minMs * 1_000, maxMs * 1_000, nowUs, SALT + salt + 1);
  };
}
