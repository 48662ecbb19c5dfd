/**
 * Reads the configuration of one live node from a file, the environment and flags.
 *
 * Every error becomes a problem that names the line, flag or variable. The files that the configuration names
 * are not opened here.
 */
import { join } from 'node:path';
import { makeNodeId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { readHttpSettings, type HttpSettings } from '../../../platform/http/limits.ts';
import { inOrderOfPlace, type KeyPath, type Problem } from '../../../scenario/problems.ts';
import { readText } from '../../../scenario/read-text.ts';
import { decodeSource } from '../../../scenario/text/decode-source.ts';
import { parseSource, placeOf, type SourceNode } from '../../../scenario/text/source.ts';
import { isLoopback } from '../../node/control/loopback.ts';
import type { Proxy } from '../../node/proxy/proxy.ts';
import { configVariable, flagOf, variableOf, type NodeKeyName } from './node-keys.ts';
import {
  environmentLayer,
  fileLayer,
  flagLayer,
  joinLayers,
  unknownVariables,
  type Environment,
  type NodeFlags,
} from './node-layers.ts';
import { controlAddressOf, nodeSchema, type ControlAddress, type NodeSettings } from './node-words.ts';
import { proxySettingsOf } from './proxy-settings.ts';

/** Paths are relative to the working folder. */
export interface NodeConfiguration {
  readonly id: NodeId;
  /** The scenario file, and the values of `--set` for it, in their order. It is empty at a site that has joined. */
  readonly scenario: string;
  readonly set: readonly string[];
  /** Used where the scenario names none. */
  readonly seed: number | undefined;
  readonly roster: string;
  /** The node's own folder. */
  readonly data: string;
  /** Multiaddrs. Where `announce` is empty, the node announces the addresses at which it listens. */
  readonly listen: readonly string[];
  readonly announce: readonly string[];
  readonly bootstrap: readonly string[];
  readonly relay: 'serve' | 'use' | 'off';
  readonly dialStrangers?: 'anywhere';
  /** A SOCKS5 proxy without credentials, or the file with the address of one. */
  readonly proxy?: Proxy;
  readonly proxyFile?: string;
  /** The file or folder of the node's own data. */
  readonly site?: string;
  /** The folder with the node's share of the data. */
  readonly shares?: string;
  /** The file of the site's policy. Without it, one is looked for at the site. */
  readonly policy?: string;
  /** The user's own roles that have no data in a training at sites, and so need no approval of its code. */
  readonly rolesWithoutSite?: readonly string[];
  /** The commands and modules that a submitted training may name. */
  readonly trainer?: readonly string[];
  readonly masks?: 'required';
  /** The file with the pre-shared key of a private network. */
  readonly networkKey: string | undefined;
  readonly journal: 'write' | 'fsync' | 'off';
  /** Maximum size of all journals of the node, in bytes. */
  readonly journalMax: number;
  /** Without it the node trains on the WebAssembly kernels. */
  readonly accelerator?: 'webgpu';
  /** The privacy limit of a site's owner, for all trainings together. */
  readonly epsilonMax?: number | 'off';
  /** Without it the scenario's `devices` say whether the link is metered. */
  readonly link?: { readonly isMetered: boolean; readonly allowanceBytes: number | null };
  /**
   * With `now` the process ends when the actor has finished; with `stay` it goes on; with `demand` a client
   * waits for a request to begin.
   */
  readonly start: 'now' | 'stay' | 'demand';
  /** The address that serves status, health and metrics over HTTP. */
  readonly control: ControlAddress | undefined;
  /**
   * The file with the token. Requests that change state need it, and so do reads unless the server listens on loopback
   * only.
   */
  readonly tokenFile: string | undefined;
  /** Without them the control server has the standard limits. */
  readonly httpLimits?: HttpSettings;
  readonly log: 'json' | 'text';
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
}

export interface NodeConfigurationRequest {
  /** The configuration file; the variable ORRERY_NODE_CONFIG where it is left out. */
  readonly file?: string | undefined;
  readonly flags: NodeFlags;
  readonly environment: Environment;
  /** The host name of this machine or pod. */
  readonly hostname: string;
}

export type NodeConfigurationRead =
  | { readonly kind: 'read'; readonly configuration: NodeConfiguration }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

export const journalBytesDefault = 4 * 1_073_741_824;

type Report = (path: KeyPath, message: string) => void;

/** Reads the configuration of a node. */
export async function readNodeConfiguration(request: NodeConfigurationRequest): Promise<NodeConfigurationRead> {
  const { flags, environment, hostname } = request;
  const variable = environment[configVariable];
  const file = request.file ?? (variable === '' ? undefined : variable);
  const opened = file === undefined ? undefined : await openFile(file);
  if (opened?.kind === 'refused') return opened;
  const layers = [environmentLayer(environment), flagLayer(flags)];
  if (opened !== undefined) layers.unshift(fileLayer(opened.root, file!));
  const joined = joinLayers(layers, { file: file ?? 'the configuration of the node' });
  const problems = unknownVariables(environment);
  const decoded = decodeSource(nodeSchema, joined);
  if (decoded.kind === 'refused') {
    return { kind: 'refused', problems: inOrderOfPlace([...problems, ...decoded.problems]) };
  }
  const { root } = decoded;
  const report: Report = (path, message) => void problems.push({ message, ...placeOf(root, path) });
  const configuration = configurationOf(decoded.value as NodeSettings, hostname, report);
  if (configuration === undefined || problems.length > 0) {
    return { kind: 'refused', problems: inOrderOfPlace(problems) };
  }
  return { kind: 'read', configuration };
}

type OpenedFile =
  | { readonly kind: 'opened'; readonly root: Extract<SourceNode, { kind: 'map' }> }
  | Extract<NodeConfigurationRead, { kind: 'refused' }>;

async function openFile(file: string): Promise<OpenedFile> {
  const text = await readText(file, 'configuration file');
  if (text.kind === 'refused') return text;
  const parsed = parseSource(text.text, file);
  if (parsed.kind === 'broken') return { kind: 'refused', problems: [parsed.problem] };
  if (parsed.root.kind === 'map') return { kind: 'opened', root: parsed.root };
  const message = 'expected keys and values, such as id: worker-03';
  return { kind: 'refused', problems: [{ at: parsed.root.at, path: '', message }] };
}

/** Parses the settings; reports a problem and returns undefined if a required one is missing. */
function configurationOf(words: NodeSettings, hostname: string, report: Report): NodeConfiguration | undefined {
  const id = idOf(words, hostname, report);
  const { scenario = '', roster, metered } = words;
  // Only the roster shows whether the node needs a scenario.
  if (scenario === '' && roster === undefined) report([], noScenario.message);
  if (roster === undefined) report([], `no roster is named: ${waysToSay('roster')}`);
  const control = controlAddressOf(words.control ?? '127.0.0.1:7070');
  if (control !== undefined && !isLoopback(control.host) && words.tokenFile === undefined) {
    report(
      ['control'],
      `${words.control} is open to other machines: they must send a token; ${waysToSay('tokenFile')}`,
    );
  }
  const httpLimits = words.httpLimits === undefined ? undefined : readHttpSettings(words.httpLimits);
  if (typeof httpLimits === 'string') report(['httpLimits'], httpLimits);
  if (id === undefined || roster === undefined) return undefined;
  return {
    id,
    scenario,
    roster,
    control,
    set: words.set ?? [],
    seed: words.seed,
    data: words.data ?? join('nodes', id),
    ...(words.trainer !== undefined && { trainer: [words.trainer].flat() }),
    ...(words.masks === 'required' && { masks: words.masks }),
    ...(words.site !== undefined && { site: words.site }),
    ...(words.shares !== undefined && { shares: words.shares }),
    ...(words.policy !== undefined && { policy: words.policy }),
    ...(words.rolesWithoutSite !== undefined && { rolesWithoutSite: words.rolesWithoutSite }),
    listen: words.listen ?? ['/ip4/0.0.0.0/tcp/4001'],
    announce: words.announce ?? [],
    bootstrap: words.bootstrap ?? [],
    relay: words.relay ?? 'off',
    ...(words.dialStrangers === 'anywhere' && { dialStrangers: words.dialStrangers }),
    ...proxySettingsOf(words, report),
    networkKey: words.networkKey,
    journal: words.journal ?? 'write',
    journalMax: words.journalMax ?? journalBytesDefault,
    ...(words.accelerator === 'webgpu' && { accelerator: words.accelerator }),
    ...(words.epsilonMax !== undefined && { epsilonMax: words.epsilonMax }),
    ...(metered !== undefined && {
      link: { isMetered: metered !== 'off', allowanceBytes: typeof metered === 'number' ? metered : null },
    }),
    start: words.start ?? 'now',
    tokenFile: words.tokenFile,
    ...(typeof httpLimits === 'object' && { httpLimits }),
    log: words.log ?? 'text',
    logLevel: words.logLevel ?? 'info',
  };
}

const waysToSay = (name: NodeKeyName): string =>
  `set it with ${name} in the file, --${flagOf(name)} or ${variableOf(name)}`;

export const noScenario: Problem = {
  at: { file: 'the configuration of the node' },
  path: '',
  message: `no scenario is named: ${waysToSay('scenario')}`,
};

/** The id of this node. */
function idOf({ id, role, index }: NodeSettings, hostname: string, report: Report): NodeId | undefined {
  if (id !== undefined && (role !== undefined || index !== undefined)) {
    report(['id'], 'conflicts with role and index: give either id, or role and index');
    return undefined;
  }
  if (id !== undefined) return id;
  if (role === undefined || index === undefined) {
    if (role === undefined && index === undefined) {
      report([], `no node is named: ${waysToSay('id')}, or by role and index`);
    } else if (role === undefined) report(['index'], 'does not identify a node by itself: set role too');
    else report(['role'], 'does not identify a node by itself: set index too');
    return undefined;
  }
  const number = index === 'hostname' ? ordinalOf(hostname) : index;
  if (number === undefined) {
    report(
      ['index'],
      `the host name "${hostname}" does not end in a dash and a number, as that of a pod does: write the number`,
    );
    return undefined;
  }
  if (parseNodeId(`${role}-00`) !== undefined) return makeNodeId(role, number);
  report(['role'], `"${role}" is not a valid role name`);
  return undefined;
}

/**
 * The number at the end of the name of a StatefulSet's pod, whose full name is such as
 * `calm-worker-3.calm-worker.default.svc`.
 */
function ordinalOf(hostname: string): number | undefined {
  const [, digits] = /^[^.]*-(\d{1,6})(?:\.|$)/u.exec(hostname) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
