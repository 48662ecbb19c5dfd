/** The model file in the folder of a live node. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { swarmPeer } from '../../../../src/actors/swarm/peer.ts';
import { ModelKeeper } from '../../../../src/apps/learning/node/model-keeper.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { version } from '../../../../src/platform/version.ts';
import { trainingProtocol } from '../../../../src/protocols/learning/training/protocol.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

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

const writeModel = (marks = {}): Buffer => Buffer.from(writeSafetensors([], { ...marks, format: 'pt' }));

/** Lets a client receive a finished model, and returns its file. */
function receiveModel(folder: string, isListedTraining: boolean): Buffer {
  const outcome = { ...trainingProtocol.outcome!, modelFile: () => writeModel() };
  const role = { name: 'client', protocols: [{ ...trainingProtocol, outcome }] };
  const log = { say: (level: string, message: string) => expect(level, message).not.toBe('error') };
  const keeper = new ModelKeeper({ role, isListedTraining, sections: {}, folder, log, named: () => Uint8Array.of(1) });
  keeper.wrote({ at: 0, entry: 'observed', kind: 'model-received', data: { round: 1, weights: 'a', best: 'a' } });
  return readFileSync(join(folder, 'model.safetensors'));
}

it('names the version in a received model, unless a signed list names its digest', () => {
  expect(receiveModel(temporaryFolder(), false)).toEqual(writeModel({ 'orrery.version': version() }));
  expect(receiveModel(temporaryFolder(), true)).toEqual(writeModel());
});

it.each([{}, { 'orrery.version': '0.0.9' }])('an upgraded node keeps the files that it had received: %o', (marks) => {
  const folder = temporaryFolder();
  const names = ['artifact.json', 'best-model.safetensors', 'model.safetensors'];
  for (const name of names) writeFileSync(join(folder, name), writeModel(marks));
  expect(receiveModel(folder, false)).toEqual(writeModel(marks));
  expect(readdirSync(folder).toSorted()).toEqual([...names, 'metrics.json'].toSorted());
});
