import dns from 'node:dns';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { s3OptionsOf } from '../../../../runtime-node/cli/cluster/backup-flags.js';
import { folderFiles } from '../../../../runtime-node/store/backups/folder-files.js';
import { checkTarget, writeNewCluster } from '../../../../runtime-node/store/backups/new-cluster.js';
import { s3LocationOf } from '../../../../runtime-node/store/backups/options.js';
import { regionOf } from '../../../../runtime-node/store/backups/s3-credentials.js';
import { openStore, storeOver } from '../../../../runtime-node/store/backups/store.js';
import { addBackup } from '../../../core/backup/made-up.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { backedUp, told } from './backed-up.js';
import { mockS3, refuse } from './mock-s3.js';

const { signal } = new AbortController();

describe('an S3 store', () => {
  it('lists in pages what is below its prefix, and repeats what fails for a moment', async () => {
    const s3 = await mockS3();
    const store = await openStore({ store: 's3://bucket/a/b/', s3: s3.options });
    const names = ['1', '2', '3', '4', '5', '6', '7'];
    s3.objects.set('a/bb/other', Buffer.of(1));
    let requests = 0;
    s3.intercept = (request, response) => {
      requests += 1;
      if (requests === 1) request.socket.destroy();
      return requests === 1 || (requests === 3 && refuse(response, 503, 'SlowDown'));
    };

    for (const name of names) await store.put(name, Buffer.from(name), signal);
    await store.remove('7', signal);

    expect((await store.list(signal)).map(({ name }) => name)).toEqual(names.slice(0, 6));
    expect([await store.get('1', signal), await store.get('7', signal)]).toEqual([
      Buffer.from('1'),
      undefined,
    ]);
  });

  it('says what is wrong with the bucket, the credentials or the region', async () => {
    const s3 = await mockS3();
    const failure = async (store: string, secretAccessKey = s3.options.secretAccessKey): Promise<unknown> =>
      (await openStore({ store, s3: { ...s3.options, secretAccessKey } })).get('x', signal).catch(String);

    expect(await failure('s3://other')).toContain('404 NoSuchBucket. Create the bucket');
    expect(await failure('s3://bucket', 'wrong')).toContain(
      '403 SignatureDoesNotMatch. Check AWS_ACCESS_KEY_ID',
    );
    s3.intercept = (_, response) =>
      refuse(response.setHeader('location', `${s3.options.endpoint}/moved`), 301, 'PermanentRedirect');
    expect(await failure('s3://bucket')).toContain(
      '301 PermanentRedirect. Check the endpoint and the region',
    );
  });

  it('that refuses, or loses a part, leaves no backup behind', async () => {
    const s3 = await mockS3();
    const node = await backedUp({ store: 's3://bucket', s3: s3.options });
    await node.client.keys.set('large', new Uint8Array(4 << 20));
    await node.client.keys.set('large', 'small');
    const isSecondPart = ({
      method,
      url,
    }: {
      method?: string | undefined;
      url?: string | undefined;
    }): boolean => method === 'PUT' && url?.endsWith('part-000002') === true;

    s3.intercept = (request, response) => isSecondPart(request) && refuse(response, 403, 'AccessDenied');
    const refused = await node.rest('backups/full', {});
    s3.intercept = (request, response) => isSecondPart(request) && response.end().writableEnded;
    const lost = await node.rest('backups/full', {});

    expect(told(refused)).toMatch(
      /^500 IoError: the S3 store failed to write .*part-000002: it answered 403 AccessDenied/,
    );
    expect(told(lost)).toMatch(
      /^500 IoError: the backup store did not keep what it took: .*part-000002 is missing/,
    );
    expect(s3.objects.size).toBe(0);
  });

  it('that does not answer fails at the time limit, and does not keep the node from stopping', async () => {
    const s3 = await mockS3();
    const node = await backedUp({ store: 's3://bucket', s3: s3.options });
    const asked = new Promise((resolve) => {
      s3.intercept = ({ method }) => method === 'PUT' && (resolve(method), true);
    });
    const taking = node.rest('backups/full', {});
    await asked;
    await node.server.stop();
    const store = await openStore({ store: 's3://bucket', s3: s3.options, timeoutMs: 50 });

    expect(told(await taking)).toBe('499 Cancelled: this node is stopping: ask another node');
    await expect(store.put('x', Buffer.of(1), signal)).rejects.toThrow(
      'write x in 4 attempts: it did not answer within 0.05 s',
    );
  });

  it('has its address and credentials from flags and variables', () => {
    const keys = { AWS_ACCESS_KEY_ID: 'id\r\n', AWS_SECRET_ACCESS_KEY: 'secret\n' };

    expect(s3OptionsOf({ backupS3Region: 'EU-west-1' }, { ...keys, AWS_REGION: 'other' })).toEqual({
      accessKeyId: 'id',
      secretAccessKey: 'secret',
      region: 'eu-west-1',
    });
    expect(() => s3OptionsOf({}, { AWS_SECRET_ACCESS_KEY: 'half' })).toThrow('set AWS_ACCESS_KEY_ID');
    expect(() => s3OptionsOf({ backupS3Endpoint: 'localhost:9000' }, keys)).toThrow('must be a URL');
    for (const store of ['gs://b', 's3://', 's3://b/../c', 's3://host:9000/b'])
      expect(() => s3LocationOf(store)).toThrow('s3://BUCKET/PREFIX');
  });

  it('tries again after an attempt that hangs, and after an error inside a 200', async () => {
    const s3 = await mockS3();
    const store = await openStore({ store: 's3://bucket', s3: s3.options, timeoutMs: 2_000 });
    const checksums: unknown[] = [];
    s3.intercept = ({ headers }, response) => {
      checksums.push(headers['content-md5']);
      return checksums.length === 1 || (checksums.length === 2 && refuse(response, 200, 'InternalError'));
    };

    await store.put('x', Buffer.from('abc'), signal);

    expect(s3.objects.get('x')?.toString()).toBe('abc');
    expect(checksums).toEqual(Array(3).fill('kAFQmDzST7DWlj99KOF/cg=='));
  });

  it("passes on the store's message and the bucket's region", async () => {
    const s3 = await mockS3();
    const store = await openStore({ store: 's3://bucket', s3: s3.options });
    s3.intercept = (_, response) =>
      response
        .writeHead(400, { 'x-amz-bucket-region': 'eu-west-1' })
        .end('<Error><Code>AuthorizationHeaderMalformed</Code><Message>wrong place</Message></Error>')
        .writableEnded;

    await expect(store.get('x', signal)).rejects.toThrow(
      '400 AuthorizationHeaderMalformed ("wrong place"). The bucket is in the region "eu-west-1", not us-east-1',
    );
  });

  it('keeps trying while the store reports a conflicting operation', async () => {
    const s3 = await mockS3();
    const store = await openStore({ store: 's3://bucket', s3: s3.options });
    let requests = 0;
    s3.intercept = (_, response) => (requests += 1) <= 4 && refuse(response, 409, 'OperationAborted');

    await store.put('x', Buffer.of(1), signal);

    expect([requests, s3.objects.has('x')]).toEqual([5, true]);
  });

  it('has the region of the profile, unless one is given', async () => {
    const file = join(await temporaryFolder(), 'config');
    await writeFile(file, '[profile backups]\nregion = eu-north-1\n');
    vi.stubEnv('AWS_CONFIG_FILE', file)
      .stubEnv('AWS_SHARED_CREDENTIALS_FILE', `${file}-none`)
      .stubEnv('AWS_PROFILE', 'backups');
    onTestFinished(() => void vi.unstubAllEnvs());

    expect([await regionOf({}), await regionOf({ region: 'given' })]).toEqual(['eu-north-1', 'given']);
  });

  it('puts the bucket into the host name on request', async () => {
    const s3 = await mockS3();
    const { lookup } = dns;
    const spy = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((_: string, options: object, done: () => void) =>
        lookup('127.0.0.1', options, done)) as typeof lookup);
    onTestFinished(() => spy.mockRestore());
    const endpoint = s3.options.endpoint.replace('127.0.0.1', 'localhost');
    const store = await openStore({
      store: 's3://bucket',
      s3: { ...s3.options, endpoint, addressStyle: 'virtual' },
    });
    let asked = '';
    s3.intercept = ({ headers, url }, response) => {
      asked = `${headers.host}${url}`;
      return response.end().writableEnded;
    };

    await store.put('x', Buffer.of(1), signal);

    expect(asked).toMatch(/^bucket\.localhost:\d+\/x/);
  });
});

