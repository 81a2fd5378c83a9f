export * from '../../messages/thread-post.js';
export { originOf, tokenOnMain } from './direct.js';
export { threadOfGroup } from './main-thread.js';
export { parcelOf, type Parcel } from './parcel.js';
export { moveEvent, type PostToMain, type PostToWorker } from './posts.js';
export { usageOfNode } from './shares.js';
export type { Threads, Usage } from './state.js';
export { createWorkerThread } from './worker-thread.js';
