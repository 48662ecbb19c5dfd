/**
 * The table of all configuration keys of a live node, with meaning and default.
 *
 * A key is the same in the configuration file, on the command line (`--log-level`), and in the environment
 * (`ORRERY_NODE_LOG_LEVEL`). This file imports nothing, because `--help` loads it.
 */

export interface NodeKey {
  readonly about: string;
  /** The default value in words; undefined where there is none. */
  readonly default?: string;
  /**
   * How the text of a flag or variable is parsed: as text, as a number, as a path, or as several values.
   * Addresses in one variable are separated by spaces or commas, other lines by line breaks.
   */
  readonly form: 'text' | 'number' | 'path' | 'addresses' | 'lines';
}

export const nodeKeys = {
  id: { form: 'text', about: 'the node of the scenario that this process is, such as worker-03' },
  role: { form: 'text', about: 'instead of id: its role' },
  index: { form: 'number', about: 'beside role: its number, or hostname for the number at the end of the host name' },
  scenario: { form: 'path', about: 'the scenario file, the same for all nodes' },
  set: { form: 'lines', about: 'path=value: replaces one value of the scenario', default: 'none' },
  seed: { form: 'number', about: 'the seed, where the scenario names none', default: '1' },
  roster: { form: 'path', about: 'the file with the public keys of all nodes' },
  data: { form: 'path', about: 'the folder with its key, records and journal', default: 'nodes/ID' },
  listen: { form: 'addresses', about: 'where it listens for others', default: '/ip4/0.0.0.0/tcp/4001' },
  announce: { form: 'addresses', about: 'the addresses that it advertises to peers', default: 'where it listens' },
  bootstrap: { form: 'addresses', about: 'addresses of the bootstrap nodes', default: 'none' },
  relay: { form: 'text', about: 'serve relays for others, use is reached through one, off does neither', default: 'off' },
  networkKey: { form: 'path', about: 'the file with the key that all nodes of a private network share', default: 'none' },
  journal: { form: 'text', about: 'write hands each step to the system, fsync waits for the disk', default: 'write' },
  journalMax: { form: 'text', about: 'the disk space for all journals of the node, at least 64 KiB', default: '4 GiB' },
  start: { form: 'text', about: 'now, stay to remain when it has finished, or demand for a client that waits to be asked', default: 'now' },
  control: { form: 'text', about: 'where status, health and metrics are served over HTTP, or off', default: '127.0.0.1:7070' },
  tokenFile: { form: 'path', about: 'the file with the token for changes and for remote reads', default: 'none' },
  log: { form: 'text', about: 'json or text', default: 'text' },
  logLevel: { form: 'text', about: 'debug, info, warn or error', default: 'info' },
} as const satisfies Readonly<Record<string, NodeKey>>;

export type NodeKeyName = keyof typeof nodeKeys;

export const nodeKeyNames = Object.keys(nodeKeys) as readonly NodeKeyName[];

/** `logLevel` → `log-level`, as flags are written. */
export const flagOf = (name: NodeKeyName): string => name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);

/** `logLevel` → `ORRERY_NODE_LOG_LEVEL`. */
export const variableOf = (name: NodeKeyName): string => `${variablePrefix}${flagOf(name).replaceAll('-', '_').toUpperCase()}`;

export const variablePrefix = 'ORRERY_NODE_';

/** The variable that names the configuration file, as `--config` does. */
export const configVariable = `${variablePrefix}CONFIG`;