describe('a folder store', () => {
  it('reads a manifest that was saved in UTF-16 with CRLF', async () => {
    const store = await openStore({ store: await temporaryFolder() });
    const files = new Map<string, Uint8Array>();
    const manifest = addBackup(files, 10);
    for (const [name, bytes] of files) {
      const text = `\ufeff${Buffer.from(bytes).toString().replaceAll('\n', '\r\n')}`;
      await store.put(name, name.endsWith('.json') ? Buffer.from(text, 'utf16le') : bytes, signal);
    }

    expect((await store.catalog(signal)).get(manifest.id)?.manifest).toEqual(manifest);
  });

  it('names the cause of an error, but no path', async () => {
    const file = join(await temporaryFolder(), 'file');
    await writeFile(file, '');

    await expect(folderFiles(file).list(signal)).rejects.toThrow(
      /^the backup folder failed to list its files: a part of the path is a file[^/]*$/,
    );
  });

  it('that hangs gets no further requests', async () => {
    let requests = 0;
    const list = (): Promise<never> => new Promise(() => (requests += 1));
    const store = storeOver({ ...folderFiles(await temporaryFolder()), list }, { timeoutMs: 1 });

    await expect(store.list(signal)).rejects.toThrow('did not list its files');
    await expect(store.list(signal)).rejects.toThrow('still has not answered');
    expect(requests).toBe(1);
  });
});

