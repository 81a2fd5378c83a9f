/** The operations of the key/value model, and their results. */

/** The conditions of a set or a delete. All that are given must hold. */
export interface SetCondition {
  readonly ifExists: boolean;
  readonly ifNotExists: boolean;
  /** The value that the key must have. An absent key's value counts as null. */
  readonly equalToValue?: string | null;
  /** The revision that the key must have. A deleted key has the revision of its tombstone, and a key that was never written has -1. */
  readonly equalToRevision?: number;
}

/** `mode` says how the read was confirmed. It appears in reports, and does not affect the specification. */
export interface ReadInput {
  readonly type: 'get' | 'exists';
  readonly mode?: 'lease' | 'follower' | 'stale';
}

export type KeyValueInput =
  | { readonly type: 'set'; readonly value: string | null; readonly condition: SetCondition }
  | ReadInput
  | { readonly type: 'delete'; readonly condition?: SetCondition };

export type KeyValueOutput =
  /** The set succeeded, and created this revision. */
  | { readonly type: 'set'; readonly revision: number }
  /** The condition of a set, or of the delete of an existing key, failed. `revision` is the key's current one, or -1 if the key was never written. */
  | { readonly type: 'notSet'; readonly revision: number }
  | { readonly type: 'got'; readonly value: string | null; readonly revision: number }
  | { readonly type: 'exists'; readonly revision: number }
  /** The key was deleted. `revision` is that of its tombstone. */
  | { readonly type: 'deleted'; readonly revision: number }
  | { readonly type: 'missing' };
