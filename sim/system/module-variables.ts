/**
 * Finds state that a machine keeps in variables of its modules. In the simulator all nodes share those, and no crash resets them.
 * So they work like a perfect network and disk.
 *
 * A changed variable alone proves nothing: it may be a cache or a counter for debugging. So the steps of the run are taken again
 * with the first contents of the variables, as in a new process. Only a step that then gives another result fails the run.
 */

/** The variables that a machine's code can reach. Only the runtime can find them. */
export interface ModuleVariables {
  /** The objects in the variables, as they were before the first run. */
  readonly objects: readonly SavedObject[];
  /** The names of the variables that have been assigned another value since then. These cannot be reset. */
  reassigned(): readonly string[];
}

/** The contents of one object at some moment, without those of the objects in it. */
export interface SavedObject {
  readonly variable: string;
  isChanged(): boolean;
  restore(): void;
  saveAgain(): SavedObject;
}

export interface KeptStep {
  where(): string;
  /** Takes the step again, on a new machine. An exception counts as another result. */
  givesTheSame(): boolean;
}

/** Only the first steps of a run are kept. */
export const MAX_KEPT_STEPS = 4_000;
/** A variable may be empty again at the end of a run, so the objects are also compared after each such number of steps. */
const COMPARE_EVERY = 100;
const REMEDY =
  'Real nodes do not share a variable, and a crash resets it. Keep the data in the state, and send it in messages';

export class VariableCheck {
  readonly #steps: KeptStep[] = [];
  readonly #changed = new Set<SavedObject>();

  constructor(readonly variables: ModuleVariables) {}

  keep(step: KeptStep): void {
    if (this.#steps.length < MAX_KEPT_STEPS && this.#steps.push(step) % COMPARE_EVERY === 0) this.#compare();
  }

  /** A `doubt` is about a variable that cannot be reset, so that no step could be taken without its change. */
  judge(): { readonly problem?: string; readonly doubt?: string } {
    this.#compare();
    const reassigned = this.variables.reassigned();
    const atEnd = [...this.#changed].map((object) => object.saveAgain());
    try {
      // To reset only some variables could give a combination that no process ever has.
      return reassigned.length > 0 ? this.#inOtherOrder(reassigned) : this.#withFirstContents();
    } finally {
      for (const object of atEnd) object.restore();
    }
  }

  #compare(): void {
    for (const object of this.variables.objects) if (object.isChanged()) this.#changed.add(object);
  }

  #withFirstContents(): { readonly problem?: string } {
    const written = this.#writtenBySteps();
    if (written.length === 0) return {};
    const step = this.#steps.find((each) => {
      for (const object of written) object.restore();
      return !each.givesTheSame();
    });
    return step === undefined
      ? {}
      : {
          problem: problemOf(
            step,
            written.map(({ variable }) => variable),
          ),
        };
  }

  /** Other code may have changed an object, as when `settings` fills in a configuration. Such an object is not reset. */
  #writtenBySteps(): readonly SavedObject[] {
    const others = new Map([...this.#changed].map((object) => [object, object.saveAgain()]));
    for (const object of others.keys()) object.restore();
    for (const step of this.#steps) {
      if (others.size === 0) break;
      step.givesTheSame();
      for (const object of others.keys()) if (object.isChanged()) others.delete(object);
    }
    for (const atEnd of others.values()) atEnd.restore();
    return [...this.#changed].filter((object) => !others.has(object));
  }

  /** The first pass backwards shows each step the later values, and the second one the earliest. */
  #inOtherOrder(reassigned: readonly string[]): { readonly problem?: string; readonly doubt?: string } {
    const names = [...reassigned, ...[...this.#changed].map(({ variable }) => variable)];
    const step = [...this.#steps, ...this.#steps].findLast((each) => !each.givesTheSame());
    if (step !== undefined) return { problem: problemOf(step, names) };
    return {
      doubt: `the machine uses ${listed(reassigned)} outside its state, and a run has changed that. The simulator cannot reset it, and so cannot tell whether a step depends on it. ${REMEDY}`,
    };
  }
}

function problemOf(step: KeptStep, names: readonly string[]): string {
  return `${step.where()}: its result depends on what other steps have left in ${listed(names)}. ${REMEDY}`;
}

function listed(names: readonly string[]): string {
  return `the variable \`${[...new Set(names)].join('` or `')}\``;
}
