/**
 * `orrery chain start`: runs the deployed nodes of this host in the foreground, with one `orrery node` process for each
 * machine of the scenario.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { printableJson } from '../../../kernel/text/plain-words.ts';
import { nodeEnvironment } from '../../../live/service/configuration/node-environment.ts';
import { movedPort } from '../../../live/service/machine/member-places.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { readFile } from './files.ts';
import { folderOf, type Call } from './flags.ts';
import { nodeWordsIn, textsAt } from './gateway.ts';
import { isUndeployed, placesInFolder } from './nodes.ts';
import type { Shown } from './outcomes.ts';

const launcher = fileURLToPath(new URL('../../../../bin/orrery.mjs', import.meta.url));

type StartCall = Call<{ readonly host?: string; readonly port?: string }>;

function deployIfNeeded(call: StartCall): void {
  const { flags, terminal } = call;
  const folder = folderOf(call);
  const placing = (['host', 'port'] as const).flatMap((name) => (name in flags ? [`--${name}=${flags[name]}`] : []));
  if (!isUndeployed(folder)) {
    if (placing.length > 0) terminal.words('The nodes keep their host and ports: only `orrery deploy` changes them.');
    return;
  }
  const words = ['deploy', join(folder, 'chain.yaml'), '--target', 'systemd', '--out', folder, ...placing];
  const options = { env: terminal.environment, encoding: 'utf8' } as const;
  const { status, stderr } = spawnSync(process.execPath, [launcher, ...words], options);
  if (status !== 0) throw new CommandRefused(`${folder} could not be deployed on this machine:\n${stderr.trimEnd()}`);
  terminal.words(
    `The nodes are deployed on this machine. ${join(folder, 'README.txt')} shows how to run them as services.`,
  );
}

function nodesOf(call: Call, named: readonly string[]): { node: string; address: string; configuration: string }[] {
  const folder = folderOf(call);
  const all = placesInFolder(call, '').flatMap(({ node, address, configuration }) =>
    node && configuration ? [{ node, address, configuration }] : [],
  );
  if (all.length === 0) {
    throw new CommandRefused(`${folder} is no deployment with --target systemd: start it as its README.txt says`);
  }
  const unknown = named.find((id) => !all.some(({ node }) => node === id));
  if (unknown !== undefined) throw new CommandRefused(`${folder} has no node ${unknown}`);
  const wanted = all.filter(({ node }) => named.length === 0 || named.includes(node));
  const chosen = all.filter(({ configuration }) => wanted.some((one) => one.configuration === configuration));
  const hostFolders = [...new Set(chosen.map(({ configuration }) => dirname(dirname(configuration))))];
  if (hostFolders.length > 1) {
    throw new CommandRefused(`${folder} has the nodes of several hosts: name one, as in --net ${hostFolders[0]}`);
  }
  return chosen;
}

async function inviteStrangers(call: Call, nodes: ReturnType<typeof nodesOf>): Promise<void> {
  const genesis = join(folderOf(call), 'genesis.json');
  const entrance = nodes.find(({ node }) => node.startsWith('validator-'));
  if (entrance === undefined || !existsSync(genesis)) return;
  const { network } = await readFile('checkpoint', genesis);
  const position = nodes.filter(({ configuration }) => configuration === entrance.configuration).indexOf(entrance);
  const [address] = textsAt(nodeWordsIn(entrance.configuration), 'announce').map((one) => movedPort(one, position));
  if (network?.ledger['market'] === undefined || address === undefined) return;
  const who = address.startsWith('/ip4/127.') ? 'Others on this machine' : 'Others, with a copy of the genesis,';
  const words = `${who} join by: npx orrery market join ${shellWord(genesis)} ${address} --net FOLDER`;
  call.terminal.result(call.flags.json === true ? printableJson({ genesis, address }) : words);
}

type NodeExit = { readonly node: string; readonly exitCode: number | null; readonly signal: string | null };

/** Runs the one process of the nodes that share a configuration. */
async function runMachine({ flags, terminal }: StartCall, members: ReturnType<typeof nodesOf>): Promise<NodeExit[]> {
  const logging = ['--log', flags.json === true ? 'json' : 'text', '--log-level', flags.logLevel!];
  const parameters = [launcher, 'node', '--config', members[0]!.configuration, ...logging];
  const env = { ...nodeEnvironment, ...terminal.environment };
  const child = spawn(process.execPath, parameters, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const stop = (): void => void child.kill('SIGTERM');
  terminal.interrupted.addEventListener('abort', stop, { once: true });
  if (terminal.interrupted.aborted) stop();
  createInterface({ input: child.stderr }).on('line', terminal.words);

  const { pid } = child;
  for (const { node, address } of members) {
    const words = `${node} is process ${pid} at ${address}`;
    terminal.result(flags.json === true ? printableJson({ node, pid, control: address }) : words);
  }

  const [exitCode, signal] = (await once(child, 'close')) as [number | null, string | null];
  for (const { node } of members) {
    if (!terminal.interrupted.aborted) terminal.words(`${node} has ended with ${signal ?? `exit code ${exitCode}`}`);
  }
  return members.map(({ node }) => ({ node, exitCode, signal }));
}

/** A process that ends is not restarted, and the others go on. */
export async function start(call: StartCall, named: readonly string[]): Promise<Shown> {
  deployIfNeeded(call);
  const nodes = nodesOf(call, named);
  await inviteStrangers(call, nodes);

  const machines = [...Map.groupBy(nodes, ({ configuration }) => configuration).values()];
  const ends = (await Promise.all(machines.map((members) => runMachine(call, members)))).flat();
  const failed = ends.find(({ exitCode, signal }) => exitCode !== 0 && signal !== 'SIGTERM' && signal !== 'SIGINT');
  return {
    json: { ended: ends },
    lines: [],
    exitCode: failed === undefined ? exitCodes.pass : (failed.exitCode ?? exitCodes.fail),
  };
}
