/** Runs all nodes of a machine in this process, with one lock, one log and one control server. */
import { mkdirSync } from 'node:fs';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { lockFolder } from '../../node/storage/open-node-folder.ts';
import { NodeFolderRefused } from '../../node/storage/refused.ts';
import { MemberLinks } from '../member-links.ts';
import { serveAsMember } from '../membership/serve-member.ts';
import type { NodeEnd } from '../node-end.ts';
import { refusalOf } from '../node-refused.ts';
import type { ServeNodeOptions, ServeScenario } from '../serve-node.ts';
import type { LoadedMachine, LoadedMember } from './load-machine.ts';
import { MachineControl } from './machine-control.ts';

/** Ends when all nodes but the carriers have finished, or one node has crashed. Throws `NodeRefused`. */
export async function serveMachine(
  options: ServeNodeOptions,
  machine: LoadedMachine,
  serve: ServeScenario,
): Promise<NodeEnd> {
  const unlock = lock(machine.folder);
  const control = new MachineControl(options, machine);
  try {
    const ids = machine.members.map(({ configuration }) => configuration.id);
    options.log.say('info', `runs the machine of ${ids.join(', ')} in ${machine.folder}`);
    return await serveMembers(options, machine, control, serve);
  } finally {
    await control.close().finally(unlock);
  }
}

function lock(folder: string): () => void {
  try {
    orRefuseAs(NodeFolderRefused, 'make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
    return lockFolder(folder);
  } catch (error) {
    throw refusalOf(error) ?? error;
  }
}

async function serveMembers(
  options: ServeNodeOptions,
  { members, carriers, isConfidential }: LoadedMachine,
  control: MachineControl,
  serve: ServeScenario,
): Promise<NodeEnd> {
  const over = new AbortController();
  const { token, traces, log } = options;
  const shared = {
    token,
    traces,
    isConfidential,
    links: new MemberLinks(),
    signal: AbortSignal.any([options.signal, over.signal]),
  };
  const isAwaited = ({ configuration }: LoadedMember): boolean => !carriers.has(configuration.id);
  const awaited = new Set(members.filter(isAwaited));
  const serveShown = (own: ServeNodeOptions): Promise<NodeEnd> =>
    serve(own, { show: (parts) => control.show(parts, own.operations) });
  const serveMember = async (member: LoadedMember): Promise<NodeEnd> => {
    const { id } = member.configuration;
    // A program that embeds the machine hears of the node that it has named.
    const own = { ...(id === options.configuration.id && options), ...member, ...shared, log: log.of(id) };
    const { membership } = member.loaded.network;
    const end = await (membership === undefined ? serveShown(own) : serveAsMember(membership, own, serveShown));
    if (end.how === 'crashed' || (awaited.delete(member) && awaited.size === 0)) over.abort();
    else if (end.how === 'finished') own.log.say('info', 'has finished, and its machine goes on');
    return end.how === 'crashed' ? { ...end, words: `${id}: ${end.words}` } : end;
  };
  const served = members.map((member) =>
    serveMember(member).catch((error: unknown) => {
      over.abort();
      control.abandon();
      throw error;
    }),
  );
  await Promise.allSettled(served);
  const ends = await Promise.all(served);
  const deciding = ends.filter((_, index) => isAwaited(members[index]!));
  const hasFinished = deciding.length > 0 && deciding.every(({ how }) => how === 'finished');
  return ends.find(({ how }) => how === 'crashed') ?? { how: hasFinished ? 'finished' : 'stopped', words: '' };
}
