/**
 * Follows one run with the model. A command takes effect when the first node applies it, so the log gives the order that
 * linearizability asks for, and the check needs no search.
 */

import { readValue, writeValue } from '../../core/data/tagged-json.js';
import { codeAt } from '../../core/replicated/code.js';
import {
  bytesOf,
  digestOf,
  openContents,
  type Contents,
  type OpenState,
} from '../../core/replicated/contents.js';
import type { Answer, Outcome, ReadRequest, Refused, Request } from '../../core/replicated/protocol.js';
import { tagOf } from '../../core/replicated/watches.js';
import type { Applied, Replica } from '../../core/replicated/replica.js';
import type { ReplicatedState } from '../../core/replicated/state.js';
import type { Operation } from '../check/linearizability/history.js';
import { CheckRunner } from '../system/check-runner.js';
import { checksIn, type Check } from '../system/checks.js';
import type { Finding } from '../system/findings/finding.js';
import { PropertyBroken } from '../world/state.js';
import { ACCEPTED, AgendaCheck, ON_TIME } from './agenda-check.js';
import { checkInvariants, viewOfEnd, viewOfState } from './check-views.js';
import type { TestedCode } from './definition.js';
import type { Outside } from './outside.js';
import { findingsOfGrowth } from './growth.js';
import { checkLimits, checkRefusal } from './limit-check.js';
import { livingCopy } from './living.js';
import {
  checkNoCrash,
  checkNothingLost,
  describeCommand,
  doneOf,
  followCall,
  plainState,
  readModel,
  thrownBy,
  type AppliedCommand,
} from './model.js';
import { describeOutcome, shown } from './words.js';

export const LINEARIZABLE = 'linearizability';
export const ONCE = 'a command takes effect once';
export const CHANGES = '`apply` changes the state in place';
export const WATCHES = 'a watch gives only new answers';
export const AGREE = 'replicas agree';

interface Point {
  readonly atUs: number;
  readonly code: TestedCode;
  readonly contents: Contents;
  /** Absent after a command that the model has not followed. */
  readonly model: OpenState | undefined;
}

/** A copy of the state. */
export function stateAt({ model, contents }: Point): OpenState {
  return model === undefined ? plainState(contents) : livingCopy(model);
}

function firstPoint(code: TestedCode): Point {
  return { atUs: 0, code, contents: code.initial, model: code.definition.initial };
}

/** The model costs the whole state. So beyond `modelledCommands`, it follows a command when each since has paid for this many bytes. */
const MODELLED_BYTES = 128;
/** What following a command counts besides the state. */
const CALL_BYTES = 2_048;

export class Oracle {
  /** By the name of a built-in property: how often it was checked. */
  readonly judged = new Map<string, number>();
  readonly findings: Finding[] = [];
  /** The highest index that any node has applied. */
  applied = 0;
  /** The replica at that index. */
  replica: Replica | undefined;
  readonly agenda: AgendaCheck = new AgendaCheck();
  /** The times that reads have used. */
  readonly readTimes: { readonly atUs: number; readonly now: number }[] = [];
  #paidBytes = 0;
  readonly #points: Point[] = [];
  /** Those of the newest version. */
  readonly #commands: AppliedCommand[] = [];
  readonly #effects = new Map<string, { readonly atUs: number; readonly done: string | undefined }>();
  readonly #summaries = new Map<number, { readonly node: number; readonly summary: string }>();

  /** @param first the version with which the nodes start. */
  constructor(
    private readonly newest: TestedCode,
    private readonly first: TestedCode,
    private readonly modelledCommands: number,
    private readonly onCall: (call: Applied) => void,
    private readonly runner: CheckRunner = new CheckRunner(),
  ) {}

  get latest(): Point {
    return this.#points.at(-1) ?? firstPoint(this.first);
  }

