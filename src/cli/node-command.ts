/** Declares the verb `node` and its subcommands about the roster. Their implementations are imported on demand. */
import type { Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { addNodeOptions, asksRegistrar, refusesNodeOptions } from '../terminal/node-options.ts';
import type { NodeVerbFlags, Surroundings } from '../terminal/surroundings.ts';
import type { Terminal } from '../terminal/terminal.ts';

type End = (exitCode: number) => void;

/** Declares `orrery node`. */
export function addNode(program: Command, surroundings: Surroundings, end: End): void {
  const verb = program
    .command('node')
    .description('run one node of a live network until it finishes or is interrupted');
  addNodeOptions(verb)
    .addHelpText(
      'after',
      examples(
        ['start a node from a configuration file', 'orrery node --config node.yaml'],
        [
          'start another node from the same file, with JSON logs',
          'orrery node --config node.yaml --id worker-03 --log json',
        ],
      ),
    )
    .action(async (flags: NodeVerbFlags) => {
      const { node } = await import('./verbs/node/node.ts');
      end(await node(flags, surroundings));
    });
  addJoin(verb, surroundings.terminal, end);
  addRequests(verb, surroundings.terminal, end);
  addKey(verb, surroundings.terminal, end);
}

function addJoin(node: Command, terminal: Terminal, end: End): void {
  node
    .command('join')
    .description('make a key, redeem an invitation, and write node.yaml with any flags of orrery node')
    .argument('<invitation>', 'the file from the coordinator')
    .option('--config <file>', 'the configuration file to write (default: node.yaml)')
    .option('--leave', "give up this folder's membership, for another network or after the loss of its key")
    .addHelpText(
      'after',
      examples(
        ['join a network from this folder', 'orrery node join worker-03.invitation'],
        [
          'join as a node that others dial',
          'orrery node join aggregator-03.invitation --listen /ip4/192.0.2.7/tcp/4001',
        ],
      ),
    )
    .action(async (file: string, _flags: object, command: Command) => {
      const { joinNetwork } = await import('./verbs/node/node-join.ts');
      end(await joinNetwork(file, command.optsWithGlobals(), terminal));
    });
}

function addRequests(node: Command, terminal: Terminal, end: End): void {
  asksRegistrar(node.command('invite'))
    .description('write an invitation with which one more node joins the running network')
    .argument('<role>', 'a role, or an invited node whose invitation is to be replaced')
    .option('--out <file>', 'the file to write (default: NODE.invitation)')
    .option('--direct', 'give the site no carrier, in a network with carry')
    .option('--valid <duration>', 'the time until it expires, at most 2160h', '168h')
    .addHelpText(
      'after',
      examples(
        ['invite a further site', 'orrery node invite worker --config deployment'],
        ['replace an expired invitation', 'orrery node invite worker-01 --valid 24h --config deployment'],
      ),
    )
    .action(async (role: string, _flags: object, command: Command) => {
      const { invite } = await import('./verbs/node/node-roster.ts');
      end(await invite(role, command.optsWithGlobals(), terminal));
    });
  asksRegistrar(node.command('remove'))
    .description('remove a node from the running network for good, or withdraw its invitation')
    .argument('<id>', 'the node, such as worker-03')
    .addHelpText(
      'after',
      examples(
        ['remove a site', 'orrery node remove worker-03 --config deployment'],
        [
          'ask the registrar at its address',
          'orrery node remove worker-03 --control 127.0.0.1:4010 --token-file control.token',
        ],
      ),
    )
    .action(async (id: string, _flags: object, command: Command) => {
      const { remove } = await import('./verbs/node/node-roster.ts');
      end(await remove(id, command.optsWithGlobals(), terminal));
    });
  asksRegistrar(node.command('roster'))
    .description('list the members, invitations and removed nodes of the running network')
    .option('--json', 'print JSON')
    .addHelpText(
      'after',
      examples(
        ['see who has joined', 'orrery node roster --config deployment'],
        ['see which version another node has', 'orrery node roster --control 127.0.0.1:4002 --json'],
      ),
    )
    .action(async (_flags: object, command: Command) => {
      const { showRoster } = await import('./verbs/node/node-roster.ts');
      end(await showRoster(command.optsWithGlobals(), terminal));
    });
}

function addKey(node: Command, terminal: Terminal, end: End): void {
  const preparing = ['write a recovery key', 'orrery node key prepare recovery.pem --config deployment'] as const;
  const replacing = ['use the next spare key', 'orrery node key replace recovery.pem --config deployment'] as const;
  const key = node
    .command('key')
    .description("prepare for the loss or theft of the registrar's key, and replace that key")
    .helpCommand(false)
    .addHelpText('after', examples(preparing, replacing));
  asksRegistrar(key.command('prepare'))
    .description('write a recovery key, and have the running registrar list the spare keys that follow from it')
    .argument('<file>', 'the recovery key to write, or to use if the file exists')
    .addHelpText(
      'after',
      examples(preparing, [
        'ask the registrar at its address',
        'orrery node key prepare recovery.pem --control 127.0.0.1:4010 --token-file control.token',
      ]),
    )
    .action(async (file: string, _flags: object, command: Command) => {
      const { prepareKeys } = await import('./verbs/node/node-key.ts');
      end(await prepareKeys(file, command.optsWithGlobals(), terminal));
    });
  refusesNodeOptions(key.command('replace'))
    .description('give the stopped registrar its next spare key, and sign the roster with that key')
    .argument('<file>', 'the recovery key')
    .option('--config <path>', "the deployment's folder, or the node.yaml of its registrar")
    .option(
      '--from <path>',
      "a node's folder or roster.json whose members you trust (default: the deployment's newest)",
    )
    .addHelpText(
      'after',
      examples(replacing, [
        "take the members from a copy of a site's folder",
        'orrery node key replace recovery.pem --config deployment --from worker-00',
      ]),
    )
    .action(async (file: string, _flags: object, command: Command) => {
      const { replaceKey } = await import('./verbs/node/node-key.ts');
      end(await replaceKey(file, command.optsWithGlobals(), terminal));
    });
}
