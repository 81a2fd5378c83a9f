/** A node that the cluster avoids (`core/health`) sends this header with each answer. Clients then prefer another node. */
export const AVOID_HEADER = 'wavetank-avoid';
