import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { guessDeployment } from '../../../../runtime-node/tester/init/deployment/deployment.js';
import { systemText } from '../../../../runtime-node/tester/init/files.js';
import { guessProject } from '../../../../runtime-node/tester/init/guess.js';
import { readProject } from '../../../../runtime-node/tester/init/project.js';
import { reasonsOf } from '../../../../runtime-node/tester/init/report.js';
import { NO_EVIDENCE } from '../../../../runtime-node/tester/init/trial/evidence.js';
import { tryGuess } from '../../../../runtime-node/tester/init/trial/rounds.js';
import { writeProject, type Files } from '../programs/projects.js';

const MANIFEST = JSON.stringify({
  name: '@acme/shop',
  scripts: { start: 'node server.js', work: 'node jobs.js --all' },
});
const shop = (files: Files) =>
  readProject(
    writeProject({ 'package.json': MANIFEST, 'server.js': '', 'jobs.js': '', 'admin.js': '', ...files }),
  );
const compose = (services: string): Files => ({ 'compose.yaml': `services: { ${services} }` });
const pods = (name: string, image: string, replicas: number, port = 1): string =>
  `---\nkind: Deployment\nmetadata: { name: ${name} }\nspec: { replicas: ${replicas}, template: { spec: { containers: [{ image: "${image}", ports: [{ containerPort: ${port} }] }] } } }\n`;
const scaler = (name: string): string =>
  `kind: HorizontalPodAutoscaler\nspec: { scaleTargetRef: { name: ${name} }, maxReplicas: 2 }`;
const chart = (values: string): Files => ({
  'helm/values.yaml': `image: { repository: acme/shop }\n${values}`,
  'helm/Chart.yaml': 'name: shop',
});

/** The first file of each has the number. */
const WITH_TWO: readonly Files[] = [
  compose('a: { build: ., deploy: { replicas: "${N:-2}" } }, db: { image: postgres, scale: 5 }'),
  compose('a: { image: "node:22", volumes: [".:/app"], command: [sh, -c, npm ci && npm start], scale: 2 }'),
  compose('migrate: { build: ., image: b }, a: { image: b, scale: 2 }'),
  { 'compose.prod.yaml': 'services: { a: { scale: 2 } }', ...compose('a: { build: . }') },
  { 'k8s/all.yaml': pods('db', 'postgres', 5) + pods('a', 'r.example:5000/shop-api:1', 2) },
  { 'k8s/all.yaml': pods('api', 'acme/store', 2, 3000) },
  { 'k8s/prod/hpa.yaml': scaler('a'), 'k8s/base/a.yaml': pods('a', 'shop', 1) },
  {
    'k8s/kustomization.yaml': 'replicas: [{ name: shop, count: 2 }]',
    'k8s/a.yaml': pods('shop', '$IMAGE', 1),
  },
  chart('replicaCount: 2'),
  chart('api: { replicas: 2 }'),
  chart('autoscaling: { enabled: true, maxReplicas: 2 }'),
  {
    'ecosystem.config.js':
      "module.exports = { apps: [{ script: 'server.js', instances: process.env.N || -1 }] };",
  },
  { 'pm2.json': '{ "apps": [{ "script": "npm", "args": "start", "instances": "max" }] }' },
  { 'package.json': '{ "scripts": { "prod": "pm2 start server.js -i 2" } }' },
  { 'fly.toml': '[http_service]\r\nmin_machines_running = 2 # warm\r\n' },
  { 'fly.toml': '[[services]]\nmin_machines_running = 2' },
  { 'render.yaml': 'services: [{ type: web, name: a, runtime: node, numInstances: 2 }]' },
  { 'app.json': '{ "formation": { "web": { "quantity": 2 } } }', Procfile: 'web: npm start' },
  { 'railway.json': '{ "deploy": { "numReplicas": 2 } }' },
  { 'railway.toml': '[deploy]\nnumReplicas = 2' },
  { 'railway.toml': 'deploy = { numReplicas = 2 }' },
  { 'railway.toml': '[deploy]\nstartCommand = """\nnode server.js"""\nnumReplicas = 2' },
  { 'fly.toml': '[[services]]\nmin_machines_running = 2\n[[services]]\nmin_machines_running = 0' },
];

it.each(WITH_TWO)('the service has two replicas with %j', (files) => {
  const { replicas } = guessDeployment(shop(files), 3000).deployment;

  expect(replicas?.count).toBe(2);
  expect(replicas?.source).toContain(Object.keys(files)[0]);
});

