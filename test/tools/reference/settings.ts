/** The page of settings, generated from the tables that also give `wavetank settings`. */

import type { Tunable } from '../../../core/machine/tunable.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { CLIENT_LIMITS } from '../../../runtime-node/service/http/limits.js';
import { KAHUNA_LIMITS } from '../../../runtime-node/store/kahuna-limits.js';
import { code, escaped, linkTo, page, table } from './markdown.js';

const SETTINGS: Readonly<Record<string, Tunable>> = { ...NODE_TUNING, ...CLIENT_LIMITS };
const KAHUNA: Readonly<Record<string, number | undefined>> = {
  ...KAHUNA_LIMITS.limits,
  ...KAHUNA_LIMITS.tuning,
};

const KAHUNA_TITLE = 'Request limits of Kahuna';

export function settingsPage(): string {
  const titles = [...new Set(Object.values(SETTINGS).map(({ section }) => section))];
  return page('Settings', [
    '`--set name=number` of `serve` and `up` changes a setting. In a program, `startServer` takes those of the client port, ' +
      'of watches and `maxHoldLeaseMs` in `limits`, and the others in `tuning`. All values are whole numbers, and times are in milliseconds.',
    [...titles, KAHUNA_TITLE].map((title) => `- ${linkTo(title)}`).join('\n'),
    ...titles.flatMap((title) => [
      `## ${title}`,
      table(
        ['Setting', 'Default', 'Range', 'Meaning'],
        Object.entries(SETTINGS)
          .filter(([, { section }]) => section === title)
          .map(rowOf),
      ),
    ]),
    `## ${KAHUNA_TITLE}`,
    '`--set limits=kahuna` gives these settings the defaults of [Kahuna](../kahuna.md#request-limits).',
    table(
      ['Setting', 'Value'],
      Object.entries(KAHUNA).map(([name, value = 0]) => [code(name), amount(name, value)]),
    ),
  ]);
}

function rowOf([name, setting]: readonly [string, Tunable]): readonly string[] {
  const { least, most } = setting;
  const range = `${amount(name, least)} ${most === undefined ? 'or more' : `to ${amount(name, most)}`}`;
  return [code(name), amount(name, setting.default), range, escaped(setting.about)];
}

function amount(name: string, value: number): string {
  const mebibytes = value / 2 ** 20;
  const isRound = name.includes('Bytes') && mebibytes >= 1 && Number.isInteger(mebibytes);
  return value.toLocaleString('en-US') + (isRound ? ` (${mebibytes} MiB)` : '');
}
