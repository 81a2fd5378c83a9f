/** The public face of the Node runtime: a node as a whole, its parts to drive machines of your own, and a client. */

export * from './client/index.js';
export * from './host/index.js';
export * from './store/kahuna-limits.js';
export * from './machines/server.js';
export * from './store/observe/index.js';
export type { TracingOptions } from './store/observe/tracing.js';
export type { BackupOptions, S3Options } from './store/backups/options.js';
export { readRecording, recordingFiles } from './recorder/files.js';
export type { RecordOptions } from './recorder/options.js';
export type { SecurityFiles } from './security/security.js';
export * from './store/server.js';
export * from './storage/index.js';
export * from './transport/index.js';
export type { PageOptions } from './page/live-server.js';
export type { HealthStatus, ServerStatus } from './store/service/index.js';
