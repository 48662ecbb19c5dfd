/** Takes a live node from its settings to its end, for `orrery node` and for programs. */
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { dataFoldersOf } from '../../scenario/data/data-folders.ts';
import { problemText, type Problem } from '../../scenario/problems.ts';
import { systemsOnDemand as systems } from '../../scenario/systems-on-demand.ts';
import {
  noScenario,
  readNodeConfiguration,
  type NodeConfiguration,
  type NodeConfigurationRequest,
} from './configuration/node-configuration.ts';
import type { Environment, NodeFlags } from './configuration/node-layers.ts';
import { readToken } from './configuration/secret-file.ts';
import { readTraceSettings } from './configuration/trace-settings.ts';
import { ensureOwnerToken } from './control/owner-token.ts';
import { liveServices } from './live-services.ts';
import { hasRunIn, sharedMachineOf } from './machine/member-places.ts';
import { openMembership } from './membership/membership.ts';
import { refusalAt } from './membership/roster-store.ts';
import { logNotes, NodeLog } from './monitoring/node-log.ts';
import type { NodeEnd } from './node-end.ts';
import { NodeRefused, refusalOf } from './node-refused.ts';
import { saveLastDefaults } from './start/last-defaults.ts';
import { loadNodeOf, loadOwnScenario, type LoadNodeOptions } from './start/load-node.ts';
import { namedMemberOf, superviseMachine, type MachineOptions } from './supervisor/machine.ts';
import type { LoadMember, MachineLoaded } from './supervisor/member.ts';

export type { NodeEnd };

/** The settings of `runNode`. Flags override the environment, which overrides the file. */
export interface RunNodeOptions {
  /** The path of the node's configuration file. */
  readonly config?: string | undefined;
  /** The flags of `orrery node`, by their keys in that file, such as `id` and `tokenFile`. */
  readonly flags?: NodeFlags;
  /** Environment variables; by default those of the process. */
  readonly environment?: Environment;
  /** Receives each line of the node's log; by default it goes to standard error. */
  readonly write?: (line: string) => void;
  /** Shuts the node down gracefully. */
  readonly signal?: AbortSignal;
}

/**
 * Runs one node of a live network in this process until it ends, as `orrery node` does. Its operations are called
 * through `orrery/client`. Rejects with `NodeRefused` if a setting, a file or a port keeps the node from running.
 *
 * @example
 * ```ts
 * // Needs a node's configuration, with the scenario, roster and key that it names.
 * import { runNode } from 'orrery/live';
 *
 * const { how } = await runNode({ config: 'node.yaml', signal: AbortSignal.timeout(60_000) });
 * console.log(`The node has ${how}.`);
 * ```
 */
export async function runNode(options: RunNodeOptions): Promise<NodeEnd> {
  const prepared = await prepareNode(options);
  if (prepared.kind === 'refused') {
    throw new NodeRefused(prepared.problems.map((problem) => problemText(problem)).join('\n'));
  }
  return superviseMachine(prepared.node, options.signal ?? new AbortController().signal);
}

/** @internal Its declaration would need the types of libp2p, which users do not have. */
export type PreparedNode =
  | { readonly kind: 'prepared'; readonly node: MachineOptions }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

const writeToStandardError = (line: string): void => void process.stderr.write(`${line}\n`);

/**
 * Reads all that `superviseMachine` needs, and opens the log. Throws `NodeRefused` for wrong variables of OpenTelemetry.
 *
 * @internal
 */
