/** Backups and restores, for the real host and the simulator. */

export { captureBackup, type BackupPlan } from './capture.js';
export * from './catalog.js';
export * from './choose-chain.js';
export * from './cut.js';
export * from './founding.js';
export * from './layout.js';
export * from './manifest.js';
export * from './outcome.js';
export * from './restore.js';
export * from './retention.js';
export type { ImageName, Need, Task } from './task.js';
export * from './newest-sequences.js';
export { isFirstPart, PACKED_MARK } from './parts.js';
