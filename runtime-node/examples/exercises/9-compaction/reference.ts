/** The reference is the Raft that the next two exercises hand out. */

export { raft, status } from '../given/raft.js';
