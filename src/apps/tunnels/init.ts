/**
 * Writes the folders of a tunnel's server and clients. No existing key is ever replaced.
 *
 * A folder gets its name only when it is complete. Repeating an interrupted command finishes it.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { isSeq, parseDocument, stringify } from 'yaml';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { isLoopback } from '../../live/node/control/loopback.ts';
import { keepFolderOutOfGit } from '../../platform/git-ignore.ts';
import { primitivesNode } from '../../platform/primitives.ts';
import { orRefuse } from '../../platform/refused.ts';
import { readTextFile } from '../../platform/text-file.ts';
import { publishDraft, replaceFile } from '../../platform/whole-file.ts';
import type { CarrierName, Shaping } from '../../protocols/tunnels/tunnel/addresses.ts';
import { mimics } from '../../protocols/tunnels/tunnel/paces.ts';
import { formatAddress, parseAddress } from './carriers/carrier.ts';
import { makeCertificate } from './carriers/certificate.ts';
import {
  clientsMax,
  configurationFile,
  configurationVersion,
  endpointText,
  loadEnd,
  type Endpoint,
} from './configuration.ts';
import { readChain, readKey } from './key-files.ts';
import { fileRefused } from './refused.ts';

export interface InitOptions {
  readonly target: Endpoint;
  /** The name or address under which clients reach the server. */
  readonly host: string;
  /** The port of the first route. Each further route takes the next port. */
  readonly port: number;
  readonly carriers: readonly CarrierName[];
  readonly shaping?: Shaping;
  readonly listen: Endpoint;
}

const publicKeyOf = (secret: Uint8Array): string => toHex(primitivesNode.publicKey(secret));
const flowMap = (value: object): string => stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim();
const scalar = (text: string): string => stringify(text).trim();

function refuseExisting(folder: string, advice: string): void {
  if (existsSync(folder)) throw fileRefused(folder, `exists already, and may hold keys: ${advice}`);
}

const draftOf = (folder: string): string => join(dirname(folder), `.${basename(folder)}.orrery-draft`);
const publish = (folder: string): void => orRefuse('write', folder, () => publishDraft(draftOf(folder), folder));

function writeDraft(folder: string, files: Readonly<Record<string, string>>): void {
  orRefuse('write to', folder, () => {
    mkdirSync(dirname(folder), { recursive: true });
    const draft = draftOf(folder);
    rmSync(draft, { recursive: true, force: true });
    mkdirSync(draft, { mode: 0o700 });
    keepFolderOutOfGit(draft);
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(draft, name), text, { mode: 0o600, flag: 'wx', flush: true });
    }
  });
}

/** Makes `server` and `client` in the folder. */
export async function initTunnel(folder: string, options: InitOptions): Promise<void> {
  const server = join(folder, 'server');
  const client = join(folder, 'client');
  if (existsSync(draftOf(server)) && existsSync(client) && !existsSync(server)) return publish(server);
  for (const end of [server, client]) refuseExisting(end, 'name another folder');
  const { cert, key } = await makeCertificate([options.host]);
  writeDraft(server, {
    [configurationFile]: serverText(options),
    'server.key': `${toHex(randomBytes(32))}\n`,
    'ticket.key': `${toHex(randomBytes(32))}\n`,
    'certificate.pem': cert,
    'certificate.key': key,
  });
  await addClient(draftOf(server), client, { name: 'client', listen: options.listen, host: options.host });
  publish(server);
}

function serverText({ target, host, port, carriers, shaping = 'none' }: InitOptions): string {
  const everywhere = isIPv6(host) ? '::' : '0.0.0.0';
  const routes = carriers.map((carrier, place) => {
    const path = carrier === 'dns' ? '/t.example.org' : '/feed';
    const address = formatAddress({ carrier, host: isLoopback(host) ? host : everywhere, port: port + place, path });
    return { name: carrier, address, shaping };
  });
  return `version: ${configurationVersion}
end: server
# Every connection through the tunnel ends here.
target: ${scalar(endpointText(target))}
keyFile: server.key
ticketKeyFile: ticket.key
certificateFile: certificate.pem
certificateKeyFile: certificate.key
profile: "1.2"
routes:
${routes.map((route) => `  - ${flowMap(route)}`).join('\n')}
${timeoutSettings}# Only these keys get a session. "orrery tunnel add-client" adds one.
clients: []
`;
}

