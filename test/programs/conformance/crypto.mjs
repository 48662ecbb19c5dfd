// Hashes, ciphers, keys and signatures. What is drawn is only checked, by a call that draws nothing.
import crypto from 'node:crypto';
import { promisify } from 'node:util';

const certificate = `-----BEGIN CERTIFICATE-----
MIIBQjCB9aADAgECAhR13USjkgDH/M0Bxz83f8W4sgUuYjAFBgMrZXAwFzEVMBMG
A1UEAwwMbm9kZS5leGFtcGxlMB4XDTI2MTIyOTE3MDU0MFoXDTM2MTIyNjE3MDU0
MFowFzEVMBMGA1UEAwwMbm9kZS5leGFtcGxlMCowBQYDK2VwAyEA5gRmPoPK+nNE
0/n59FJFwOzvRlNMVauj3KfEqCpBO/SjUzBRMB0GA1UdDgQWBBQfiM6N8OJp1X9L
sQhJ24/C9V8DRTAfBgNVHSMEGDAWgBQfiM6N8OJp1X9LsQhJ24/C9V8DRTAPBgNV
HRMBAf8EBTADAQH/MAUGAytlcANBAASZE08s6fz+/RltYUH2YOm/SDxKkDeF/Bpq
R9zje6Wvsd/iLzlKNWF84Ii1lPRzblEfIfaoHT+PnyOyVf0mBAI=
-----END CERTIFICATE-----`;
const text = Buffer.from('a message');
const key = Buffer.alloc(32, 7);
const { constants, subtle } = crypto;

async function show(title, work) {
  try {
    console.log(title, await work());
  } catch (error) {
    console.log(title, 'throws', error instanceof Error, error.name, error.code, error.message);
  }
}

await show('hash', () => crypto.createHash('sha256').update('a').copy().update(text).digest());
await show('one shot', () => [crypto.hash('sha1', text), crypto.hash('md5', text, 'buffer') instanceof Buffer]);
await show('stream', () => crypto.createHash('sha512').end(text).toArray());
await show('no hash', () => crypto.createHash('none'));
await show('hmac', () => crypto.createHmac('sha256', crypto.createSecretKey(key)).update(text).digest('hex'));
await show('pbkdf2', () => promisify(crypto.pbkdf2)('a', 'b', 2, 8, 'sha256'));
await show('scrypt', () => crypto.scryptSync('a', 'b', 8, { N: 16 }));
await show('hkdf', async () => (await promisify(crypto.hkdf)('sha256', key, 'b', 'c', 8)) instanceof ArrayBuffer);
await show('equal', () => crypto.timingSafeEqual(key, text));
for (const name of ['aes-256-gcm', 'chacha20-poly1305']) {
  const cipher = crypto.createCipheriv(name, key, Buffer.alloc(12), { authTagLength: 16 });
  const sealed = Buffer.concat([cipher.update(text), cipher.final()]);
  for (const tag of [cipher.getAuthTag(), Buffer.alloc(16)]) {
    const decipher = crypto.createDecipheriv(name, key, Buffer.alloc(12), { authTagLength: 16 }).setAuthTag(tag);
    await show(name, () => [sealed, decipher.update(sealed) + decipher.final()]);
  }
}

await show('random', async () => [
  (await promisify(crypto.randomBytes)(5)).length,
  /^[\da-f-]{14}4[\da-f-]{21}$/u.test(crypto.randomUUID()),
  crypto.randomInt(3, 4),
  crypto.randomFillSync(Buffer.alloc(40), 2, 36).filter((_, at) => at < 2 || at > 37),
  globalThis.crypto.getRandomValues(new Uint32Array(8)).some((word) => word > 2 ** 24),
  crypto.generateKeySync('hmac', { length: 129 }).symmetricKeySize,
]);
await show('primes', () => {
  const safe = crypto.generatePrimeSync(40, { bigint: true, safe: true });
  const rest = crypto.generatePrimeSync(33, { bigint: true, add: 12n, rem: 11n });
  return [safe >> 39n, crypto.checkPrimeSync(safe), crypto.checkPrimeSync(safe / 2n), rest % 12n, rest >> 32n];
});

