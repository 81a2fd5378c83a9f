/** The task that the services' benchmark gives to its load process, and the requests of that process to the cluster. */

export type WireName = 'http' | 'grpc';
/** The operation that a worker repeats. To acquire and release a lock counts as one. */
export type Work = ServiceWork | TransactionWork;
/** `create` is compare-and-set: a key that must not be there yet. */
export type ServiceWork = 'put' | 'get' | 'create' | 'lock' | 'next' | 'next-keyed';
/** A transaction of two sets in one partition, or in two; or one that adds one to a number that many are after. */
export type TransactionWork = 'one partition' | 'two partitions' | 'contended';

export interface ServiceTask {
  readonly wire: WireName;
  readonly work: Work;
  readonly outstanding: number;
  readonly ports: readonly number[];
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

export interface ServiceResult {
  /** Answered in the measured time, and in all. */
  readonly count: number;
  readonly total: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The processor time of this process, in seconds. */
  readonly cpuSeconds: number;
}

export type Question =
  | { readonly type: 'put' | 'get' | 'create'; readonly key: string }
  | { readonly type: 'acquire' | 'release'; readonly lock: string }
  | { readonly type: 'next'; readonly sequence: string; readonly idempotencyKey?: string }
  | {
      readonly type: 'script';
      readonly script: string;
      readonly parameters?: Readonly<Record<string, string>>;
    };

/** Sends requests. `answered` gets whether the answer is the expected one. */
export interface Wire {
  ask(worker: number, question: Question, answered: (isGood: boolean) => void): void;
  close(): void;
}

export const SEQUENCES = 64;
/** In Base64: 256 bytes. */
export const VALUE = Buffer.alloc(256, 'v');
export const SET_TWO_KEYS = 'set @a @value set @b @value';
export const OWNER = Buffer.from('bench-owner');
export const LEASE_MS = 30_000;