const timeoutSettings = `# On a slow or far line, a link needs this long to open, and probes wait this long behind data.
giveUpAfter: 30s
`;

const frequentProbes = `# Frequent probes find a silent route soon. Longer times save traffic and battery.
probeEvery: 15ms
probeSpareEvery: 100ms
silenceFloor: 35ms
# A route that is slow gets fewer probes, and does not delay the next one.
probeSlowEvery: 5s
dialNextAfter: 3s
`;

export interface ClientOptions {
  readonly name: string;
  readonly listen: Endpoint;
  /** By default the first name in the server's certificate. */
  readonly host?: string | undefined;
}

/** Makes the folder of a new client, and lists its key in the server's file, whose comments stay. */
export async function addClient(
  serverPath: string,
  folder: string,
  { name, listen, host }: ClientOptions,
): Promise<void> {
  const server = await loadEnd(serverPath, 'server');
  const { file, clients } = server;
  const namesake = clients.find((client) => client.name === name);
  if (namesake !== undefined && isDraftOf(namesake.key, folder)) return publish(folder);
  if (namesake !== undefined) throw fileRefused(file, `has a client "${name}" already: choose another name`);
  if (clients.length === clientsMax) {
    throw fileRefused(file, `has ${clientsMax} clients, which is the limit: remove one`);
  }
  refuseExisting(folder, 'choose another name, or another folder with --out');
  const { pem, first } = await readChain(server.folder, server.certificateFile);
  const reachedAt = host ?? /^(?:DNS|IP Address):([\w.:-]+)(?:,|$)/u.exec(first.subjectAltName ?? '')?.[1];
  if (reachedAt === undefined) {
    throw fileRefused(file, 'its certificate names no single host: give the host of the server with --host');
  }
  const routes = server.routes.map((route) => ({
    ...route,
    address: new URL(formatAddress({ ...parseAddress(route.address), host: reachedAt })).href,
  }));
  const secret = randomBytes(32);
  const text = `version: ${configurationVersion}
end: client
# Connections to this port arrive at the server's target.
listen: ${scalar(endpointText(listen))}
keyFile: client.key
server:
  key: "${publicKeyOf(readKey(server.folder, server.keyFile))}"
  # This key makes the tickets that open the routes. Keep it from anyone who might probe the server.
  ticketKey: "${publicKeyOf(readKey(server.folder, server.ticketKeyFile))}"
${first.verify(first.publicKey) ? '  certificateFile: certificate.pem\n' : ''}profile: "${server.profile}"
policy: adaptive
routes:
${routes.map((route) => `  - ${flowMap(route)}`).join('\n')}
${timeoutSettings}${mimics(server) ? '' : frequentProbes}`;
  writeDraft(folder, { [configurationFile]: text, 'client.key': `${toHex(secret)}\n`, 'certificate.pem': pem });
  try {
    orRefuse('write', file, () => listClient(file, name, publicKeyOf(secret)));
  } catch (error) {
    rmSync(draftOf(folder), { recursive: true });
    throw error;
  }
  publish(folder);
}

function isDraftOf(key: string, folder: string): boolean {
  const draft = draftOf(folder);
  return existsSync(join(draft, 'client.key')) && publicKeyOf(readKey(draft, 'client.key')) === key;
}

function listClient(file: string, name: string, key: string): void {
  const document = parseDocument(readTextFile(file));
  const clients = document.errors.length === 0 ? document.get('clients') : undefined;
  if (!isSeq(clients)) {
    throw fileRefused(file, 'cannot be changed safely: save it as plain YAML in UTF-8, with a list under "clients"');
  }
  clients.flow = false;
  clients.add(document.createNode({ name, key }, { flow: true }));
  replaceFile(file, document.toString({ lineWidth: 0 }), { mode: 0o600, flush: true });
}
