// Loaded first by every Node process of the tests. Most of them live for seconds, so cheap compilation counts more than fast code.
// NODE_OPTIONS does not take these flags itself.

const FLAGS = ['--max-inlined-bytecode-size-cumulative=100'];
// V8 then optimizes later, and so less often. Only Node 20 has this flag. Other tiers count allocations, which it would change.
if (process.env.TEST_TIER === 'standard' && process.versions.node.startsWith('20.'))
  FLAGS.push('--interrupt-budget=500000');

if (process.getBuiltinModule('node:worker_threads').isMainThread)
  for (const flag of FLAGS) process.getBuiltinModule('node:v8').setFlagsFromString(flag);
