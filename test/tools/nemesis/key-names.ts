/** The names of the keys that the clients of a nemesis use. They decide in which partitions the keys are. */

export interface KeyNames {
  register(epoch: number, i: number): string;
  /** The keys of one generation and bucket are neighbours. */
  list(generation: number, bucket: number, i: number): string;
  account(i: number): string;
  receipt(client: number, count: number): string;
}

/** Each epoch has a key space of its own, and so has each name without a slash. */
export const HASHED_NAMES: KeyNames = {
  register: (epoch, i) => `nemesis/${epoch}/${i}`,
  list: (generation, bucket, i) => `nemesis-list-${generation}-${bucket}/${i}`,
  account: (i) => `nemesis-account-${i}`,
  receipt: (client, count) => `nemesis-receipt-${client}-${count}`,
};

/** The locks and the sequences are in this key space too. */
export const RANGE_SPACE = 'nemesis';

/** All but some lists are in one range space. The registers of the present epoch are a hot spot that moves through it. */
export const RANGE_NAMES: KeyNames = {
  register: (epoch, i) => `${RANGE_SPACE}/key-${String(epoch).padStart(5, '0')}-${i}`,
  list: (generation, bucket, i) =>
    bucket === 0 ? `${RANGE_SPACE}/list-${generation}-${i}` : HASHED_NAMES.list(generation, bucket, i),
  account: (i) => `${RANGE_SPACE}/account-${i}`,
  receipt: (client, count) => `${RANGE_SPACE}/receipt-${client}-${count}`,
};
