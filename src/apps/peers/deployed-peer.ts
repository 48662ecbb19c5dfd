/** Opens the peer of a deployment to `orrery peer`, `orrery chat` and the page. Its addresses are the ids of nodes. */
import { randomBytes } from 'node:crypto';
import { parseNodeId } from '../../kernel/ids.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import type { PlayExtension } from '../../live/service/live-services.ts';
import type { Play } from '../../live/service/supervisor/play.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { ActorCalls } from './actor-calls.ts';
import { serveApi } from './api-server.ts';
import { Changes } from './changes.ts';
import { removeControl, writeControl } from './folder.ts';
import { operations } from './operations.ts';
import { Operator, type OperatedPeer } from './operator.ts';
import { OperationRefused } from './refused.ts';

/** The API listens on a free port of loopback, which control.json names while an incarnation holds the folder. */
export async function serveDeployedPeer(play: Play): Promise<PlayExtension> {
  const { loaded, configuration, folder, log } = play;
  const peer = peerOf(play);
  const changes = new Changes();
  const token = randomBytes(32).toString('hex');
  const { port, close } = await serveApi({
    port: 0,
    token,
    operations,
    call: new Operator({ peer, changes, setProxy: refuseProxy }).call,
    pageFiles: async () => (await import('../../explorer/page-files.ts')).pageFiles('peer'),
    gating: { settings: configuration.httpLimits, log: (line) => log.say('warn', line) },
    failed: (error) => log.say('error', `internal error: ${(error as Error).stack}`),
  });

  const orWarn = (write: () => void): void => {
    try {
      write();
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      log.say('warn', `orrery peer may not find this node: ${error.message}`);
    }
  };
  const wrote = (entry: JournalEntry): void => {
    if (entry.entry === 'life') orWarn(() => writeControl(folder, { port, token }));
    peer.calls.wrote(entry);
    changes.wrote(entry);
  };
  play.watch({ wrote, settled: () => {} });
  return { loaded, close, incarnationEnded: () => orWarn(() => removeControl(folder)) };
}

function peerOf({ loaded, supervisor }: Play): OperatedPeer {
  return {
    calls: new ActorCalls(supervisor),
    address: loaded.self.id,
    // The peer dials nothing itself: it uses the links of its node.
    proxy: { url: loaded.transportOptions.proxy?.url ?? null, connections: 0, failures: {}, lastFailure: null },
    checkAddress(address) {
      if (parseNodeId(address)?.role === 'peer') return;
      throw new OperationRefused(
        'invalid',
        'address: a deployed peer reaches only its network: write an id such as peer-01',
      );
    },
  };
}

function refuseProxy(): never {
  throw new OperationRefused('invalid', 'a deployed peer has the proxy of its node: set it in node.yaml, and restart');
}
