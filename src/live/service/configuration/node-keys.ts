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
  id: { form: 'text', about: 'which node of the scenario to run, such as worker-03, with all others on its machine' },
  role: { form: 'text', about: 'the role of the node; use with index instead of id' },
  index: { form: 'number', about: 'the index within the role; "hostname" takes it from the end of the host name' },
  scenario: { form: 'path', about: 'the scenario file, the same for all nodes; a site that has joined needs none' },
  set: {
    form: 'lines',
    about: 'path=value: replaces one value of the scenario; adds to those of the file',
    default: 'none',
  },
  seed: { form: 'number', about: 'the seed, unless the scenario sets one', default: '1' },
  roster: { form: 'path', about: 'the file with the public keys of all nodes' },
  data: { form: 'path', about: 'the folder for the key, records and journal of the node', default: 'nodes/ID' },
  trainer: {
    form: 'lines',
    about: 'a command of this machine that a training may name, or a module for a submitted one',
    default: 'none',
  },
  masks: { form: 'text', about: '"required" declines a training without secure aggregation', default: 'optional' },
  site: { form: 'path', about: "with dataset: sites, the file or folder of this worker's own data", default: 'none' },
  shares: {
    form: 'path',
    about: "the folder with ID.share, this node's rows from orrery deploy, where your own roles learn",
    default: 'none',
  },
  policy: {
    form: 'path',
    about: 'the file that says what may leave this site',
    default: 'policy.yaml in the site or beside it, if there is one',
  },
  rolesWithoutSite: {
    form: 'lines',
    about: 'where your own roles train at sites, a role that has no data, and so loads the code without approval',
    default: 'none',
  },
  listen: { form: 'addresses', about: 'addresses to listen on', default: '/ip4/0.0.0.0/tcp/4001' },
  announce: { form: 'addresses', about: 'addresses to advertise to peers', default: 'the listen addresses' },
  bootstrap: { form: 'addresses', about: 'addresses of the bootstrap nodes', default: 'none' },
  relay: {
    form: 'text',
    about: '"serve" to relay for other nodes, "use" to be reached through a relay, or "off"',
    default: 'off',
  },
  dialStrangers: {
    form: 'text',
    about:
      'which private addresses of strangers to dial: "near" for those of a range where they were met, or "anywhere"',
    default: 'near',
  },
  proxy: {
    form: 'text',
    about: 'the SOCKS5 proxy for all connections to peers, such as socks5://127.0.0.1:9050',
    default: 'none',
  },
  proxyFile: { form: 'path', about: 'the file with the address of a proxy that needs a password', default: 'none' },
  networkKey: {
    form: 'path',
    about: 'the file with the key that all nodes of a private network share',
    default: 'none',
  },
  journal: {
    form: 'text',
    about: '"write" passes each step to the operating system; "fsync" also waits for the disk; "off" keeps none',
    default: 'write',
  },
  journalMax: { form: 'text', about: 'the disk space for all journals of the node, at least 64 KiB', default: '4 GiB' },
  accelerator: {
    form: 'text',
    about: '"webgpu" trains on a graphics device, with results that are not bit-exact',
    default: 'off',
  },
  epsilonMax: {
    form: 'number',
    about: 'the ε that all trainings together may spend at a site, at δ = 0.00001, or "off"',
    default: 'that of its first training with privacy',
  },
  metered: {
    form: 'text',
    about: 'whether the link is metered: "on", "off", or an allowance such as 2 GiB',
    default: "the scenario's",
  },
  start: {
    form: 'text',
    about: '"now", "stay" (keep running after finishing) or "demand" (a client awaits a request)',
    default: 'now',
  },
  control: {
    form: 'text',
    about: 'the HTTP address for status, health and metrics, or "off"',
    default: '127.0.0.1:7070',
  },
  tokenFile: {
    form: 'path',
    about: 'the file with the API token, required for changes and remote reads',
    default: 'none',
  },
  httpLimits: {
    form: 'text',
    about: 'the limits of the HTTP server: standard, published or off, then changes',
    default: 'standard',
  },
  log: { form: 'text', about: 'the log format: json or text', default: 'text' },
  logLevel: { form: 'text', about: 'debug, info, warn or error', default: 'info' },
} as const satisfies Readonly<Record<string, NodeKey>>;

export type NodeKeyName = keyof typeof nodeKeys;

export const nodeKeyNames = Object.keys(nodeKeys) as readonly NodeKeyName[];

/** `logLevel` → `log-level`, as flags are written. */
export const flagOf = (name: NodeKeyName): string => name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);

/** `logLevel` → `ORRERY_NODE_LOG_LEVEL`. */
export const variableOf = (name: NodeKeyName): string =>
  `${variablePrefix}${flagOf(name).replaceAll('-', '_').toUpperCase()}`;

export const variablePrefix = 'ORRERY_NODE_';

/** The variable that names the configuration file, as `--config` does. */
export const configVariable = `${variablePrefix}CONFIG`;
