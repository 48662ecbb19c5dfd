/** A worker with an accelerator does not get the same update twice, and two updates for one round are equivocation. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { WebGpuAccelerator } from '../../../../src/apps/learning/webgpu/accelerator.ts';
import { InlineRunner } from '../../../../src/compute/inline-runner.ts';
import type { Observation } from '../../../../src/kernel/properties.ts';
import { DeviceFailure } from '../../../../src/ml/backend.ts';
import { trainLocally } from '../../../../src/ml/training/local-training.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { execute } from '../../../../src/run/execute.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

// The worker dies when its witness has the digest, and the update is still under way.
const scenario = `name: restart
nodes: { bootstrap: 1, aggregator: 3, worker: 1, client: 1 }
training: { dataset: digits, model: softmax, batch: 500, rounds: 1, quorum: 100%, roundTimeout: off }
network: { profile: lan, bandwidth: 5 Mbit/s }
limits: { virtualTime: 2m }
faults:
  - { id: restart, at: { observe: update-sent, after: 20ms }, kill: { id: worker-00 }, restart: 100ms }
expect: [{ sometimes: round-closed }]
`;

it.each(['before', 'after'])(
  'a worker that restarts in a round sends its update again, if its device fails %s that',
  async (when) => {
    const file = join(temporaryFolder(), 'restart.yaml');
    writeFileSync(file, scenario);
    const loaded = await loadScenario({ file, overrides: [], systems });
    if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);
    let trainings = 0;
    const accelerator = new WebGpuAccelerator(() => ({
      open: async () => 'a device that rounds differently',
      release: () => {},
      async train({ model, weights, data, options }) {
        if ((trainings += 1) === (when === 'before' ? 1 : 2)) throw new DeviceFailure('it is gone');
        return trainLocally(model, weights, data, { ...options, rate: options.rate * 1.000_01 });
      },
    }));
    const said: Observation[] = [];
    const { summary } = await execute(loaded.scenario, loaded.registry, {
      files: new Map(),
      gunzip: gunzipData,
      sha256: sha256Node,
      signatures: ed25519Node,
      pure: false,
      signal: new AbortController().signal,
      runnerFor: (blobs) => accelerator.beside(new InlineRunner(blobs), blobs),
      wallSeconds: () => 0,
      yieldTurn: async () => {},
      onProgress: () => {},
      watch: { observe: (one) => void said.push(one) },
    });
    expect(said.filter(({ kind }) => kind === 'equivocation-proved')).toEqual([]);
    const sent = said.filter(({ kind }) => kind === 'update-sent').map(({ data }) => data['update']);
    expect(sent).toEqual([expect.any(String), sent[0]]);
    expect(summary.findings).toEqual([]);
  },
);