const rsa = await promisify(crypto.generateKeyPair)('rsa', { modulusLength: 1025 });
const pss = { padding: constants.RSA_PKCS1_PSS_PADDING };
const curves = ['P-256', 'secp384r1', 'P-521', 'secp256k1'];
const signers = [
  [crypto.generateKeyPairSync('ed25519'), null, {}],
  [crypto.generateKeyPairSync('ed448'), null, {}],
  ...[{}, pss, { ...pss, saltLength: -1 }, { ...pss, saltLength: 3 }].map((options) => [rsa, 'sha256', options]),
  ...curves.flatMap((namedCurve) => [
    [crypto.generateKeyPairSync('ec', { namedCurve }), 'sha512', {}],
    [crypto.generateKeyPairSync('ec', { namedCurve }), 'RSA-SHA1', { dsaEncoding: 'ieee-p1363' }],
  ]),
];
for (const [{ publicKey, privateKey }, hash, options] of signers) {
  const secret = { key: privateKey.export({ format: 'pem', type: 'pkcs8' }), ...options };
  const signatures = [crypto.sign(hash, text, secret), await promisify(crypto.sign)(hash, text, secret)];
  if (hash !== null) signatures.push(crypto.createSign(hash).update('a mes').update('73616765', 'hex').sign(secret));
  const valid = signatures.map(
    (one) => one instanceof Buffer && crypto.verify(hash, text, { key: publicKey, ...options }, one),
  );
  console.log(
    publicKey.asymmetricKeyType,
    publicKey.asymmetricKeyDetails,
    valid,
    signatures[0].equals(signatures[1]) || options,
  );
}
for (const options of [{}, { oaepHash: 'sha256', oaepLabel: key }]) {
  const sealed = crypto.publicEncrypt({ key: rsa.publicKey, ...options }, text);
  await show('oaep', () => crypto.privateDecrypt({ key: rsa.privateKey, ...options }, sealed));
}
await show('pkcs1', () => {
  const sealed = crypto.publicEncrypt({ key: rsa.publicKey, padding: constants.RSA_PKCS1_PADDING }, text);
  const block = crypto.privateDecrypt({ key: rsa.privateKey, padding: constants.RSA_NO_PADDING }, sealed);
  return [block.subarray(0, 2), block.subarray(block.indexOf(0, 1))];
});
await show('too long', () => crypto.publicEncrypt(rsa.publicKey, Buffer.alloc(200)));
await show('small key', () => crypto.generateKeyPairSync('rsa', { modulusLength: 100 }));
await show('no curve', () => crypto.generateKeyPairSync('ec', { namedCurve: 'none' }));
await show('no key', () => crypto.createPublicKey('text'));
await show('encodings', () => {
  const encodings = { publicKeyEncoding: { type: 'spki', format: 'der' }, privateKeyEncoding: { format: 'jwk' } };
  const { publicKey, privateKey } = crypto.generateKeyPairSync('x25519', encodings);
  return [publicKey instanceof Buffer, publicKey.length, Object.keys(privateKey), privateKey instanceof Object];
});
for (const type of ['x25519', 'x448']) {
  const [a, b] = [crypto.generateKeyPairSync(type), crypto.generateKeyPairSync(type)];
  const secret = crypto.diffieHellman({ privateKey: a.privateKey, publicKey: b.publicKey });
  console.log(type, secret.equals(crypto.diffieHellman({ privateKey: b.privateKey, publicKey: a.publicKey })));
}
for (const make of [() => crypto.createECDH('secp256k1'), () => crypto.getDiffieHellman('modp14')]) {
  const [a, b] = [make(), make()];
  const [first, second] = [a.generateKeys(), b.generateKeys()];
  console.log('agreed', a.computeSecret(second).equals(b.computeSecret(first)), first.equals(second), a.verifyError);
}
await show('certificate', () => {
  const parsed = new crypto.X509Certificate(certificate);
  return [
    parsed.subject,
    parsed.validToDate instanceof Date,
    parsed.verify(parsed.publicKey),
    parsed.checkIssued(parsed),
  ];
});

await show('digest', async () => Buffer.from(await subtle.digest('SHA-256', text)));
const rsaOfWeb = { modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256' };
for (const algorithm of [
  { name: 'Ed25519' },
  { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  { name: 'RSA-PSS', saltLength: 32, ...rsaOfWeb },
  { name: 'HMAC', hash: 'SHA-256' },
]) {
  const made = await subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const [secret, open] = [made.privateKey ?? made, made.publicKey ?? made];
  const again = await subtle.importKey('jwk', await subtle.exportKey('jwk', open), algorithm, false, ['verify']);
  const signature = await subtle.sign(algorithm, secret, text);
  console.log(secret, open instanceof CryptoKey, await subtle.verify(algorithm, again, signature, text));
}
for (const algorithm of [
  { name: 'AES-GCM', length: 128, iv: new Uint8Array(12) },
  { name: 'RSA-OAEP', ...rsaOfWeb },
]) {
  const made = await subtle.generateKey(algorithm, false, ['encrypt', 'decrypt']);
  const sealed = await subtle.encrypt(algorithm, made.publicKey ?? made, text);
  await show(algorithm.name, () => subtle.decrypt(algorithm, made.privateKey ?? made, sealed));
  await show('damaged', () => subtle.decrypt(algorithm, made.privateKey ?? made, sealed.slice(1)));
}
await show('derive', async () => {
  const { publicKey, privateKey } = await subtle.generateKey({ name: 'ECDH', namedCurve: 'P-384' }, false, [
    'deriveKey',
  ]);
  return subtle.deriveKey({ name: 'ECDH', public: publicKey }, privateKey, { name: 'AES-CTR', length: 128 }, true, [
    'encrypt',
  ]);
});
