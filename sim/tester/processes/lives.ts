/**
 * Tracks the starts and exits of a host's process in a run, with its last log lines, to detect a program that keeps exiting.
 *
 * A program may exit on purpose now and then, or until a peer is up. So only a futile start counts: the process exits with an
 * error within `paceMs`, and has neither called `note` nor sent data.
 */

import { many, oneLine } from '../../story/rows.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { readableLog } from './log-line.js';
import { processEndOf } from './process-end.js';
import type { HostStep } from './protocol.js';

export const KEEPS_RUNNING = 'no program keeps exiting';

const LOG_LINES = 8;
/**
 * How many futile starts in a row fail a run without faults. `alone` is the usual limit. `waiting` applies if the process tries
 * to connect or changes files, because it may wait for something. `atEnd` applies at the end of the run.
 */
const FUTILE_STARTS = { alone: 20, waiting: 600, atEnd: 5 };

interface Logged {
  readonly text: string;
  readonly atMs: number;
}

export class Lives {
  #startedUs = 0;
  /** How the process has ended; undefined while it runs. */
  #end: string | undefined;
  #lastError = '';
  #errors = 0;
  #errorsAfterWork = 0;
  /** The number of consecutive futile starts. */
  #futile = 0;
  #longestFutileUs = 0;
  #hasWorked = false;
  #mayWait = false;
  #log: readonly Logged[] = [];
  #logBefore: readonly Logged[] = [];

  constructor(
    readonly name: string,
    readonly paceMs: number,
  ) {}

  see({ state, effects }: HostStep, nowUs: number): void {
    if (state.notices[0]?.type === 'Started') this.#hasWorked = false;
    if (!this.#hasWorked)
      for (const effect of effects) {
        if (effect.type !== 'Send') continue;
        this.#mayWait ||= effect.messages.some(({ type }) => type === 'Connect');
        this.#hasWorked ||= effect.messages.some(({ type }) => type === 'Data' || type === 'Datagram');
      }
    for (const notice of state.notices) {
      if (notice.type === 'Started') {
        [this.#startedUs, this.#end, this.#logBefore, this.#log] = [nowUs, undefined, this.#log, []];
      } else if (notice.type === 'Log')
        this.#log = [
          ...this.#log.filter(({ text }) => text !== notice.text),
          { text: notice.text, atMs: nowUs / 1_000 },
        ].slice(-LOG_LINES);
      else if (notice.type === 'Ended') this.#ended(notice.how, nowUs - this.#startedUs);
      else if (notice.type === 'File') this.#mayWait = true;
      else if (notice.type === 'Fact' || notice.type === 'Returned') this.#hasWorked = true;
    }
  }

  /** Whether the program has had so many futile starts that a run without faults can stop. */
  get isHopeless(): boolean {
    return this.#futile >= (this.#mayWait ? FUTILE_STARTS.waiting : FUTILE_STARTS.alone);
  }

  /**
   * Asked at the end of a run without faults: whether nearly all starts were futile, and the current process has neither done
   * work nor lived much longer than the earlier ones.
   */
  hasNeverRun(nowUs: number): boolean {
    const doesBetter =
      this.#end === undefined && (this.#hasWorked || nowUs - this.#startedUs > 2 * this.#longestFutileUs);
    return this.#futile >= FUTILE_STARTS.atEnd && this.#futile >= this.#errors - 1 && !doesBetter;
  }

  get exitsOften(): boolean {
    return this.#errors >= FUTILE_STARTS.atEnd;
  }

  get isRunning(): boolean {
    return this.#end === undefined;
  }

  /** The findings at the end of a run without faults. Exits before the first work are left to `hasNeverRun`: a peer may be late. */
  findings(): readonly Finding[] {
    if (!this.exitsOften) return [];
    const text = `${this.name} ends again and again without any fault (${this.#lastError})`;
    return [
      this.#errorsAfterWork < FUTILE_STARTS.atEnd
        ? finding('a start fails', text)
        : finding(
            'a program exits often',
            `${text}. Its log may show an error that it has caught`,
            this.name,
          ),
    ];
  }

  /** @param sentAtMs for the answer to one request: when that was sent. Earlier log lines are left out. */
  describe(sentAtMs = 0): string {
    const isLooping = this.#futile > 1 && !this.#hasWorked;
    const state = isLooping
      ? `has ended right after each of its last ${many(this.#futile, 'start')} (${this.#lastError})`
      : this.exitsOften
        ? `has ended ${this.#errors} times (${this.#lastError})`
        : this.#end === undefined
          ? 'is running'
          : `has ended (${this.#end})`;
    const log = this.isRunning && (isLooping || this.#log.length === 0) ? this.#logBefore : this.#log;
    const nothing = `It has logged nothing${log.length === 0 ? '' : ' since the request was sent'}.`;
    // Keep only the first lines of each log entry, because the top of a stack trace is its most useful part.
    const lines = log
      .filter(({ atMs }) => atMs >= sentAtMs)
      .flatMap(({ text }) => text.split('\n', LOG_LINES / 2))
      .slice(-LOG_LINES)
      .map((line) => `\n  ${oneLine(readableLog(line))}`);
    return `${this.name} ${state}. ${lines.length === 0 ? nothing : `Its last log lines:${lines.join('')}`}`;
  }

  #ended(how: string, afterUs: number): void {
    this.#end = how;
    const isError = processEndOf(how) === 'error';
    if (isError) [this.#lastError, this.#errors] = [how, this.#errors + 1];
    if (isError && this.#hasWorked) this.#errorsAfterWork += 1;
    this.#futile = isError && !this.#hasWorked && afterUs < this.paceMs * 1_000 ? this.#futile + 1 : 0;
    this.#longestFutileUs = this.#futile === 0 ? 0 : Math.max(this.#longestFutileUs, afterUs);
  }
}