it.each<Files>([
  {},
  compose('db: { image: postgres, scale: 2 }'),
  compose('web: { build: ./front, scale: 2 }'),
  compose('worker: { build: ., scale: 2 }'),
  compose('app: { build: ., command: node admin.js, scale: 2 }'),
  compose('a: { build: ., scale: 2 }, b: { build: . }'),
  { ...compose('web: { build: { dockerfile: Front }, scale: 2 }'), Front: 'FROM node\nFROM nginx' },
  {
    'k8s/a.yaml':
      pods('shop', 'postgres', 2) + pods('web', 'shop-front', 2) + pods('grafana', 'grafana', 2, 3000),
  },
  { 'k8s/hpa.yaml': scaler('db'), 'k8s/a.yaml': pods('a', 'shop', 1) },
  chart('autoscaling: { enabled: false, maxReplicas: 100 }\nredis: { replicaCount: 3 }'),
  { 'app.json': '{ "formation": { "worker": { "quantity": 2 } } }' },
  { 'fly.toml': '[build]\nimage = "redis"\n[[services]]\nmin_machines_running = 2' },
])('the service has one replica with %j', (files) => {
  expect(guessDeployment(shop(files), 3000).deployment.replicas).toBeUndefined();
});

it('a service in a repository of several gets only its own replicas', () => {
  const root = writeProject({
    '.git/HEAD': '',
    'a/package.json': MANIFEST,
    'a/server.js': '',
    ...compose('api: { build: b, scale: 3 }, c: { build: { dockerfile: a/Dockerfile }, scale: 2 }'),
  });

  expect(guessDeployment(readProject(join(root, 'a')), 3000).deployment.replicas?.source).toBe(
    '"c" in ../compose.yaml',
  );
});

it('the system file has a bounded number of replicas, each with its number from PM2', () => {
  const project = shop({ 'pm2.yaml': 'apps: [{ name: a, script: server.js, instances: 8 }]' });

  const guess = guessProject(project, {});

  expect(systemText(guess)).toContain(
    "url: ['http://server:3000', 'http://server2:3000', 'http://server3:3000'],",
  );
  expect(systemText(guess)).toMatch(/server2: await program.*NODE_APP_INSTANCE: '1'/);
  expect(reasonsOf(project, guess)).toContainEqual([
    'replicas',
    '3 hosts in place of 8, from "a" in pm2.yaml',
  ]);
});

it('a worker becomes one host, without its secrets, and any other process gets a note', () => {
  const project = shop({
    Procfile: 'release: node admin.js\nmail: npm run work',
    ...compose(
      'queue: { build: ., command: npm run work }, admin: { build: ., command: node admin.js }, cron: { build: ., environment: [ROLE=cron, PASSWORD=abc] }',
    ),
  });

  const guess = guessProject(project, {});

  expect(
    systemText(guess)
      .match(/\w+: await program.*/g)
      ?.slice(1),
  ).toEqual([
    "mail: await program(new URL('./jobs.js', import.meta.url), { ...options, argv: ['--all'] }),",
    "cron: await program(new URL('./server.js', import.meta.url), { ...options, env: { ...options.env, ROLE: 'cron' } }),",
  ]);
  expect(guess.notes).toEqual([expect.stringContaining("program('./admin.js', options)")]);
});

it('the trial keeps the replicas that work, and leaves out a worker that fails', async () => {
  const project = shop({ ...compose('app: { build: ., scale: 2 }'), Procfile: 'worker: node jobs.js' });

  const { guess, runs } = await tryGuess(project, guessProject(project, {}), async ({ deployment }) => ({
    ...NO_EVIDENCE,
    readyMs: 1,
    ...(deployment.workers.length > 0 && { failure: 'no broker' }),
  }));

  expect([runs, guess.deployment.replicas?.count, guess.deployment.workers]).toEqual([3, 2, []]);
  expect(guess.notes).toEqual([expect.stringMatching(/"worker" in Procfile.*no broker/)]);
});

it('a damaged deployment file gives a whole number of replicas, or none', () => {
  const project = shop({});
  const file = fc.constantFrom(
    ...WITH_TWO.flatMap((files) => Object.entries(files).slice(0, 1)).filter(
      ([name]) => name !== 'package.json',
    ),
  );
  const piece = fc.oneof(fc.constantFrom('\n', '"', '[]', '{}', 'null', '-', '.5', '\0', '/'), fc.string());
  const property = fc.property(file, fc.nat(120), fc.nat(4), piece, ([name, content], at, length, text) => {
    const path = join(project.folder, name.replace(/.*\//, ''));
    writeFileSync(path, content.slice(0, at) + text + content.slice(at + length));
    const { replicas } = guessDeployment(project, 3000).deployment;
    writeFileSync(path, '');

    expect(replicas?.count ?? 2).toSatisfy((count: number) => Number.isInteger(count) && count > 1);
  });
  fc.assert(property, { seed: 1, numRuns: 150 });
});

it.each([
  ['k8s/a.yaml', pods('a', 'shop', 2)],
  ['fly.toml', 'app = "shop"\n[http_service]\nmin_machines_running = 2\n'],
])('%s may have any line ends, and gets a note if its syntax is broken', (name, text) => {
  const guess = (content: string) => guessDeployment(shop({ [name]: content }), 3000);

  for (const end of ['\r', '\r\n'])
    expect(guess(text.replaceAll('\n', end))).toMatchObject({
      deployment: { replicas: { count: 2 } },
      notes: [],
    });
  expect(guess(text.replace(']', '')).notes).toEqual([
    expect.stringContaining(`cannot be parsed: ./${name}`),
  ]);
});
