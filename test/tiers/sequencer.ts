/**
 * The order of test files: the costliest first, so that none runs alone at the end, and the others as the seed says.
 */
import { hash } from 'node:crypto';
import { relative, sep } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { testSeed } from '../support/seed.ts';
import { readCosts } from './costs.ts';
import { secondsOf } from './tiers.ts';

const shuffledSecondsMax = 4;

export class SeededSequencer extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const costs = readCosts();
    const ranked = specifications.map((specification) => {
      const file = relative(this.ctx.config.root, specification.moduleId).replaceAll(sep, '/');
      return {
        specification,
        // A worker keeps its modules only as long as it stays in one project.
        project: this.ctx.projects.indexOf(specification.project),
        seconds: Math.max(shuffledSecondsMax, secondsOf(file, costs)),
        draw: hash('sha256', `${testSeed} ${file}`, 'buffer').readUInt32BE(),
      };
    });
    ranked.sort((a, b) => a.project - b.project || b.seconds - a.seconds || a.draw - b.draw);
    return ranked.map(({ specification }) => specification);
  }
}
