/** `orrery tunnel serve` and `orrery tunnel connect`: each runs until the user interrupts, which is its normal end. */
import { mkdirSync } from 'node:fs';
import { TokenBucket } from '../../../../kernel/network/token-bucket.ts';
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { lockFolder } from '../../../../live/node/storage/open-node-folder.ts';
import { keepFolderOutOfGit } from '../../../../platform/git-ignore.ts';
import { orRefuse } from '../../../../platform/refused.ts';
import { interruption } from '../../../../terminal/interruption.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { parseAddress } from '../../carriers/carrier.ts';
import { connectTunnel } from '../../client.ts';
import { loadEnd, stateFolderOf, type TunnelConfiguration } from '../../configuration.ts';
import type { Log, RunningEnd } from '../../live-end.ts';
import { serveTunnel } from '../../server.ts';
import type { ConnectFlags, JsonFlags } from './commands.ts';
import { reporting, warnOfCarriers } from './reporting.ts';
import { serveStatus, type View } from './status.ts';

export const serve = (path: string, flags: JsonFlags, terminal: Terminal): Promise<number> =>
  reporting(flags, terminal, async () => run(await loadEnd(path, 'server'), serveTunnel, flags, terminal));

export const connect = (path: string, flags: ConnectFlags, terminal: Terminal): Promise<number> =>
  reporting(flags, terminal, async () => {
    const written = await loadEnd(path, 'client');
    const configuration = flags.redundant === true ? { ...written, redundant: true } : written;
    await run(configuration, connectTunnel, flags, terminal);
  });

/** A network that keeps failing must not fill the disk that holds the log. */
function boundedLog(terminal: Terminal): Log {
  const lines = new TokenBucket({ perSecond: 1 / 60, burst: 60 }, terminal.nowMs);
  let leftOut = 0;
  return (line) => {
    if (!lines.take()) return void (leftOut += 1);
    const gap = leftOut === 0 ? '' : ` (after ${counted(leftOut, 'line')} left out)`;
    terminal.words(`${new Date().toISOString()} ${printable(line)}${gap}`);
    leftOut = 0;
  };
}

async function run<Configuration extends TunnelConfiguration>(
  configuration: Configuration,
  start: (configuration: Configuration, log: Log) => Promise<RunningEnd<View>>,
  { json }: JsonFlags,
  terminal: Terminal,
): Promise<void> {
  warnOfCarriers(
    configuration.routes.map(({ address }) => parseAddress(address).carrier),
    terminal,
  );
  const folder = stateFolderOf(configuration.file);
  orRefuse('make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  keepFolderOutOfGit(folder);
  const closers: (() => unknown)[] = [lockFolder(folder)];
  try {
    const log = boundedLog(terminal);
    const end = await start(configuration, log);
    closers.push(end.close);
    closers.push(await serveStatus(folder, end.status, { log }));
    const view = await end.status();
    for (const { name, address, label } of view.routes) terminal.words(`Route ${name}: ${address}; ${label}.`);
    terminal.words(`The ${view.end} is running; press Ctrl-C to stop.`);
    if (json === true) terminal.result(printableJson(view));
    else terminal.result(view.end === 'client' ? `listen=${view.listen}` : `target=${view.target}`);
    await Promise.race([interruption(terminal.interrupted), end.failure]);
  } finally {
    for (const close of closers.toReversed()) await close();
  }
}
