/**
 * The pods of the manifests as real processes, with the Secrets that the guide makes. Mounts become folders; names, ports and
 * "every interface" become ports of loopback; the bucket becomes a folder.
 */

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { freePorts } from '../../support/free-ports.js';
import { blocksOf } from '../../guides/blocks.js';
import { documentsOf, manifests, ROOT, textOf, type Parsed } from './files.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const NAMESPACE = 'wavetank';
const run = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), 'wavetank-pods-'));
const guide = textOf('../docs/deployment.md') + textOf('../docs/monitoring.md');
const set = manifests().find(({ kind }) => kind === 'StatefulSet');
const ids = Array.from({ length: set.spec.replicas }, (_, i) => set.spec.ordinals.start + i);
const secrets = new Map<string, { files: string[]; literals: Record<string, string> }>();
const children: ChildProcess[] = [];
let ports: readonly number[];

const portOf = (id: number, port: number | string) =>
  ports[2 * (id - 1) + Number(Number(port) === 2075)] as number;
const secretNamed = (name: string) => secrets.get(name) ?? expect.fail(`the guide makes no Secret ${name}`);
const read = (file: string) => readFileSync(join(folder, file), 'utf8');

/** Runs the `wavetank` commands of the guide, and notes what its `kubectl` commands put into Secrets. */
async function followGuide(): Promise<void> {
  const lines = blocksOf(guide)
    .filter(({ text }) => text.includes('kubectl create'))
    .flatMap(({ text }) => text.replaceAll('\\\n', '').split('\n'));
  const script = lines.filter((line) => line.startsWith('wavetank ')).join('\n');
  await run('sh', ['-ec', `wavetank() { "$0" "$MAIN" "$@"; }\n${script}`, process.execPath], {
    cwd: folder,
    env: { ...process.env, MAIN },
  });
  for (const line of lines) {
    const name = /create secret generic (\S+)/.exec(line)?.[1];
    if (name === undefined) continue;
    const files = [...line.matchAll(/--from-file=(\S+)/g)].map(([, file]) => file as string);
    const literals = [...line.matchAll(/--from-literal=(\w+)=(\S+)/g)].map(([, key, value]) => [key, value]);
    secrets.set(name, { files, literals: Object.fromEntries(literals) });
  }
}

function processOf(pod: Parsed, name: string, id: number) {
  const [container] = pod.containers;
  const fields: Record<string, string> = {
    "metadata.labels['apps.kubernetes.io/pod-index']": String(id),
    'metadata.namespace': NAMESPACE,
  };
  const env: Record<string, string> = {};
  for (const { secretRef } of container.envFrom ?? [])
    Object.assign(env, secretNamed(secretRef.name).literals);
  const expand = (text: Parsed) =>
    text?.replaceAll(/\$\((\w+)\)/g, (_: string, earlier: string) => env[earlier]);
  for (const { name: key, value, valueFrom } of container.env)
    env[key] = expand(value) ?? fields[valueFrom.fieldRef.fieldPath];
  for (const mount of container.volumeMounts) {
    const path = join(folder, name, mount.mountPath);
    const only = expand(mount.subPathExpr);
    mkdirSync(only === undefined ? path : dirname(path), { recursive: true });
    const secret = pod.volumes.find((volume: Parsed) => volume.name === mount.name)?.secret;
    for (const file of secret === undefined ? [] : secretNamed(secret.secretName).files) {
      const inVolume =
        secret.items === undefined
          ? basename(file)
          : secret.items.find(({ key }: Parsed) => key === basename(file))?.path;
      if (inVolume !== undefined && (only ?? inVolume) === inVolume)
        copyFileSync(join(folder, file), only === undefined ? join(path, inVolume) : path);
    }
  }
  const podName = new RegExp(
    `${set.metadata.name}-(\\d)\\.${set.spec.serviceName}(?:\\.${NAMESPACE}\\.svc)?:(\\d+)`,
    'g',
  );
  const local = (text: string) =>
    text
      .replace(/^\/.*/, (path) => join(folder, name, path))
      .replace(/^s3:.*/, join(folder, 'bucket'))
      .replaceAll(podName, (_, of, port) => `127.0.0.1:${portOf(Number(of), port)}`)
      .replace(/(?:0\.0\.0\.0|wavetank):(\d+)$/, (_, port) => `127.0.0.1:${portOf(id, port)}`);
  return {
    args: [MAIN, ...container.args.map(local)],
    env: {
      ...process.env,
      ...Object.fromEntries(Object.entries(env).map(([key, value]) => [key, local(value)])),
    },
  };
}

