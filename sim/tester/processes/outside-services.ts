/**
 * The built-in fakes of outside services (`mailServer` and `httpService`): the mails and requests that properties get from them,
 * and the faults that are drawn for them.
 */

import type { Fault, ServiceFaultKind } from '../../scenario/fault.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf } from '../../world/chance.js';

/** A mail that a `mailServer` has accepted. */
export interface Mail {
  /** The sender of the envelope. */
  readonly from: string;
  /** The recipients of the envelope, so also those of `Cc` and `Bcc`. */
  readonly to: readonly string[];
  /** The decoded subject. `text` and `html` are decoded too. Each is empty if the mail lacks it. */
  readonly subject: string;
  readonly text: string;
  readonly html: string;
  /** The headers, with lower-case names. The values of a repeated header are joined by commas. */
  readonly headers: Readonly<Record<string, string>>;
  readonly attachments: readonly { readonly name: string; readonly type: string; readonly bytes: number }[];
}

/** A request that an `httpService` has carried out. */
export interface ServiceRequest<Body = unknown> {
  /** The key of `answers` that it has matched. */
  readonly route: string;
  /** Counts the requests of this service from 1. Use it to make unique ids. */
  readonly number: number;
  readonly method: string;
  /** The path without the query. */
  readonly path: string;
  /** The parts of the path that the route names with a colon. */
  readonly params: Readonly<Record<string, string>>;
  /** The query parameters. A repeated name has a list of values. */
  readonly query: Readonly<Record<string, string | readonly string[]>>;
  /** The headers, with lower-case names. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body: parsed if it is JSON or a URL-encoded form, and otherwise text. */
  readonly body: Body;
}

/** The notices that a fake service sends to the run. */
export type ServiceNotice =
  | { readonly type: 'MailReceived'; readonly mail: Mail }
  | { readonly type: 'ServiceRequestReceived'; readonly request: ServiceRequest }
  /** A fault has affected a request. */
  | { readonly type: 'ServiceFaultInjected'; readonly kind: ServiceFaultKind };

interface Storm {
  readonly seed: number;
  readonly node: number;
  readonly paceMs: number;
  readonly calmAtMs: number;
}

/**
 * The fault phase is divided into periods of this many times `paceMs`. Each period has one fault, so the faults of a host never
 * overlap.
 */
const PERIOD_PACES = 5;
const LONGEST_PACES = 3;

/** Draws the faults of one fake service. A `late answer` is held back until its fault ends, so that fault lasts at least `paceMs`. */
export function drawServiceFaults(
  kinds: readonly ServiceFaultKind[],
  { seed, node, paceMs, calmAtMs }: Storm,
): readonly Fault[] {
  const periodMs = PERIOD_PACES * paceMs;
  const count = kinds.length === 0 ? 0 : Math.floor(calmAtMs / periodMs);
  return Array.from({ length: count }, (_, i): Fault => {
    const stream = streamOf(seed, `service fault ${i}`, node);
    const kind = drawOne(stream, kinds, 0);
    const shortestMs = kind === 'late answer' ? paceMs : Math.ceil(paceMs / 2);
    const lengthMs = drawLogarithmic(stream, shortestMs, LONGEST_PACES * paceMs, 1);
    const atMs = i * periodMs + drawBelow(stream, periodMs - lengthMs, 2);
    return { type: 'ServiceFault', kind, atMs, untilMs: atMs + lengthMs, target: { node } };
  });
}
