/** Each world starts one node of a role, answers all its saves, and starts it again from its disk. */
import { join } from 'node:path';
import type { RoleDefinition } from 'orrery';
import { actorModel, nodesOf } from 'orrery/checker';
import { actorHarness, runScenario } from 'orrery/testing';
import { expect, onTestFinished, vi } from 'vitest';
import { InlineRunner } from '../../../src/compute/inline-runner.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { LiveNode } from '../../../src/live/node/host/live-node.ts';
import { unconducted } from '../../../src/live/node/host/orders.ts';
import { nodesOfBackup, readBackedUp, writeBackup } from '../../../src/live/node/storage/backup.ts';
import { Passphrase } from '../../../src/live/node/storage/encryption.ts';
import { copyStorage, replaceStorage } from '../../../src/live/node/storage/node-copy.ts';
import { openNodeFolder } from '../../../src/live/node/storage/open-node-folder.ts';
import type { Transport } from '../../../src/live/node/transport/transport.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { patiently } from '../../support/patience.ts';
import { calmNetwork } from '../../support/simulations/sim-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { signerOf } from '../../support/values/signatures.ts';

/** `idleLives` counts the incarnations that have nothing more to do. */
export type World = (role: RoleDefinition, idleLives: () => number) => void | Promise<void>;

const simulatorWith =
  (fault: object): World =>
  async (role) => {
    const scenario = {
      name: 'records',
      nodes: { keeper: 1 },
      faults: [{ id: 'end', at: '100s', ...fault }],
      expect: [{ sometimes: 'answered' }],
      limits: { virtualTime: '200s' },
    };
    expect((await runScenario(scenario, { roles: [role], records: [] })).findings).toEqual([]);
  };

const harness: World = (role) => {
  const node = actorHarness(role);
  while (node.waiting.saves.length > 0) node.saved();
  node.restart();
};

const checker: World = (role) => {
  const model = actorModel({ nodes: nodesOf([{ role, count: 1 }]), network: 'ordered', budgets: { crashes: 1 } });
  let state = model.init()[0]!;
  // A node's answers come before its crashes among the actions.
  for (let [action] = model.actions(state); action !== undefined; [action] = model.actions(state)) {
    state = model.next(state, action)!;
  }
};

async function liveUntil(path: string, role: RoleDefinition, isIdle: () => boolean): Promise<void> {
  const [folder, blobs] = [openNodeFolder(path), new BlobStore(sha256Node)];
  const alone = { addresses: [], connected: [], send: () => {}, close: async () => {} } as unknown as Transport;
  const reports: unknown[] = [];
  const node = new LiveNode({
    specification: { id: 'keeper-00', role, config: {}, isOwn: true },
    folder,
    blobs,
    pinned: [],
    tasks: new Map(),
    code: '',
    runner: new InlineRunner(blobs),
    signer: signerOf(1),
    sha256: sha256Node,
    root: seedKey(1, 0),
    now: () => 0,
    dice: () => 0,
    environment: { network: calmNetwork, disk: { saveUs: 1, bytesMax: 1e9 } },
    standing: unconducted,
    report: (report) => void (report.kind === 'ended' && reports.push(report)),
    startTransport: async () => alone,
  });
  try {
    await node.start();
    await vi.waitUntil(() => isIdle() || reports.length > 0, patiently);
    expect(reports).toEqual([]);
  } finally {
    await node.stop();
    folder.close();
  }
}

const liveWith =
  (whileDown?: (path: string) => Promise<void>): World =>
  async (role, idleLives) => {
    const path = temporaryFolder();
    await liveUntil(path, role, () => idleLives() === 1);
    await whileDown?.(path);
    await liveUntil(path, role, () => idleLives() === 2);
  };

async function throughEncryptedBackup(path: string): Promise<void> {
  const passphrase = 'the passphrase of a test';
  vi.stubEnv('ORRERY_BACKUP_PASSPHRASE', passphrase);
  onTestFinished(() => void vi.unstubAllEnvs());
  const backup = join(temporaryFolder(), 'backup');
  const copy = { secret: new Uint8Array(32), lives: 1, ...copyStorage(path) };
  writeBackup(backup, [{ node: 'keeper-00', scenario: 'records', publicKey: '0'.repeat(64), takenAtMs: 0, copy }], {
    passphrase: new Passphrase(Buffer.from(passphrase), 'a test'),
  });
  const [listed] = nodesOfBackup(backup);
  expect(listed).toMatchObject({ isEncrypted: true });
  await replaceStorage(path, readBackedUp(backup, listed!));
}

export const worlds = {
  simulator: simulatorWith({ powerOff: { keeper: 1 }, restart: '1s' }),
  'simulator, from a backup': simulatorWith({ restore: { nodes: { keeper: 1 }, how: 'plainCopy' }, for: '1s' }),
  harness,
  checker,
  'live node': liveWith(),
  'live node, from an encrypted backup': liveWith(throughEncryptedBackup),
};
