/** Passes what the programs and clients of a run report to the user's watcher. It keeps the hash, and which checks got an input. */

import { mixText } from '../../../core/data/digest.js';
import { nameOf } from '../../scenario/fault-kinds.js';
import { oneLine } from '../../story/rows.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { fingerprint } from '../../system/fingerprint.js';
import type { RunContext } from '../../system/system.js';
import { countEffect, type FaultEffects } from '../../world/fault-effects.js';
import { ANSWERS, isJsonAsText, type HttpExchange } from './clients.js';
import { THROWS } from './host-failure.js';
import type { HostStep, RunNotice } from './protocol.js';
import { RecordedCalls } from './recorded-calls.js';
import type { Fact, Watching } from './watcher.js';

const MAX_WARNING_CHARS = 400;

export class Observations {
  readonly calls = new RecordedCalls();
  faultEffects: FaultEffects = new Map();
  hash = 0;
  #hasExchanges = false;
  #hasFacts = false;
  #hasMails = false;
  #hasServiceRequests = false;

  /** The first outside call that was not recorded. What follows it is no evidence against the service. */
  gap: string | undefined;

  /** @param clientsHost the name of the host that runs Wavetank's clients, if there is one. */
  constructor(
    readonly watcher: Watching,
    readonly context: RunContext,
    readonly report: (finding: Finding) => void,
    readonly clientsHost: string | undefined,
  ) {}

  /** Hashes every byte that is sent, so that a use of the real clock or real randomness makes a repeated run differ. */
  sent({ effects }: HostStep): void {
    for (const effect of effects)
      if (effect.type === 'Send')
        for (const { data } of effect.messages) this.hash = mixText(this.hash, data);
  }

  hear(process: string, notice: RunNotice): void {
    const { watcher, context, calls } = this;
    switch (notice.type) {
      case 'Started':
        return calls.started(process);
      case 'Ended':
        return this.ended(process);
      case 'Log':
        if (!watcher.has('logLine') && watcher.named === undefined) return;
        if (process === this.clientsHost) return;
        for (const text of notice.text.split('\n')) watcher.tell('logLine', this.#factOf({ text }, process));
        return;
      case 'Failed':
      case 'GraceEnded':
      case 'ChildStarted':
      case 'ChildEnded':
      case 'File':
      case 'Session':
        return;
      case 'ServiceFaultInjected':
        return countEffect(this.faultEffects, nameOf({ type: 'ServiceFault', kind: notice.kind }));
      case 'MailReceived':
        this.#hasMails = true;
        return watcher.tell('mailReceived', this.#factOf(notice.mail, process));
      case 'ServiceRequestReceived':
        this.#hasServiceRequests = true;
        return watcher.tell('requestReceived', this.#factOf(notice.request, process));
      case 'Warning': {
        const { rule = 'the simulator differs from Node', unrecorded, text } = notice;
        if (unrecorded !== undefined) this.gap ??= `${process}: ${text}`;
        return this.report(
          finding(
            unrecorded === undefined ? rule : 'a call was not recorded',
            oneLine(text, MAX_WARNING_CHARS),
          ),
        );
      }
      case 'Reached':
        return context.reach(notice.goal);
      case 'Fact':
        this.#hasFacts = true;
        this.#mix(notice.fact);
        return watcher.tell('note', this.#factOf(notice.fact, process));
      case 'Invoked':
        calls.invoked(process, notice, context.nowUs());
        return this.#mix(notice.input);
      case 'Returned':
        if (calls.returned(process, notice, context.nowUs())) this.#mix(notice.output);
    }
  }

  ended(process: string): void {
    if (this.calls.ended(process)) this.watcher.tell('ended', process);
  }

  exchanged(exchange: HttpExchange): void {
    this.#hasExchanges = true;
    if (isJsonAsText(exchange))
      this.report(
        finding(
          'a body is not parsed',
          `the answer to "${exchange.name}" is JSON, but its content-type is not. So its \`body\` is text, and has no fields`,
        ),
      );
    this.watcher.tell('exchanged', exchange);
  }

  /** For each check, whether it got an input. */
  checked(): Readonly<Record<string, boolean>> {
    const { watcher } = this;
    return {
      ...(this.clientsHost !== undefined && { [THROWS]: true, [ANSWERS]: this.#hasExchanges }),
      ...(watcher.has('exchanged') && { 'watch.exchanged': this.#hasExchanges }),
      // These need no input: a property may demand that nothing is logged, or that no process ends.
      ...Object.fromEntries(
        (['logLine', 'ended', 'unfinished', 'atEnd'] as const).flatMap((method) =>
          watcher.has(method) ? [[`watch.${method}`, true]] : [],
        ),
      ),
      ...watcher.named?.checked(),
      ...(watcher.has('note') && { 'watch.note': this.#hasFacts }),
      ...(watcher.has('mailReceived') && { 'watch.mailReceived': this.#hasMails }),
      ...(watcher.has('requestReceived') && { 'watch.requestReceived': this.#hasServiceRequests }),
    };
  }

  #mix(value: unknown): void {
    this.hash = fingerprint([this.hash, value]);
  }

  #factOf<Noted extends object>(noted: Noted, process: string): Fact<Noted> {
    return { ...noted, process, atMs: this.context.nowUs() / 1_000 };
  }
}
