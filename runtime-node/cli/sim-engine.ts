/**
 * The flag of V8 for processes that simulate. Every scenario takes other paths through the code, so V8 compiles the same functions again and
 * again, on cores that the sweep needs. With less inlining each compilation is cheaper. Results do not depend on it.
 */
export const LESS_INLINING: string = '--max-inlined-bytecode-size-cumulative=100';
