// Loaded first by every Node process of the tests if TEST_PAUSES is set. The main thread is blocked for that many milliseconds,
// again and again, as it is on a busy computer. Between two pauses it runs for at most as long.

if (process.getBuiltinModule('node:worker_threads').isMainThread) {
  // Tests replace the globals.
  const { setTimeout } = process.getBuiltinModule('node:timers');
  const { random } = Math;
  const pauseMs = Number(process.env.TEST_PAUSES);
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const runThenPause = () =>
    setTimeout(() => {
      Atomics.wait(cell, 0, 0, pauseMs);
      // A timer counts from the time at which the loop last read the clock, so it is set in the next turn.
      setTimeout(runThenPause, 0).unref();
    }, random() * pauseMs).unref();
  runThenPause();
}
