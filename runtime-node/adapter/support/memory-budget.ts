/**
 * The budget of a node's memory. Whatever grows with keys, clients or work has an owner here, and a share of the memory limit
 * (`memory-limit.ts`). The owner counts its bytes, and evicts, waits or refuses when its share is used up.
 *
 * A share is an upper limit, and no reservation. The shares add up to several budgets, because each stage of a request must
 * take the largest value alone: its body, its log entry, the queue for a peer, and its answer. Many of those bytes are buffers outside
 * the heap. If many owners are full at once, requests and reads get less (`shareNow`). The guard of the heap is the last defence.
 *
 * Retry tables and the index of the pages have no share. They follow from the log, so a replica can neither refuse nor forget
 * them. Only the guard stops their growth, because it reaches the leaders. A node runs one backup at a time, with fixed buffers.
 */

interface Share {
  /** The part of the memory limit. */
  readonly part: number;
  /** The part is taken of the memory that remains after this. */
  readonly afterBytes?: number;
  readonly leastBytes?: number;
  readonly mostBytes?: number;
}

/** The memory of a node without data: code, the young generation, and the buffers of LevelDB. */
const BASE_BYTES = 256 << 20;

/** A cache is small, because keys may be in memory three times: in the state, in the last checkpoint, and as garbage. */
const CACHE: Share = { part: 1 / 10, afterBytes: BASE_BYTES, leastBytes: 8 << 20 };

/**
 * All the heap that a nearly empty node leaves free. It is for what a client cannot get by waiting, so the limit lies where that
 * owner alone would end the node.
 */
const FREE_HEAP: Share = { part: 1, afterBytes: 96 << 20, leastBytes: 32 << 20 };

/** Clients repeat a transaction only a few times. So sessions and their locks together may take most of a large heap. */
const TRANSACTIONS: Share = { part: 1 / 3, afterBytes: 112 << 20, leastBytes: 16 << 20 };

const SHARES = {
  // The state machine. `store/memory.ts` turns these shares into its settings.
  keyCache: CACHE,
  pinnedPages: { part: 1 / 10 },
  valueCache: CACHE,
  /** Of the physical memory: their values are outside the heap, and a node may hold more of them than its budget. */
  ephemeralEntries: { part: 3 / 4, afterBytes: BASE_BYTES, leastBytes: 64 << 20 },
  leases: { part: 1 / 16 },
  timers: { part: 1 / 16 },
  outboxes: { part: 1 / 4 },
  waitingMessages: { part: 1 / 4 },
  idleEntities: { part: 1 / 16 },
  sequenceBlocks: { part: 1 / 32 },
  waitingOperations: { part: 1 / 32 },
  logEntries: { part: 1 / 16 },
  logPayloads: { part: 1 / 4 },
  valuesForReads: { part: 1 / 8 },
  openSessions: FREE_HEAP,
  sessions: TRANSACTIONS,
  /** Of the physical memory. A commit copies them into the log, and for each peer. */
  sessionValues: { part: 1 / 4 },
  openScripts: FREE_HEAP,
  scripts: { part: 1 / 4, afterBytes: 128 << 20, leastBytes: 8 << 20 },
  /** They need to last only until this node's replicas have them. */
  rememberedWrites: { part: 1 / 256, mostBytes: 2 << 20 },
  cachedPlans: { part: 1 / 16 },
  runningPlans: { part: 1 / 16 },
  transactionLocks: TRANSACTIONS,

  // The client port. `http/heap.ts` and `http/watch-limits.ts` turn these shares into its limits.
  connections: FREE_HEAP,
  /** Of the physical memory: a body is outside the heap until it is parsed. */
  receivedRequests: { part: 1 / 2 },
  parsedRequests: { part: 1 / 5 },
  waitingRows: { part: 1 / 16 },
  rowsOfReads: { part: 1 / 8 },
  /** The oldest read may exceed `rowsOfReads`. */
  rowsOfOneAnswer: FREE_HEAP,
  /** The largest value must fit in base64, with the rest of its answer. */
  unreadAnswers: { part: 1 / 5, leastBytes: 96 << 20 },
  openWatches: FREE_HEAP,
  unreadChanges: { part: 1 / 8 },
  recentChanges: { part: 1 / 64 },
  heldChanges: { part: 1 / 8 },
  /** The copies that one turn of the event loop makes for watchers and subscribers. The upper limit keeps a turn short. */
  fanOut: { part: 1 / 32, mostBytes: 8 << 20 },

  // The connection to one other node. Large requests may take a part of its queue, and large answers as much.
  queueForPeer: { part: 1 / 4, leastBytes: 96 << 20, mostBytes: 256 << 20 },
  requestsForPeer: { part: 1 / 16, mostBytes: 64 << 20 },
} as const satisfies Readonly<Record<string, Share>>;

export type Owner = keyof typeof SHARES;

/** The owners whose clients can wait take at most these parts of what is left of a heap that fills up. */
const PARTS_OF_THE_REST = { parsedRequests: 1 / 3, rowsOfReads: 1 / 5 } as const;

/** The bytes of its share that an owner may use now. An eighth remains, so that a full node can still be read and emptied. */
export function shareNow(
  owner: keyof typeof PARTS_OF_THE_REST,
  shareBytes: number,
  freeHeap: number,
): number {
  return Math.floor(Math.min(shareBytes, Math.max(shareBytes / 8, PARTS_OF_THE_REST[owner] * freeHeap)));
}

/** The bytes that an owner may use. With `bytesOfEach`, it is the number of items that fit into them. */
export function shareOf(owner: Owner, limitBytes: number, bytesOfEach: number = 1): number {
  const { part, afterBytes = 0, leastBytes = 0, mostBytes = Infinity }: Share = SHARES[owner];
  const bytes = Math.min(Math.max(leastBytes, (limitBytes - afterBytes) * part), mostBytes);
  return Math.max(1, Math.floor(bytes / bytesOfEach));
}
