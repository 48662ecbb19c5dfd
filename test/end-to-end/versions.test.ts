/** What a run leaves names the version of Orrery. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { addVersion } from '../../src/platform/model-version.ts';
import { version } from '../../src/platform/version.ts';
import { readMetadata } from '../../src/protocols/learning/training/provenance.ts';
import { clinic, PrivateProject } from '../support/learning/private-project.ts';

test.each(['sim', 'memory'])('verdict, report, models and artifact of a run in the world %s', async (world) => {
  const project = new PrivateProject();
  project.write('clinic.yaml', clinic({ consent: undefined }));
  await project.output(`run clinic.yaml --threads 1 --world ${world} --out run`);

  expect(JSON.parse(project.read('run/verdict.json'))).toMatchObject({ orrery: version() });
  expect(/<dt>Orrery<\/dt><dd[^>]*>([^<]*)/u.exec(project.read('run/report.html'))?.[1]).toBe(version());
  const models = globSync(project.path('run/**/*.safetensors')).map((path) => readMetadata(readFileSync(path))!);
  expect(new Set(models.map((marks) => marks['orrery.version']))).toEqual(new Set([version()]));
  const verified = await project.output(
    'privacy verify run/artifact.json --model run/model.safetensors --allow-not-private',
  );
  expect(verified).toContain(`Orrery ${version()} wrote it.`);

  // A later version writes the same model with another SHA-256.
  const later = addVersion(readFileSync(project.path('run/model.safetensors')), '10.20.30-beta.4');
  writeFileSync(project.path('later'), later);
  expect(await project.output('privacy verify run/artifact.json --model later --allow-not-private')).toContain(
    'the model is its own',
  );
  writeFileSync(project.path('later'), later.with(later.length - 2, later.at(-2)! ^ 1));
  expect(await project.refusal('privacy verify run/artifact.json --model later')).toContain('is not the model of');
});
