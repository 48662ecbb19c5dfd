/** The model file in the folder of a live node. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { swarmPeer } from '../../../src/actors/swarm/peer.ts';
import { ModelKeeper } from '../../../src/live/service/model-keeper.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** A keeper that has seen these rounds. The node had the model of each but round 9, and has freed them since. */
function keeperAfter(rounds: readonly number[], folder: string, confidential = false) {
  const protocols = swarmPeer.protocols.map((protocol) =>
    protocol.outcome === undefined
      ? protocol
      : { ...protocol, outcome: { ...protocol.outcome, modelFile: (_: unknown, weights: Uint8Array) => weights } },
  );
  const blobs = new Map(rounds.filter((round) => round !== 9).map((round) => [`of-${round}`, Uint8Array.of(round)]));
  const said: string[] = [];
  const log = { say: (level: string, message: string) => void said.push(`${level}: ${message}`) };
  const keeper = new ModelKeeper({
    role: { protocols, confidential },
    sections: {},
    folder,
    log,
    named: (blob) => blobs.get(blob),
  });
  for (const round of rounds) {
    keeper.wrote({ at: 0, entry: 'observed', kind: 'round-evaluated', data: { round, weights: `of-${round}` } });
  }
  blobs.clear();
  return { keeper, said };
}

it('writes once the model of the highest round that the node had', () => {
  const folder = temporaryFolder();
  const { keeper, said } = keeperAfter([1, 3, 2, 9], folder);
  keeper.write();
  keeper.write();
  expect(readdirSync(folder)).toEqual(['model.safetensors']);
  expect([...readFileSync(join(folder, 'model.safetensors'))]).toEqual([3]);
  expect(said).toEqual([`info: wrote the model of round 3 to ${join(folder, 'model.safetensors')}`]);
});

it('writes nothing without a model, or for a confidential role', () => {
  const folder = temporaryFolder();
  keeperAfter([], folder).keeper.write();
  keeperAfter([1], folder, true).keeper.write();
  expect(readdirSync(folder)).toEqual([]);
});

it('warns if the folder cannot be written', () => {
  const { keeper, said } = keeperAfter([1], join(temporaryFolder(), 'absent'));
  keeper.write();
  expect(said).toEqual([expect.stringMatching(/^warn: the model of round 1 was not written to .*ENOENT/u)]);
});
