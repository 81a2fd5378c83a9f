/** The operations of a register, and their answers. */

/** The input of an operation of `registerModel`. */
export type RegisterInput =
  { readonly type: 'read' } | { readonly type: 'write'; readonly value: string | null };
/** The output of an operation of `registerModel`. */
export type RegisterOutput =
  { readonly type: 'read'; readonly value: string | null } | { readonly type: 'written' };

export type CasRegisterInput =
  | RegisterInput
  | { readonly type: 'compareAndSet'; readonly from: string | null; readonly to: string | null };
/** The output of an operation on a register with compare-and-set. `failed` means that the value was not `from`, and nothing changed. */
export type CasRegisterOutput = RegisterOutput | { readonly type: 'swapped' } | { readonly type: 'failed' };
