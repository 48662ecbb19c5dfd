/**
 * What the protocols add to their cryptography. Each is timed in turns with the bare operation of node:crypto, by the
 * thread's processor time. The first repetition only warms up.
 */
import {
  createCipheriv,
  createHmac,
  createSecretKey,
  diffieHellman,
  generateKeyPairSync,
  randomBytes,
  type CipherGCMTypes,
} from 'node:crypto';
import { noBytes, type NoiseCipher } from '../../src/crypto/noise-cipher.ts';
import { sealInSession, sessionOf } from '../../src/crypto/noise-session.ts';
import { readMessage, split, startHandshake, writeMessage } from '../../src/crypto/noise.ts';
import { assert } from '../../src/kernel/assert.ts';
import { primitivesNode as primitives } from '../../src/platform/primitives.ts';
import {
  initiatorRatchet,
  ratchetDecrypt,
  ratchetEncrypt,
  responderRatchet,
  stepChain,
} from '../../src/protocols/peers/chat/ratchet.ts';
import { packetDefaults, readPacket, writePacket } from '../../src/protocols/peers/ueps/packet.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

type Work = () => unknown;

interface Case {
  readonly what: string;
  readonly work: Work;
  readonly bare?: { readonly what: string; readonly work: Work; readonly compare: 'speed' | 'time' };
}

const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const key = random(32);
/** The baselines get their key in its fastest form: with raw bytes, Node 24 takes several times as long. */
const keyObject = createSecretKey(key);
const kibibyte = random(1_024);

function sealing(cipher: NoiseCipher, algorithm: string): Case {
  let session = sessionOf({ send: { cipher, key }, receive: null, exporter: noBytes });
  const nonce = randomBytes(12);
  function bare(): Uint8Array {
    const aead = createCipheriv(algorithm as CipherGCMTypes, keyObject, nonce);
    return Buffer.concat([aead.update(kibibyte), aead.final(), aead.getAuthTag()]);
  }
  const work: Work = () => (session = sealInSession(primitives, session, kibibyte).state);
  return {
    what: `sealing 1 KiB with ${cipher}`,
    work,
    bare: { what: 'the bare cipher', work: bare, compare: 'speed' },
  };
}

/** Both ends. The baseline makes two key pairs and six agreements, and imports and exports no key. */
function handshake(): Case {
  const identities = [random(32), random(32)].map((secret) => ({ secret, publicKey: primitives.publicKey(secret) }));
  const suite = { pattern: 'XX', cipher: 'ChaChaPoly', hash: 'SHA256' } as const;
  function work(): unknown {
    let ends = identities.map((own, index) =>
      startHandshake(primitives, suite, { initiator: index === 0, prologue: noBytes, own }),
    );
    for (let step = 0; step < 3; step += 1) {
      const { state, message } = writeMessage(primitives, ends[0]!, noBytes, random);
      ends = [readMessage(primitives, ends[1]!, message).state, state];
    }
    return ends.map((state) => split(primitives, state));
  }
  function bare(): void {
    const keys = {
      privateKey: generateKeyPairSync('x25519').privateKey,
      publicKey: generateKeyPairSync('x25519').publicKey,
    };
    for (let count = 0; count < 6; count += 1) diffieHellman(keys);
  }
  return { what: 'an XX handshake', work, bare: { what: 'its eight X25519 operations', work: bare, compare: 'time' } };
}

function packets(generation: 1 | 2): Case[] {
  const packet = { ...packetDefaults, intent: 0x20, payload: random(256) };
  const bytes = writePacket(primitives, key, generation, packet);
  assert(typeof readPacket(primitives, key, generation, bytes) === 'object', 'the packet of the benchmark is refused');
  const signed = random(5 * (1 + generation) + 6 + packet.payload.length);
  const hmac: Work = () => createHmac('sha256', keyObject).update(signed).digest();
  const bare = { what: 'its bare HMAC', work: hmac, compare: 'speed' } as const;
  return [
    { what: `writing 256 B as UEPS ${generation}`, work: () => writePacket(primitives, key, generation, packet), bare },
    { what: `reading 256 B as UEPS ${generation}`, work: () => readPacket(primitives, key, generation, bytes), bare },
  ];
}

/** One message is encrypted and decrypted. If the ends take turns, each message steps the Diffie–Hellman ratchet. */
function conversation(takesTurns: boolean): Work {
  const prekey = random(32);
  let [sender, receiver] = [initiatorRatchet(key, primitives.publicKey(prekey)), responderRatchet(key, prekey)];
  return () => {
    const sent = ratchetEncrypt({ primitives, random }, sender, noBytes, kibibyte);
    const { state } = ratchetDecrypt(primitives, receiver, noBytes, sent.message)!;
    [sender, receiver] = takesTurns ? [state, sent.state] : [sent.state, state];
  };
}

export function microseconds(work: Work): number {
  const batch = 50;
  const before = process.threadCpuUsage();
  for (let calls = batch; ; calls += batch) {
    for (let call = 0; call < batch; call += 1) work();
    const { user, system } = process.threadCpuUsage(before);
    if (user + system >= 120_000) return (user + system) / calls;
  }
}

const warmUpCalls = 2_000;
const repetitionsLeast = 15;

function figuresOf({ what, work, bare }: Case, repeat: number): Figure[] {
  for (let call = 0; call < warmUpCalls; call += 1) for (const each of [work, bare?.work]) each?.();
  const runs = Array.from({ length: repeat + 1 }, () => ({
    time: microseconds(work),
    base: bare ? microseconds(bare.work) : 0,
  })).slice(1);
  const figure = { name: 'cryptography', what, unit: 'µs', digits: 1, spread: spreadOf(runs.map(({ time }) => time)) };
  if (bare === undefined) return [figure];
  const spread = spreadOf(runs.map(({ time, base }) => (bare.compare === 'time' ? time / base : base / time)));
  return [figure, { ...figure, what: `${bare.compare} of ${what} against ${bare.what}`, unit: '×', digits: 2, spread }];
}

export function cryptographyFigures(repeat: number): readonly Figure[] {
  const cases: Case[] = [
    sealing('ChaChaPoly', 'chacha20-poly1305'),
    sealing('AESGCM', 'aes-256-gcm'),
    handshake(),
    ...packets(1),
    ...packets(2),
    { what: 'a step of the symmetric ratchet', work: () => stepChain(primitives, key) },
    { what: '1 KiB through both ratchets, within a chain', work: conversation(false) },
    { what: '1 KiB through both ratchets, with a Diffie–Hellman step', work: conversation(true) },
  ];
  return cases.flatMap((one) => figuresOf(one, Math.max(repeat, repetitionsLeast)));
}
