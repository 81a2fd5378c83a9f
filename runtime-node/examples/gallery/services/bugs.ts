/** Common mistakes in services. Each has a folder of its name. */

const POSTGRES = 'Linux, Postgres, a C compiler and the package pg';

export const BUGS: Record<string, { about: string; explanation: string; fix: string; needs?: string }> = {
  'lost-update': {
    about: 'Two deposits read the same balance',
    explanation:
      'Each transaction reads the balance, adds its amount in JavaScript, and writes the sum. Both read before either commits, so the ' +
      'second write replaces the first. Postgres allows that at its default level, read committed.',
    fix: 'Read with "for update", so that the second transaction waits. Or let the database add: "set balance = balance + $1".',
    needs: POSTGRES,
  },
  'write-skew': {
    about: 'Two doctors go off call at once',
    explanation:
      'Each transaction sees in its snapshot that two doctors are on call, and takes one off. They change different rows, so ' +
      'repeatable read finds no conflict. Both commit, and nobody is on call.',
    fix: 'Use the level serializable. Postgres then aborts one of the two, and its caller can try again.',
    needs: POSTGRES,
  },
  'retried-commit': {
    about: 'A payment is retried, although its commit succeeds',
    explanation:
      'The service gets no answer to its commit in time. That does not mean that the commit has failed: it can be late, or only its ' +
      'answer is lost. The service runs the transaction again, and both take effect.',
    fix: 'Store an idempotency key in a unique column, in the same transaction. The second insert then does nothing.',
    needs: POSTGRES,
  },
  'half-transaction': {
    about: 'After a timeout, the next request commits half a transfer',
    explanation:
      'A timeout in the client ends neither the statement nor its transaction. The connection goes back to the pool with both. The ' +
      'next request gets it, its "begin" gives only a warning, and its "commit" also commits the first half of the failed transfer.',
    fix: 'Close the connection after an error, with release(true). Postgres then rolls the transaction back.',
    needs: POSTGRES,
  },
  'torn-file': {
    about: 'A kill during a write destroys a file',
    explanation:
      'writeFileSync first empties the file, and then writes it. The process is killed in between. The old settings are gone, the new ' +
      'ones are not there, and the service cannot start again.',
    fix: 'Write a new file, sync it, and rename it over the old one. A rename is atomic. The sync protects against a power cut.',
  },
  'keep-alive-race': {
    about: 'A request crosses the close of an idle connection',
    explanation:
      'The server closes a connection after five idle seconds. Just then the client sends a request on it. The two cross on the ' +
      'network, and the request fails with "socket hang up", although nothing is broken.',
    fix:
      'When a reused connection is reset, send the request again. That is safe only for an idempotent request. For others, let the ' +
      'client drop idle connections well before the server does.',
  },
  'no-fencing': {
    about: 'A worker writes after its lock has expired',
    explanation:
      'A worker takes the lock and reads the counter. Then it stands still for longer than its lease, as in a long garbage collection. ' +
      'Another worker gets the lock and adds one. The first goes on, and writes over that increment.',
    fix:
      'Let the storage refuse a fencing token that is older than one which it has seen. A check of the lease in the worker is not ' +
      'enough, because the pause can come after it.',
  },
};
