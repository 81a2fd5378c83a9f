/** The caller of an entity, and the access that it requests. */

/** The caller of an entity: a user of the access file, or the subject of a JWT. */
export interface Caller {
  readonly user: string;
  /** The claims of the JWT that the access file lists in `jwt.claims`. Absent for a user of the access file. */
  readonly claims?: Readonly<Record<string, unknown>>;
  /** The caller has the permission `authorize:skip`, so `authorize` is not asked. */
  readonly isOperator?: true;
}

/** The access that a caller requests. `state` is the newest state of the entity, or `initial`. */
export type Access<State, Message> =
  | { readonly type: 'message'; readonly id: string; readonly state: State; readonly message: Message }
  | { readonly type: 'read' | 'subscribe'; readonly id: string; readonly state: State }
  | { readonly type: 'list'; readonly prefix: string };
