/** The commands of apps/launch, for test/end-to-end/accidents. */
import { moreWorkers } from '../../end-to-end/accidents/inputs.ts';
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: ['ready', 'privacy inventory'],
  writers: [{ line: 'privacy notice small.yaml', edit: moreWorkers, isOnce: true }],
};
