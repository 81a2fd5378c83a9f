// Loaded first by every Node process of the tests. Most of them live for seconds, so cheap compilation counts more than fast code.
// NODE_OPTIONS does not take this flag itself.

if (process.getBuiltinModule('node:worker_threads').isMainThread)
  process.getBuiltinModule('node:v8').setFlagsFromString('--max-inlined-bytecode-size-cumulative=100');
