/** Runs the nodes of a machine in this process, with one lock, one log and one control server. */
import { mkdirSync } from 'node:fs';
import { assert } from '../../../kernel/assert.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { installNodeTripwires } from '../../../platform/tripwires.ts';
import { keepsMachine } from '../../../scenario/machines/carry.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import type { NodeWatcher } from '../../node/host/watcher.ts';
import { lockFolder } from '../../node/storage/open-node-folder.ts';
import { NodeFolderRefused } from '../../node/storage/refused.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { TraceSettings } from '../configuration/trace-settings.ts';
import { workOf } from '../control/work.ts';
import type { NodeLog } from '../monitoring/node-log.ts';
import { MemberLinks } from '../network/member-links.ts';
import type { NodeEnd } from '../node-end.ts';
import { refusalOf } from '../node-refused.ts';
import { MachineControl } from './control.ts';
import type { LoadedMachine, LoadedMember, MemberHandle } from './member.ts';
import { Play } from './play.ts';

/** What a user's program hears of a node that runs inside it. */
export interface Embedding {
  /** The control server listens. */
  readonly served: (address: string) => void;
  readonly prepared: (play: Play) => void;
  /** The node is idle until it is asked to start. */
  readonly rested: () => void;
  readonly thrown: (error: unknown) => void;
}

/** A machine, and the settings of its process. */
export interface MachineOptions {
  readonly machine: LoadedMachine;
  /** As the user gave it. `watcher` and `embedding` hear of the member that it names. */
  readonly configuration: NodeConfiguration;
  readonly log: NodeLog;
  /** The token of the control server. */
  readonly token: string | undefined;
  readonly traces?: TraceSettings | undefined;
  readonly watcher?: NodeWatcher;
  readonly embedding?: Embedding;
}

/** The member that the configuration names. */
export function namedMemberOf(options: Pick<MachineOptions, 'machine' | 'configuration'>): LoadedMember {
  return options.machine.members.find(({ configuration }) => configuration.id === options.configuration.id)!;
}

/** Runs a machine until it has ended. `signal` shuts it down gracefully. Throws `NodeRefused`. */
export async function superviseMachine(options: MachineOptions, signal: AbortSignal): Promise<NodeEnd> {
  if (options.embedding === undefined) installNodeTripwires();
  const control = new MachineControl(options);
  let unlock: (() => void) | undefined;
  try {
    unlock = lockMachine(options);
    return await runMembers(options, control, signal);
  } catch (error) {
    throw refusalOf(error) ?? error;
  } finally {
    await control.close().finally(unlock);
  }
}

function lockMachine({ machine: { folder, members }, log }: MachineOptions): (() => void) | undefined {
  if (folder === undefined) return undefined;
  orRefuseAs(NodeFolderRefused, 'make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  const unlock = lockFolder(folder);

  const ids = members.map(({ configuration }) => configuration.id);
  log.say('info', `runs the machine of ${ids.join(', ')} in ${folder}`);
  return unlock;
}

async function runMembers(options: MachineOptions, control: MachineControl, outer: AbortSignal): Promise<NodeEnd> {
  const { members } = options.machine;
  const over = new AbortController();
  const signal = AbortSignal.any([outer, over.signal]);
  const links = new MemberLinks();
  const awaited = new Set(
    members.filter(({ loaded: { specification, network } }) =>
      keepsMachine(specification.id, network.scenario, network.registry),
    ),
  );
  let end: NodeEnd = { how: 'stopped', words: '' };
  let haveAllFinished = true;

  const runMember = async (member: LoadedMember): Promise<void> => {
    const handle = handleOf(member, options, control, links);
    const memberEnd = await runToEnd(member, handle, signal);
    const { how, words } = memberEnd;
    if (end.how === 'crashed') return;
    if (how === 'crashed') {
      end = { ...memberEnd, words: members.length > 1 ? `${member.configuration.id}: ${words}` : words };
      return over.abort();
    }

    if (awaited.has(member) && how !== 'finished') haveAllFinished = false;
    if (awaited.delete(member) && awaited.size === 0) {
      if (haveAllFinished) end = { how, words };
      return over.abort();
    }
    if (how === 'finished') handle.log.say('info', 'has finished, and its machine goes on');
  };

  const runs = members.map((member) => runMember(member).finally(() => control.stopWaiting()));
  await Promise.all(runs).finally(() => {
    over.abort();
    return Promise.allSettled(runs);
  });
  return end;
}

/** Runs a member until it ends. A member with a signed roster runs under a steward, whose code is loaded only then. */
async function runToEnd(
  { loaded, openService }: LoadedMember,
  handle: MemberHandle,
  signal: AbortSignal,
): Promise<NodeEnd> {
  if (loaded.network.membership === undefined) return handle.play(loaded, signal);
  const { superviseSteward } = await import('../membership/supervise-steward.ts');
  return superviseSteward(handle, signal, openService);
}

function handleOf(
  { configuration, loaded: first, work = workOf(first.network.registry.systems) }: LoadedMember,
  options: MachineOptions,
  control: MachineControl,
  links: MemberLinks,
): MemberHandle {
  const log = options.log.of(configuration.id);
  const named = configuration.id === options.configuration.id ? options : undefined;
  const isConfidential = options.machine.members.some(({ loaded }) => loaded.specification.role.confidential === true);
  const processOptions = { links, isConfidential, traces: options.traces, isEmbedded: options.embedding !== undefined };
  const parts = { ...processOptions, configuration, work, log, embedding: named?.embedding };
  const operations: ServedOperations[] = [];
  let playing: Play | undefined;

  const play: MemberHandle['play'] = async (loaded, signal, { linkLog, prepared } = {}) => {
    assert(playing === undefined, 'a member plays one scenario at a time');
    const current = new Play({ ...parts, loaded, linkLog });
    playing = current;
    try {
      await current.open();
      current.watch(named?.watcher);
      prepared?.(current);
      named?.embedding?.prepared(current);
      await control.register(current, operations);
      return await current.run(signal);
    } catch (error) {
      throw refusalOf(error) ?? error;
    } finally {
      await current.close();
      playing = undefined;
    }
  };
  const ask: MemberHandle['ask'] = async (peer, name, question, signal) => {
    if (signal?.aborted === true) return undefined;
    // The caller asks again after a failure, which the end of each incarnation causes.
    return playing?.node?.endpoints?.ask?.(peer, name, question, signal).catch(() => undefined);
  };
  return { configuration, loaded: first, log, play, ask, addOperations: (added) => void operations.push(added) };
}
