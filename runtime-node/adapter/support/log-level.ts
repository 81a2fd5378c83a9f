/** How much a process writes to its log: the messages of this level and of those before it. */
export const LOG_LEVELS = ['fatal', 'error', 'warn', 'info', 'debug', 'silent'] as const;

/** How much a node logs. */
export type LogLevel = (typeof LOG_LEVELS)[number];
