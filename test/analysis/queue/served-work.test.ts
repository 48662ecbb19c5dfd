/** Work from a queue on a worker's machine: made its own, or refused before any file is imported. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { planScenario } from '../../../src/analysis/hunt/plan.ts';
import type { HuntScenario } from '../../../src/analysis/hunt/work.ts';
import type { QueuedWork } from '../../../src/analysis/queue/batch.ts';
import { queuedWork, serveWork } from '../../../src/analysis/queue/served-work.ts';
import { withoutStamp } from '../../../src/analysis/results/unknown-inputs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { code, folder, serving } from './queue-parts.ts';

const file = join(folder, 'examples', 'ring', 'lossy-ring.yaml');
let scenario: HuntScenario;
let sent: QueuedWork;

beforeAll(async () => {
  const planned = await planScenario(file, { ...serving, overrides: ['network.loss=2%'], seeds: [7] });
  if (planned.kind === 'refused') throw new Error('the example cannot be planned');
  ({ scenario } = planned);
  sent = queuedWork(code, scenario, folder);
});

const whyNot = async (work: QueuedWork, at = folder): Promise<string> => {
  const served = await serveWork(work, 7, { ...serving, folder: at });
  return served.kind === 'refused' ? served.why : 'served';
};

describe('work', () => {
  it('names files by their place in the working folder, and comes to the same key there', async () => {
    expect(sent.file).toBe('examples/ring/lossy-ring.yaml');
    const served = await serveWork(sent, 9, serving);
    expect(served).toMatchObject({
      kind: 'served',
      plan: { code, scenarios: [{ digest: scenario.digest, text: scenario.text }] },
    });
  });

  it('keeps the stamp of its sender, so that no result of an earlier hunt is found under its key', async () => {
    const digest = withoutStamp(sent.scenario).padEnd(64, '1');
    const served = await serveWork({ ...sent, scenario: digest }, 9, serving);
    expect(served).toMatchObject({ plan: { scenarios: [{ digest }] } });
  });

  it('travels by its text: the file itself may be another one, or missing', async () => {
    expect(await whyNot({ ...sent, file: 'examples/ring/not-there.yaml' })).toBe('served');
  });

  it('with roles from outside of the working folder is refused before it is sent', () => {
    expect(() => queuedWork(code, scenario, join(folder, 'docs'))).toThrow(
      /has its own role files, so it must be inside the working folder/u,
    );
    const withoutRoles = { ...scenario, roleFiles: [] };
    expect(queuedWork(code, withoutRoles, join(folder, 'docs')).file).toBe('lossy-ring.yaml');
  });

  it('whose roles or key differ here is refused', async () => {
    const otherRole = sent.roleFiles.map((one) => ({ ...one, digest: '0'.repeat(64) }));
    const differs = /^needs the role file \S+ as its sender has it, and the file here differs$/u;
    expect(await whyNot({ ...sent, roleFiles: otherRole })).toMatch(differs);
    expect(await whyNot({ ...sent, roleFiles: [] })).toMatch(/^names the role file \S+ without its digest$/u);
    expect(await whyNot({ ...sent, overrides: [] })).toBe('has a different key here than on the sender');
    const otherData = await whyNot({ ...sent, data: { 'a-file.gz': '0'.repeat(64) } });
    expect(otherData).toBe('needs a-file.gz as its sender has it, and the file here differs');
    expect(await whyNot({ ...sent, text: 'nodes: [' })).toMatch(/^cannot be read: /u);
    expect(await whyNot({ ...sent, text: 'name: nothing else' })).toMatch(/^cannot be made here: /u);
  });

  it('never imports a file from outside of the working folder, not even through a link', async () => {
    const outside = temporaryFolder();
    writeFileSync(join(outside, 'evil.ts'), 'globalThis.evilWasImported = true; export default {};\n');
    const digest = (await import('../../../src/platform/sha256.ts')).sha256Node(readFileSync(join(outside, 'evil.ts')));
    const roleFiles = [{ written: './evil.ts', digest: Buffer.from(digest).toString('hex') }];
    const text = 'name: evil\nroles: { evil: ./evil.ts }\n';
    const inside = join(temporaryFolder(), 'inside');
    mkdirSync(inside);
    symlinkSync(join(outside, 'evil.ts'), join(inside, 'evil.ts'));
    const work = { ...sent, text, roleFiles, overrides: [] };
    expect(await whyNot({ ...work, file: 'evil.yaml' }, inside)).toMatch(
      /which is not inside the working folder here$/u,
    );
    expect(await whyNot({ ...work, file: '../evil.yaml' }, inside)).toMatch(/outside of the working folder$/u);
    expect(await whyNot({ ...work, file: join(outside, 'evil.yaml') }, inside)).toMatch(
      /outside of the working folder$/u,
    );
    expect('evilWasImported' in globalThis).toBe(false);
    // The same file inside is imported, and only then found to be no role: what this test holds is held by the place.
    cpSync(join(outside, 'evil.ts'), join(inside, 'real.ts'));
    const real = [{ ...roleFiles[0]!, written: './real.ts' }];
    const realText = text.replace('./evil.ts', './real.ts');
    expect(await whyNot({ ...work, text: realText, roleFiles: real, file: 'evil.yaml' }, inside)).toMatch(
      /^cannot be made here: /u,
    );
    expect('evilWasImported' in globalThis).toBe(true);
  });
});
