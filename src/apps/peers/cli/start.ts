/** `orrery peer start`: runs a peer until the user interrupts, which is its normal end. */
import { pageFiles } from '../../../explorer/page-files.ts';
import { printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { builtInKinds } from '../../../protocols/peers/training/options.ts';
import type { Allowed } from '../../../protocols/peers/training/rules.ts';
import { interruption } from '../../../terminal/interruption.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { nameModelFiles } from '../../learning/cli/model-files.ts';
import { peerFolder } from '../folder.ts';
import { OperationRefused } from '../refused.ts';
import { servePeer, type ServedPeer } from '../serve-peer.ts';
import type { NodeStatus, ProxyState } from '../views.ts';
import type { StartFlags } from './commands.ts';
import { dataWords, reporting } from './operate.ts';

const journalBytesMax = 64 * 1_024 * 1_024;

const discoveryWords =
  'Discovery is on: seeds see whom you look for, and give your address to anyone who has your public key. ' +
  '--discover off ends that.';

function readAllowed({ model = [], trainer }: StartFlags): Allowed {
  const builtInModels: string[] = builtInKinds.filter((kind) => model.includes(kind));
  const files = model.filter((word) => !builtInModels.includes(word));
  return {
    ...(builtInModels.length > 0 && { builtInModels }),
    ...(files.length > 0 && { models: nameModelFiles(files, '.') }),
    ...(trainer !== undefined && { trainer }),
  };
}

export function startPeer({ data, journal, proxy, ...flags }: StartFlags, terminal: Terminal): Promise<ServedPeer> {
  if (proxy?.includes('@') === true) {
    const advice =
      'leave them out here, and then give the whole address to "orrery peer proxy set -" on standard input';
    throw new OperationRefused(
      'invalid',
      `--proxy holds credentials, which other users could read while the peer runs: ${advice}`,
    );
  }
  return servePeer({
    ...flags,
    allowed: readAllowed(flags),
    ...(proxy === undefined ? {} : { proxy: proxy === 'off' ? null : proxy }),
    journalBytesMax: journal === true ? journalBytesMax : 0,
    folder: peerFolder(data, terminal.environment),
    pageFiles: () => pageFiles('peer'),
    log: (line) => terminal.words(printable(line)),
  });
}

export function start(flags: StartFlags, terminal: Terminal): Promise<number> {
  return reporting(flags, terminal, async () => {
    const peer = await startPeer(flags, terminal);
    try {
      const { invitation, fingerprint, seed, seeds } = await peer.call<NodeStatus>('node.status');
      const { url } = await peer.call<ProxyState>('proxy.get');
      terminal.words(`The peer in ${peerFolder(flags.data, terminal.environment)} is running; press Ctrl-C to stop.`);
      terminal.words(`Fingerprint: ${fingerprint}`);
      if (url !== null) terminal.words(`Proxy: ${url}`);
      if (seeds !== undefined) terminal.words(discoveryWords);
      if (seed !== undefined) terminal.words(`Others use this seed with: --discover '${seed}'`);
      // The token in the address must not reach a log file.
      terminal.words(
        `Page: ${terminal.screen === undefined ? `"orrery peer page${dataWords(flags)}" prints its address` : peer.page}`,
      );
      const api = new URL(peer.page).origin;
      terminal.result(
        flags.json === true
          ? printableJson({ invitation, fingerprint, api, ...(seed && { seed }) })
          : `invitation=${invitation}`,
      );
      await Promise.race([interruption(terminal.interrupted), peer.failure]);
    } finally {
      await peer.close();
    }
  });
}
