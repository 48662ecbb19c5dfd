/** Reads the proxy of a node, and refuses settings that would go around it. */
import type { KeyPath, Problem } from '../../../scenario/problems.ts';
import { isOnionAddress } from '../../node/address-form.ts';
import { isLoopback } from '../../node/control/loopback.ts';
import { InvalidProxy, parseProxy, type Proxy } from '../../node/proxy/proxy.ts';
import type { NodeSettings } from './node-words.ts';
import { readSecret } from './secret-file.ts';

export interface ProxySettings {
  readonly proxy?: Proxy;
  readonly proxyFile?: string;
  readonly listen?: readonly string[];
}

function parsed(text: string, report: (message: string) => void): Proxy | undefined {
  try {
    return parseProxy(text);
  } catch (error) {
    if (!(error instanceof InvalidProxy)) throw error;
    report(error.message);
    return undefined;
  }
}

/**
 * Reads a node's proxy settings, which are empty if it has no proxy. A node with a proxy may listen only on loopback,
 * for an onion service.
 */
export function proxySettingsOf(words: NodeSettings, report: (path: KeyPath, message: string) => void): ProxySettings {
  const { proxy: text, proxyFile, listen = ['/ip4/127.0.0.1/tcp/4001'], announce = [], bootstrap = [] } = words;
  if (text === undefined && proxyFile === undefined) {
    if (bootstrap.some(isOnionAddress)) {
      report(['bootstrap'], 'an onion address is reached only through Tor: set proxy to its SOCKS port');
    }
    return {};
  }
  for (const address of listen.filter((one) => !isLoopback(one.split('/')[2]!))) {
    report(['listen'], `${address} would accept connections around the proxy: listen on 127.0.0.1`);
  }
  for (const address of announce.filter((one) => !isOnionAddress(one))) {
    report(
      ['announce'],
      `${address} would reveal a node behind a proxy: announce /dns4/NAME.onion/tcp/PORT, or set relay to "use"`,
    );
  }
  if (text === undefined) return { listen, proxyFile: proxyFile! };
  if (proxyFile !== undefined) report(['proxyFile'], 'conflicts with proxy: give only one of them');
  const proxy = parsed(text, (message) => report(['proxy'], message));
  if (proxy?.credentials !== undefined) {
    report(
      ['proxy'],
      'holds credentials, which other users could read here: put the address into a file, and name it with proxyFile',
    );
  }
  return proxy === undefined ? {} : { listen, proxy };
}

/** Adds a problem and returns undefined if the file is unsafe or invalid. */
export function readProxyFile(file: string, problems: Problem[]): Proxy | undefined {
  const secret = readSecret(file);
  if (secret.kind === 'read') {
    return parsed(secret.text, (message) => void problems.push({ at: { file }, path: '', message }));
  }
  problems.push(secret.problem);
  return undefined;
}
