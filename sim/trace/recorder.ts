/** An observer that records the inputs of machines and their results, line by line. */

import { mixWord } from '../../core/data/digest.js';
import type { HostEffect, Step } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import { departureOf, withDeparture } from '../world/departures.js';
import type { Observer } from '../world/state.js';
import type { AnyEffect, AnyEvent } from './any-machine.js';
import type { Notation } from './notation.js';
import type { TraceEvent, TraceLine, TurnLine } from './record.js';
import { hashValue } from './state-hash.js';

/** The functions with which a recorder encodes the inputs of a machine for replays, and describes its inputs and effects for people. */
export interface TraceWriter extends Pick<Notation, 'writeRecord' | 'writeEvent'> {
  describeEvent(event: AnyEvent): string;
  describeEffect(effect: AnyEffect): string;
  /** Describes a client's request, for lists of possible steps. The default is JSON. */
  describeRequest?(request: unknown): string;
  /** See `TraceSubject`. */
  readonly names?: readonly string[];
  /** @internal */
  readonly roles?: readonly string[] | undefined;
  notesOf?(state: unknown): readonly string[];
  /** Extracts a real server's answers from a step. */
  answersIn?(step: unknown): Pick<TurnLine, 'server' | 'answers'>;
  /** A hash of a state or of effects; `hashValue` when absent. */
  hashOf?(value: unknown): number;
}

/** Creates an observer that appends a trace line to `lines` for each start, turn and crash of a node. */
export function createObserver<S, M, Q, A, D>(
  lines: TraceLine[],
  nowUs: () => number,
  writer: TraceWriter,
): Observer<S, M, Q, A, D> {
  const hashes = new Map<number, number>();
  const names = writer.names ?? writer.roles;
  const line = (node: NodeId): Pick<TraceLine, 'n' | 'at' | 'node' | 'name'> => ({
    n: lines.length + 1,
    at: nowUs(),
    node,
    ...(names !== undefined && { name: names[node - 1] ?? '' }),
  });
  const outcome = (
    node: NodeId,
    hashBefore: number,
    step: Step<S, HostEffect<M, A, D>>,
  ): { readonly did: readonly string[]; readonly hash: number } => {
    const hash = foldStep(hashBefore, step, writer.hashOf?.bind(writer));
    hashes.set(node, hash);
    const did = step.effects.map((effect) => writer.describeEffect(effect));
    return { did: writer.notesOf === undefined ? did : [...did, ...writer.notesOf(step.state)], hash };
  };
  const writeEvent = (event: AnyEvent): TraceEvent => {
    const written = writer.writeEvent(event);
    const sent = departureOf(event);
    return sent === undefined ? written : ({ ...written, sent } as TraceEvent);
  };
  return {
    started(node, boot, step, version) {
      const { now, entropy, incarnation, stored } = boot;
      const start = {
        monotonic: now.monotonic,
        wall: now.wall,
        entropy,
        incarnation,
        ...(version === 0 ? {} : { version }),
        stored: stored.map(({ key, value }) => [key, writer.writeRecord(value)] as const),
      };
      lines.push({ ...line(node), start, ...outcome(node, 0, step) });
      noteDepartures(step.effects, lines.length);
    },
    stepped(node, _before, turn, step, bent) {
      const { monotonic, wall } = turn.now;
      lines.push({
        ...line(node),
        turn: {
          monotonic,
          wall,
          entropy: turn.entropy,
          ...(bent.length === 0 ? {} : { bent }),
          events: turn.events.map(writeEvent),
        },
        ...writer.answersIn?.(step),
        saw: turn.events.map((event) => writer.describeEvent(event)),
        ...outcome(node, hashes.get(node) ?? 0, step),
      });
      noteDepartures(step.effects, lines.length);
    },
    synced() {
      // A disk sync gets no trace line. Its result shows when the node receives `WriteCompleted`, or in the records with which it
      // restarts.
    },
    crashed(node) {
      lines.push({ ...line(node), crash: true });
    },
  };
}

/** Folds a step's state and effects into the node's running hash, which begins anew at each start. */
export function foldStep(
  hash: number,
  step: Step<unknown, unknown>,
  hashOf: (value: unknown) => number = hashValue,
): number {
  return mixWord(mixWord(hash, hashOf(step.state)), hashOf(step.effects)) >>> 0;
}

function noteDepartures(effects: readonly AnyEffect[], n: number): void {
  for (const effect of effects) if (effect.type === 'Send') withDeparture(effect, n);
}
