/** The findings of a sweep: which failures get a full report, which files are written, and how each failure is reproduced. */

import { COMPARISON } from '../../../sim/sweep/comparison-summary.js';
import type { FailureReport } from '../../../sim/story/report.js';
import type { SweepFailure } from '../../../sim/sweep/report.js';
import { pinFaults } from '../../../sim/system/pin.js';
import type { AnySystem } from '../../../sim/system/system.js';
import {
  explainFailure,
  isShrinkable,
  withAcceptLine,
  type Explained,
  type ExplainOptions,
} from './explain.js';
import { nameOf, writeScenario, type Finding } from './failure-files.js';
import { claimName } from './failure-names.js';
import { FirstFindings, type Placed } from './first-findings.js';
import { againByFile, againByGuide, againBySeed } from './reproduce.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';

export interface Told extends Explained {
  readonly failure: SweepFailure;
  /** Set if `onReport` has got it. */
  readonly isPrinted?: true;
}

export interface Due extends Placed {
  readonly shrinkSeconds: number | undefined;
}

export interface Findings {
  /** @param place the index of the scenario in its sweep. */
  add(finding: Finding, place: number): void;
  /** The worst finding: broken properties rank before undecided runs, and early ones before late ones. */
  worst(): Finding | undefined;
  /** The failures that still need a report, each with its share of the time for shrinking. It names each before that begins. */
  due(): Iterable<Due>;
  /** Shrinks the first failure of each group, and writes the files that must outlive the sweep. */
  keep(): void;
  /** The results of `keep` for each group of broken properties, the worst first. */
  told(): readonly Told[];
  /** The command that runs a failure again. */
  again(failure: SweepFailure): string;
}

export interface FindingsOptions extends ExplainOptions {
  readonly from: number;
  readonly guided?: boolean;
  readonly keepGoing?: boolean;
  /** Gets a failure whose report takes a while, and the command that repeats it. */
  readonly onFound?: ((failure: SweepFailure, again: string) => void) | undefined;
  /** The caller makes all reports from `due`, also those of the comparison. */
  readonly leavesReports?: true;
  /** Gets the report of each finding of the comparison at once. */
  readonly onReport?: (report: FailureReport) => void;
}

/** A guide's scenarios cannot be drawn again from a seed, so up to this many failures are saved to files. */
const MAX_FILES = 20;

export function createFindings(system: AnySystem, sweep: FindingsOptions): Findings {
  const { guided = false, keepGoing = false, shrinkSeconds, onFound, onReport } = sweep;
  const firsts = new FirstFindings();
  const told: Told[] = [];
  const early: Placed[] = [];
  const commands = new Map<SweepFailure, string>();
  const again = (failure: SweepFailure): string => commands.get(failure) ?? againBySeed(failure, sweep);
  const names = new Set<string>();

  /**
   * Returns a unique name for a failure's files. The seed alone is not unique: it may have two failures, and the sweep's initial
   * run without faults also uses the first seed.
   */
  function nameFor({ finding, place }: Placed): string {
    const plain = guided ? `${FAILURE_FOLDER}/guided-${sweep.from}-${place}` : nameOf(finding.scenario);
    const name = claimName(system, finding, plain, names);
    names.add(name);
    if (guided || finding.failure.isBehindThrow === true || finding.scenario.comparison !== undefined)
      commands.set(finding.failure, againByFile(`${name}.json`, finding.failure, sweep));
    return name;
  }

  function write(placed: Placed): void {
    const { finding } = placed;
    const name = nameFor(placed);
    if (finding.failure.verdict !== 'invalid')
      writeScenario(`${name}.json`, pinFaults(system, finding.scenario));
    else explainFailure(finding, system, { ...sweep, shrinkSeconds: 0 }, name);
  }

  function explain(placed: Placed, options: ExplainOptions): Told {
    const { failure } = placed.finding;
    const { name, report } = explainFailure(placed.finding, system, options, nameFor(placed));
    const isUsers = sweep.system !== undefined && (keepGoing || failure.profile === COMPARISON);
    return { name, failure, report: isUsers ? withAcceptLine(report, failure) : report };
  }

  /** The first finding of the comparison. Its findings rank before those of the seeds, and each gets a report. */
  let compared: Finding | undefined;
  const isOfComparison = ({ finding }: Placed): boolean => finding.failure.profile === COMPARISON;
  const dueNow = (): readonly Placed[] => {
    const broken = firsts.broken();
    return keepGoing || broken.some(isOfComparison) ? broken : broken.slice(0, 1);
  };

  function* due(): Generator<Due, undefined> {
    const broken = dueNow();
    for (const { finding, place } of broken) {
      const isNamed = keepGoing || isOfComparison({ finding, place });
      if (!isNamed && shrinkSeconds !== 0 && isShrinkable(system, finding))
        onFound?.(finding.failure, again(finding.failure));
      yield { finding, place, shrinkSeconds: shrinkSeconds && shrinkSeconds / broken.length };
    }
  }

  return {
    due,
    add(finding, place) {
      const { failure } = finding;
      const isCompared = failure.profile === COMPARISON;
      if (isCompared && sweep.leavesReports !== true) {
        const each = explain({ finding, place }, sweep);
        compared ??= finding;
        told.push({ ...each, ...(onReport && { isPrinted: true }) });
        return onReport?.(each.report);
      }
      const known = firsts.broken().length;
      firsts.add({ finding, place });
      if (guided) commands.set(failure, againByGuide(place, sweep.from, sweep));
      if (guided && early.length < MAX_FILES) early.push({ finding, place });
      if ((keepGoing || isCompared) && firsts.broken().length > known && failure.isBehindThrow !== true)
        onFound?.(failure, again(failure));
    },
    worst: () => compared ?? firsts.worst()?.finding,
    keep() {
      for (const each of due()) told.push(explain(each, { ...sweep, shrinkSeconds: each.shrinkSeconds }));
      if (!guided) return;
      const written = new Set(dueNow().map(({ finding }) => finding));
      for (const placed of [...early, firsts.worst()])
        if (placed !== undefined && !written.has(placed.finding)) {
          written.add(placed.finding);
          write(placed);
        }
    },
    told: () => told,
    again,
  };
}
