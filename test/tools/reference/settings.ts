/** The page of settings, generated from the tables that also give `wavetank settings`. */

import type { Tunable } from '../../../core/machine/tunable.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { CLIENT_LIMITS } from '../../../runtime-node/http/limits.js';
import { KAHUNA_LIMITS } from '../../../runtime-node/store/kahuna-limits.js';
import { code, escaped, linkTo, page, table } from './markdown.js';

const SETTINGS: Readonly<Record<string, Tunable>> = { ...NODE_TUNING, ...CLIENT_LIMITS };
const KAHUNA: Readonly<Record<string, number | undefined>> = {
  ...KAHUNA_LIMITS.limits,
  ...KAHUNA_LIMITS.tuning,
};

/** The first topic whose pattern matches the name has the setting. */
const TOPICS: readonly (readonly [title: string, names: RegExp])[] = [
  [
    'Raft and clocks',
    /^(heartbeat|election|lease|readFallback|quiesce|expiry)|Clock|Append|InflightBytes|Uncommitted|Promotion/,
  ],
  ['Snapshots', /snapshot|keep(Entries|Bytes)|Chunks/i],
  ['History', /Revision|DeadEntries|^max\w*Hold/],
  ['Memory and disk', /InMemory|^separate|ValueReads|disk/i],
  ['Transactions', /transaction|Session|Scripts|intent|Blocked|Commits|LostLocks|Slots|priority|Admission/i],
  ['Key ranges', /^range|Partitions/],
  ['Placement', /placement|replica|balance|deadNode|drain|loadReport|leadersTogether/i],
  ['Watches', /^(watch|historyHold)/],
];
const OTHER_OF_NODE = 'Requests';
const OTHER_OF_PORT = 'Client port';
const KAHUNA_TITLE = 'Request limits of Kahuna';

export function settingsPage(): string {
  const titles = [...TOPICS.map(([title]) => title), OTHER_OF_NODE, OTHER_OF_PORT];
  return page('Settings', [
    '`--set name=number` of `serve` and `up` changes a setting. In a program, `startServer` takes those of the client port, ' +
      'of watches and `maxHoldLeaseMs` in `limits`, and the others in `tuning`. All values are whole numbers, and times are in milliseconds.',
    [...titles, KAHUNA_TITLE].map((title) => `- ${linkTo(title)}`).join('\n'),
    ...titles.flatMap((title) => [
      `## ${title}`,
      table(
        ['Setting', 'Default', 'Range', 'Meaning'],
        Object.entries(SETTINGS)
          .filter(([name]) => topicOf(name) === title)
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

function topicOf(name: string): string {
  const topic = TOPICS.find(([, names]) => names.test(name));
  return topic?.[0] ?? (name in NODE_TUNING ? OTHER_OF_NODE : OTHER_OF_PORT);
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
