export * from '../../messages/thread-post.js';
export { originOf, tokenOnMain } from './direct.js';
export { threadOfGroup } from './main-thread.js';
export { parcelOf, type Parcel } from './parcel.js';
export { moveEvent, type PostToMain, type PostToWorker, type Usage } from './posts.js';
export { usageOfNode } from './shares.js';
export type { Threads } from './state.js';
export { createWorkerThread } from './worker-thread.js';
