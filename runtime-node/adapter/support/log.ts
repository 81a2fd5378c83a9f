/**
 * The log of a process: JSON lines with a level, a time and a sentence, written synchronously to stderr.
 *
 * Synchronous because the last line before a crash is the one that matters; nothing on a hot path logs. Parts take
 * the small `Log` interface and not pino's, so that a test can hand in a list.
 */

import { pino } from 'pino';

import type { LogLevel } from './log-level.js';

/** The data of a log line. */
export type LogFields = Readonly<Record<string, unknown>>;

/** A structured log. A pino logger fits. */
export interface Log {
  debug(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
  fatal(fields: LogFields, message: string): void;
}

/** Creates a log of JSON lines. Every line carries `fields`, such as the node's id. */
export function createLog(level: LogLevel, fields: LogFields): Log {
  const formatters = { level: (label: string) => ({ level: label }) };
  return pino({ level, base: { ...fields }, formatters }, pino.destination({ fd: 2, sync: true }));
}

/** A log that discards everything, for tests and embedded nodes. */
export const SILENT_LOG: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  fatal: () => undefined,
};
