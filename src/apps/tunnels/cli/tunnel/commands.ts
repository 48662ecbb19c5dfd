/** Declares `orrery tunnel`. Its implementations are imported when they are needed. */
import type { Command } from 'commander';
import { examples, type Example } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import { addClassify } from './classify-command.ts';

export interface InitFlags {
  readonly target: string;
  readonly listen: string;
  readonly host: string;
  readonly port: string;
  readonly carriers: string;
  readonly shaping: string;
}

export interface AddClientFlags {
  readonly server: string;
  readonly out?: string;
  readonly listen: string;
  readonly host?: string;
}

export interface JsonFlags {
  readonly json?: boolean;
}

export interface ConnectFlags extends JsonFlags {
  readonly redundant?: boolean;
}

const listenFlag = [
  '--listen <host:port>',
  'the loopback port at which the client accepts connections',
  '127.0.0.1:7080',
] as const;
const pathWords = 'its folder, or its configuration file';

function addTunnel(
  program: Command,
  { terminal }: Surroundings,
  end: (exitCode: number) => void,
  inFull: boolean,
): void {
  const first: Example = ['make keys and configurations for a tunnel to port 8000', 'orrery tunnel init --target 8000'];
  const serve: Example = ['run the server that init has made', 'orrery tunnel serve'];
  const tunnel = program
    .command('tunnel')
    .description('forward a TCP port over several carriers, with fail-over')
    .helpCommand(false)
    .addHelpText('after', examples(first, serve));
  if (!inFull) return;
  tunnel
    .command('init')
    .description('make the folders of a server and a client')
    .argument('[folder]', 'where they are made', 'tunnel')
    .option('--target <host:port>', 'where the server sends every connection', '127.0.0.1:8000')
    .option(...listenFlag)
    .option('--host <host>', 'the name or address under which clients reach the server', '127.0.0.1')
    .option('--port <n>', 'the port of the first route; each further route takes the next', '8443')
    .option('--carriers <names>', 'a route for each of these: http1, h2, websocket, sse, dns, h3', 'websocket,h2')
    .option('--shaping <kind>', 'how routes disguise sizes and times: none, cover or mimic', 'none')
    .addHelpText(
      'after',
      examples(first, ['for SSH on another machine', 'orrery tunnel init --host example.org --target 22']),
    )
    .action(async (folder: string, flags: InitFlags) =>
      end(await (await import('./set-up.ts')).init(folder, flags, terminal)),
    );
  tunnel
    .command('add-client')
    .description('make the folder of another client, and list its key at the server')
    .argument('<name>', 'what the server calls the client')
    .option('--server <path>', `the server: ${pathWords}`, 'tunnel/server')
    .option('--out <folder>', "the client's folder (default: NAME beside the server's)")
    .option(...listenFlag)
    .option('--host <host>', 'where the client reaches the server (default: the name in its certificate)')
    .addHelpText(
      'after',
      examples(
        ['make tunnel/laptop', 'orrery tunnel add-client laptop'],
        ['a second client on this machine', 'orrery tunnel add-client second --listen 7081'],
      ),
    )
    .action(async (name: string, flags: AddClientFlags) =>
      end(await (await import('./set-up.ts')).add(name, flags, terminal)),
    );
  addRunning(tunnel, terminal, end);
  addClassify(tunnel, terminal, end);
}

function addRunning(tunnel: Command, terminal: Surroundings['terminal'], end: (exitCode: number) => void): void {
  const listed = [
    ['serve', 'run the server until it is interrupted', 'server'],
    ['connect', 'run the client until it is interrupted', 'client'],
    ['status', 'show the routes, sessions and refusals of a running client or server', 'client'],
  ] as const;
  for (const [verb, about, usual] of listed) {
    const command = tunnel.command(verb).description(about).argument('[path]', pathWords, `tunnel/${usual}`);
    if (verb === 'connect') {
      command.option('--redundant', 'send on two routes at once, so that losing one leaves no gap; doubles the bytes');
    }
    command
      .option('--json', 'print the status as one line of JSON')
      .addHelpText(
        'after',
        examples(
          [`the ${usual} that init has made`, `orrery tunnel ${verb}`],
          ['one in another folder', `orrery tunnel ${verb} work/${usual}`],
        ),
      )
      .action(async (path: string, flags: ConnectFlags) => {
        const run = verb === 'status' ? (await import('./status.ts')).status : (await import('./run.ts'))[verb];
        end(await run(path, flags, terminal));
      });
  }
}

export const verbs: Verbs = { tunnel: addTunnel };
