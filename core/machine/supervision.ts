/**
 * How a real host supervises the user's code. A step asks the host before each call, so the host can end a batch between two calls.
 *
 * The host stops a call in its middle only if it seems endless. Whatever that call had begun outside the state then stays half done,
 * also in the packages that it uses. So that process gets no further call admitted.
 */

/** Why a call must not begin now. */
export type Declined =
  /** The batch has used its time. The call can run in a later turn. */
  | 'late'
  /** An equal call was slow, so this one should be announced to the peers. */
  | 'slow'
  /** An equal call had to be stopped, on this node or on another. It is to be refused. */
  | 'hung'
  /** An equal call is running long on another node, and may be endless. This one can run when that has ended. */
  | 'elsewhere'
  /** Another node fell silent in an equal call, which may have ended its process. It is to be refused. */
  | 'fatal'
  /** This process has stopped a call. Another process must run this one. */
  | 'untrusted';

/** Equal calls of one kind have equal parts. */
export type CallIdentity = readonly (string | Uint8Array)[];

/**
 * Asks the host before a call. Undefined means that it may begin.
 *
 * @param kind names the function for the log. Calls of one kind may have to rest after a slow one.
 * @param identity the host asks for it only if it needs it.
 */
export type Admit = (kind: string, identity: () => CallIdentity) => Declined | undefined;

/** Runs a batch of calls. Returns false if it had to stop one. @opaque */
export type Supervise = (batch: (admit: Admit) => void) => boolean;

/** Comes before each call of the user's code, outside any `try`. It does not return if the call is declined. */
export type Enter = (...call: Parameters<Admit>) => void;

export const UNTRUSTED =
  "a node had to stop the user's code halfway, and its process runs none of it any more: try again, and restart that process if it is your own";

/** The last sentence of the refusal of a call that has hung. */
export const HUNG = 'Equal calls are refused for a while, or until all nodes are restarted';

export const ELSEWHERE = 'another node is running an equal call, which takes long: try again';

export const FATAL =
  'another node fell silent while it ran an equal call, which may have filled its heap. Look at the log of that node, and do less at once. Equal calls are refused for a while';

const DECLINED = new Error('the host has declined a call');

/** Runs `work` up to its first call that is declined or stopped, and says why it has ended early. */
export function runSupervised(supervise: Supervise, work: (enter: Enter) => void): Declined | undefined {
  let declined: Declined | undefined;
  const hasReturned = supervise((admit) => {
    try {
      work((kind, identity) => {
        declined = admit(kind, identity);
        if (declined !== undefined) throw DECLINED;
      });
    } catch (thrown) {
      if (thrown !== DECLINED) throw thrown;
    }
  });
  return hasReturned ? declined : 'hung';
}

/** For a step without a supervisor. */
export const ENTER_FREELY: Enter = () => undefined;
