import { compareWithNode } from './compare.js';
import { PEMS } from './pems.js';

const CHILDREN = `import cp from 'node:child_process'; import cluster from 'node:cluster'; import { promisify } from 'node:util';
  const NODE = process.execPath;
  const file = (name, text, mode) => (fs.writeFileSync(name, text, { mode }), './' + name);
  const fork = (text, options) => cp.fork(file('child.cjs', text), options);
  const ran = (start) => new Promise((done) => start((e, out, err) => done(say(e?.code ?? null, e?.signal ?? null, e?.killed ?? null, out, err !== ''))));
  const sh = (line, options) => ran((done) => cp.exec(line.replaceAll('NODE', NODE), options, done));
  const sync = (text, options) => { const { status, signal, stdout, stderr, error } = cp.spawnSync(NODE, ['-e', text], { encoding: 'utf8', ...options }); say(status, signal, stdout, stderr, error?.code); };
  const ask = async () => all(await get({ agent: false }));
  const workers = (text, count, settings) => { cluster.setupPrimary({ exec: file('worker.cjs', "const cluster = require('cluster'), { id } = cluster.worker;" + text), execArgv: [], ...settings });
    return Promise.all(Array.from({ length: count }, () => event(cluster.fork(), 'listening'))); };`;

const CASES = {
  'a forked child talks, and ends when it is disconnected': String.raw`
    for (const serialization of ['json', 'advanced']) {
      const child = fork("process.on('message', (m) => process.send([m, process.connected, process.ppid, 'NODE_CHANNEL_FD' in process.env]))", { serialization });
      const heard = seen(child, 'spawn disconnect exit');
      child.send({ at: new Date(5), bytes: Buffer.from('a'), big: 'ä'.repeat(300_000) });
      const [{ at, bytes, big }, connected, ppid, hasVariable] = await event(child, 'message');
      say(typeof at, Buffer.isBuffer(bytes), big.length, connected, ppid === process.pid, hasVariable);
      child.disconnect(); say(await once(child, 'exit'), heard);
      say(why(await new Promise((done) => child.send(1, done))));
    }`,
  'node takes code, flags, a folder and variables': String.raw`fs.mkdirSync('sub'); file('first.cjs', 'globalThis.first = 1'); file('second.mjs', 'globalThis.second = await 2');
    const node = (args, options) => ran((done) => cp.execFile(NODE, args, options, done));
    await node(['--version']);
    await node(['-p', '[path.basename(process.cwd()), process.env.A, process.env.PORT, process.argv.slice(1)]', 'x', '-y'], { cwd: 'sub', env: { A: 'a' } });
    await node(['-r', './first.cjs', '--import=./second.mjs', file('main.cjs', 'console.log(first, second, process.execArgv, process.argv.slice(2))'), '-z']);
    await node(['--input-type=module', '-e', 'import os from "os"; console.log(await os.EOL.length); process.exitCode = 3']);
    await node(['-p', 'first'], { env: { NODE_OPTIONS: '--require "./first.cjs"' } });
    await node(['-e', 'throw new Error("x")']); await node(['./absent.js']); await node(['-e']);
    say(await promisify(cp.execFile)(NODE, ['-p', '6 * 7']));`,
  'a script runs by its first line': String.raw`const env = { PATH: '.:' + NODE.replace(/\/node$/, '') };
    file('tool', '#!/usr/bin/env node\nconsole.log(process.argv.slice(2))', 0o755); file('plain', '#!/usr/bin/env node', 0o644);
    for (const name of ['./tool', 'tool', './plain', './absent', 'absent']) await ran((done) => cp.execFile(name, ['a b'], { env }, done));
    await ran((done) => cp.execFile(NODE, ['-v'], { cwd: 'absent' }, done));
    const child = cp.spawn('absent'); const heard = seen(child, 'spawn error exit close'); await event(child, 'close'); say(heard, child.pid, child.exitCode);`,
  'a child has pipes and files as its streams': String.raw`const start = (text, stdio) => cp.spawn(NODE, ['-e', text], { stdio });
    const copy = start('process.stdin.pipe(process.stdout)'); say(copy.stdin.write('x'.repeat(1e6))); copy.stdin.end('y'); say((await all(copy.stdout)).length);
    const direct = start('fs.writeSync(2, fs.readFileSync(0))'); direct.stdin.end('abc'); say(await all(direct.stderr));
    const fd = fs.openSync('out', 'w'); fs.writeSync(fd, 'parent ');
    const writer = start('console.log(1); fs.writeSync(2, "2"); console.error(3)', ['ignore', fd, fd]); fs.closeSync(fd);
    await event(writer, 'close'); say(fs.readFileSync('out', 'utf8'), writer.stdout);
    const first = start('console.log("piped")'), second = start('process.stdin.pipe(process.stdout)', [first.stdout, 'pipe', 'ignore']); say(await all(second.stdout));
    const outer = start('child_process.spawn(process.execPath, ["-p", "5"], { stdio: "inherit" }).unref()'); say(await all(outer.stdout));
    say(await all(start('process.stdin.pipe(process.stdout)', [fs.openSync('out'), 'pipe', 'ignore']).stdout));`,
  'signals reach one child': String.raw`const text = "process.on('SIGTERM', () => process.send('caught')); process.on('message', (m) => process.send(m)); process.send('ready')";
    const child = fork(text); await event(child, 'message');
    say(child.kill(), await event(child, 'message'), child.killed, process.kill(child.pid, 0));
    child.kill('SIGSTOP'); await sleep(50); child.send('late'); const late = event(child, 'message'); say(await within(100, late)); child.kill('SIGCONT'); say(await late);
    process.kill(child.pid, 'SIGINT'); say(await once(child, 'exit'), child.kill()); await tried(() => process.kill(child.pid, 0));
    const caught = event(process, 'SIGUSR2'), signaller = fork("process.kill(process.ppid, 'SIGUSR2'); process.on('message', () => {})"); say(await caught); signaller.kill();
    say(await once(fork(text, { timeout: 30, killSignal: 'SIGKILL' }), 'exit'));
    say(why(await event(fork(text, { signal: AbortSignal.timeout(5), killSignal: 'SIGKILL' }), 'error')));
    await ran((done) => cp.execFile(NODE, ['-e', 'for (const end = Date.now() + 5000; Date.now() < end; ); console.log("late")'], { timeout: 500 }, done));`,
  'a child outlives a parent that is a child, and a group ends as one': String.raw`
    const text = "child_process.spawn(process.execPath, ['-e', 'console.log(process.pid); setInterval(() => {}, 99)'], { stdio: 'inherit' })";
    const child = cp.spawn(NODE, ['-e', text], { detached: true }); const pid = Number(await event(child.stdout, 'data')); const heard = seen(child, 'exit close');
    child.kill(); await event(child, 'exit'); await sleep(50); say(heard, process.kill(pid, 0));
    process.kill(-child.pid); await event(child, 'close'); say(heard);`,
  'the sockets of a killed child close, and those of its parent stay': String.raw`const [client, accepted] = await pair();
    const child = fork("require('net').createServer((s) => s.write('hi')).listen(+process.env.PORT + 1, '127.0.0.1', () => process.send(1))"); await event(child, 'message');
    const other = dial({ port: PORT + 1 }); await event(other, 'data'); child.kill('SIGKILL');
    await Promise.all([event(other, 'end'), event(child, 'exit')]); say((await event(dial({ port: PORT + 1 }), 'error')).code);
    client.end('still open'); say(await all(accepted));`,
  'sockets and servers can be passed': String.raw`
    const child = fork("process.on('message', (m, h) => m === 'socket' ? h.once('data', (d) => h.end('child got ' + d)) : (h.on('connection', (s) => s.end('child accepts')), process.send(h.address().port)))");
    const server = await tcp((socket) => child.send('socket', socket), { pauseOnConnect: true });
    const client = dial(); client.write('a'); say(await all(client));
    child.send('server', server); say(await event(child, 'message') === PORT); server.close(); say(await all(dial()));
    child.kill(); await event(child, 'exit'); say((await event(dial(), 'error')).code);`,
  'a synchronous child runs inside the call': String.raw`
    sync('process.stdin.on("data", (d) => console.log(d + "!")); console.error("e"); process.exitCode = 2', { input: 'in' });
    const before = Date.now(); sync('setTimeout(() => fs.writeFile("made", "x", () => console.log("written")), 200)'); say(Date.now() - before >= 200, fs.existsSync('made'));
    sync('setInterval(() => {}, 50)', { timeout: 300 });
    say(cp.spawnSync(NODE, ['-e', 'setInterval(() => console.log("x".repeat(99)), 5)'], { maxBuffer: 500 }).error.code);
    Array.mine = 1; sync('console.log(Array.mine); Array.theirs = 1'); say(Array.mine, Array.theirs);
    say(String(cp.execFileSync(NODE, [file('module.mjs', 'import path from "path"; console.log(path.sep)')])), String(cp.execSync(NODE + ' -p 1 && echo two')));
    say(cp.spawnSync('absent').error.code, cp.spawnSync('absent').status);
    try { cp.execSync('absent --version', { stdio: 'pipe' }); } catch (e) { say(e.status, String(e.stderr).includes('not found')); }`,
  'a shell runs simple command lines': String.raw`fs.mkdirSync('sub');
    for (const line of [
      'absent *.txt', 'absent 2>/dev/null || echo $?', 'true && false; echo $?; exit 7; echo no', 'echo "a  b" c\\ d \'$A\' "" # no', 'echo "', 'echo a | && b',
      'A="1  2"; echo $A "${'$'}{A}"; B=3 NODE -p "process.env.A + process.env.B"; export A; NODE -p process.env.A',
      'echo one > f; echo two >> f; NODE -e "process.stdin.pipe(process.stderr)" < f 2>&1 | NODE -e "process.stdin.pipe(process.stdout)"',
      'cd sub && NODE -p "path.basename(process.cwd())"; cd absent', 'echo a > absent/f', 'command -v absent', 'NODE -e "process.exit(4)" || exit',
    ]) await sh(line);
    await sh('exec NODE -e "setInterval(() => {}, 9)"', { timeout: 200 }); await sh('sleep 0.05; echo -n slept');`,
  'the workers of a cluster share a port, and one is replaced': String.raw`const heard = seen(cluster, 'fork online listening disconnect exit');
    await workers("require('http').createServer((_, r) => r.end(String(id))).listen(process.env.PORT, '127.0.0.1')", 2);
    const answerers = async () => { const ids = new Set(); for (let i = 0; i < 6; i += 1) { ids.add(await ask()); await sleep(20); } return [...ids].sort(); };
    say(await answerers(), heard.splice(0).sort());
    const [first] = Object.values(cluster.workers); first.process.kill('SIGKILL');
    say(await Promise.all([once(first, 'exit'), event(first, 'disconnect')]), first.exitedAfterDisconnect, await answerers());
    await event(cluster.fork(), 'listening'); say(await answerers());
    const exits = Object.values(cluster.workers).map((worker) => once(worker, 'exit')); await new Promise((done) => cluster.disconnect(done));
    say(await Promise.all(exits), (await event(dial(), 'error')).code);`,
  'the workers of a cluster can accept by themselves': String.raw`cluster.schedulingPolicy = cluster.SCHED_NONE;
    await workers("require('http').createServer((_, r) => r.end(String(id))).listen(process.env.PORT, '127.0.0.1'); process.on('message', (m) => process.send([m, cluster.isWorker, id]))", 2);
    cluster.workers[2].send('hi'); say((await once(cluster, 'message'))[1]);
    cluster.workers[1].kill(); await event(cluster, 'exit'); say(await ask(), await ask());
    cluster.workers[2].disconnect(); await event(cluster, 'exit'); say((await event(dial(), 'error')).code);`,
  'a cluster serves TLS': `import https from 'node:https'; ${PEMS}
    await workers("require('https').createServer(" + JSON.stringify(pems) + ", (_, r) => r.end('safe')).listen(process.env.PORT, '127.0.0.1')", 1);
    const secure = () => new Promise((done) => https.get({ host: HOST, port: PORT, rejectUnauthorized: false, agent: false }, done)).then(all);
    say(await Promise.all([secure(), secure(), secure()]));`,
  'a child without a reference holds no process': `// ends by itself
    cp.spawn(NODE, ['-e', 'setTimeout(() => {}, 3000)'], { stdio: 'ignore' }).on('exit', () => say('wrong')).unref();
    fork('setTimeout(() => {}, 50)').on('close', () => say('waited')); process.on('exit', () => say('over'));`,
};

compareWithNode(
  Object.fromEntries(Object.entries(CASES).map(([name, text]) => [name, `${CHILDREN}\n${text}`])),
);
