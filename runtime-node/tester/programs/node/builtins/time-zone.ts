/** The time zone of a process is its variable `TZ`, or UTC. V8 has one zone for all, so local times are computed here. */

import { current } from '../process.js';

const { Date } = globalThis;
const { DateTimeFormat } = Intl;
const DAY_MS = 86_400_000;

export interface Zone {
  readonly name: string;
  /** Local time minus UTC. */
  offsetMs(utcMs: number): number;
}

const UTC: Zone = { name: 'UTC', offsetMs: () => 0 };
const lastZone = (): { variable?: string | undefined; zone: Zone } => ({ zone: UTC });

export function zone(): Zone {
  const process = current();
  const variable = (process.emitter as { env?: NodeJS.ProcessEnv }).env?.['TZ'];
  const last = process.local(lastZone);
  if (last.variable !== variable) Object.assign(last, { variable, zone: zoneNamed(variable) });
  return last.zone;
}

/** The time zone for a value of `TZ`. As in Node, an unknown name means UTC. */
function zoneNamed(variable = 'UTC'): Zone {
  const name = variable.replace(/^:/, '');
  if (name === 'UTC') return UTC;
  try {
    const format = new DateTimeFormat('en-US', { timeZone: name, timeZoneName: 'longOffset' });
    return {
      name,
      offsetMs: (utcMs) => (Number.isNaN(new Date(utcMs).getTime()) ? 0 : offsetIn(format.format(utcMs))),
    };
  } catch {
    return UTC;
  }
}

function offsetIn(text: string): number {
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(text) ?? [];
  return (sign === '-' ? -1_000 : 1_000) * (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds));
}

/** A local time that is skipped or occurs twice takes the offset from before the transition (ECMA-262, UTC). */
export function fromLocal(localMs: number): number {
  const present = zone();
  const before = present.offsetMs(localMs - DAY_MS);
  const offsets = [before, present.offsetMs(localMs + DAY_MS)];
  return localMs - (offsets.find((offset) => present.offsetMs(localMs - offset) === offset) ?? before);
}

/** Such as `GMT+0100 (Central European Standard Time)`. */
export function zoneText(utcMs: number): string {
  const present = zone();
  if (present === UTC) return 'GMT+0000 (Coordinated Universal Time)';
  const offset = present.offsetMs(utcMs);
  const digits = new Date(Math.abs(offset)).toISOString().slice(11, 16).replace(':', '');
  const parts = new DateTimeFormat('en-US', { timeZone: present.name, timeZoneName: 'long' }).formatToParts(
    utcMs,
  );
  return `GMT${offset < 0 ? '-' : '+'}${digits} (${parts.at(-1)?.value})`;
}
