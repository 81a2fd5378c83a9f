/** What it takes to run a world: create it, start its nodes, plan calls and requests, and let its time pass. */

export { createWorld } from './create-world.js';
export { runWorld } from './event-loop.js';
export { callAt } from './state.js';
export { startNode } from './turns.js';
