/**
 * The newest lines of a node's log, for the live page. The permission to monitor is no permission to read data. So the page gets
 * no fields of a line, and a fixed text for a line that may quote the user's data or tells who has done what.
 */

import type { LiveEvent } from '../../../sim/live/report.js';
import type { Log, LogFields } from '../../adapter/support/log.js';

export interface Events {
  /** Passes all lines on. It keeps those of level `info` and above, whatever the configured log level. */
  readonly log: Log;
  newest(): readonly LiveEvent[];
}

const KEPT_EVENTS = 100;

/** By the field `event` of a line. */
const WITHHELD: ReadonlyMap<unknown, string> = new Map([
  ['audit', 'a request was audited'],
  ['handler-failed', 'the handler of an entity has failed'],
  ['run-warning', 'a run of a workflow has a warning'],
  ['effect-failed', 'an effect has failed'],
  ['effect-stray-error', 'an effect has left an error unhandled'],
  ['effect-process-ended', 'a process of effects has ended, and is started again'],
  ['own-command-refused', 'the command of a timer or a result was refused, and is tried again'],
]);

export function keepEvents(log: Log): Events {
  const events: LiveEvent[] = [];
  const keeping =
    (level: keyof Log) =>
    (fields: LogFields, text: string): void => {
      const withheld = WITHHELD.get(fields['event']) ?? ('stack' in fields ? 'an exception was thrown' : '');
      const shown = withheld === '' ? text : `${withheld}: see the log of this node`;
      events.push({ id: (events.at(-1)?.id ?? 0) + 1, atMs: Date.now(), level, text: shown });
      if (events.length > KEPT_EVENTS) events.shift();
      log[level](fields, text);
    };
  return {
    log: {
      debug: (fields, text) => log.debug(fields, text),
      info: keeping('info'),
      warn: keeping('warn'),
      error: keeping('error'),
      fatal: keeping('fatal'),
    },
    newest: () => [...events],
  };
}
