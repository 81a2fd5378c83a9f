/**
 * Chooses the routes that can run changed code. No such route may be left out, so any doubt selects all.
 *
 * The tour has no fault and no overlap, and misses a call in a `catch` or after a lost race. So it only tells which handler belongs to
 * which route. The way from a change to the handlers is taken from the code: each function that names a changed one, or hands it on,
 * counts as changed. Every such way must end at a handler that the tour has seen.
 */

import { parse } from 'node:path';
import type { Visit } from '../../../../../sim/tester/comparison/plan.js';
import type { Selection } from '../../../../../sim/sweep/comparison-summary.js';
import type { ChangedFile, Difference } from '../../../../service/sweep/git.js';
import {
  changedFunctions,
  COMPUTED,
  isOwnLine,
  unitOfFile,
  usesIn,
  type Chain,
  type Unit,
} from './functions.js';

const CODE = /\.[cm]?[jt]sx?$/;
/** Any other file may reach the service unseen, through a build or a migration. */
const DOC_OR_TEST = /\.md$|\.(?:test|spec)\.[cm]?[jt]sx?$/;

/** What the tour has seen. */
export interface Seen {
  readonly visits: readonly Visit[];
  /** The lines that have run without a request. */
  readonly ofJobs: readonly string[];
  /** The files that the service has loaded or read. */
  readonly used: readonly string[];
  readonly isOutside: (path: string) => boolean;
}

/** The message says why all routes run. */
class Doubt extends Error {}

export function selectRoutes(difference: Difference, seen: Seen): Selection {
  const { revision, files } = difference;
  const search = new Search(difference, seen);
  try {
    for (const file of files) search.addFile(file);
    search.mustEndAtHandlers();
  } catch (error) {
    if (error instanceof Doubt) return { revision, unclear: error.message };
    throw error;
  }
  return { revision, changed: [...search.routes].sort() };
}

function parsed<Result>(path: string, work: () => Result): Result {
  try {
    return work();
  } catch {
    throw new Doubt(`${path} cannot be parsed`);
  }
}

const linesOf = (path: string, all: readonly string[] = []): readonly number[] =>
  all.flatMap((each) => (each.startsWith(`${path}:`) ? Number(each.slice(path.length + 1)) : []));

class Search {
  readonly routes = new Set<string>();
  /** The functions that count as changed. */
  readonly #ways = new Map<Unit, { place: string; isHandler: boolean; callers: readonly Unit[] }>();
  readonly #files = new Map<string, Unit>();
  /** A build changes the folder and the extension. */
  readonly #usedNames: ReadonlySet<string>;

  constructor(
    readonly difference: Difference,
    readonly seen: Seen,
  ) {
    this.#usedNames = new Set(seen.used.map((path) => parse(path).name));
  }

  addFile({ path, texts }: ChangedFile): void {
    if (!this.#isOfService(path)) return;
    const both = CODE.test(path) ? texts() : undefined;
    if (both === undefined) throw new Doubt(`${path} is new, deleted or no code`);
    for (const chain of parsed(path, () => changedFunctions(path, ...both))) {
      if (chain.length === 0) throw new Doubt(`${path} has changed outside its functions`);
      this.#add(path, chain);
    }
  }

  /** A function that only names itself, or that nothing names, is called in a way that the code does not show. */
  mustEndAtHandlers(): void {
    for (const [unit, { place }] of this.#ways) {
      const reached = new Set([unit]);
      for (const each of reached)
        for (const caller of this.#ways.get(each)?.callers ?? []) reached.add(caller);
      if (![...reached].some((each) => this.#ways.get(each)?.isHandler))
        throw new Doubt(`it is not known what calls ${place}`);
    }
  }

  #isOfService(path: string): boolean {
    const { visits, isOutside } = this.seen;
    if (visits.some(({ outcome }) => linesOf(path, outcome.ran).length > 0)) return true;
    return !isOutside(path) && (!DOC_OR_TEST.test(path) || this.#usedNames.has(parse(path).name));
  }

  #routesAt(path: string, isLine: (line: number) => boolean): readonly string[] {
    return this.seen.visits
      .filter(({ outcome }) => linesOf(path, outcome.ran).some(isLine))
      .map(({ step }) => step.route);
  }

  /** Counts the first function of the chain as changed. */
  #add(path: string, [unit, ...around]: Chain): void {
    if (unit === undefined || this.#ways.has(unit)) return;
    const place = `the function at ${path}:${unit.first}`;
    const isInside = (line: number): boolean => line >= unit.first && line <= unit.last;
    if (linesOf(path, this.seen.ofJobs).some(isInside))
      throw new Doubt(`${place} also runs without a request`);
    const routes = this.#routesAt(path, isInside);
    for (const route of routes) this.routes.add(route);

    // A handler is given to the framework before any request, in one statement that names its method, such as `app.post(…)`.
    const registers = (file: string, chain: Chain, statement: ReadonlySet<string>): boolean =>
      routes.length > 0 &&
      routes.every((route) => statement.has(route.replace(/ .*/, '').toLowerCase())) &&
      chain.every((each) => this.#routesAt(file, (line) => isOwnLine(each, line)).length === 0);
    const uses = unit.names.flatMap((name) => this.#usesOf(name));
    const standsAtRoute = registers(path, around, unit.statement);
    const registration = standsAtRoute
      ? undefined
      : uses.find(({ file, chain, isCall, statement }) => !isCall && registers(file, chain, statement));
    const isHandler = standsAtRoute || registration !== undefined;
    if (isHandler && unit.mayPassUnseen)
      throw new Doubt(`a request can pass unseen through ${place}, which is not async`);
    const indirect = isHandler || unit.names.length === 0 ? [] : [unit.holder ?? [], COMPUTED].flat();
    const callers = [
      ...uses.filter((use) => use !== registration),
      ...indirect.flatMap((name) => this.#usesOf(name)),
      ...(unit.isHandedOn && !standsAtRoute ? [{ file: path, chain: around }] : []),
    ];
    this.#ways.set(unit, { place, isHandler, callers: callers.flatMap(({ chain }) => chain[0] ?? []) });
    for (const { file, chain } of callers) {
      if (chain.length === 0) throw new Doubt(`${file} uses ${place} outside a route`);
      this.#add(file, chain);
    }
  }

  #usesOf(name: string): readonly (ReturnType<typeof usesIn>[number] & { readonly file: string })[] {
    return this.difference
      .filesWith(name === COMPUTED ? '[' : name)
      .filter(({ path }) => CODE.test(path) && this.#isOfService(path))
      .flatMap(({ path, text }) => {
        const unit = this.#files.get(path) ?? parsed(path, () => unitOfFile(path, text()));
        this.#files.set(path, unit);
        return usesIn(unit, name).map((use) => ({ ...use, file: path }));
      });
  }
}
