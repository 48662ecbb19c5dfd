/** Starts a live peer from its folder, with its HTTP API and its page. */
import { randomBytes } from 'node:crypto';
import { InvalidProxy, parseProxy, type Proxy } from '../../live/node/proxy/proxy.ts';
import { openNodeFolder } from '../../live/node/storage/open-node-folder.ts';
import { NodeFolderRefused } from '../../live/node/storage/refused.ts';
import type { HttpSettings } from '../../platform/http/limits.ts';
import { listenWords } from '../../platform/system-words.ts';
import { serveApi, type ApiOptions } from './api-server.ts';
import { Changes } from './changes.ts';
import { pageAddress, type PeerClient } from './client.ts';
import type { SeedLinks, SeedLinksOptions } from './discovery/seed-links.ts';
import { chooseDiscovery, refuseHiddenSeed, type DiscoveryFlags } from './discovery/settings.ts';
import {
  createSettingsWriter,
  readSettings,
  removeControl,
  settingsFile,
  writeControl,
  type Listen,
} from './folder.ts';
import { LonePeer, type LonePeerOptions } from './lone-peer.ts';
import { operations } from './operations.ts';
import { Operator } from './operator.ts';
import { OperationRefused } from './refused.ts';

/** `listen`, `proxy`, `discover` and `seed` are stored, and hold for later starts. */
export interface PeerOptions extends Pick<ApiOptions, 'pageFiles'>, Pick<LonePeerOptions, 'allowed'>, DiscoveryFlags {
  readonly folder: string;
  readonly listen?: Listen;
  readonly proxy?: string | null;
  /** The address in the invitation. */
  readonly announce?: string;
  readonly controlPort?: number;
  readonly httpLimits?: HttpSettings;
  readonly journalBytesMax: number;
  readonly log: (line: string) => void;
}

export interface ServedPeer extends PeerClient {
  /** Rejects if the peer cannot go on. */
  readonly failure: Promise<never>;
  readonly close: () => Promise<void>;
}

const refuseListening =
  ({ host, port }: Listen, flag: string) =>
  (error: NodeJS.ErrnoException): never => {
    // libp2p keeps only the message of the system's error.
    const words = listenWords[error.code ?? /listen (E[A-Z]+)/u.exec(error.message)?.[1] ?? ''];
    if (words === undefined) throw error;
    throw new OperationRefused(
      'invalid',
      `cannot listen on port ${port} of ${host}: ${words}; choose another with ${flag}`,
    );
  };

const refusalOf = (error: unknown): unknown =>
  error instanceof NodeFolderRefused ? new OperationRefused('invalid', error.message) : error;

function proxyOf(url: string | null, source: string): Proxy | undefined {
  try {
    return url === null ? undefined : parseProxy(url);
  } catch (error) {
    throw error instanceof InvalidProxy ? new OperationRefused('invalid', `${source}: ${error.message}`) : error;
  }
}

/** Throws `OperationRefused` and `FolderRefused` for causes that the owner can fix, and then leaves nothing open. */
export async function servePeer(options: PeerOptions): Promise<ServedPeer> {
  const closers: (() => unknown)[] = [];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).toReversed()) await closer();
  };
  try {
    return { ...(await open(options, (closer) => void closers.push(closer))), close };
  } catch (error) {
    await close();
    throw refusalOf(error);
  }
}

/** Imports and creates the links to seeds on demand, so that only a peer with discovery loads libp2p. */
async function loadSeedLinks(options: SeedLinksOptions): Promise<SeedLinks> {
  const loaded = await import('./discovery/seed-links.ts');
  return new loaded.SeedLinks(options);
}

async function open(
  options: PeerOptions,
  atClose: (closer: () => unknown) => void,
): Promise<Omit<ServedPeer, 'close'>> {
  const { folder: path, controlPort = 0, journalBytesMax, announce, pageFiles, log } = options;
  const folder = openNodeFolder(path);
  atClose(() => folder.close());
  removeControl(path);
  const stored = readSettings(path);
  const { proxy: url = stored?.proxy ?? null } = options;
  const proxy = proxyOf(url, options.proxy === undefined ? settingsFile(path) : '--proxy');
  const wanted = options.listen ?? stored?.listen ?? { host: '0.0.0.0', port: 0 };
  const changes = new Changes();
  const { promise: failure, reject } = Promise.withResolvers<never>();
  failure.catch(() => {}); // The caller may begin to wait only later.
  const onFailure = (error: unknown): void => reject(refusalOf(error));

  const discovery = chooseDiscovery(stored?.discovery, options);
  refuseHiddenSeed(discovery, url);
  const save = createSettingsWriter(path, { proxy: url, listen: wanted, discovery });
  const seeds =
    discovery &&
    (await loadSeedLinks({ settings: discovery, secret: folder.secret, announce, save, log, failed: onFailure }));
  atClose(() => seeds?.close());

  const peer = new LonePeer({
    folder,
    allowed: options.allowed,
    listen: wanted,
    announce,
    proxy,
    seeds,
    journalBytesMax,
    log,
    failed: onFailure,
    wrote: (entry) => changes.wrote(entry),
  });
  atClose(() => peer.close());
  const listen = await peer.start().catch(refuseListening(wanted, '--listen'));
  await seeds?.connect(proxy).catch(refuseListening(discovery?.listen ?? wanted, '--seed'));
  save({ listen });

  const { call } = new Operator({
    peer,
    changes,
    seeds,
    setProxy: async (next) => {
      const parsed = proxyOf(next, 'url');
      refuseHiddenSeed(discovery, next);
      save({ proxy: next });
      await Promise.all([peer.setProxy(parsed), seeds?.connect(parsed)]);
    },
  });
  await Promise.race([failure, call('node.status')]);
  const token = randomBytes(32).toString('hex');
  const { port, close } = await serveApi({
    port: controlPort,
    token,
    operations,
    call,
    pageFiles,
    gating: { settings: options.httpLimits, log },
    failed: (error) => log(`internal error: ${(error as Error).stack}`),
  }).catch(refuseListening({ host: '127.0.0.1', port: controlPort }, '--control-port'));
  atClose(close);
  writeControl(path, { port, token });
  atClose(() => removeControl(path));
  return { call, failure, page: pageAddress({ port, token }) };
}
