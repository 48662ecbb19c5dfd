/** A node starts from nothing but the files that the Dockerfile copies. */
import { cpSync, symlinkSync, writeFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ended, startOrrery } from '../end-to-end/orrery-process.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { copyImage } from './project.ts';

it("a node with a role of its own starts in the image of Orrery's repository", async () => {
  const out = temporaryFolder();
  const words = ['deploy', 'examples/ring/lossy-ring.yaml', '--target', 'compose', '--out', out];
  expect(await orreryHere(words, { folder: repositoryRoot })).toMatchObject({ exitCode: 0 });
  const image = join(copyImage(repositoryRoot, out), 'srv/orrery');
  symlinkSync(join(repositoryRoot, 'node_modules'), join(image, 'node_modules'));
  const rewrite = (name: string, from: RegExp, to: string): string => {
    const text = readFileSync(join(out, name), 'utf8').replaceAll(from, to);
    writeFileSync(join(out, name), text);
    return text;
  };
  rewrite('node.yaml', /\/srv\/orrery/gu, image);
  // The names of the other containers mean nothing here.
  const [{ id }] = JSON.parse(rewrite('roster.json', /"\/dns4[^"]*"/gu, '')).nodes;
  cpSync(join(out, 'keys', `${id}.pem`), join(out, 'data/identity.pem'));
  const flags = [
    '--id',
    id,
    '--data',
    join(out, 'data'),
    '--listen',
    '/ip4/127.0.0.1/tcp/0',
    '--control',
    '127.0.0.1:0',
  ];
  const node = startOrrery(['node', '--config', join(out, 'node.yaml'), ...flags], { folder: image, release: image });
  const end = ended(node);
  node.stderr!.on('data', (text: string) => text.includes('status, health and metrics') && node.kill());
  expect(await end).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('status, health and metrics') });
});
