import { compareWithNode } from './compare.js';

compareWithNode({
  'gzip streams': `
    import { createGunzip, createGzip } from 'node:zlib';
    const zip = createGzip(); zip.end('hello'); say(await all(zip.pipe(createGunzip())));`,
  'random int checks its range': `
    import { randomInt } from 'node:crypto';
    await tried(() => randomInt(0)); await tried(() => typeof randomInt(1.5));`,
  'signatures of every kind verify': `
    import c from 'node:crypto';
    const data = Buffer.from('text'), padding = c.constants.RSA_PKCS1_PSS_PADDING;
    for (const [type, options, ...forms] of [
      ...[1024, 1025].map((modulusLength) => ['rsa', { modulusLength, publicExponent: 3 }, { padding }, { padding, saltLength: 0 }, { padding, saltLength: 20 }]),
      ['rsa-pss', { modulusLength: 1024, hashAlgorithm: 'sha384', mgf1HashAlgorithm: 'sha1', saltLength: 48 }, { saltLength: 50 }],
      ['dsa', { modulusLength: 1024, divisorLength: 160 }, { dsaEncoding: 'ieee-p1363' }], ['ed25519'], ['ed448'],
      ...['P-256', 'secp256k1', 'secp521r1', 'brainpoolP384r1'].map((namedCurve) => ['ec', { namedCurve }, { dsaEncoding: 'ieee-p1363' }]),
    ]) {
      const { publicKey, privateKey } = c.generateKeyPairSync(type, options), hash = type.startsWith('ed') ? null : 'sha384';
      say(type, publicKey.asymmetricKeyDetails);
      for (const form of [{}, ...forms]) await tried(() => {
        const first = c.sign(hash, data, { key: privateKey, ...form }), key = privateKey.export({ type: 'pkcs8', format: 'pem' });
        const second = hash ? c.createSign('RSA-SHA384').end('text').sign({ key, ...form }) : c.sign(hash, data, key);
        return [first.equals(second), ...[first, second].map((each) => c.verify(hash, data, { key: publicKey, ...form }, each))];
      });
    }`,
  'paddings of RSA and keys with a passphrase': `
    import c from 'node:crypto'; import { promisify } from 'node:util';
    const { publicKey, privateKey } = await promisify(c.generateKeyPair)('rsa', { modulusLength: 1024, publicKeyEncoding: { type: 'spki', format: 'pem' } });
    for (const form of [{}, { oaepHash: 'sha256', oaepLabel: Buffer.from('l') }]) say(String(c.privateDecrypt({ key: privateKey, ...form }, c.publicEncrypt({ key: publicKey, ...form }, 'x'))));
    const raw = c.privateDecrypt({ key: privateKey, padding: 3 }, c.publicEncrypt({ key: publicKey, padding: 1 }, 'x')); say(raw[1], raw.indexOf(0, 1), raw.at(-1));
    await tried(() => c.publicEncrypt(publicKey, Buffer.alloc(200)));
    for (const [type, format, cipher] of [['pkcs8', 'pem', 'aes-256-cbc'], ['pkcs8', 'der', 'des3'], ['pkcs1', 'pem', 'aes-192-cbc']]) {
      const form = { type, format, cipher, passphrase: 'secret' };
      say(c.createPrivateKey({ ...form, key: privateKey.export(form) }).equals(privateKey));
    }`,
  'key exchanges agree': `
    import c from 'node:crypto';
    const prime = c.createDiffieHellman(512).getPrime();
    for (const make of [() => c.createECDH('secp384r1'), () => new c.ECDH('prime256v1'), () => c.getDiffieHellman('modp14'), () => c.createDiffieHellman(prime)]) {
      const [a, b] = [make(), make()], [x, y] = [a.generateKeys('hex'), b.generateKeys('hex')];
      say(a.constructor.name, a.verifyError, x === y, a.computeSecret(y, 'hex').equals(b.computeSecret(x, 'hex')));
    }
    for (const kind of [['x25519'], ['x448'], ['dh', { group: 'modp14' }]]) {
      const [a, b] = [c.generateKeyPairSync(...kind), c.generateKeyPairSync(...kind)];
      say(c.diffieHellman({ ...a, publicKey: b.publicKey }).equals(c.diffieHellman({ ...b, publicKey: a.publicKey })));
    }`,
  'primes and random values': `
    import c from 'node:crypto';
    const prime = c.generatePrimeSync(64, { bigint: true, safe: true, add: 12n, rem: 11n }); say(prime % 12n, prime.toString(2).length, c.checkPrimeSync(prime / 2n));
    const words = c.randomFillSync(new BigUint64Array(3), 1, 1); say([...words].map(Boolean), c.generatePrimeSync(33).byteLength, c.generateKeySync('aes', { length: 192 }).symmetricKeySize);
    for (const call of [() => c.randomBytes(-1), () => c.randomBytes('1'), () => c.randomInt(2 ** 49), () => c.randomFillSync(words, 4), () => crypto.getRandomValues(new Float32Array(1)),
      () => crypto.getRandomValues(new Uint8Array(70_000)), () => c.pbkdf2('a', 'b', 1, 1, 'none', say), () => c.scrypt('a', 'b', 1, { N: 3 }, say), () => c.scrypt('a', 'b', 1),
      () => c.generateKeyPairSync('rsa'), () => c.generateKeyPair('none', {}, say), () => c.generateKeyPairSync('ec', { namedCurve: 'none' }), () => c.generatePrimeSync(0)]) await tried(call);`,
  WebCrypto: `
    const { subtle } = crypto, data = new Uint8Array(16), rsa = { modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1) };
    say(crypto instanceof Crypto, String(subtle), Buffer.from(await subtle.digest('sha-256', data)).toString('hex'));
    const secret = await subtle.generateKey({ name: 'AES-GCM', length: 128 }, true, ['encrypt']);
    for (const kind of [{ name: 'HMAC' }, { name: 'ECDSA', namedCurve: 'P-384' }, { name: 'Ed25519' }, { name: 'RSA-PSS', saltLength: 32, ...rsa }, { name: 'RSASSA-PKCS1-v1_5', ...rsa }]) {
      const algorithm = { hash: 'SHA-256', ...kind }, made = await subtle.generateKey(algorithm, false, ['sign', 'verify']), { privateKey = made, publicKey = made } = made;
      say(privateKey instanceof CryptoKey, Object.entries(privateKey.algorithm).sort(), privateKey.usages, publicKey.extractable, await subtle.verify(algorithm, publicKey, await subtle.sign(algorithm, privateKey, data), data));
      await tried(() => subtle.exportKey('jwk', privateKey));
    }
    for (const algorithm of [{ name: 'AES-GCM', length: 256, iv: data }, { name: 'RSA-OAEP', hash: 'SHA-256', label: data, ...rsa }]) {
      const made = await subtle.generateKey(algorithm, true, ['encrypt', 'decrypt', 'wrapKey', 'unwrapKey']), { privateKey = made, publicKey = made } = made;
      say((await subtle.decrypt(algorithm, privateKey, await subtle.encrypt(algorithm, publicKey, data))).byteLength);
      say((await subtle.unwrapKey('raw', await subtle.wrapKey('raw', secret, publicKey, algorithm), privateKey, algorithm, 'AES-GCM', true, ['encrypt'])).algorithm);
      await subtle.decrypt(algorithm, privateKey, data).catch(({ name }) => say(name));
    }
    const curve = await subtle.generateKey({ name: 'ECDH', namedCurve: 'P-256' }, false, ['deriveBits']);
    say((await subtle.deriveBits({ name: 'ECDH', public: curve.publicKey }, curve.privateKey, 128)).byteLength);
    for (const call of [() => subtle.digest('none', data), () => subtle.digest('SHA-1', 'text'), () => subtle.sign(), () => subtle.sign('HMAC', secret, data)]) await tried(call);`,
  'zlib flushes and takes new parameters': `
    import zlib from 'node:zlib';
    const zip = new zlib.Deflate({ level: 1 }).on('data', (part) => say(part.toString('hex')));
    zip.write('aaaaaaaa'); await new Promise((done) => zip.flush(done)); say('flushed');
    await new Promise((done) => zip.params(0, 0, done)); await event(zip.end('bbbbbbbb'), 'close'); say(zip.bytesWritten);`,
  'zlib with much data and with errors': `
    import zlib from 'node:zlib'; import { promisify } from 'node:util';
    for (const [pack, unpack] of [['gzip', 'unzip'], ['brotliCompress', 'brotliDecompress'], ['zstdCompress', 'zstdDecompress']].filter(([name]) => name in zlib)) {
      const packed = await promisify(zlib[pack])('ab'.repeat(100_000));
      for (const args of [[packed], [packed.subarray(0, 9)], ['nonsense'], [packed, { maxOutputLength: 9 }]]) await tried(async () => (await promisify(zlib[unpack])(...args)).length);
    }
    const zip = zlib.createGzip(), heard = seen(zip, 'data error close'); zip.write('a'); zip.destroy(); await sleep(30); say(heard);
    say(await all(new Blob(['text']).stream().pipeThrough(new CompressionStream('gzip')).pipeThrough(new DecompressionStream('gzip'))));`,
});
