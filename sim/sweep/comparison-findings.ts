/** The failures and warnings of a comparison, as its summary has them. Those with one cause are one finding. */

import { groupBy } from '../../core/collections/group-by.js';
import { atMost } from '../story/rows.js';

export interface Found {
  /** `PROPERTY: PLACE`, as in `accept`. */
  readonly name: string;
  readonly property: string;
  readonly level: 'fails' | 'warning';
  /** The route of its request, or both routes of a pair. */
  readonly routes: string;
  readonly text: string;
  /** As `FILE:LINE`. */
  readonly source?: string;
  /** The name of the first one with this cause. Only that has a scenario. */
  readonly sameAs?: string;
  /** For a warning: the command that tells its story. */
  readonly again?: string;
}

export interface Grouped extends Omit<Found, 'routes' | 'sameAs'> {
  readonly routes: readonly string[];
  /** Its further names. */
  readonly others: readonly string[];
}

const MOST = { routes: 2, texts: 3, names: 8 };

export function byCause(all: readonly Found[]): readonly Grouped[] {
  return [...groupBy(all, ({ level, name, sameAs = name }) => `${level} ${sameAs}`).values()].map((some) => {
    const first = some[0] as Found;
    const distinct = (field: 'name' | 'routes' | 'text'): readonly string[] => [
      ...new Set(some.map((each) => each[field])),
    ];
    return {
      ...first,
      routes: distinct('routes'),
      text: atMost(distinct('text'), MOST.texts, 'in --json').join('; '),
      others: distinct('name').slice(1),
    };
  });
}

/** Its names and its source line. */
export function namesOf({ name, others, source }: Grouped): string {
  const names = atMost(
    [name, ...others].map((each) => `'${each}'`),
    MOST.names,
    'in --json',
  ).join(', ');
  return source === undefined ? names : `${names}, at ${source}`;
}

export function headOf(routes: readonly string[], text: string): string {
  return `${atMost(routes, MOST.routes, 'in --json').join(', ')}: ${text}`;
}

export function warningText(finding: Grouped): string {
  const { routes, text, again = [] } = finding;
  return [headOf(routes, text), namesOf(finding), again].flat().join(`\n${' '.repeat('warning: '.length)}`);
}
