/**
 * Follows the certificate files of a running end: the server's chain and key, and the certificates that a client trusts.
 *
 * The files are read again every second. Events of the file system would miss the usual ways to replace them: certbot
 * turns a symbolic link, and Kubernetes turns the link of a parent folder.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import type { Certificate, Listener } from './carriers/carrier.ts';
import type { Dialer } from './dialer.ts';
import { readChain } from './key-files.ts';
import type { Log } from './live-end.ts';

const readEveryMs = 1_000;

interface FollowedFiles<Content> {
  /** What the end has read at its start. */
  readonly initial: Content;
  /** Rejects if the files cannot be read. No message quotes a file. */
  readonly read: () => Promise<Content>;
  /** Throws if `next` cannot take the place of `present`. */
  readonly check: (next: Content, present: Content) => void;
  readonly adopt: (next: Content, former: Content) => void;
  readonly refuse: (problem: string) => void;
}

type Reading<Content> = { readonly content: Content } | { readonly problem: string };

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** Adopts or refuses a change when two readings in a row agree, because a writer may be between two files. */
export class FileFollower<Content> {
  /** What is in use. */
  present: Content;
  /** Why the files are refused, as long as they are. */
  problem: string | null = null;
  readonly #files: FollowedFiles<Content>;
  #lastReading: Reading<Content>;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(files: FollowedFiles<Content>) {
    this.#files = files;
    this.present = files.initial;
    this.#lastReading = { content: files.initial };
  }

  /** Polls until `stop`. */
  start(): this {
    if (this.#isStopped) return this;
    this.#timer = setTimeout(() => void this.poll().then(() => this.start()), readEveryMs).unref();
    return this;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** Reads the files once. */
  async poll(): Promise<void> {
    const reading = await this.#read();
    const isSteady = isSame(reading, this.#lastReading);
    this.#lastReading = reading;
    if (!isSteady || this.#isStopped) return;

    if ('problem' in reading) {
      if (reading.problem !== this.problem) this.#files.refuse(reading.problem);
      this.problem = reading.problem;
      return;
    }
    this.problem = null;
    if (isSame(reading.content, this.present)) return;
    this.#files.adopt(reading.content, this.present);
    this.present = reading.content;
  }

  async #read(): Promise<Reading<Content>> {
    try {
      const content = await this.#files.read();
      if (!isSame(content, this.present)) this.#files.check(content, this.present);
      return { content };
    } catch (error) {
      return { problem: (error as Error).message };
    }
  }
}

const pemBlock = /-----BEGIN ([A-Z\d ]+)-----[^]*?-----END \1-----/gu;

/** All certificates of a text in PEM. Throws if one is cut off or damaged, which OpenSSL may pass over in silence. */
function readWholeChain(pem: string, file: string): X509Certificate[] {
  if (pem.replace(pemBlock, '').includes('-----')) throw new Error(`${file}: is cut off inside a block of PEM`);
  const blocks = [...pem.matchAll(pemBlock)].filter(([, label]) => label!.endsWith('CERTIFICATE'));
  return blocks.map(([block], place) => {
    try {
      return new X509Certificate(block);
    } catch {
      throw new Error(`${file}: its certificate number ${place + 1} is damaged`);
    }
  });
}

/** The host names and IP addresses of a certificate. */
function hostsIn({ subjectAltName = '' }: X509Certificate): string[] {
  return [...subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([\w.:*-]+)/gu)].map(([, host]) => host!);
}

function isValidFor(certificate: X509Certificate, host: string): boolean {
  if (hostsIn(certificate).includes(host)) return true;
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}

const findLostHosts = (next: X509Certificate, former: X509Certificate): string[] =>
  hostsIn(former).filter((host) => !isValidFor(next, host));

/** Throws if the new pair would shut out every client that the present one serves. */
function checkRenewal(next: Certificate, present: Certificate, file: string): void {
  const leaf = readWholeChain(next.cert, file)[0]!;
  if (Date.parse(leaf.validTo) < Date.now()) throw new Error(`${file}: expired on ${leaf.validTo}`);
  if (Date.parse(leaf.validFrom) > Date.now()) throw new Error(`${file}: is not valid before ${leaf.validFrom}`);

  const former = new X509Certificate(present.cert);
  const hosts = hostsIn(former);
  const sharesHost =
    hosts.some((host) => isValidFor(leaf, host)) || hostsIn(leaf).some((host) => isValidFor(former, host));
  if (hosts.length > 0 && !sharesHost) {
    throw new Error(`${file}: is not valid for ${hosts.join(' or ')}; to change the host, restart the server`);
  }
  try {
    createSecureContext(next);
  } catch (error) {
    throw new Error(`${file}: TLS cannot use it (${(error as NodeJS.ErrnoException).code})`, { cause: error });
  }
}

/** Sentences for the log: which certificate is in use now, and which clients may not accept it. */
function describeRenewal(next: X509Certificate, former: X509Certificate): string {
  const lostHosts = findLostHosts(next, former);
  const mayBePinned = [next, former].some((certificate) => certificate.verify(certificate.publicKey));
  return [
    `New connections get the new certificate, which expires on ${next.validTo} (SHA-256 ${next.fingerprint256}).`,
    ...(lostHosts.length > 0 ? [`It is not valid for ${lostHosts.join(' or ')}, as the former one was.`] : []),
    ...(mayBePinned ? ['A client that pins a certificate opens no new link until its file has this one too.'] : []),
  ].join(' ');
}

interface Source<Content> extends Pick<FollowedFiles<Content>, 'initial' | 'read'> {
  /** The path of the certificates, for messages. */
  readonly file: string;
}

/** Gives the listeners of a server each new pair of chain and key that is sound. `read` checks that the two match. */
export function followCertificate(
  { file, ...source }: Source<Certificate>,
  listeners: readonly Pick<Listener, 'renew'>[],
  log: Log,
): FileFollower<Certificate> {
  return new FileFollower({
    ...source,
    check: (next, present) => checkRenewal(next, present, file),
    adopt(next, former) {
      for (const listener of listeners) listener.renew(next);
      log(describeRenewal(new X509Certificate(next.cert), new X509Certificate(former.cert)));
    },
    refuse: (problem) => log(`The new certificate is refused, and the former one stays in use. ${problem}.`),
  });
}

/** Reads the certificates that a client trusts, for `followTrust`. Throws `TunnelRefused`. */
export async function readTrust(file: string): Promise<Source<string>> {
  const read = async (): Promise<string> => (await readChain('.', file)).pem;
  return { file, read, initial: await read() };
}

/** Gives the dialer of a client each new text of trusted certificates that is sound. */
export function followTrust(
  { file, ...source }: Source<string>,
  dialer: Pick<Dialer, 'changeTrust'>,
  log: Log,
): FileFollower<string> {
  return new FileFollower({
    ...source,
    check: (next) => void readWholeChain(next, file),
    adopt(next) {
      log(`New links trust the certificates that ${file} holds now.`);
      dialer.changeTrust(next);
    },
    refuse: (problem) => log(`The client keeps the certificates that it trusts, and refuses the new ones. ${problem}.`),
  });
}
