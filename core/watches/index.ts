/** Watches: the change feed of a node, history holds, and the client's side of a resume. */

export type { ChangeKind, KeyChange } from './change.js';
export type { WatchCursor } from './cursor.js';
export * from '../feed/feed.js';
export * from './frames.js';
export * from './hold-plan.js';
export type { HistoryHold } from './hold-records.js';
export type { FeedNode } from '../feed/layout.js';
export * from '../feed/relay.js';
export type { RelayMail, RelayMessage } from './relay-messages.js';
export * from './resume.js';
export { reachedBy } from '../feed/source.js';
export type { Watcher } from '../feed/watcher.js';
