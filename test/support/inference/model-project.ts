/** A folder with a copy of the tiny model, and a scenario in which two servers share it. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const scenario = `name: shared
nodes: { layer-server: 2, inference-client: 1 }
inference: { model: own-model, weightsOn: [1], verifyEvery: off, requests: [{ prompt: Mars is, tokensMax: 4 }] }
placement: { servers: { layer-server-00: { layers: [0, 4] }, layer-server-01: { layers: [4, 8] } } }
network: { profile: lan }
expect: [{ sometimes: weights-fetched }, { eventually: every request for tokens is completed }]
`;

export function modelProject(): string {
  const folder = temporaryFolder();
  cpSync(join(repositoryRoot, 'scenarios/models/tiny'), join(folder, 'own-model'), { recursive: true });
  writeFileSync(join(folder, 'shared.yaml'), scenario);
  return folder;
}

/** Flips the lowest bit of one weight. */
export function alterModel(folder: string): void {
  const path = join(folder, 'own-model/model.safetensors');
  const bytes = readFileSync(path);
  bytes[bytes.length - 2]! ^= 1;
  writeFileSync(path, bytes);
}
