import { compareWithNode } from './compare.js';

const THREADS = `import threads, { Worker } from 'node:worker_threads';
  const start = (text, options) => new Worker("const { parentPort, workerData, ...threads } = require('worker_threads');" + text, { eval: true, ...options });
  const tell = (worker) => event(worker.on('message', (m) => say('message', m)).on('error', (e) => say('error', e.message, e.code)), 'exit').then((code) => say('exit', code));`;

const CASES = {
  'a port keeps clones until somebody listens': `const { port1, port2 } = new MessageChannel();
    const value = { list: [1] }; port1.postMessage(value); value.list.push(2); port1.postMessage(new Map([[1, 2]])); port1.postMessage(3);
    await sleep(20);
    say(threads.receiveMessageOnPort(port2), port2.hasRef());
    port2.onmessage = ({ data, type }) => say(type, String(data));
    await tried(() => port1.postMessage(() => 1));
    port1.close(); await event(port2, 'close');`,
  'ports and buffers move to a worker': `const { port1, port2 } = new MessageChannel(); const buffer = new ArrayBuffer(8);
    port1.postMessage('early');
    const worker = start("parentPort.once('message', ({ deep: [port], buffer }) => port.once('message', (m) => port.postMessage([m, buffer.byteLength])))");
    worker.postMessage({ deep: [port2], buffer }, [port2, buffer]);
    const closed = event(port1, 'close');
    port1.on('message', (m) => say(buffer.byteLength, m)); await closed;`,
  'a worker has its own globals, patches and variables': `globalThis.mine = Array.mine = 1; process.env.A = 'a'; threads.setEnvironmentData('k', 2);
    await tell(start("parentPort.postMessage([typeof mine, Array.mine, process.env.A, process.argv[2], workerData, threads.isMainThread, threads.threadId, threads.getEnvironmentData('k')]); process.env.A = 'b'", { workerData: 5, argv: [7] }));
    say(process.env.A);
    await tell(start("process.env.A = 'c'", { env: threads.SHARE_ENV })); say(process.env.A);`,
  'a worker ends without its process': `await tell(start("setTimeout(() => { throw Object.assign(new Error('boom'), { code: 'X' }); }, 1)"));
    await tell(start("parentPort.postMessage(1); process.exit(3)"));
    await tell(start("Promise.reject(new Error('lost'))"));
    await tried(() => new Worker('name.js'));
    say((await event(new Worker('./absent.js'), 'error')).code);`,
  'terminate closes the servers of a worker': `const worker = start("require('net').createServer().listen(workerData, '127.0.0.1', () => parentPort.postMessage(1))", { workerData: PORT });
    await event(worker, 'message'); say(await worker.terminate(), worker.threadId); say((await event(dial(), 'error')).code);`,
  'a worker runs the same file': `// ends by itself
    if (threads.isMainThread) await tell(new Worker(new URL(import.meta.url))); else threads.parentPort.postMessage(await sleep(5, 'late'));`,
  'a worker without a reference holds no process': `// ends by itself
    start('setInterval(() => {}, 5)').unref(); process.on('exit', () => say('over'));`,
  'a worker has standard streams': `const worker = start('process.stdin.pipe(process.stdout)', { stdin: true, stdout: true });
    worker.stdin.end('abc'); say(await all(worker.stdout));`,
  'threads wait on shared memory': `const cells = new Int32Array(new SharedArrayBuffer(8));
    const before = performance.now(); say(Atomics.wait(cells, 0, 1), Atomics.wait(cells, 0, 0, 30), performance.now() - before >= 29);
    const waits = [Atomics.waitAsync(cells, 0, 0, 300).value, Atomics.waitAsync(cells, 1, 0).value];
    setInterval(() => {}, 50);
    await tell(start('workerData[1] = 9; parentPort.postMessage(Atomics.notify(workerData, 1))', { workerData: cells }));
    say(await Promise.all(waits), [...cells]);`,
  'a broadcast reaches the other channels of its name': `const [a, b] = [new BroadcastChannel('a'), new BroadcastChannel('b')];
    b.onmessage = () => say('wrong');
    start("const channel = new BroadcastChannel('a'); channel.postMessage('hello'); channel.close()");
    say(await new Promise((done) => (a.onmessage = ({ data }) => done(data))));`,
  'a new context has the clock of its process': `import vm from 'node:vm'; const sandbox = { a: 1 };
    say(Math.abs(vm.runInNewContext('b = a + 1; +new Date()', sandbox) - Date.now()) < 5000, sandbox, vm.runInNewContext('new Date(5).constructor === Date'));
    say(vm.runInThisContext('typeof fromScript'), vm.runInThisContext('fromScript = process') === process);`,
};

compareWithNode(
  Object.fromEntries(Object.entries(CASES).map(([name, text]) => [name, `${THREADS}\n${text}`])),
);
