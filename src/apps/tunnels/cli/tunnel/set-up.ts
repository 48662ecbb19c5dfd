/** `orrery tunnel init` and `orrery tunnel add-client`. */
import { isIP } from 'node:net';
import { dirname, join } from 'node:path';
import { isLoopback } from '../../../../live/node/control/loopback.ts';
import { shellWord } from '../../../../platform/user-shell.ts';
import { carrierNames, shapings, type CarrierName } from '../../../../protocols/tunnels/tunnel/addresses.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { endpointOf, endpointText, fileAt, namePattern, type Endpoint } from '../../configuration.ts';
import { addClient, initTunnel } from '../../init.ts';
import type { AddClientFlags, InitFlags } from './commands.ts';
import { reporting, warnOfCarriers } from './reporting.ts';

function listenOf(text: string): Endpoint {
  const endpoint = endpointOf(text);
  if (endpoint !== undefined && isLoopback(endpoint.host)) return endpoint;
  throw new CommandRefused('--listen: expected a port of this machine, such as 7080 or 127.0.0.1:7080');
}

function hostOf(text: string): string {
  const host = text.toLowerCase().replace(/^\[(.*)\]$/u, '$1');
  const isValid = isIP(host) === 0 ? /^(?=.{1,253}$)[a-z\d-]+(?:\.[a-z\d-]+)*$/u.test(host) : !/^[0.:]+$/u.test(host);
  if (isValid) return host;
  throw new CommandRefused(
    '--host: expected the name or IP address that clients dial, without a port, such as example.org',
  );
}

function carriersOf(text: string): CarrierName[] {
  const carriers = [...new Set(text.toLowerCase().split(/[\s,]+/u))].map((word) =>
    carrierNames.find((name) => name === word),
  );
  if (carriers.every((name) => name !== undefined)) return carriers;
  throw new CommandRefused(`--carriers: expected some of ${carrierNames.join(', ')}, separated by commas`);
}

export function init(folder: string, flags: InitFlags, terminal: Terminal): Promise<number> {
  return reporting({}, terminal, async () => {
    const target = endpointOf(flags.target);
    const listen = listenOf(flags.listen);
    const carriers = carriersOf(flags.carriers);
    const shaping = shapings.find((kind) => kind === flags.shaping);
    if (shaping === undefined) throw new CommandRefused(`--shaping: expected one of ${shapings.join(', ')}`);
    if (!target?.port) throw new CommandRefused('--target: expected PORT or HOST:PORT, such as 22 or 127.0.0.1:8000');
    const port = Number(flags.port);
    const portMax = 65_536 - carriers.length;
    if (!Number.isInteger(port) || port < 1 || port > portMax) {
      throw new CommandRefused(`--port: expected a number from 1 to ${portMax}`);
    }
    await initTunnel(folder, { target, listen, carriers, shaping, port, host: hostOf(flags.host) });
    warnOfCarriers(carriers, terminal);
    terminal.words('Both folders hold secret keys. Move each to its machine, and run:');
    terminal.result(`orrery tunnel serve ${shellWord(join(folder, 'server'))}`);
    terminal.result(`orrery tunnel connect ${shellWord(join(folder, 'client'))}`);
    terminal.words(
      `Connections to ${endpointText(listen)} at the client then arrive at ${endpointText(target)}, as the server sees it.`,
    );
  });
}

export function add(name: string, flags: AddClientFlags, terminal: Terminal): Promise<number> {
  return reporting({}, terminal, async () => {
    if (!namePattern.test(name)) {
      throw new CommandRefused('the name of a client has at most 64 letters, digits, dots and dashes');
    }
    const folder = flags.out ?? join(dirname(fileAt(flags.server)), '..', name);
    await addClient(flags.server, folder, {
      name,
      listen: listenOf(flags.listen),
      host: flags.host && hostOf(flags.host),
    });
    terminal.words(
      'Restart the server, which reads its clients when it starts. Move the new folder to its machine, and run:',
    );
    terminal.result(`orrery tunnel connect ${shellWord(folder)}`);
  });
}
