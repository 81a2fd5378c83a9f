/** The timeouts and limits of a node: `--set`, and `wavetank settings`, which shows them. */

import { Command, Help, InvalidArgumentError } from 'commander';

import type { Tunable } from '../../../core/machine/tunable.js';
import { problemWithRemoved } from '../../../core/settings/removed.js';
import { NODE_TUNING, problemWithSetting, type NodeTuning } from '../../../core/settings/tuning.js';
import { suggest } from '../../../sim/scenario/shape.js';
import { CLIENT_LIMITS, type ClientLimits } from '../../service/http/limits.js';
import { KAHUNA_LIMITS } from '../../store/kahuna-limits.js';

export type Settings = Partial<NodeTuning & ClientLimits>;

/** The settings of the node itself, and those of its client port. */
const ALL_SETTINGS: Readonly<Record<string, Tunable>> = { ...NODE_TUNING, ...CLIENT_LIMITS };
const NAMES = Object.keys(ALL_SETTINGS);

/**
 * Parses one `--set`, which may have several settings with commas between them.
 *
 * @throws InvalidArgumentError with what was wrong and what is known.
 */
export function parseSettings(text: string, known: Settings): Settings {
  let settings: Record<string, number> = { ...known };
  for (const part of text.split(',')) {
    const [name = '', value = ''] = part.split('=').map((side) => side.trim());
    if (name === 'limits') {
      if (value !== 'kahuna') throw new InvalidArgumentError('the only set of limits is limits=kahuna.');
      settings = { ...KAHUNA_LIMITS.limits, ...KAHUNA_LIMITS.tuning, ...settings };
      continue;
    }
    const removed = problemWithRemoved(name);
    if (removed !== undefined) throw new InvalidArgumentError(`${removed}.`);
    const setting = Object.hasOwn(ALL_SETTINGS, name) ? ALL_SETTINGS[name] : undefined;
    if (setting === undefined) {
      throw new InvalidArgumentError(`there is no setting "${name}". ${suggest(name, NAMES)}`);
    }
    const problem = problemWithSetting(name, setting, value === '' ? Number.NaN : Number(value));
    if (problem !== undefined) {
      throw new InvalidArgumentError(`${problem}. For example --set ${name}=${setting.default}.`);
    }
    settings[name] = Number(value);
  }
  return settings;
}

/** Splits the settings into those of the node and those of its client port. */
export function splitSettings(settings: Settings): {
  readonly tuning: Partial<NodeTuning>;
  readonly limits: Partial<ClientLimits>;
} {
  const entries = Object.entries(settings);
  const isLimit = ([name]: [string, number]): boolean => Object.hasOwn(CLIENT_LIMITS, name);
  return {
    tuning: Object.fromEntries(entries.filter((entry) => !isLimit(entry))),
    limits: Object.fromEntries(entries.filter(isLimit)),
  };
}

/** The values of `--set` that give the same settings. */
export function settingTexts(settings: Settings): readonly string[] {
  return Object.entries(settings).map(([name, value]) => `${name}=${value}`);
}

/** Adds the flags that are short forms of `--set`. `--set` overrides them. */
export function settingsOf(flags: {
  readonly replicationFactor?: number | undefined;
  readonly rebalance?: boolean | undefined;
  readonly set: Settings;
}): Settings {
  const { replicationFactor, rebalance, set } = flags;
  return {
    ...(replicationFactor === undefined ? {} : { replicationFactor }),
    ...(rebalance === true ? { placementRebalancer: 1, leaderBalancer: 1 } : {}),
    ...set,
  };
}

export function settingsCommand(): Command {
  return new Command('settings')
    .description('show every timeout and limit of a node, with its default')
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
Examples:
  wavetank settings
  wavetank serve … --set heartbeatIntervalMs=200 --set electionTimeoutMs=1200
  wavetank up --set quiesceAfterMs=0
  wavetank up --set limits=kahuna     (the stricter request limits of Kahuna)`,
    )
    .action(({ json }: { readonly json?: boolean }) => {
      const text = Object.entries(ALL_SETTINGS).map((entry) => `${describe(...entry)}\n`);
      process.stdout.write(json === true ? `${JSON.stringify(ALL_SETTINGS)}\n` : text.join(''));
    });
}

const WIDTH = 100;

function describe(name: string, { default: usual, least, most, about }: Tunable): string {
  const range = most === undefined ? `${least} or more` : `${least} to ${most}`;
  return `${name} = ${usual}   (${range})\n    ${new Help().boxWrap(about, WIDTH).replaceAll('\n', '\n    ')}`;
}
