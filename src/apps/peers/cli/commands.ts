/** Declares `orrery peer` and `orrery chat`. Their implementations are imported when they are needed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import type { HttpSettings } from '../../../platform/http/limits.ts';
import { examples, type Example } from '../../../terminal/examples.ts';
import { httpLimitsOption } from '../../../terminal/http-limits-option.ts';
import { parsePort } from '../../../terminal/shared-options.ts';
import type { Surroundings } from '../../../terminal/surroundings.ts';
import type { Verbs } from '../../../terminal/verbs.ts';
import type { DiscoveryFlags } from '../discovery/settings.ts';
import { areas, type Flag, type Verb } from './operation-table.ts';

export interface PeerFlags {
  readonly data?: string;
  readonly json?: boolean;
}

export interface StartFlags extends PeerFlags, DiscoveryFlags {
  readonly listen?: { readonly host: string; readonly port: number };
  readonly announce?: string;
  readonly proxy?: string;
  readonly model?: readonly string[];
  readonly trainer?: string;
  readonly journal?: boolean;
  readonly controlPort?: number;
  readonly httpLimits?: HttpSettings;
}

type End = (exitCode: number) => void;

const dataFlag = ['--data <dir>', 'folder of the peer (default: $ORRERY_PEER or ~/.local/share/orrery/peer)'] as const;
const jsonFlag = ['--json', 'print the result as one line of JSON'] as const;

function parseListen(text: string): StartFlags['listen'] {
  const [, inBrackets, name, port] = /^(?:(?:\[([\da-f:.]+)\]|([\w.-]*)):)?(\d+)$/iu.exec(text) ?? [];
  if (port === undefined) {
    throw new InvalidArgumentError('expected PORT or HOST:PORT, such as 0.0.0.0:4100 or [::1]:4100.');
  }
  return { host: inBrackets || name || '0.0.0.0', port: parsePort(port) };
}

function parseAnnounce(text: string): string {
  const isValid = text.length <= 280 && /^(?:ws:\/\/[\w.:[\]-]+\/ws|[\w.:[\]-]+:\d+)$/u.test(text);
  const url = isValid ? URL.parse(text.includes('://') ? text : `ws://${text}/ws`) : null;
  if (url === null) throw new InvalidArgumentError('expected HOST:PORT or ws://HOST:PORT/ws.');
  return url.href;
}

function parseNumber(text: string): number {
  if (text.trim() === '' || !Number.isFinite(Number(text))) {
    throw new InvalidArgumentError('expected a number, such as 10 or 0.5.');
  }
  return Number(text);
}

function withStartFlags(command: Command): Command {
  return command
    .option(...dataFlag)
    .option(
      '--listen <host:port>',
      'where peers connect (default: as last time; at first, all interfaces and a free port)',
      parseListen,
    )
    .option(
      '--announce <host:port>',
      'the address in the invitation, behind a router or an onion service',
      parseAnnounce,
    )
    .option('--proxy <url>', 'dial only through this SOCKS5 proxy from now on, or "off"')
    .option(
      '--discover <seed>',
      'from now on, tell this seed your address and look up peers there, or "off"; may be repeated',
      (text: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), text],
    )
    .option('--seed <host:port>', 'from now on, be a seed that listens there, or "off"', (text: string) =>
      text === 'off' ? text : parseListen(text),
    )
    .option('--journal', "record the actor's inputs for debugging; they show who talked to whom")
    .option('--control-port <n>', 'port of the page and the HTTP API on 127.0.0.1 (default: a free one)', parsePort)
    .addOption(httpLimitsOption());
}

function addChat(program: Command, { terminal }: Surroundings, end: End): void {
  withStartFlags(program.command('chat').description('talk to peers in private, in the terminal'))
    .argument('[peers...]', 'invitations, or names of known peers (default: print an invitation and wait)')
    .addHelpText(
      'after',
      examples(
        ['print an invitation, and talk to the peer that follows it', 'orrery chat'],
        ['start a group with two known peers', 'orrery chat bob carol'],
      ),
    )
    .action(async (peers: string[], flags: StartFlags) =>
      end(await (await import('./chat.ts')).chat(peers, flags, terminal)),
    );
}

function addPeer(program: Command, surroundings: Surroundings, end: End, inFull: boolean): void {
  const { terminal } = surroundings;
  const first: Example = ['start a peer, and print its invitation', 'orrery peer start'];
  const peer = program
    .command('peer')
    .description('run and operate a peer: key exchange, chat, training, proxy')
    .helpCommand(false)
    .addHelpText('after', examples(first, ['list the peers that it knows', 'orrery peer list']));
  if (!inFull) return;
  withStartFlags(peer.command('start').description('run a peer until it is interrupted'))
    .option(
      '--model <model>',
      'allow a TypeScript file, or of the built-in models only softmax, mlp, cnn or layers; may be repeated',
      (text: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), text],
    )
    .option('--trainer <command>', 'allow this trainer, as the model "trainer"')
    .option(...jsonFlag)
    .addHelpText('after', examples(first, ['dial through Tor', 'orrery peer start --proxy socks5://127.0.0.1:9050']))
    .action(async (flags: StartFlags) => end(await (await import('./start.ts')).start(flags, terminal)));
  peer
    .command('page')
    .description('print the address of the page; it contains the token')
    .option(...dataFlag)
    .addHelpText(
      'after',
      examples(['print the address', 'orrery peer page'], ['the same for another peer', 'orrery peer page --data bob']),
    )
    .action(async (flags: PeerFlags) => end(await (await import('./operate.ts')).printPage(flags, terminal)));
  for (const [area, about, verbs] of areas) {
    const parent = area === '' ? peer : peer.command(area).description(about).helpCommand(false);
    const [one, other] = verbs.map((verb) => addOperation(parent, `peer ${area}`.trim(), verb, surroundings, end));
    if (parent !== peer) parent.addHelpText('after', examples(one!, other ?? asJson(one!)));
  }
}

const asJson = ([, line]: Example): Example => ['the same, with the result as JSON', `${line} --json`];

function optionOf([usage, about, choices]: Flag): Option {
  const option = new Option(usage, about);
  if (choices !== undefined) return option.choices(choices);
  return usage.endsWith('<n>') ? option.argParser(parseNumber) : option;
}

/** Returns the verb's example. */
function addOperation(parent: Command, path: string, verb: Verb, { terminal }: Surroundings, end: End): Example {
  const [operation, usage, about, words = '', flags = []] = verb;
  const command = parent.command(usage).description(about);
  const example: Example = [about, `orrery ${`${path} ${command.name()} ${words}`.trim()}`];
  for (const flag of flags) command.addOption(optionOf(flag));
  command
    .option(...dataFlag)
    .option(...jsonFlag)
    .addHelpText('after', examples(example, asJson(example)))
    .action(async () => end(await (await import('./operate.ts')).operate(operation, command, terminal)));
  return example;
}

export const verbs: Verbs = { peer: addPeer, chat: addChat };
