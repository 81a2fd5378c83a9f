/** What a client's types need of a replicated service. It names no type of the simulator, which `wavetank-client` lacks. */

/**
 * What `defineReplicated` returns, as a client sees it.
 *
 * @opaque
 */
export interface ReplicatedTypes<
  State = unknown,
  Command = unknown,
  Reply = unknown,
  Reads = unknown,
  Input = unknown,
> {
  readonly definition: { readonly initial: State };
  /** Only for the compiler. It is never set. */
  readonly '~types'?: {
    readonly command: Command;
    readonly reply: Reply;
    readonly reads: Reads;
    readonly input: Input;
  };
}