export async function prepareNode(
  options: Omit<RunNodeOptions, 'signal'>,
  givenRoles: readonly RoleDefinition[] = [],
): Promise<PreparedNode> {
  const { config, flags = {}, environment = process.env, write = writeToStandardError } = options;
  const request = { file: config, flags, environment, hostname: hostname() };
  const read = await readNodeConfiguration(request);
  if (read.kind === 'refused') return read;
  const { configuration } = read;
  const dataFolders = dataFoldersOf(environment);
  const loading = await loadConfiguredMachine(configuration, request, {
    systems,
    dataFolders,
    variables: environment,
    givenRoles,
  }).catch((error: unknown) => Promise.reject(refusalOf(error) ?? error));
  if (loading.kind === 'refused') return loading;
  const { id, log: form, logLevel: level } = configuration;
  const tokenFile = configuration.tokenFile ?? ensureOwnerToken(loading.machine, configuration);
  const token = tokenFile === undefined ? undefined : readToken(tokenFile);
  if (token?.kind === 'refused') return { kind: 'refused', problems: [token.problem] };
  const traces = readTraceSettings(environment);
  if (traces.kind === 'refused') throw new NodeRefused(traces.words);

  const { machine } = loading;
  const { members } = machine;
  const { run, code } = namedMemberOf({ machine, configuration }).loaded;
  const log = new NodeLog({ form, level, run, code, node: id, write });
  logNotes(log, [...new Set(members.flatMap(({ loaded }) => loaded.notes))]);
  for (const warning of traces.warnings) log.say('warn', warning);
  return { kind: 'prepared', node: { configuration, machine, log, token: token?.text, traces: traces.settings } };
}

/** Loads the configured node, and all others of its machine. */
async function loadConfiguredMachine(
  configuration: NodeConfiguration,
  request: NodeConfigurationRequest,
  options: LoadNodeOptions,
): Promise<MachineLoaded> {
  const { id, data } = configuration;
  const scenario = configuration.scenario === '' ? undefined : await loadOwnScenario(configuration, options);
  if (scenario?.kind === 'refused') return scenario;

  const loadMember = memberLoaderOf(request, options);
  const opened = await openMembership(configuration, scenario);
  if (opened.kind === 'refused') return opened;
  const { membership } = opened;
  if (membership?.invitedMate !== undefined) {
    const { loadRoutedSite } = await import('./machine/load-routed-site.ts');
    const site = { configuration, scenario, membership, mate: membership.invitedMate };
    return loadRoutedSite(site, loadMember);
  }

  const machine = membership?.ways?.machineOf(id) ?? sharedMachineOf(scenario?.scenario.machines, id) ?? [id];
  if (machine.length > 1) {
    const { loadMachine } = await import('./machine/load-machine.ts');
    return loadMachine(scenario!, configuration, machine, loadMember);
  }
  if (hasRunIn(join(data, id))) {
    return refusalAt(
      data,
      `is the folder of a machine, but the scenario gives ${id} none: set data to ${join(data, id)}`,
    );
  }

  const lone = await loadMember(configuration, scenario);
  return lone.kind === 'refused' ? lone : { kind: 'loaded', machine: { members: [lone.member] } };
}

/** Under a signed roster, a system may decide which scenarios a node runs. Any other node runs its own scenario. */
function memberLoaderOf(request: NodeConfigurationRequest, options: LoadNodeOptions): LoadMember {
  const load: LoadMember = async (configuration, scenario, layout = scenario) => {
    const opened = await openMembership(configuration, layout);
    if (opened.kind === 'refused') return opened;

    const { membership } = opened;
    if (scenario === undefined && membership?.isRegistrar !== false) return { kind: 'refused', problems: [noScenario] };
    for (const { loadStewarded } of liveServices) {
      const loading =
        membership && (await loadStewarded?.(configuration, request, { ...options, membership, deployed: scenario }));
      if (loading !== undefined) return loading;
    }
    if (scenario === undefined) return { kind: 'refused', problems: [noScenario] };

    const loading = await loadNodeOf(scenario, configuration, { ...options, membership });
    return loading.kind === 'refused' ? loading : { kind: 'loaded', member: { configuration, loaded: loading.node } };
  };
  return async (configuration, scenario, layout) => {
    const loading = await load(configuration, scenario, layout);
    if (loading.kind === 'loaded' && scenario !== undefined) {
      saveLastDefaults(configuration.data, scenario.recordDefaults());
    }
    return loading;
  };
}
