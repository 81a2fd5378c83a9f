/** How the handler of a workflow divides its work. These are internal limits of a node (`settings/internal-limits.ts`). */

const LIMITS = {
  /** Steps that one message to a run begins, so that it stays within the time limit of a handler. */
  stepsAtOnce: 128,
  /** It also begins no further step after this many bytes of inputs. */
  stepBytesAtOnce: 256 << 10,
  /** With more steps than this, they move from the run's state into its journal. */
  stepsInState: 12,
};

export type RunLimits = Readonly<typeof LIMITS>;

export const RUN_LIMITS: RunLimits = LIMITS;