it('a backup folder gets a .gitignore only if the store makes it, and does not list that', async () => {
  const existing = await temporaryFolder();
  const made = join(existing, 'backups');
  const name = '00000000-0000-4000-8000-000000000001/part';

  for (const root of [existing, made]) await folderFiles(root).put(name, Buffer.of(1), signal);

  expect(await readdir(existing)).not.toContain('.gitignore');
  expect(await readFile(join(made, '.gitignore'), 'utf8')).toMatch(/^\*$/m);
  expect(await folderFiles(made).list(signal)).toMatchObject([{ name }]);
});

describe('a new cluster', () => {
  const plan = { cluster: 'test', partitions: 1, voters: [1, 2] };

  it('has a .gitignore above its data folders, and in none of them', async () => {
    const [all, one] = [await temporaryFolder(), await temporaryFolder()];

    await writeNewCluster({ ...plan, target: all }, () => Promise.resolve());
    await writeNewCluster({ ...plan, target: one, only: 1 }, () => Promise.resolve());

    expect((await readdir(all)).sort()).toEqual(['.gitignore', 'node-1', 'node-2']);
    expect(await readFile(join(all, '.gitignore'), 'utf8')).toMatch(/^\*$/m);
    expect(await readdir(one)).not.toContain('.gitignore');
  });

  it('leaves nothing when it fails', async () => {
    const folder = await temporaryFolder();

    const writing = writeNewCluster({ ...plan, target: join(folder, 'new') }, () =>
      Promise.reject(new Error('no')),
    );

    await expect(writing).rejects.toThrow('no');
    expect(await readdir(folder)).toEqual([]);
  });

  it('does not replace what came into the target meanwhile', async () => {
    const target = await temporaryFolder();

    const writing = writeNewCluster({ ...plan, target }, () => writeFile(join(target, 'data'), ''));

    await expect(writing).rejects.toThrow('has got files meanwhile');
    await expect(checkTarget(join(target, 'data'))).rejects.toThrow('is a file');
  });
});
