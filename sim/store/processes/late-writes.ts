/** The kinds of write that the simulation of the runtime holds back until after later calls. */

const KINDS = {
  'kv/try-set': 'set',
  'kv/try-delete': 'delete',
  'kv/try-extend': 'extension of a key',
  'kv/try-set-many': 'batch of sets',
  'kv/try-delete-many': 'batch of deletes',
  'kv/try-execute-tx-script': 'script',
  'kv/commit-tx-session': 'commit',
  'kv/snapshot-hold/acquire': 'new hold',
  'kv/snapshot-hold/renew': 'renewal of a hold',
  'kv/snapshot-hold/release': 'release of a hold',
  'locks/try-lock': 'acquisition of a lock',
  'locks/try-extend': 'extension of a lock',
  'locks/try-unlock': 'release of a lock',
  'sequences/create': 'new sequence',
  'sequences/update': 'update of a sequence',
  'sequences/reserve': 'reservation',
  'sequences/delete': 'deletion of a sequence',
  'entities/ask': 'message to an entity',
};

/** The route of each, with the goal that a run reaches when such a request arrives late. */
export const WRITE_ROUTES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(KINDS).map(([route, kind]) => [`/v1/${route}`, `late ${kind}`]),
);
