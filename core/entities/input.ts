/** The input of a handler for one message. */

import type { AnyEntity, HandlerContext } from '../machine/entity.js';
import type { Envelope } from '../operations/entity-command.js';
import type { EntityTimer } from './record.js';
import type { RunLimits } from './run-limits.js';

export interface EntityInput {
  readonly id: string;
  readonly message: Uint8Array;
  /** The timer that has fired, or where else the message comes from. Both are absent for a client's message. */
  readonly timer?: EntityTimer | undefined;
  readonly envelope?: Envelope | undefined;
  /** For the simulator, which repeats the handler of a result without its envelope. */
  readonly origin?: Origin;
  /** The verified client that sent the message, as `encodeCaller` encodes it. */
  readonly caller?: string | undefined;
  readonly wallMs: number;
  /** The reading of the partition's lease clock (`partition/lease-clock.ts`); absent for 0. */
  readonly clockMs?: number;
  /** The prefix for the ids of the messages that the handler sends (`idPrefix`). */
  readonly ids: string;
  /** The message is the result of a call that a workflow has stopped. */
  readonly isOfStoppedCall?: boolean;
  /** Absent for the defaults. */
  readonly limits?: RunLimits | undefined;
  /** The hosted entity types. Their codecs decode the replies to this entity's calls. */
  readonly types?: readonly AnyEntity[];
  /** Called with each exception of the user's code. The record has only its text, because a stack differs between computers. */
  readonly onThrown?: (thrown: unknown) => void;
  /** Called when a run of a workflow gets a new warning. */
  readonly onWarning?: (text: string) => void;
  /** Called when a run goes on without its cached replay, so that its journal must be replayed before the next message. */
  readonly onReplayLost?: () => void;
}

export type Origin = NonNullable<HandlerContext<never, never>['origin']>;

export function originOf({
  origin,
  timer,
  envelope,
}: Pick<EntityInput, 'origin' | 'timer' | 'envelope'>): Origin {
  if (origin !== undefined) return origin;
  if (envelope === undefined) return timer === undefined ? 'client' : 'self';
  return envelope.kind === 'send' || envelope.kind === 'call' ? 'entity' : 'self';
}
