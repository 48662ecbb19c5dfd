/** The order of the long test files: the longest start first, so that none of them runs alone at the end. */
import { relative, sep } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';

/** The long files that take more than two minutes, the longest first. */
const longest = [
  'scenarios/later-seeds', 'install', 'protocols/round-commit/proof', 'canaries/canaries', 'scenarios/trained',
  'protocols/round-commit/proof-whole', 'contract/processes', 'end-to-end/queue', 'host/stepper/pinned-traces',
  'analysis/mutation/committee', 'canaries/known-faults', 'end-to-end/node-versions', 'actors/learning/chaos',
].map((name) => `test/${name}.long.test.ts`);

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number => {
      const rank = longest.indexOf(relative(this.ctx.config.root, moduleId).replaceAll(sep, '/'));
      return rank === -1 ? longest.length : rank;
    };
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
