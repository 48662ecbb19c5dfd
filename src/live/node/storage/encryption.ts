/**
 * Encrypts vaults and backups. The passphrase comes from the environment or a key file, never from a command line.
 *
 * Encrypted bytes are a salt for scrypt (16 bytes), a salt for HKDF-SHA-256 (32), and the AES-256-GCM ciphertext
 * with its tag (16). The slow scrypt runs once in a process; HKDF gives each write its own key.
 */
import { createCipheriv, createDecipheriv, hash, hkdfSync, randomBytes, scryptSync } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { NodeFolderRefused } from './refused.ts';

const passphraseBytes = { min: 12, max: 4_096 } as const;
const saltBytes = 16;
const headerBytes = 48;
const tagBytes = 16;
/** These costs are part of the format. They take 32 MiB. */
const scryptCosts = { N: 2 ** 15, r: 8, p: 3, maxmem: 2 ** 26 } as const;
/** A key encrypts only once, so its nonce can be constant. */
const nonce = new Uint8Array(12);

export class Passphrase {
  readonly #secret: Uint8Array;
  #master: { readonly salt: Buffer; readonly key: Buffer } | undefined;
  /** The variable that gave it, for messages. */
  readonly source: string;

  constructor(secret: Uint8Array, source: string) {
    const { min, max } = passphraseBytes;
    if (secret.length < min || secret.length > max) {
      const advice = 'take a long phrase, or the output of openssl rand -hex 32';
      throw new NodeFolderRefused(`${source} must give ${min} to ${max} bytes: ${advice}`, source);
    }
    this.#secret = secret;
    this.source = source;
  }

  #keyOf(header: Uint8Array): Buffer {
    const salt = Buffer.from(header.subarray(0, saltBytes));
    if (this.#master?.salt.equals(salt) !== true) {
      this.#master = { salt, key: scryptSync(this.#secret, salt, 32, scryptCosts) };
    }
    return Buffer.from(hkdfSync('sha256', this.#master.key, header.subarray(saltBytes), 'orrery storage 1', 32));
  }

  encrypt(plaintext: Uint8Array): Uint8Array {
    const header = randomBytes(headerBytes);
    this.#master?.salt.copy(header);
    const cipher = createCipheriv('aes-256-gcm', this.#keyOf(header), nonce);
    return Buffer.concat([header, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
  }

  /** Undefined if another passphrase encrypted the bytes, or if they were changed. */
  decrypt(bytes: Uint8Array): Uint8Array | undefined {
    if (bytes.length < headerBytes + tagBytes) return undefined;
    const decipher = createDecipheriv('aes-256-gcm', this.#keyOf(bytes.subarray(0, headerBytes)), nonce);
    decipher.setAuthTag(bytes.subarray(-tagBytes));
    const plaintext = decipher.update(bytes.subarray(headerBytes, -tagBytes));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return new Uint8Array(plaintext);
  }
}

/** A key file's group may read it, because Kubernetes and systemd pass secrets that way. */
function readKeyFile(path: string): Uint8Array {
  const stat = orRefuseAs(NodeFolderRefused, 'read', path, () => statSync(path));
  if (!stat.isFile() || stat.size > passphraseBytes.max) {
    throw new NodeFolderRefused(`${path} is no key file: name a file of at most ${passphraseBytes.max} bytes`, path);
  }
  if (process.platform !== 'win32' && (stat.mode & 0o007) !== 0) {
    throw new NodeFolderRefused(`${path} holds a key, and other users have access to it: run chmod 600 ${path}`, path);
  }
  const text = orRefuseAs(NodeFolderRefused, 'read', path, () => readFileSync(path, 'latin1'));
  // Editors add a byte order mark and line ends.
  return Buffer.from(text.replace(/^\xEF\xBB\xBF/u, '').replace(/[\r\n]+$/u, ''), 'latin1');
}

const knownKeys = new Map<string, Passphrase>();

/** The passphrase in a key file. Equal keys share one, so that scrypt runs once. Throws `NodeFolderRefused`. */
export function passphraseInFile(path: string): Passphrase {
  const secret = readKeyFile(path);
  const name = `${hash('sha256', secret)} ${path}`;
  if (!knownKeys.has(name)) knownKeys.set(name, new Passphrase(secret, path));
  return knownKeys.get(name)!;
}

export type Purpose = 'VAULT' | 'NEW_VAULT' | 'BACKUP';

/** The names of the two environment variables that can give the secret for a purpose. */
export const variablesOf = (purpose: Purpose): readonly [keyFile: string, passphrase: string] => [
  `ORRERY_${purpose}_KEY_FILE`,
  `ORRERY_${purpose}_PASSPHRASE`,
];

/** A key file is read once, so that a running node does not follow a change of it. */
const known = new Map<Purpose, { readonly file: string; readonly text: string; readonly passphrase: Passphrase }>();

/**
 * Reads a passphrase from the file or the text that the environment gives. Returns undefined if both variables are
 * unset or empty. Backups fall back to the vault's passphrase. Throws `NodeFolderRefused`.
 */
export function readPassphrase(purpose: Purpose): Passphrase | undefined {
  const [ofFile, ofText] = variablesOf(purpose);
  const file = process.env[ofFile] ?? '';
  const text = process.env[ofText] ?? '';
  if (file === '' && text === '') return purpose === 'BACKUP' ? readPassphrase('VAULT') : undefined;
  if (file !== '' && text !== '') throw new NodeFolderRefused(`${ofFile} and ${ofText} are both set: unset one`, file);
  const last = known.get(purpose);
  if (last?.file === file && last.text === text) return last.passphrase;
  const passphrase =
    file === ''
      ? new Passphrase(Buffer.from(text.normalize('NFC')), ofText)
      : new Passphrase(readKeyFile(file), ofFile);
  known.set(purpose, { file, text, passphrase });
  return passphrase;
}

/** The plaintext, or why there is none, as text to follow the file's name. */
export function decryptWithPassphrase(purpose: Purpose, bytes: Uint8Array): Uint8Array | string {
  const passphrase = readPassphrase(purpose);
  if (passphrase === undefined) return `is encrypted: set ${variablesOf(purpose).join(' or ')}`;
  return passphrase.decrypt(bytes) ?? `does not open with ${passphrase.source}: give the one that encrypted it`;
}
