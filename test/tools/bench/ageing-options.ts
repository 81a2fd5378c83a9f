/** The flags of the parts `ageing` and `retention`. */

export const AGEING_OPTIONS = {
  /** The totals at which `ageing` measures, with commas. 0 leaves that shape out. */
  overwrites: { type: 'string', default: '1000000' },
  keys: { type: 'string', default: '700000' },
  /** The puts a second, and the seconds of one row. */
  rate: { type: 'string', default: '1000' },
  window: { type: 'string', default: '100' },
  /** The puts that a young cluster has had. */
  'first-puts': { type: 'string', default: '60000' },
  /** The seconds between the ageing and its row. */
  rest: { type: 'string', default: '10' },
  /** The seconds for which `retention` runs, and keeps revisions. */
  duration: { type: 'string', default: '1200' },
  'keep-for': { type: 'string', default: '60' },
  system: { type: 'string', default: 'wavetank,etcd' },
} as const;

export interface AgeingFlags extends Readonly<
  Record<keyof typeof AGEING_OPTIONS | 'warm-up' | 'port' | 'flags', string>
> {
  readonly checkout?: string;
}

export interface AgeingPlan {
  /** The totals at which the cluster is measured, in ascending order. */
  readonly overwrites: readonly number[];
  readonly keys: readonly number[];
  readonly perSecond: number;
  readonly firstPuts: number;
  readonly windowSeconds: number;
  readonly warmUpSeconds: number;
  readonly restSeconds: number;
  readonly durationSeconds: number;
  readonly keepForSeconds: number;
  readonly systems: readonly string[];
  readonly port: number;
  readonly nodeFlags: readonly string[];
  readonly checkout: string | undefined;
}

/** @throws RangeError for a wrong flag. */
export function planOf(flags: AgeingFlags): AgeingPlan {
  const whole = (name: keyof AgeingFlags, least: number, text: string = flags[name] ?? ''): number => {
    if (/^\d+$/.test(text) && Number(text) >= least) return Number(text);
    throw new RangeError(`--${name} takes a whole number from ${least} on, but got "${text}"`);
  };
  const totals = (name: 'overwrites' | 'keys'): readonly number[] =>
    [...new Set(flags[name].split(',').map((text) => whole(name, 0, text)))]
      .filter((total) => total > 0)
      .sort((a, b) => a - b);
  const systems = flags.system.split(',');
  if (systems.some((name) => name !== 'wavetank' && name !== 'etcd'))
    throw new RangeError(`--system takes wavetank, etcd or both, but got "${flags.system}"`);
  return {
    overwrites: totals('overwrites'),
    keys: totals('keys'),
    perSecond: whole('rate', 1),
    firstPuts: whole('first-puts', 1),
    windowSeconds: whole('window', 1),
    warmUpSeconds: whole('warm-up', 0),
    restSeconds: whole('rest', 0),
    durationSeconds: whole('duration', 1),
    keepForSeconds: whole('keep-for', 1),
    systems,
    port: whole('port', 1),
    nodeFlags: flags.flags.split(' ').filter((flag) => flag !== ''),
    checkout: flags.checkout,
  };
}
