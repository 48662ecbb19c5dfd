/** BitNet checkpoints in `transformers` itself, with matrices that span several groups and panels of the kernels. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { hasModule, python } from '../../../support/learning/hospital-project.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { bitnetVariants, errorsOfTexts, misreadings } from './bitnet-logits.ts';

const hasTransformers = hasModule('transformers') && hasModule('accelerate');

it.skipIf(!hasTransformers)('logits agree in every form of BitNet (needs transformers)', async () => {
  const folder = temporaryFolder();
  execFileSync(python, [join(import.meta.dirname, 'bitnet_models.py'), folder], { stdio: 'pipe' });
  for (const variant of bitnetVariants) {
    // An activation that lies half-way between two of its 255 levels can round either way, and then changes the rest of
    // its text. So most texts agree exactly, and the others closely.
    const errors = await errorsOfTexts(folder, variant);
    expect(errors.filter((error) => error < 1e-4).length, variant).toBeGreaterThan(errors.length / 2);
    expect(Math.max(...errors), variant).toBeLessThan(0.8);
  }
  for (const [about, variant, keys] of misreadings) {
    const errors = await errorsOfTexts(folder, variant, { 'config.json': keys });
    expect(Math.min(...errors), about).toBeGreaterThan(0.8);
  }
});
