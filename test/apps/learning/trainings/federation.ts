/** A coordinator and its sites, each in a folder of its own. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { NodeClient } from '../../../../src/apps/launch/node-client.ts';
import { registrarClient } from '../../../../src/terminal/registrar-client.ts';
import { project } from '../../../live/service/membership/network.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';

export const coordinator = (role: string): string => `live/127.0.0.1/${role}-00`;

/** No round closes without a living site. */
export const scenarioText = (training: object, worker: number): string =>
  JSON.stringify({
    name: 'study',
    nodes: { bootstrap: 1, aggregator: 1, worker, client: 1 },
    training: { dataset: 'sites', rounds: 2, quorum: '100%', roundTimeout: 'off', joinTimeout: 'off', ...training },
    expect: [{ eventually: 'training finished' }],
  });

export async function federation(
  training: object,
  sites: readonly (string | object)[],
  files: Readonly<Record<string, string | Uint8Array>> = {},
) {
  const made = await project(scenarioText(training, sites.length));
  const { at, done } = made;
  const { folder } = new SiteProject({}, sites);
  cpSync(join(folder, 'reading.mjs'), at('reading.mjs'));
  for (const index of sites.keys()) {
    cpSync(join(folder, `sites/site-${index}`), at(`site-${index}`), { recursive: true });
    cpSync(at('reading.mjs'), at(`site-${index}/reading.mjs`));
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
  await done(`${made.deploy} --invite worker`);
  const { address } = await registrarClient({}, { config: at('live') }, {});
  const client = new NodeClient(address, { token: readFileSync(at('live/keys/control.token'), 'utf8').trim() });
  const listed = async (number: number) => (await client.call('training.list', {})).trainings[number - 1];
  return {
    ...made,
    client,
    listed,
    write: (name: string, text: string): void => writeFileSync(at(name), text),
    training: (line: string): Promise<string> => done(`node training ${line} --config live`),
    async reachesRound(number: number, round: number) {
      await expect.poll(async () => (await listed(number))?.round ?? 0, patiently).toBeGreaterThanOrEqual(round);
    },
    async join(index: number, ...flags: readonly string[]) {
      const invitation = at(`live/invitations/worker-0${index}.invitation`);
      const joined = await orreryHere(['node', 'join', invitation, ...flags], { folder: at(`site-${index}`) });
      expect(joined.exitCode, joined.stderr).toBe(0);
      return made.start(`site-${index}`);
    },
    async modelAt(index: number, name: string): Promise<Buffer> {
      const path = at(`site-${index}/worker-0${index}/models/${name}/model.safetensors`);
      await expect.poll(() => existsSync(path), patiently).toBe(true);
      return readFileSync(path);
    },
  };
}
