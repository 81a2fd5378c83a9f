/**
 * The real server as a pure function: a state, a process and an input give a state and an answer. A state is the hash of all
 * inputs so far.
 *
 * A step from any state but the current one resets the data folder and repeats the inputs. That implements new runs, power cuts
 * and failovers. Each repeated step must give the same answer again.
 */

import { createHash } from 'node:crypto';
import { clearInterval, setInterval } from 'node:timers';
import type { ServerAnswer } from '../../../../sim/tester/processes/protocol.js';
import { quote } from '../../../../sim/tester/processes/words.js';
import { SAME_TWICE } from '../../../../sim/sweep/report.js';
import { PropertyBroken } from '../../../../sim/world/state.js';
import { encode, RECORD, type ServerRecord } from '../records.js';
import type { Image } from './data-folder.js';
import { ServerProcesses, type Command } from './processes.js';

export interface Launch extends Command {
  /** Such as `PostgreSQL 15.18`. */
  readonly version: string;
  /** The data folder before the first start. */
  readonly image: Image;
  /** Removes details of the real computer from the bytes that the server sends. */
  readonly filter?: (data: string) => string;
}

/** The state before the first start. */
export const FIRST_STATE = '';
/** The maximum number of servers per thread that keep real processes. Other servers start theirs again when they are used. */
export const MAX_OPEN_SERVERS = 8;
const IDLE_MS = 1_000;
const KEPT_BYTES = 2 ** 25;
const STEP_BYTES = 600;
const CONTEXT = 30;

interface Step {
  readonly from: string;
  readonly state: string;
  readonly id: number;
  readonly input: string;
  output?: readonly ServerRecord[];
}

export function stateAfter(from: string, id: number, input: string): string {
  return createHash('sha1').update(`${from} ${id} `).update(input, 'latin1').digest('base64url').slice(0, 16);
}

/** The open servers in the order of their last opening, each with whether it was used recently. */
const open = new Map<Server, boolean>();
let idleTimer: NodeJS.Timeout | undefined;

function closeAll(): void {
  for (const server of open.keys()) server.close();
}

function closeIdle(): void {
  for (const [server, wasUsed] of open)
    if (wasUsed) open.set(server, false);
    else server.close();
}

export class Server {
  /** The cached steps of this run and of some earlier ones. */
  #steps = new Map<string, Step>();
  #olderSteps = new Map<string, Step>();
  #bytes = 0;
  #processes: ServerProcesses | undefined;
  /** The state of the real processes. */
  #state: string | undefined;
  /** The data folder at the server's latest start, so that a simulated crash repeats only the steps since then. */
  #start: { readonly state: string; readonly image: Image } | undefined;

  constructor(
    readonly launch: Launch,
    readonly keptBytes = KEPT_BYTES,
  ) {}

  get keptSteps(): number {
    return this.#steps.size + this.#olderSteps.size;
  }

  /** Gives the process `id` one turn from the state `from`. The id 0 starts the server. @throws Error with the server's log. */
  step(from: string, id: number, records: readonly ServerRecord[]): ServerAnswer {
    if (from === FIRST_STATE && this.#bytes > this.keptBytes)
      [this.#olderSteps, this.#steps, this.#bytes] = [this.#steps, new Map(), 0];
    const input = encode(records).toString('latin1');
    const state = stateAfter(from, id, input);
    const step = this.#find(state) ?? { from, state, id, input };
    try {
      for (const each of this.#pathTo(step)) this.#take(each);
    } catch (error) {
      this.close();
      throw error;
    }
    const output = step.output ?? [];
    if (!this.#steps.has(state)) {
      this.#steps.set(state, step);
      this.#bytes += output.reduce((sum, [, , value]) => sum + sizeOf(value), STEP_BYTES + input.length);
    }
    return { state, output };
  }

  /** The current contents of the data folder. This stops the server. */
  image(): Image {
    const processes = this.processes();
    processes.stop();
    this.#state = undefined;
    return processes.folder.read();
  }

  processes(): ServerProcesses {
    if (this.#processes === undefined) {
      if (open.size >= MAX_OPEN_SERVERS) [...open.keys()][0]?.close();
      this.#processes = new ServerProcesses(this.launch);
      if (open.size === 0) {
        idleTimer = setInterval(closeIdle, IDLE_MS).unref();
        process.on('exit', closeAll);
      }
    }
    open.set(this, true);
    return this.#processes;
  }

  /** Ends the real processes and removes their folder. */
  close(): void {
    this.#processes?.close();
    this.#processes = this.#state = this.#start = undefined;
    if (!open.delete(this) || open.size > 0) return;
    clearInterval(idleTimer);
    process.off('exit', closeAll);
  }

  #find(state: string): Step | undefined {
    return this.#steps.get(state) ?? this.#olderSteps.get(state);
  }

  #pathTo(last: Step): readonly Step[] {
    const path = [last];
    for (
      let step = last;
      ![FIRST_STATE, this.#state].includes(step.from) && step.state !== this.#start?.state;
    ) {
      const before = this.#find(step.from);
      if (before === undefined)
        throw new Error(
          'the database no longer knows this state, because many runs came after it. Run the scenario again',
        );
      path.push((step = before));
    }
    return path.reverse();
  }

  #take(step: Step): void {
    const processes = this.processes();
    if (step.id === 0) {
      processes.stop();
      let image = step.from === FIRST_STATE ? this.launch.image : undefined;
      if (step.state === this.#start?.state) ({ image } = this.#start);
      if (image !== undefined) processes.folder.write(image);
      this.#start = { state: step.state, image: image ?? processes.folder.read() };
    }
    const output = processes.exchange(step.id, Buffer.from(step.input, 'latin1'));
    const { filter } = this.launch;
    if (filter !== undefined)
      output.forEach(([type, id, value], place) => {
        if (type === RECORD.data) output[place] = [type, id, filter(String(value))];
      });
    this.#state = step.state;
    if (step.output === undefined) step.output = output;
    else compare(step.output, output);
  }
}

const sizeOf = (value: number | string): number => (typeof value === 'string' ? value.length : 0);

/** Checks that a repeated step has given the same answer. Only the log of a server that has ended may differ. */
function compare(first: readonly ServerRecord[], second: readonly ServerRecord[]): void {
  const isSame = (a?: ServerRecord, b?: ServerRecord): boolean =>
    a?.[0] === b?.[0] && a?.[1] === b?.[1] && (a?.[2] === b?.[2] || a?.[0] === RECORD.dead);
  if (first.length === second.length && first.every((record, i) => isSame(record, second[i]))) return;
  const [a = '', b = ''] = [first, second].map((all) =>
    all.flatMap(([type, , value]) => (type === RECORD.data ? value : [])).join(''),
  );
  let at = 0;
  while (at < a.length && a[at] === b[at]) at += 1;
  const [one, other] = [a, b].map((text) => quote(text.slice(Math.max(0, at - CONTEXT), at + CONTEXT)));
  throw new PropertyBroken(
    SAME_TWICE,
    `the real database ${a === b ? 'took other steps for the same inputs' : `gave two answers to the same inputs: "${one}" and "${other}"`}. ` +
      'A statement or an extension depends on the real machine, for instance on its files or its memory',
  );
}
