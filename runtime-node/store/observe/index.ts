export { createLog, SILENT_LOG, type Log, type LogFields } from '../../support/log.js';
export { LOG_LEVELS, type LogLevel } from '../../support/log-level.js';
export { packageVersion } from '../../support/version.js';
