/**
 * The child processes of a host. Each has its own event loop, and takes its turn after the main process. As in a container, they all end
 * when the main process does.
 */

import type { ChildActivity } from '../../../../../sim/tester/processes/protocol.js';
import { Alarms, type Alarm } from '../../kernel/alarms.js';
import type { ThreadStart } from '../../loader/loader.js';
import type { Kernel, Process } from '../process.js';

/** The stand-in for a program: the real path of a Node program, or fixed output. */
export type Command =
  string | { readonly stdout: string; readonly stderr: string; readonly exitCode: number };

/** The part of a child that the table uses. */
export interface Member extends Process {
  readonly group: number;
  readonly runsNode: boolean;
  /** The child has ended, and the other processes can see that. */
  readonly isGone: boolean;
  /** Whether the child's parent has been notified of its end, or has ended too. */
  readonly isReaped: boolean;
  readonly isSuspended: boolean;
  signal(name: string): void;
}

export interface Launcher {
  readonly commands: Readonly<Record<string, Command>>;
  /** The program's option `preload`. */
  readonly preload: readonly string[];
  startNode(process: Process, start: ThreadStart): void;
}

interface Delayed extends Alarm {
  readonly process: Process;
  /** Whether the action is output, which is dropped if the process is killed before the action is due. */
  readonly isOutput: boolean;
}

export const MAX_CHILDREN = 64;
/** In order of precedence: within a turn, a later entry hides an earlier one. */
const ACTIVITIES: readonly ChildActivity[] = ['idle', 'works', 'gets a message', 'starts'];

const tables = new WeakMap<Kernel, ProcessTable>();

export function tableOf({ kernel }: Process): ProcessTable {
  return tables.get(kernel) as ProcessTable;
}

export class ProcessTable {
  /** The children, in the order of their starts. */
  readonly children = new Set<Member>();
  /** The child that takes its turn now. */
  running: Member | undefined;
  /** The table of the synchronous call in progress. */
  inner: ProcessTable | undefined;
  readonly #delayed = new Alarms<Delayed>();
  /** The children that run Node, the most recently active one last. */
  readonly #byActivity = new Set<Member>();
  #activity: ChildActivity = 'idle';
  /** The current turn. Unlike `running`, it survives a kill of all children. */
  #turn: { readonly child: Member; readonly after: (() => void)[] } | undefined;

  /** @param outer the caller's table, if this table holds the children of a synchronous call such as `spawnSync`. */
  constructor(
    readonly kernel: Kernel,
    readonly launcher: Launcher,
    readonly main: () => Process | undefined,
    readonly outer?: ProcessTable,
  ) {
    tables.set(kernel, this);
  }

  /** All children of the host, including those of outer tables. */
  all(): readonly Member[] {
    return [...(this.outer?.all() ?? []), ...this.children];
  }

  /**
   * Delays an action of a process whose clock is ahead of its host's (`loop/clock.ts`), so that other processes see it only when
   * the host has reached that time.
   */
  inTime(process: Process, fire: () => void, isOutput = true): void {
    const { clock, mainThread } = process;
    if (!clock.isAhead || (process.end !== undefined && !isOutput)) fire();
    else this.#delayed.set({ at: undefined, fire, process: mainThread, isOutput }, clock.loopMs);
  }

  /**
   * Drops the delayed output of a process that is killed before its host's clock has reached that output. Its other delayed
   * actions run at once.
   */
  takeBack(process: Process): void {
    for (const each of this.#delayed.list.filter((delayed) => delayed.process === process)) {
      this.#delayed.clear(each);
      if (!each.isOutput) each.fire();
    }
  }

  /** Runs the delayed actions that are due. It must come before the turns of the processes. */
  catchUp(): void {
    for (let due; (due = this.#delayed.takeDue(this.kernel.now.monotonic)) !== undefined;) due.fire();
  }

  /**
   * Gives each child its turn. The caller runs all pending promise jobs at each `yield`.
   *
   * @param flush sends the data that a process has written to its sockets.
   */
  *run(flush: () => void): Generator<void, void> {
    flush();
    for (const child of [...this.children]) {
      if (child.end === undefined && !child.isSuspended) {
        this.running = child;
        this.#turn = { child, after: [] };
        let hasWorked = false;
        for (const turn = child.run(); turn.next().done !== true; hasWorked = true) yield;
        if (hasWorked) this.noteActivity(child, 'works');
        flush();
        this.running = undefined;
        this.#endTurn();
      }
      if (child.isGone) this.#byActivity.delete(child);
      if (child.isReaped) this.children.delete(child);
    }
  }

  afterTurn(child: Member, task: () => void): void {
    if (this.#turn?.child === child) this.#turn.after.push(task);
    else task();
  }

  #endTurn(): void {
    const { after = [] } = this.#turn ?? {};
    this.#turn = undefined;
    for (const task of after) task();
  }

  /** When the next turn is due. */
  due(): number {
    let at = this.#delayed.next();
    for (const child of this.children) if (!child.isSuspended) at = Math.min(at, child.due());
    return at;
  }

  noteActivity(process: Process, activity: ChildActivity): void {
    const child = process.mainThread as Member;
    if (!this.children.has(child) || !child.runsNode) return;
    this.#byActivity.delete(child);
    this.#byActivity.add(child);
    if (ACTIVITIES.indexOf(activity) > ACTIVITIES.indexOf(this.#activity)) this.#activity = activity;
  }

  /** The activity of the children since the last call. Undefined if there is no child that a fault can kill. */
  takeActivity(): ChildActivity | undefined {
    const activity = this.#activity;
    this.#activity = 'idle';
    return this.#byActivity.size > 0 && this.#victims().length > 0 ? activity : undefined;
  }

  /** Applies the fault `KillChild`. Returns whether there was a child. */
  kill(rank: number): boolean {
    const victims = this.#victims();
    victims[rank % victims.length]?.signal('SIGKILL');
    return victims.length > 0;
  }

  killAll(): void {
    this.running = undefined;
    this.inner?.killAll();
    for (const child of this.children) child.signal('SIGKILL');
    this.#forget();
  }

  /** Called when the run is over, or the host has lost power. */
  dispose(): void {
    this.#endTurn();
    for (const child of this.children) if (!child.isGone) child.dispose();
    this.#forget();
  }

  #forget(): void {
    this.children.clear();
    this.#byActivity.clear();
    this.#delayed.list.length = 0;
  }

  #victims(): readonly Member[] {
    return [...this.#byActivity].filter(({ isGone }) => !isGone).reverse();
  }
}
