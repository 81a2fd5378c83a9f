/**
 * Follows one run with the model. A command takes effect when the first node applies it, so the log gives the order that
 * linearizability asks for, and the check needs no search.
 */

import { writeValue } from '../../core/data/tagged-json.js';
import { codeAt } from '../../core/replicated/code.js';
import { digestOf, type OpenState } from '../../core/replicated/contents.js';
import type { Answer, Outcome, Request } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import type { ReplicatedState } from '../../core/replicated/state.js';
import type { Operation } from '../check/linearizability/history.js';
import { thawedCopy } from '../system/freeze.js';
import { thrownInWords } from '../world/authored.js';
import { PropertyBroken } from '../world/world.js';
import { checkInvariants, checkLastState, noteGoals } from './checks.js';
import type { TestedCode } from './definition.js';
import { doneOf, followCall, readModel, type ModelResult } from './model.js';
import { describeOutcome, shown } from './words.js';

export const LINEARIZABLE = 'linearizability';
export const ONCE = 'a command takes effect once';
export const CHANGES = '`apply` changes the state in place';
export const AGREE = 'replicas agree';

interface Point {
  readonly atUs: number;
  readonly code: TestedCode;
  readonly state: OpenState;
}

export class Oracle {
  /** By the name of a property: how often it was checked. */
  readonly judged = new Map<string, number>();
  readonly warnings = new Set<string>();
  /** The goals of `sometimes` that have held. */
  readonly reached = new Set<string>();
  /** The highest index that any node has applied. */
  applied = 0;
  readonly #points: Point[] = [];
  readonly #effects = new Map<string, { readonly atUs: number; readonly done: string | undefined }>();
  readonly #summaries = new Map<number, { readonly node: number; readonly summary: string }>();

  /** @param first the version with which the nodes start. */
  constructor(
    private readonly newest: TestedCode,
    private readonly first: TestedCode,
    private readonly onCall: (call: Applied) => void,
  ) {}

  get latest(): Point {
    return this.#points.at(-1) ?? { atUs: 0, code: this.first, state: this.first.definition.initial };
  }

  /** @throws PropertyBroken */
  see(
    node: number,
    { replica, applied, digest }: ReplicatedState,
    calls: readonly Applied[],
    atUs: number,
  ): void {
    if (replica === undefined) return;
    if (this.applied <= 1) {
      // Until the log has an entry, a crash may undo the creation of the cluster.
      const code = codeAt(this.newest, replica.version);
      this.#points[0] = { atUs: 0, code, state: thawedCopy(code.definition.initial) as OpenState };
      this.#summaries.clear();
    }
    for (const call of calls) if (call.index > this.applied) this.#follow(call, atUs);
    this.applied = Math.max(this.applied, applied);
    const summary = [
      digest,
      replica.sessions.table.digest,
      replica.sessions.forgotten,
      replica.now,
      replica.version,
      replica.rosterVersion,
    ].join();
    const known = this.#summaries.get(applied) ?? { node, summary };
    this.#summaries.set(applied, known);
    if (known.node !== node) this.#count(AGREE);
    if (known.summary !== summary || replica.differsSince > 0)
      throw new PropertyBroken(
        AGREE,
        `at index ${applied} of the log, node ${node} has another state or other replies than node ${known.node} had. Look for a variable outside the state`,
      );
  }

  #follow(call: Applied, atUs: number): void {
    this.onCall(call);
    const code = codeAt(this.newest, call.version);
    const result = followCall(code, this.latest.state, call);
    this.#noteThrown('a command', result);
    this.#points.push({ atUs, code, state: result.state });
    for (const name of checkInvariants(code, call)) this.#count(name);
    noteGoals(code, result.state, this.reached);
    if (call.type !== 'Command') return;
    const id = [call.session?.id, call.session?.number, call.place].join();
    if (this.#effects.has(id))
      throw new PropertyBroken(
        ONCE,
        `${call.command} of client ${call.session?.id} is applied again, at index ${call.index}`,
      );
    this.#effects.set(id, { atUs, done: result.done });
    if (result.done !== undefined) this.#count(ONCE);
    if (digestOf(call.before) !== digestOf(call.after)) this.#count(CHANGES);
  }

  /** @throws PropertyBroken */
  judgeEnd(): void {
    const { code, state } = this.latest;
    for (const name of checkLastState(code, state)) this.#count(name);
  }

  /** Checks an answered operation. @throws PropertyBroken */
  judge({ client, input, output, invokedAt, answeredAt = 0 }: Operation<Request, Answer>): void {
    const wrong = (outcome: Outcome, why: string): PropertyBroken =>
      new PropertyBroken(
        LINEARIZABLE,
        `client ${client} got ${describeOutcome(outcome)} for ${shown(input)}, but ${why}`,
      );
    if ('commands' in input && output?.type === 'Batch') {
      if (output.outcomes.length !== input.commands.length)
        throw new PropertyBroken(LINEARIZABLE, `${shown(input)} got ${shown(output)}`);
      output.outcomes.forEach((outcome, place) => {
        const effect = this.#effects.get([input.session.id, input.session.number, place].join());
        if (effect === undefined || effect.atUs < invokedAt || effect.atUs > answeredAt)
          throw wrong(outcome, 'no node applied it while the client waited');
        if (effect.done !== doneOf(outcome))
          throw wrong(outcome, `in the order of the log it gets ${effect.done ?? 'a refusal'}`);
      });
    } else if (
      'read' in input &&
      (output?.type === 'Done' || (output?.type === 'Refused' && output.code !== 'limitReached'))
    ) {
      const possible = this.#points.filter(
        ({ atUs }, i) => atUs <= answeredAt && (this.#points[i + 1]?.atUs ?? Infinity) >= invokedAt,
      );
      const fits = ({ code, state }: Point): boolean => {
        const result = readModel(code, state, input.read, input.input);
        this.#noteThrown(`the read "${input.read}"`, result);
        return result.done === doneOf(output);
      };
      if (!possible.toReversed().some(fits))
        throw wrong(
          output,
          `no state gives that while the client waited. The last was ${writeValue(possible.at(-1)?.state).slice(0, 300)}`,
        );
    }
  }

  /** Throwing is the way to refuse. But errors of these classes mostly come from the engine, for a mistake in the code. */
  #noteThrown(what: string, { thrown }: ModelResult): void {
    if (thrown instanceof TypeError || thrown instanceof ReferenceError)
      this.warnings.add(
        `${what} was refused, perhaps by mistake: ${thrownInWords(thrown).replace(/\s+/g, ' ')}`,
      );
  }

  #count(name: string): void {
    this.judged.set(name, (this.judged.get(name) ?? 0) + 1);
  }
}
