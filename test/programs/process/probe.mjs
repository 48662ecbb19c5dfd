// Prints what could differ between two simulations of one seed. It only runs simulated.
import crypto from 'node:crypto';
import http from 'node:http';
import net from 'node:net';
import os from 'node:os';
import { createHistogram } from 'node:perf_hooks';
import tls from 'node:tls';
import util from 'node:util';
import v8 from 'node:v8';
import threads from 'node:worker_threads';

const text = Buffer.from('text');
const ec = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
const rsa = crypto.generateKeyPairSync('rsa', { modulusLength: 768 });
const { RSA_PKCS1_PSS_PADDING, RSA_PKCS1_PADDING } = crypto.constants;

function stackOf(work) {
  try {
    return work();
  } catch (error) {
    return error.stack;
  }
}

function withOwnStacks(work) {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, sites) => sites.map(String), stackTraceLimit: Infinity });
  const stack = stackOf(work);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return stack;
}

const probes = {
  drawnBytes: () => [Math.random(), crypto.randomUUID(), crypto.randomInt(2 ** 40), crypto.randomBytes(8)],
  drawnKeys: () => [
    ...['ed25519', 'x448'].map((type) => crypto.generateKeyPairSync(type).publicKey.export({ format: 'jwk' }).x),
    crypto.createECDH('secp384r1').generateKeys('hex'),
    crypto.getDiffieHellman('modp1').generateKeys('hex'),
    crypto.generateKeySync('aes', { length: 128 }).export(),
    crypto.generatePrimeSync(64, { bigint: true }),
  ],
  drawnSignatures: () => [
    crypto.sign('sha256', text, ec.privateKey),
    crypto.createSign('sha256').update(text).sign({ key: rsa.privateKey, padding: RSA_PKCS1_PSS_PADDING }),
    crypto.publicEncrypt(rsa.publicKey, text),
    crypto.publicEncrypt({ key: rsa.publicKey, padding: RSA_PKCS1_PADDING }, text),
  ],
  async drawnByWebCrypto() {
    const key = rsa.publicKey.toCryptoKey({ name: 'RSA-OAEP', hash: 'SHA-1' }, true, ['encrypt']);
    return [await crypto.subtle.encrypt('RSA-OAEP', key, text), crypto.getRandomValues(new Uint8Array(8))];
  },
  clocks: () => [Date.now(), Date(), performance.now(), process.hrtime(), new Event('x').timeStamp, os.uptime()],
  intlClock: () => new Intl.DateTimeFormat('en', { dateStyle: 'short', timeStyle: 'long' }).format(),
  temporal: () => [
    globalThis.Temporal?.Now.zonedDateTimeISO().toString(),
    globalThis.Temporal?.Now.instant().toLocaleString(),
  ],
  histogram() {
    const histogram = createHistogram();
    for (let count = 0; count < 3; count += 1) histogram.recordDelta();
    return histogram.mean;
  },
  memory: () => [crypto.hash('md5', Buffer.allocUnsafe(4_000)), process.memoryUsage(), v8.getHeapStatistics()],
  zone: () => [new Date(0).getHours(), Date.parse('2020-01-01 12:00'), new Date(2020, 0).toLocaleString()],
  locale: () => [(1_234.5).toLocaleString('xx'), 'ä'.localeCompare('z'), 'I'.toLocaleLowerCase(), navigator.language],
  intl: () =>
    ['Collator', 'NumberFormat', 'PluralRules', 'Segmenter'].map((name) => new Intl[name]().resolvedOptions().locale),
  machine: () => [os.hostname(), os.cpus(), os.userInfo(), os.networkInterfaces(), os.tmpdir(), threads.isMainThread],
  process: () => [
    process.cwd(),
    process.env,
    process.argv,
    process.execArgv,
    process.cpuUsage(),
    process.noDeprecation,
  ],
  flags: () => [typeof gc, Error.stackTraceLimit, http.maxHeaderSize, net.getDefaultAutoSelectFamilyAttemptTimeout()],
  tls: () => [tls.DEFAULT_MIN_VERSION, crypto.constants.defaultCipherList],
  stack: () => [new Error('a').stack, stackOf(() => crypto.createHash('none')), util.getCallSites()],
  ownStack: () => [withOwnStacks(() => new URL('a')), withOwnStacks(() => crypto.createPublicKey('a'))],
  evaluatedStack: () => new Function('return new Error("b").stack')(),
  callback: () => Promise.resolve('a').then(Buffer.from).then(os.hostname).then(structuredClone),
};
for (const [name, probe] of Object.entries(probes)) {
  console.log(name, util.inspect(await probe(), { depth: 9, breakLength: Infinity }).replaceAll('\n', ' '));
}
