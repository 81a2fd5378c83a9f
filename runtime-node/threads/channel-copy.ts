/** The rounds and slices in which a channel copies a changing, immutable value ahead. Like the pre-copy phase of a live migration. */

import type { Encoder } from './channel-encoder.js';
import { Op } from './channel-format.js';
import { IdentityTable } from './channel-identity.js';
import { Walk } from './channel-walk.js';

const FIRST_SLICE_MS = 1;
/** If a round is not clearly shorter than the one before, the value changes as fast as it is copied. Slices then double, up to this time. */
const LONGEST_SLICE_MS = 8;
const CLEARLY_SHORTER = 0.75;
const MOST_ROUNDS = 40;

export class Copy {
  readonly copied = new IdentityTable();
  /** Set by a round that needed one slice only, or by the last one. */
  isComplete = false;

  private readonly encoder: Encoder;
  private readonly current: () => unknown;
  private walk: Walk | undefined = undefined;
  private sliceMs = FIRST_SLICE_MS;
  private rounds = 0;
  private slicesInRound = 0;
  private msOfRoundBefore = Infinity;

  constructor(encoder: Encoder, current: () => unknown) {
    this.encoder = encoder;
    this.current = current;
  }

  /** Adds the next slice to the frame. After an error, the frame has no part of it, and the copy cannot go on. */
  writeSlice(): void {
    const { encoder, copied } = this;
    const walk = (this.walk ??= new Walk(encoder, this.current(), { copied, inMessage: undefined }));
    encoder.message(this.continueRound, walk, undefined);
  }

  private readonly continueRound = (walk: Walk): void => {
    this.encoder.op(Op.beginSlice);
    this.slicesInRound += 1;
    if (walk.run(performance.now() + this.sliceMs)) this.endRound();
    this.encoder.op(Op.endSlice);
  };

  private endRound(): void {
    this.encoder.op(Op.endRound);
    this.rounds += 1;
    this.isComplete = this.slicesInRound === 1 || this.rounds === MOST_ROUNDS;
    const ms = this.slicesInRound * this.sliceMs;
    if (ms > this.msOfRoundBefore * CLEARLY_SHORTER)
      this.sliceMs = Math.min(2 * this.sliceMs, LONGEST_SLICE_MS);
    this.msOfRoundBefore = ms;
    this.slicesInRound = 0;
    this.walk = undefined;
  }
}
