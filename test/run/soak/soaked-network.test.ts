/** The samples that a soak takes of its nodes. Their processes are mocks, so none starts and no socket opens. */
import { ChildProcess } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { nodesFolder } from '../../../src/run/folder/place.ts';
import type { FromNodeProcess, ToNodeProcess } from '../../../src/run/live/process-messages.ts';
import { VitalsWatcher } from '../../../src/run/live/vitals.ts';
import type { SoakLine } from '../../../src/run/soak/soak-files.ts';
import { SoakedNetwork } from '../../../src/run/soak/soaked-network.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const text = `name: shared
nodes: { gossiper: 4 }
machines: [[gossiper-00, gossiper-01, gossiper-03]]
expect: [{ sometimes: rumour-heard }]`;

/** Each mock obeys at once, and reports 1,000 resident bytes for each node that it hosts. */
function mockProcesses(): void {
  const vitals = new VitalsWatcher(() => 0).sample(false);
  const prototype = ChildProcess.prototype as ChildProcess & { spawn(): void };
  const spawning = vi.spyOn(prototype, 'spawn').mockImplementation(function (this: ChildProcess) {
    let residentBytes = 0;
    const say = (message: FromNodeProcess): void => queueMicrotask(() => this.emit('message', message));
    const send = (message: ToNodeProcess): void => {
      if (message.kind === 'host') say({ kind: 'ready' });
      if (message.kind === 'leave') this.emit('close', 0, null);
      if (message.kind === 'measure') {
        say({ kind: 'measured', heardAt: Number.MAX_SAFE_INTEGER, vitals: { ...vitals, residentBytes } });
      }
      if (message.kind !== 'start') return;
      residentBytes += 1_000;
      say({ kind: 'report', node: message.node, report: { kind: 'started', incarnation: 0, addresses: [] } });
      say({ kind: 'done', node: message.node, words: '' });
    };
    const kill = (signal: string): boolean => signal === 'SIGKILL' && this.emit('close', null, signal);
    Object.assign(this, { connected: true, send, kill });
  });
  onTestFinished(() => spawning.mockRestore());
}

test("each node's sample has the vitals of its machine, and the bytes of its own files without its journals", async () => {
  const folder = temporaryFolder();
  const file = join(folder, 'shared.yaml');
  const loaded = await loadScenario({ file, text, systems, overrides: [], world: 'tcp' });
  if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
  const lines: SoakLine[] = [];
  const network = new SoakedNetwork({
    ...loaded,
    file,
    files: new Map(),
    folder,
    ports: [0, 0, 0, 0],
    originNs: process.hrtime.bigint(),
    write: (line) => lines.push(line),
  });
  onTestFinished(() => network.close());
  for (const [index, node] of network.nodes.entries()) {
    const sizes = { records: 100 * (index + 1), log: 7, 'journals/0': 5_000 };
    for (const [name, size] of Object.entries(sizes)) {
      const path = join(folder, nodesFolder, node, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, new Uint8Array(size));
    }
  }

  mockProcesses();
  await network.start();
  for (const node of network.nodes) network.measure(node, false);
  await expect.poll(() => lines.length, patiently).toBeGreaterThanOrEqual(4);
  expect(lines).toMatchObject([
    { node: 'gossiper-00', residentBytes: 3_000, diskBytes: 107 },
    { node: 'gossiper-01', residentBytes: 3_000, diskBytes: 207 },
    { node: 'gossiper-03', residentBytes: 3_000, diskBytes: 407 },
    { node: 'gossiper-02', residentBytes: 1_000, diskBytes: 307 },
  ]);
});
