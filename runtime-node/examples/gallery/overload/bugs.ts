/** A mistake that lets overload outlast its cause. */

export type Bug = 'retry-storm';

export const BUGS: Record<Bug, { about: string; explanation: string; fix: string }> = {
  'retry-storm': {
    about: 'Retries keep a server overloaded after a spike',
    explanation:
      'A short spike makes the answers of a server late, so its gateways send each query four times. Half of its capacity has ' +
      'become twice its capacity. The spike ends, but the queue of the server grows on, and every answer comes too late.',
    fix: 'Give retries a budget: ten requests earn one. The server then works off its queue, and the earlier rate returns.',
  },
};