  /** The last state of the version before the present one. */
  lastOfPrevious(): Point {
    const { latest } = this;
    return this.#points.findLast(({ code }) => code === latest.code.previous) ?? latest;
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
      // The first step that commits may include a migration.
      const [first] = calls;
      this.#points[0] = firstPoint(
        codeAt(this.newest, first?.type === 'Migration' ? first.from : (first ?? replica).version),
      );
      this.#summaries.clear();
    }
    for (const call of calls) if (call.index > this.applied) this.follow(call, atUs);
    if (applied >= this.applied) this.replica = replica;
    const { service } = replica;
    this.applied = Math.max(this.applied, applied);
    const summary = [
      digest,
      replica.sessions.table.digest,
      replica.sessions.forgotten,
      replica.now,
      replica.version,
      replica.rosterVersion,
      ...[service?.agenda.timers, service?.agenda.calls, service?.keys.table, service?.staged].map(
        (table) => table?.digest,
      ),
      service?.agenda.asked,
      service?.clockMs,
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

  /** @throws PropertyBroken */
  follow(call: Applied, atUs: number): void {
    this.onCall(call);
    const code = codeAt(this.newest, call.version);
    const point = { atUs, code, contents: call.after, model: this.#modelAfter(code, call) };
    this.#points.push(point);
    checkInvariants(code, call, this.runner);
    this.runner.pursue(
      checksIn('sometimes', code.definition.sometimes),
      viewOfState(() => (point.model === undefined ? openContents(call.after) : stateAt(point))),
    );
    if (call.type !== 'Command') return;
    if (code === this.newest) this.#commands.push(call);
    this.#note(checkLimits(code, call));
    const done = call.after === call.before ? undefined : call.outcome;
    if (digestOf(call.before) !== digestOf(call.after) || (call.asks?.length ?? 0) > 0) this.#count(CHANGES);
    this.agenda.follow(code, call);
    if (call.ends !== undefined) return this.#checkOwn(call);
    const id = [call.session?.id, call.session?.number, call.place].join();
    if (this.#effects.has(id))
      throw new PropertyBroken(
        ONCE,
        `${call.command} of client ${call.session?.id} is applied again, at index ${call.index}`,
      );
    this.#effects.set(id, { atUs, done });
    if (done !== undefined) this.#count(ONCE);
  }

  #note(found: Finding | undefined): void {
    if (found !== undefined && !this.findings.some(({ text }) => text === found.text))
      this.findings.push(found);
  }

  /** Notes the costs that have kept growing. */
  judgeGrowth(): void {
    for (const found of findingsOfGrowth(this.newest, this.#commands)) this.#note(found);
  }

  #modelAfter(code: TestedCode, call: Applied): OpenState | undefined {
    this.#paidBytes += MODELLED_BYTES;
    const isDue =
      this.#points.length <= this.modelledCommands || this.#paidBytes >= CALL_BYTES + bytesOf(call.after);
    if (!isDue && call.type === 'Command') {
      if (call.after !== call.before || (readValue(call.outcome) as Refused).code !== 'handlerFailed')
        return undefined;
      // Only the model can explain a refusal that `apply` has not thrown.
      const refusal = thrownBy(code, call);
      checkNoCrash(() => describeCommand(call), refusal ?? {});
      if (refusal !== undefined) return undefined;
    }
    this.#paidBytes = 0;
    return followCall(code, this.latest.model ?? stateAt(this.latest), call).state;
  }

  #checkOwn(call: AppliedCommand): void {
    const outcome = readValue(call.outcome) as Outcome;
    if (outcome.type === 'Refused' && outcome.code === 'handlerFailed')
      throw new PropertyBroken(
        ACCEPTED,
        `${shown(readValue(call.command))} is ${describeOutcome(outcome)}. A node tries it again for ever: return instead of throwing`,
      );
    this.#count(ON_TIME);
  }

  /** @throws PropertyBroken */
  judgeEnd(checks: readonly Check[], outside: Outside): void {
    const { latest } = this;
    this.runner.demand(
      checks,
      viewOfEnd(() => stateAt(latest), outside),
    );
  }

  /** Checks an answered operation. @throws PropertyBroken */
  judge({ client, input, output, invokedAt, answeredAt = 0 }: Operation<Request, Answer>): void {
    const wrong = (outcome: Outcome, why: string): PropertyBroken =>
      new PropertyBroken(
        LINEARIZABLE,
        `client ${client} got ${describeOutcome(outcome)} for ${shown(input)}, but ${why}`,
      );
    if (output?.type === 'Refused') this.#note(checkRefusal(input, output));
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
    } else if ('read' in input && output?.type === 'Unchanged') {
      if (
        !this.#mayRead(
          input,
          invokedAt,
          answeredAt,
          (done) => done !== undefined && tagOf(done) === input.seen,
        )
      )
        throw new PropertyBroken(
          LINEARIZABLE,
          `client ${client} heard that ${shown(input)} is unchanged, but no state gives that answer while it waited`,
        );
    } else if (
      'read' in input &&
      (output?.type === 'Done' || (output?.type === 'Refused' && output.code !== 'limitReached'))
    ) {
      const got = doneOf(output);
      const fromUs = input.stale === true ? 0 : invokedAt;
      if (!this.#mayRead(input, fromUs, answeredAt, (done) => done === got, invokedAt)) {
        const last = stateAt(this.#points.findLast(({ atUs }) => atUs <= answeredAt) ?? this.latest);
        throw wrong(
          output,
          `no state gives that while the client waited. The last was ${writeValue(last).slice(0, 300)}`,
        );
      }
      if (input.seen === undefined || output.type !== 'Done') return;
      if (output.tag === input.seen || output.tag !== tagOf(got ?? ''))
        throw new PropertyBroken(WATCHES, `${shown(input)} got ${shown(output)}`);
      this.#count(WATCHES);
    }
  }

  /** Whether the read has a fitting answer at some moment between these two. @throws PropertyBroken */
  #mayRead(
    request: ReadRequest,
    fromUs: number,
    untilUs: number,
    fits: (done: string | undefined) => boolean,
    askedUs: number = fromUs,
  ): boolean {
    const possible = this.#points
      .filter(({ atUs }, i) => atUs <= untilUs && (this.#points[i + 1]?.atUs ?? Infinity) >= fromUs)
      .reverse();
    const used = this.readTimes.flatMap(({ atUs, now }) => (atUs >= askedUs && atUs <= untilUs ? now : []));
    const fitsAt = (point: Point): boolean =>
      (used.length === 0 ? [0] : used).some((now) => {
        const result = readModel(point.code, () => stateAt(point), request, now);
        if (!fits(result.done)) return false;
        checkNoCrash(() => `the read ${shown(request)}`, result);
        return true;
      });
    // No read sees a state between two commands of one step, so the others come first.
    const isSeen = ({ atUs }: Point, i: number): boolean => possible[i - 1]?.atUs !== atUs;
    if (possible.filter(isSeen).some(fitsAt) || possible.some(fitsAt)) return true;
    const stored = possible.find((point) => fitsAt({ ...point, model: undefined }));
    checkNothingLost(
      stored?.model ?? {},
      () => `the read "${request.read}" has another answer on the stored state than on ordinary objects`,
    );
    return false;
  }

  #count(name: string): void {
    this.judged.set(name, (this.judged.get(name) ?? 0) + 1);
  }
}