async function ask(
  id: number,
  path: string,
  options: { token?: string; servername?: string; body?: object } = {},
) {
  const { token, servername, body } = options;
  const headers = {
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${read(token).trim()}` }),
  };
  const method = body === undefined ? 'GET' : 'POST';
  const asking = request({
    host: '127.0.0.1',
    port: portOf(id, 2070),
    path,
    method,
    headers,
    servername,
    ca: read('certs/ca.crt'),
    agent: false,
  });
  const [response] = (await once(asking.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return { status: response.statusCode, text: (await response.toArray()).join('') };
}

beforeAll(async () => {
  await followGuide();
  ports = await freePorts(2 * ids.length);
  let log = '';
  for (const id of ids) {
    const { args, env } = processOf(set.spec.template.spec, `pod-${id}`, id);
    const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr.on('data', (chunk) => (log += chunk));
    children.push(child);
  }
  const { path } = set.spec.template.spec.containers[0].readinessProbe.httpGet;
  for (const id of ids) {
    while ((await ask(id, path).catch(() => undefined))?.status !== 200) {
      if (children.some(({ exitCode }) => exitCode !== null)) throw new Error(log);
      await sleep(50);
    }
  }
});

afterAll(async () => {
  for (const child of children) if (child.kill('SIGKILL')) await once(child, 'exit');
  rmSync(folder, { recursive: true, force: true });
});

it('the probes need no credentials, and all else does', async () => {
  const { startupProbe, livenessProbe } = set.spec.template.spec.containers[0];

  for (const { httpGet } of [startupProbe, livenessProbe])
    expect((await ask(1, httpGet.path)).status).toBe(200);
  expect((await ask(1, '/metrics')).status).toBe(401);
});

it.each(ids)('pod %i has no private key but its own', (id) => {
  const files = readdirSync(join(folder, `pod-${id}/etc`), { recursive: true, withFileTypes: true });

  const texts = files.flatMap((file) =>
    file.isFile() ? readFileSync(join(file.parentPath, file.name), 'utf8') : [],
  );

  expect(texts.filter((text) => text.includes('PRIVATE KEY'))).toEqual([read(`certs/node-${id}.key`)]);
});

it('the hook before a stop asks its node whether it may stop', async () => {
  const pod = set.spec.template.spec;
  const [shell, flag, line] = pod.containers[0].lifecycle.preStop.exec.command;
  const programs = `wavetank() { "${process.execPath}" "${MAIN}" "$@"; }; sleep() { :; }; `;

  const { stdout } = await run(shell, [flag, programs + line], { env: processOf(pod, 'hook', 1).env });

  expect(stdout).toMatch(/^yes/);
  expect(Number(/--wait (\d+)/.exec(line)?.[1])).toBeLessThan(
    1_000 * (pod.terminationGracePeriodSeconds - 30),
  );
});

it('the certificates have the names under which clients, jobs and Prometheus come', async () => {
  const [{ targets }] = documentsOf('monitoring/prometheus.yaml')[0].scrape_configs[0].static_configs;
  const names = [
    'wavetank',
    `wavetank.${NAMESPACE}.svc`,
    ...targets.map((target: string) => target.split(':')[0]),
  ];

  for (const servername of names) expect((await ask(2, '/livez', { servername })).status).toBe(200);
  await expect(ask(2, '/livez', { servername: 'other' })).rejects.toThrow('altnames');
});

it('the jobs make a full and an incremental backup', async () => {
  const printed: string[] = [];
  for (const { kind, metadata, spec } of manifests()) {
    if (kind !== 'CronJob') continue;
    const { args, env } = processOf(spec.jobTemplate.spec.template.spec, metadata.name, 1);
    printed.push((await run(process.execPath, args, { env })).stdout);
  }

  expect(printed).toEqual([expect.stringMatching(/full/i), expect.stringMatching(/incremental/i)]);
});

it('a node exports every metric that the alerts, the dashboard and the guide use', async () => {
  const used = [textOf('monitoring/alerts.yaml'), textOf('monitoring/dashboard.json'), guide].flatMap(
    (text) => text.match(/\b(wavetank|process|nodejs)_\w+/g) ?? [],
  );

  const { text } = await ask(1, '/metrics', { token: 'monitor.token' });

  const exported = [...text.matchAll(/^# TYPE (\w+) (\w+)/gm)].flatMap(([, name, type]) =>
    type === 'histogram' ? [name, `${name}_bucket`] : name,
  );
  // The pods host no entities and no replicated service. The reference has the metrics of nodes that do.
  const ofOthers: readonly string[] =
    textOf('../docs/reference/metrics.md').match(/\bwavetank_(?:entity|replicated)_\w+/g) ?? [];
  expect(used.length).toBeGreaterThan(40);
  expect(used.filter((name) => !exported.includes(name) && !ofOthers.includes(name))).toEqual([]);
});

it('the guide explains each alert, with its severity, and no other', () => {
  const { rules } = documentsOf('monitoring/alerts.yaml')[0].groups[0];

  const explained = [...guide.matchAll(/^\| `(Wavetank\w+)`( \(critical\))? +\| \S.+\| \S.+\|$/gm)].map(
    ([, alert, critical]) => `${alert} ${critical === undefined ? 'warning' : 'critical'}`,
  );

  expect(explained.sort()).toEqual(
    rules.map(({ alert, labels }: Parsed) => `${alert} ${labels.severity}`).sort(),
  );
});
